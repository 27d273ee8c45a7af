package import Cluster
package import KeyModel
package import Raft

/// What one node knows when it decides about a group. `RecoveryStep`, `AdoptionStep` and `FoundingStep` read nothing
/// else, so the simulator runs the very decisions of a real node.
package struct NodeEvidence: Sendable {
    /// The node's replica of the group.
    package struct OwnReplica: Sendable {
        package var members: Membership
        /// Nil if the replica has halted, or its log cannot be read.
        package var log: LogReport?
        package var isStopped = false
        /// Whether it has stopped and waits for a recovery.
        package var isKept = false
        package var isEmpty = false
        /// How long ago a quorum confirmed it; nil if none has since the node started.
        package var sinceQuorum: Duration?

        package init(members: Membership, log: LogReport?) {
            self.members = members
            self.log = log
        }

        package init(_ status: GroupStatus, log: LogReport?, sinceQuorum: Duration?) {
            self.init(members: status.membership, log: log)
            isStopped = status.stopped != nil
            isKept = status.isFenced
            isEmpty = status.lastIndex == .zero
            self.sinceQuorum = sinceQuorum
        }
    }

    /// What the node has of a placement, beside its log.
    package struct HeldPlacement: Sendable {
        package var name: PlacementName
        package var group: GroupID
        package var view: KeyView
        /// The check values of the epoch keys on the node's disk.
        package var storedKeys: [[UInt8]]
        package var verifier: any ApprovalVerifier = P256ApprovalVerifier()

        package init(name: PlacementName, group: GroupID, view: KeyView, storedKeys: [[UInt8]]) {
            self.name = name
            self.group = group
            self.view = view
            self.storedKeys = storedKeys
        }
    }

    /// The node's name.
    package var node: String
    package var replica: ReplicaID
    package var clusterID: [UInt8] = []
    package var directory: DirectoryState
    package var isDirectoryHalted = false
    /// Milliseconds since 1970.
    package var date: Int64 = 0
    package var uptime = Duration.zero
    /// Why the node is fenced, or nil.
    package var fence: String?
    /// Who last told the node that it is fenced, and how long ago.
    package var lastFence: (peer: String, age: Duration)?
    /// The numbers of the fenced nodes that may come back with their stores, and have not registered yet.
    package var returning: [UInt16] = []
    /// Nil if the group is the directory.
    package var placement: HeldPlacement?
    /// Nil if the node has no replica of the group.
    package var own: OwnReplica?
    package var results = InquiryResults()

    package init(node: String, replica: ReplicaID, directory: DirectoryState) {
        self.node = node
        self.replica = replica
        self.directory = directory
    }
}

extension NodeEvidence {
    static let directoryGroup = GroupID(GroupClaim.directory)

    var group: GroupID { placement?.group ?? Self.directoryGroup }
    /// The directory's row of the group. The directory has none of its own.
    var row: DirectoryGroup? { directory.group(group.rawValue) }
    /// Names the group in errors.
    var groupName: String { placement.map { "placement \($0.name)" } ?? "the directory" }
    var directoryLevel: UInt32 { directory.cluster?.featureLevel ?? 0 }
    var hasClaims: Bool { directoryLevel >= FeatureLevel.safeRestores }

    /// Whether the node's present incarnation can have a replica.
    func isPresent(_ node: DirectoryNode) -> Bool { node.hasJoined || returning.contains(node.number) }

    /// Nil once a quorum has confirmed the directory here. Throws if none did.
    func confirmationOfDirectory() throws(KMSError) -> Inquiry? {
        guard let isConfirmed = results.confirmations[Self.directoryGroup] else { return .confirm(Self.directoryGroup) }
        guard isConfirmed else { throw .directoryWithoutQuorum }
        return nil
    }

    /// Nil once all of these replicas were asked.
    func question(to replicas: [ReplicaID], about group: GroupID) -> Inquiry? {
        let unasked = Set(replicas).filter { $0 != replica && results.answers[$0] == nil }
        return unasked.isEmpty ? nil : .askForLogs(unasked.sorted(), about: group)
    }

    /// The answer of a replica that was asked, or of this node's own.
    func answer(of asked: ReplicaID) -> InquiryResults.Answer {
        guard asked == replica else { return results.answers[asked] ?? .silent }
        return own?.log.map { .log($0) } ?? .noLog
    }
}
