import Bytes
import Raft
import Storage

extension ShardGroup {
    /// Whether it has stopped because its log and its leader's are not of one history.
    var hasDiverged: Bool {
        switch stopped {
        case .diverged, .quarantined: true
        default: false
        }
    }
}

/// A replica that has what its leader never had may have the only copy of it. It stops with its rows and its log, until
/// its node is fenced.
extension ShardCore {
    /// The fact under which a group's divergence is kept.
    static func divergenceKey(_ group: GroupID) -> [UInt8] {
        Array("diverged/".utf8) + [UInt8](bigEndian: group.rawValue)
    }

    func diverge(_ group: ShardGroup, fromLeaderOf term: Term) {
        // Command lines of 0.3 look for the last words.
        let reason =
            "the leader of term \(term.rawValue) lacks entries that are committed here, "
            + "up to index \(group.core.commitIndex.rawValue): acknowledged writes are gone there"
        stop(group, because: .diverged(reason))
    }

    /// Stops a group at its start, if it had diverged before.
    func resumeDivergence(of group: ShardGroup) throws(StorageError) {
        if let reason = try store.fact(for: Self.quarantineKey(group.id)) {
            stop(group, because: .quarantined(String(decoding: reason, as: UTF8.self)))
        }
        if let reason = try store.fact(for: Self.divergenceKey(group.id)) {
            stop(group, because: .diverged(String(decoding: reason, as: UTF8.self)))
        }
    }

    /// For a replica that is removed, or with which a new history begins.
    func forgetDivergence(of group: GroupID) throws(StorageError) {
        for key in [Self.quarantineKey(group), Self.divergenceKey(group)] where try store.fact(for: key) != nil {
            try store.setFact(nil, for: key)
        }
    }
}
