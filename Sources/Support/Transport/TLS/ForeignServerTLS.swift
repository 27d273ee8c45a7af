import Addressing
import NIOCore
package import NIOSSL

/// How a client verifies a server that is not part of a federation.
package struct ForeignServerTLS: Sendable {
    private let context: NIOSSLContext
    private let requiredName: String?

    /// The library then verifies the server. It accepts a certificate for the host's name, or for the address that
    /// the connection has reached.
    package init(_ context: NIOSSLContext) {
        self.context = context
        requiredName = nil
    }

    /// - Parameter requiredName: a configured name or address. The certificate must have it, and the host and the
    ///   address of the connection count for nothing. Nil leaves the verification to the library.
    package init(_ credentials: TLSCredentials, protocols: [String], requiredName: String?) throws(TransportError) {
        context = try credentials.foreignClientContext(
            protocols: protocols, verification: requiredName == nil ? .fullVerification : .noHostnameVerification)
        self.requiredName = requiredName
    }

    /// Makes the handler of one connection. It sends nothing before it has verified the server.
    package func handler(for host: String) throws -> NIOSSLClientHandler {
        // An address is compared with the certificate, but is no name for the handshake.
        let name = requiredName ?? host
        // Servers written in Go end a handshake whose name has a final dot, which RFC 6066 forbids.
        let announced = HostKind(name) == .name ? String(name.dropLast(name.hasSuffix(".") ? 1 : 0)) : nil
        guard let requiredName else { return try NIOSSLClientHandler(context: context, serverHostname: announced) }
        return try ._makeSSLClientHandler(context: context, serverHostname: announced) { certificate, channel in
            channel.eventLoop.makeCompletedFuture {
                guard Self.names(requiredName, certificate) else { throw NIOSSLExtraError.failedToValidateHostname }
            }
        }
    }

    /// Follows RFC 9525, as Go does: only alternative names count, and a wildcard is the whole first label.
    private static func names(_ name: String, _ certificate: NIOSSLCertificate) -> Bool {
        let alternatives = certificate._subjectAlternativeNames()
        if let address = try? SocketAddress(ipAddress: name, port: 0) {
            return alternatives.filter { $0.nameType == .ipAddress }.contains { alternative in
                (try? SocketAddress(packedIPAddress: ByteBuffer(bytes: alternative.contents), port: 0)) == address
            }
        }
        let wanted = labels(of: name.utf8)
        return alternatives.filter { $0.nameType == .dnsName }.contains { alternative in
            let certified = labels(of: alternative.contents)
            let isWildcard = certified.count > 1 && certified[0] == [UInt8(ascii: "*")]
            return isWildcard ? certified.dropFirst() == wanted.dropFirst() : certified == wanted
        }
    }

    /// In lower case, and without the empty label of a final dot.
    private static func labels(of name: some Sequence<UInt8>) -> [[UInt8]] {
        let dot = UInt8(ascii: ".")
        var bytes = name.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
        if bytes.last == dot { bytes.removeLast() }
        return bytes.split(separator: dot, omittingEmptySubsequences: false).map(Array.init)
    }
}
