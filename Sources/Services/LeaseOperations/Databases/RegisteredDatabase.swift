import Bytes
package import KeyModel

/// `placement/tenant/mount/config/name`.
package struct DatabaseName: Hashable, Sendable {
    package let placement: PlacementName
    package let tenant: TenantName
    package let path: DatabasePath

    /// Throws `invalidRequest` that says which part is wrong.
    package init(parsing text: String) throws(KMSError) {
        let parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        let path = try DatabasePath(parsing: parts.count == 3 ? parts[2] : "")
        let placement = try PlacementName(parts[0])
        let tenant = try TenantName(parts[1])
        self.placement = placement
        self.tenant = tenant
        self.path = path
    }
}

/// A database with the names of its accounts. They fit PostgreSQL's 63 bytes, and need no quotes.
package struct RegisteredDatabase: Hashable, Sendable {
    private static let digestBytes = 8
    private static let roleBytes = 16

    package let path: DatabasePath
    package let registration: DatabaseRegistration
    /// All prefixes have one length, so none begins with another.
    package let accountPrefix: String

    init(_ path: DatabasePath, registration: DatabaseRegistration, digest: [UInt8]) {
        self.path = path
        self.registration = registration
        accountPrefix = "clv_\(Hexadecimal.encode(digest.prefix(Self.digestBytes)))_"
    }

    /// The name shows an administrator of the database the role, and the lease's serial.
    func account(of lease: LeaseID) -> String {
        let role = lease.role.utf8.prefix(Self.roleBytes).map { "-.".utf8.contains($0) ? UInt8(ascii: "_") : $0 }
        return "\(accountPrefix)\(String(decoding: role, as: UTF8.self))_\(lease.serial)"
    }
}
