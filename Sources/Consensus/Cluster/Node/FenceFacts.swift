import Bytes
package import Raft
package import Storage

/// What a store remembers of being fenced.
///
/// A fence is on an incarnation, and stops all its groups. When the node goes on nevertheless, as its next incarnation
/// or as the last node left, each replica that it had stays fenced by a fact of its own, until a recovery continues it
/// or the group is found to work without it.
package enum FenceFacts {
    static let keptReason = "fenced: this replica is kept for a recovery"

    static func key(_ replica: ReplicaID) -> [UInt8] {
        Array("fenced/node/".utf8) + [UInt8](bigEndian: replica.rawValue)
    }
    static func key(_ group: GroupID) -> [UInt8] { Array("fenced/group/".utf8) + [UInt8](bigEndian: group.rawValue) }

    /// Why the incarnation is fenced, or nil.
    package static func reason(of replica: ReplicaID, in store: any NodeStore) throws(StorageError) -> String? {
        try store.fact(for: key(replica)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Why the store's replica of a group must take no part, or nil.
    static func reason(of group: GroupID, as replica: ReplicaID, in store: any NodeStore) throws(StorageError)
        -> String?
    {
        if let reason = try reason(of: replica, in: store) { return reason }
        return try store.fact(for: key(group)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Lets the incarnation take part again. Replicas that must not run have to be set aside before.
    package static func lift(from replica: ReplicaID, in store: any NodeStore) throws(StorageError) {
        try store.setFact(nil, for: key(replica))
    }

    /// Readies a fenced store for its next incarnation. Replicas of placements stay fenced, and that of the directory
    /// goes, since a working directory has made the offer. Each step may be repeated.
    package static func prepareRejoin(of store: any NodeStore, directory: GroupID) throws(StorageError) {
        for group in try store.groups().map(\.group) {
            if group == directory {
                try store.removeGroup(group)
                try store.sweepNow()
            } else {
                try setAside(group, in: store)
            }
        }
        try store.setFact(nil, for: PeerDiskRegistry.lineageKey)
    }

    /// Keeps the store's replica of a group fenced, whatever becomes of the incarnation.
    package static func setAside(_ group: GroupID, in store: any NodeStore) throws(StorageError) {
        try store.setFact(Array(keptReason.utf8), for: key(group))
    }
}
