import Cluster
import FederationOperations
import Glibc
import KeyModel
import KeyReplication
import Logging
import Raft
import ServiceCore
import Storage
import Telemetry
import Topology

/// How a node enters its federation, as a founder, a newcomer or the next incarnation, and how it leaves.
struct NodeMembership: Sendable {
    let node: Node
    let logger: Logger

    /// Ends the process in order once the directory has removed this node, which it does after the node's last wipe.
    func watchRemoval() async {
        var isRemoved = false
        await node.cluster.watchDirectory().run(pause: .milliseconds(500)) { _ in
            guard !isRemoved, node.directory.state.node(node.settings.node.number)?.isRemoved == true else {
                return .settled
            }
            isRemoved = true
            logger.notice("this node was removed from the federation: keep its audit files, and remove the rest")
            kill(getpid(), SIGTERM)
            return .settled
        }
    }

    /// A fresh disk makes its replica of the directory only after enough others have accepted it: had this node been
    /// here before and lost its disk, at least one of them would know and turn it away.
    ///
    /// True if the node has been given another incarnation, under which the process begins anew.
    func joinDirectory() async -> Bool {
        guard node.cluster.publishedStatus(of: GroupID.directory) == nil else { return false }
        let topology = node.settings.topology
        let founding = Node.directoryMembership(topology)
        var isFounder = node.cluster.replica.incarnation == 1
        let others = topology.nodes.count - 1
        let voters = founding.voters.count
        // A later incarnation was given to this disk alone and begins as no member, so one peer is enough for it.
        let needed = min(others, isFounder ? voters - (voters / 2 + 1) + 1 : 1)
        let disk = node.cluster.diskAcceptance
        let began = ContinuousClock.now
        while !Task.isCancelled {
            // Peers that accept this disk have lost theirs too, and have nothing to offer. Nor have fenced ones.
            let knowing = others - Set(disk.accepted.map(\.node)).count - disk.fencedPeers
            if let offer = disk.offer(madeBy: min(needed, knowing)) { return keep(RejoinIdentity(offer)) }
            if !disk.isStillRefused, disk.accepted.count >= needed {
                let hints = isFounder ? await node.controllers.addresses.askPeers() : []
                if hints.contains(where: \.isFounded) { isFounder = false }
                // New nodes accept each other. So all get a moment to say that the federation is there already.
                let isHeard = hints.count >= (.now < began + .seconds(2) ? others : needed)
                if !isFounder || isHeard && !disk.isUnknown(as: node.settings.node.name) { break }
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
        guard !Task.isCancelled else { return false }
        do {
            _ = try await node.cluster.createGroup(
                GroupSpecification(
                    group: GroupID.directory, membership: isFounder ? founding : Membership(),
                    label: Array("directory".utf8)), machine: DirectoryReplica(view: node.directory))
        } catch {
            logger.critical("the directory's replica could not be created", metadata: [LogKey.errorReason: "\(error)"])
        }
        return false
    }

    /// Waits until this node is fenced, and an operator lets it come back with its stores. False if it is cancelled.
    func awaitReturnWithStores() async -> Bool {
        let cluster = node.cluster
        while !Task.isCancelled {
            let offer = cluster.fence == nil ? nil : cluster.diskAcceptance.offer(forStore: cluster.identity.store)
            if let offer, keep(RejoinIdentity(offer)) { return true }
            // No event tells of an offer, and a node in service has none to expect.
            try? await Task.sleep(for: cluster.fence == nil ? .seconds(5) : .milliseconds(250))
        }
        return false
    }

    /// Writes down the incarnation that the directory gives. The next start of this process makes room for it.
    private func keep(_ identity: RejoinIdentity) -> Bool {
        do {
            try identity.write(node.settings)
        } catch {
            logger.critical("the next incarnation could not be saved", metadata: [LogKey.errorReason: "\(error)"])
            return false
        }
        logger.notice("rejoining as the next incarnation", metadata: ["incarnation": "\(identity.incarnation)"])
        return true
    }
}
