import Addressing
package import NIOCore
package import Transport

/// Who is at the other end of a connection. One object per connection.
package final class UnaryPeer: Sendable {
    /// What the kernel says about the process that connected to a unix socket.
    package struct Credentials: Sendable, Hashable {
        package var pid: Int32
        package var uid: UInt32
        package var gid: UInt32
    }

    /// The one URI name of the verified client certificate. Nil on a unix socket, and for an anonymous caller.
    package let identity: String?
    /// That certificate and its SubjectPublicKeyInfo in DER; empty without one.
    package let certificate: [UInt8]
    package let publicKey: [UInt8]
    /// The jurisdiction that its authority is confined to, if any.
    package let jurisdiction: String?
    /// Nil unless the certificate is of another trust domain's authority.
    package let voucher: ForeignVoucher?
    package let address: SocketAddress?
    /// The address as `host:port`, for the records of all its calls. Empty if there is none.
    package let source: String
    /// Nil on TCP.
    package let credentials: Credentials?
    /// Differs for each connection of this process.
    package let number: UInt64

    package init(
        identity: String?, address: SocketAddress?, credentials: Credentials?, number: UInt64,
        secured: SecuredConnection? = nil, jurisdiction: String? = nil
    ) {
        certificate = secured?.certificate ?? []
        publicKey = secured?.publicKey ?? []
        voucher = secured?.voucher
        self.jurisdiction = jurisdiction
        self.identity = identity
        self.address = address
        source = address.map(Self.text(of:)) ?? ""
        self.credentials = credentials
        self.number = number
    }

    private static func text(of address: SocketAddress) -> String {
        guard let host = address.ipAddress, let port = address.port else { return "\(address)" }
        return "\(HostPort(host: host, port: port))"
    }
}
