package import Cluster
package import KeyModel
import Raft

/// The disk on which a fenced node says that it runs.
package struct FencedDisk: Hashable, Sendable {
    package var incarnation: UInt16
    package var store: [UInt8]
    /// Zero below feature level `safeRestores`.
    package var firstLineage: UInt64

    package init(incarnation: UInt16, store: [UInt8], firstLineage: UInt64) {
        self.incarnation = incarnation
        self.store = store
        self.firstLineage = firstLineage
    }

    /// Refuses a disk of another setup of the federation. A recovery can lose the entry that gave the first lineage,
    /// so a store that is known is no stranger.
    package func check(of node: DirectoryNode, in cluster: ClusterRecord?, among disks: KnownDisks) throws(KMSError) {
        guard store.count == 16, incarnation > 0 else {
            throw KMSError(.invalidRequest, "a fenced disk has an incarnation above 0, and a store ID of 16 bytes")
        }
        let lineages = [firstLineage, cluster?.firstLineage ?? 0]
        let isStranger = !lineages.contains(0) && lineages[0] != lineages[1] && !disks.former.contains(store)
        guard store != node.storeID, isStranger || cluster?.lostStores.contains(store) == true else { return }
        throw KMSError(
            .invalidKeyState,
            "node \(node.name) has a disk from another setup of the federation: start it on an empty disk, and name "
                + "the old one with --salvage")
    }
}

/// What one node has seen of another node's disks.
package struct KnownDisks: Hashable, Sendable {
    /// The disk of an abandoned lineage on which the other node runs. The directory may never have heard of it.
    package var abandoned: RejoinOffer?
    /// The stores of its earlier incarnations.
    package var former: [[UInt8]]
    /// The store with which it last asked to connect.
    package var presented: [UInt8]?
    /// That store, if it has a directory and belongs to an incarnation that was replaced.
    package var replaced: [UInt8]?
    /// What it says itself. That outweighs all that was seen, since this node may have met it on another disk only.
    package var fenced: FencedDisk?

    package init(abandoned: RejoinOffer? = nil, former: [[UInt8]] = [], presented: [UInt8]? = nil) {
        self.abandoned = abandoned
        self.former = former
        self.presented = presented
    }

    package init(of node: DirectoryNode, in registry: PeerDiskRegistry) {
        let earlier = (1..<max(1, node.incarnation)).map { ReplicaID(node: node.number, incarnation: $0) }
        abandoned = registry.abandonedDisk(of: node.number)
        former = earlier.compactMap { registry.store(of: $0) }
        replaced = registry.replacedStore(of: node.number)
        former += [replaced, abandoned?.store].compactMap(\.self)
        presented = registry.presentedStore(of: node.number)
    }

    /// Whether the fenced node may come back with the disk that it had, and has not registered yet.
    package func isReturningWithStores(_ node: DirectoryNode) -> Bool {
        node.isOffered && former.contains(node.storeID)
    }
}

extension DirectoryNode {
    /// Whether the node was given a further incarnation, which has not registered yet.
    fileprivate var isOffered: Bool { incarnation > 1 && !hasJoined }
}

