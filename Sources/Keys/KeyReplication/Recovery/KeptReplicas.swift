import Cluster
package import KeyModel
package import Raft

/// When a node stops a replica that a recovery has left behind, and when it may remove that. Such a replica can have
/// the only copy of a key, so in doubt it stays.
extension DirectoryGroup {
    /// Whether the group was recovered or restored while the directory did not know the node as a holder, and so has
    /// not fenced it.
    package func wasFoundedWithout(_ node: UInt16) -> Bool { founder != nil && !involves(node) }

    /// Whether a log that ends here has entries, and none of the history that the last founder has begun.
    package func hasLeftBehind(_ last: LogPosition) -> Bool {
        last != .zero && last.term.rawValue < founder?.term ?? 0
    }

    /// Whether this group's leader can tell the node to remove its kept replica. A group that was never reassigned or
    /// recovered was created after that replica, and no recovery has compared the log of a node that is not involved.
    package func maySupersedeReplica(of node: UInt16) -> Bool { (version > 1 || founder != nil) && involves(node) }

    /// The replicas among which a node with a kept replica looks for the leader.
    package func possibleLeaders(beside own: ReplicaID) -> [ReplicaID] {
        Set(holders + previous).sorted().map { ReplicaID($0) }.filter { $0 != own }
    }
}

extension LogReport {
    /// Whether this leader's history may take the place of a kept log. Holders that missed a recovery can form a
    /// majority again once the directory has forgotten it. They go on below that recovery's term, and lack the keys
    /// that were made since. From feature level `markedHistories` on a merge gives them those.
    package func supersedes(_ kept: LogPosition, at level: UInt32 = FeatureLevel.first) -> Bool {
        kept.term <= term || level >= FeatureLevel.markedHistories
    }
}

extension DirectoryState {
    /// Whether a replica with this rule, at a node in this region, may make way for the placement that has its name
    /// now. That ends every chance to adopt it, so a merge of its remnant must be possible.
    package func canMergeRemnant(under rule: Placement, in region: Region) -> Bool {
        guard cluster?.featureLevel ?? 0 >= FeatureLevel.markedHistories, let present = placement(rule.name) else {
            return false
        }
        return present.permits(region: region) && rule.permits(jurisdictions: present.allowedJurisdictions)
    }

    /// Why the node must stop all its replicas, or nil if the directory names no later incarnation of it.
    package func fence(of own: ReplicaID, named name: String) -> String? {
        guard let entry = node(own.node), entry.incarnation > own.incarnation else { return nil }
        return DiskRefusal(.fenced(incarnation: own.incarnation, newest: entry.incarnation), of: name).text
    }
}
