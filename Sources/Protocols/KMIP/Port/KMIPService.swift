package import KeyModel

/// Who calls at a KMIP port, as its binding says.
package struct KMIPCaller: Hashable, Sendable {
    package let placement: PlacementName
    package let tenant: TenantName
    /// The name of the binding.
    package let binding: String
    /// The SPIFFE id that policies name.
    package let principal: String
    /// Whether the objects that the caller makes can be given out, and whether it may get secret material.
    package let isReleasable: Bool
    /// Whether the caller is refused the Destroy of a public key.
    let protectsPrivateKeys: Bool
    /// The jurisdiction that the authority of the caller's certificate is confined to, if any.
    let authorityJurisdiction: String?
}

/// Turns one request message of a known caller into one response message.
package protocol KMIPService: Sendable {
    /// The port hands over the next message of the connection only after this has returned.
    func reply(to exchange: KMIPExchange) async -> KMIPReply

    /// The response to a message that the port does not hand over. `message` is empty if the port has not read it. It
    /// may come from anybody, and leaves no record. The port closes the connection after the response.
    func reply(refusing message: [UInt8], because refusal: KMIPRefusal) -> [UInt8]
}

/// An encoded response message.
package struct KMIPReply: Sendable {
    let message: [UInt8]
    let endsConnection: Bool

    package init(_ message: [UInt8], endsConnection: Bool = false) {
        self.message = message
        self.endsConnection = endsConnection
    }
}

/// Why the port does not hand over a message. The texts are meant for the caller.
package enum KMIPRefusal: Error, Sendable {
    /// The bytes do not begin a request message of a permitted size.
    case malformed(String)
    /// The caller has no binding, or its certificate does not count.
    case unauthenticated(String)
    /// This node cannot serve the caller now, and another holder may.
    case unavailable(KMSError)
}
