/// The latest signed head of a holder's audit log. It commits to all that the holder has anchored before.
package struct AuditAnchor: Hashable, Sendable {
    /// A `ReplicaID`.
    package let replica: UInt64
    package let publicKeys: [UInt8]
    /// SHA-256 of `previous` and `statement` of the anchor before; empty for the first.
    package let previous: [UInt8]
    package let statement: [UInt8]
    package let signature: [UInt8]

    package init(replica: UInt64, publicKeys: [UInt8], previous: [UInt8], statement: [UInt8], signature: [UInt8]) {
        self.replica = replica
        self.publicKeys = publicKeys
        self.previous = previous
        self.statement = statement
        self.signature = signature
    }
}
