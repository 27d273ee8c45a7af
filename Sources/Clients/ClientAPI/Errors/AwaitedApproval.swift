/// The request for approval that a refused call waits for.
package struct AwaitedApproval: Hashable, Sendable, Encodable {
    package let placement: String
    /// The request's ID in hexadecimal.
    package let request: String

    package init(placement: String, request: String) {
        self.placement = placement
        self.request = request
    }

    /// Nil unless the text has the form of `trailer`.
    init?(trailer: String) {
        let parts = trailer.split(separator: "/")
        guard parts.count == 2, parts[1].allSatisfy(\.isHexDigit) else { return nil }
        self.init(placement: String(parts[0]), request: String(parts[1]))
    }

    /// The value of `claviger-approval`.
    package var trailer: String { "\(placement)/\(request)" }
}