/// One entry by which the directory fences a node's present incarnation, and offers it the next.
package enum RejoinStep: Hashable, Sendable {
    case offerEmptyDisk
    /// The next incarnation runs on the store with this id.
    case offerStore([UInt8])

    /// The steps that readmit a node. It comes with an empty disk or, with `keepingStores`, with the disk on which it
    /// was fenced. An offer that stands is not made again, so that the operator may repeat the command.
    ///
    /// - Parameters:
    ///   - judge: the node that has seen the `disks`.
    ///   - isConnected: whether that node is connected to the present incarnation.
    package static func all(
        for node: DirectoryNode, keepingStores: Bool, disks: KnownDisks, seenBy judge: String, isConnected: Bool
    ) throws(KMSError) -> [RejoinStep] {
        guard !isConnected else {
            throw KMSError(
                reason: .nodeStillRunning,
                "node \(node.name) is connected and still has its registered disk; only a node that has lost its "
                    + "disk can rejoin")
        }
        let steps: [RejoinStep]
        if keepingStores, let disk = disks.fenced {
            // A disk takes only an offer above its own incarnation, and the directory gives no store two in a row.
            let passed = max(disk.store == node.storeID ? 1 : 0, Int(disk.incarnation) - Int(node.incarnation))
            let stands = node.isOffered && node.storeID == disk.store && node.incarnation > disk.incarnation
            steps = stands ? [] : Array(repeating: .offerEmptyDisk, count: passed) + [.offerStore(disk.store)]
        } else if keepingStores {
            let store = try fencedStore(of: node, among: disks, seenBy: judge)
            let passed = Array(repeating: RejoinStep.offerEmptyDisk, count: incarnationsToPass(of: node, disks))
            steps = passed.isEmpty && node.isOffered && node.storeID == store ? [] : passed + [.offerStore(store)]
        } else {
            steps = node.isOffered && !disks.isReturningWithStores(node) ? [] : [.offerEmptyDisk]
        }
        guard steps.count <= UInt16.max - node.incarnation else {
            throw KMSError(.quotaExceeded, "node \(node.name) was replaced too often")
        }
        return steps
    }

    /// What the directory says of the node after this step. `newStore` makes the id of an empty disk.
    package func entry(after node: DirectoryNode, newStore: () throws(KMSError) -> [UInt8]) throws(KMSError)
        -> DirectoryNode
    {
        var next = node
        next.incarnation += 1
        next.sealingKey = []
        switch self {
        case .offerEmptyDisk: next.storeID = try newStore()
        case .offerStore(let store): next.storeID = store
        }
        return next
    }

    private static func fencedStore(of node: DirectoryNode, among disks: KnownDisks, seenBy judge: String)
        throws(KMSError) -> [UInt8]
    {
        // A learner that followed a forgotten recovery is fenced, although the directory has it in service.
        if let disk = disks.abandoned, disk.store == node.storeID || disk.incarnation > node.incarnation {
            return disk.store
        }
        // The node may have joined on another disk since, and has now been started on an earlier one.
        guard node.isOffered || disks.replaced != nil else {
            throw KMSError(
                reason: .nodeNotFenced, "node \(node.name) is not fenced: start it, and it continues with its stores")
        }
        // A disk that was set aside can return after the node has run on another one. An unknown disk may be the right
        // one too. The judge may have missed its incarnation, or, while its own disk was empty, have taken another
        // empty disk for that incarnation's.
        guard let store = disks.presented ?? disks.former.last, disks.former.contains(store) else {
            throw KMSError(
                reason: .diskUnknown,
                "node \(judge) cannot tell which is the former disk of \(node.name): start \(node.name) on "
                    + "that disk, or ask an older node")
        }
        return store
    }

    /// A disk takes only an offer above its own incarnation, which an abandoned directory may have raised further.
    private static func incarnationsToPass(of node: DirectoryNode, _ disks: KnownDisks) -> Int {
        guard let disk = disks.abandoned, disk.incarnation >= node.incarnation else { return 0 }
        guard disk.incarnation == node.incarnation else { return Int(disk.incarnation - node.incarnation) }
        return disk.store == node.storeID ? 1 : 0
    }
}

extension DirectoryState {
    /// The commands that put the node's present incarnation into the groups of its former ones.
    package func commandsToReassign(_ node: DirectoryNode) -> [DirectoryCommand.Body] {
        let renewed = { (replica: UInt64) in ReplicaID(replica).node == node.number ? node.replica : replica }
        return groups.filter { $0.holders.map(renewed) != $0.holders }.map { group in
            group.assigning(voters: group.replicas.map(renewed), nonVoters: group.nonVoters.map(renewed))
        }
    }

    /// The numbers of the nodes for which `KnownDisks.isReturningWithStores` holds.
    package func nodesReturningWithStores(knownTo registry: PeerDiskRegistry) -> [UInt16] {
        nodes.filter { KnownDisks(of: $0, in: registry).isReturningWithStores($0) }.map(\.number)
    }
}
