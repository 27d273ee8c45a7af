import Raft
import Sovereignty

/// A node as the directory knows it.
package struct DirectoryNode: Hashable, Sendable {
    package let name: String
    /// 1…65535, never given to another node.
    package let number: UInt16
    /// Counts the empty disks from 1.
    package var incarnation: UInt16
    package let region: String
    /// 16 random bytes of its store; none until an announced node has joined.
    package var storeID: [UInt8]
    /// The public key to which epoch keys are sealed (HPKE). May come later, with `renewNode`.
    package var sealingKey: [UInt8]
    /// `host:port` for other nodes.
    package var peerEndpoint: String
    /// `host:port` for callers.
    package var apiEndpoint: String
    /// Whether it left for good; its number stays taken.
    package var isRemoved: Bool
    /// Set while an operator's endpoints take the place of those in the node's own file.
    package var override: EndpointOverride?

    package init(
        name: String, number: UInt16, incarnation: UInt16, region: String, storeID: [UInt8], sealingKey: [UInt8],
        peerEndpoint: String, apiEndpoint: String, isRemoved: Bool = false
    ) {
        self.name = name
        self.number = number
        self.incarnation = incarnation
        self.region = region
        self.storeID = storeID
        self.sealingKey = sealingKey
        self.peerEndpoint = peerEndpoint
        self.apiEndpoint = apiEndpoint
        self.isRemoved = isRemoved
    }

    /// Its `ReplicaID` in every group.
    package var replica: UInt64 { ReplicaID(node: number, incarnation: incarnation).rawValue }

    /// Whether its present incarnation has come and registered.
    package var hasJoined: Bool { !sealingKey.isEmpty }

    package var endpoints: EndpointPair {
        get { EndpointPair(peer: peerEndpoint, api: apiEndpoint) }
        set {
            peerEndpoint = newValue.peer
            apiEndpoint = newValue.api
        }
    }

    var problem: Refusal? { problem(storeBytes: 16) }

    func problem(storeBytes: Int) -> Refusal? {
        guard NameRules.isName(name), NameRules.isName(region) else { return Refusal(.malformedNodeName) }
        guard number >= 1, incarnation >= 1, !isRemoved else {
            return Refusal(.nodeNumberZero, .name(name))
        }
        guard storeID.count == storeBytes else { return Refusal(.storeIDLength, .name(name), .count(storeBytes)) }
        guard sealingKey.count <= 4096 else { return Refusal(.nodeSealingKeyLength, .name(name)) }
        return [endpoints, override?.assigned, override?.replaced].allSatisfy { $0?.isValid ?? true }
            ? nil : Refusal(.malformedNodeEndpoint, .name(name))
    }
}

/// Where a node is reached by other nodes and by callers, each as `host:port`.
package struct EndpointPair: Hashable, Sendable {
    package var peer: String
    package var api: String

    package init(peer: String, api: String) {
        self.peer = peer
        self.api = api
    }

    var isValid: Bool { NameRules.isPrintable(peer, 1...300) && NameRules.isPrintable(api, 1...300) }
}

/// Endpoints that an operator applied. They hold as long as the node's file says what they replaced, so a restart with
/// the old file does not undo them, and an edited file still wins.
package struct EndpointOverride: Hashable, Sendable {
    package var assigned: EndpointPair
    package var replaced: EndpointPair

    package init(assigned: EndpointPair, replaced: EndpointPair) {
        self.assigned = assigned
        self.replaced = replaced
    }
}

/// A placement's group and who is in it.
package struct DirectoryGroup: Hashable, Sendable {
    /// The replica that may begin the group's history anew, beyond `term`.
    package struct Founder: Hashable, Sendable {
        package var replica: UInt64
        package var term: UInt64

        package init(replica: UInt64, term: UInt64) {
            self.replica = replica
            self.term = term
        }
    }

    /// From 2 on; group 1 is the directory itself.
    package let id: UInt64
    package let placement: PlacementName
    /// Who is to hold it and vote, sorted; nobody while its placement is being removed.
    package var replicas: [UInt64]
    /// Who is to hold it without a vote, sorted. From feature level `nonVoters` on.
    package var nonVoters: [UInt64] = []
    /// Counts the changes from 1.
    package var version: UInt64
    /// Who was to vote when the change began that is under way, and a leaving holder that has recovered the group.
    /// Empty when no change is under way.
    package var previous: [UInt64] = []
    /// The nodes that hold it no longer, by number.
    package var departures: [Departure] = []
    /// Of the last restore or recovery. From feature level `safeRestores` on.
    package var founder: Founder?
    /// Empty, or the two regions that share `replicas`. This and `witness` from feature level `twoRegions` on.
    package var regions: [String] = []
    package var witness = WitnessRecord()

    package init(id: UInt64, placement: PlacementName, replicas: [UInt64], version: UInt64 = 1) {
        self.id = id
        self.placement = placement
        self.replicas = replicas.sorted()
        self.version = version
    }

    /// The numbers of the nodes in `replicas`.
    package var nodes: [UInt16] { replicas.map { ReplicaID($0).node } }

    /// The numbers of the nodes in `nonVoters`.
    package var nonVoterNodes: [UInt16] { nonVoters.map { ReplicaID($0).node } }

    /// Everybody who is to hold it, the voters first.
    package var holders: [UInt64] { replicas + nonVoters }

    /// The numbers of the nodes in `holders`.
    package var holderNodes: [UInt16] { nodes + nonVoterNodes }

    /// Whether the voters are what `replicas` says, and nobody is still leaving. It does not wait for non-voters.
    package var isSettled: Bool { previous.isEmpty }

    /// How far a node has left the group; nil if it is a holder or never was.
    package func departure(of node: UInt16) -> Departure? { departures.first { $0.node == node } }

    /// Whether a node is to hold a replica, or still has to wipe one.
    package func involves(_ node: UInt16) -> Bool {
        holderNodes.contains(node) || departure(of: node)?.isComplete == false
    }

    /// The command that assigns it to these replicas. Older programs can read it unless non-voters are involved.
    package func assigning(voters: [UInt64], nonVoters wanted: [UInt64]) -> DirectoryCommand.Body {
        guard !nonVoters.isEmpty || !wanted.isEmpty else { return .setGroupReplicas(id: id, replicas: voters) }
        return .setGroupHolders(id: id, voters: voters, nonVoters: wanted)
    }
}

/// A node's way out of a group.
package struct Departure: Hashable, Sendable {
    /// The numbers are in rows.
    package enum State: UInt32, Hashable, Sendable {
        /// The group may still need the replica.
        case leaving = 1
        /// The group works without it: the node is to wipe it.
        case released = 2
        case wiped = 3
        /// The node is gone for good, and its disk may still have the replica.
        case abandoned = 4
    }

    package let node: UInt16
    /// The first version of the group without the node.
    package let version: UInt64
    package var state: State

    package init(node: UInt16, version: UInt64, state: State) {
        self.node = node
        self.version = version
        self.state = state
    }

    package var isComplete: Bool { state == .wiped || state == .abandoned }
}
