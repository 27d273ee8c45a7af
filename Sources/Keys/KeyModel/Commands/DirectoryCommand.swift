/// One entry of the directory's log. The directory knows where things are, never what they are. It has the name of
/// a tenant only in a SPIFFE ID, a policy or a reason that an operator gives it.
package struct DirectoryCommand: Hashable, Sendable {
    package var header: CommandHeader
    package var body: Body

    package init(_ body: Body, header: CommandHeader) {
        self.header = header
        self.body = body
    }

    /// What is to be done.
    package enum Body: Hashable, Sendable {
        /// Begins a cluster, once. `operators` are patterns of SPIFFE ids that may do everything to the cluster.
        case bootstrap(cluster: [UInt8], regions: [Region], nodes: [DirectoryNode], operators: [String])
        /// A node that was never there before.
        case registerNode(DirectoryNode)
        /// A node that comes back with an empty disk, under the next incarnation. The one before is fenced for ever.
        case renewNode(DirectoryNode)
        case putRegion(Region)
        case putPlacement(Placement)
        /// A new group under the directory's next id.
        case putGroup(DirectoryGroup)
        /// Assigns the voters. The non-voters stay.
        case setGroupReplicas(id: UInt64, replicas: [UInt64])
        case removeNode(number: UInt16)

        /// Switches on behaviour that older programs do not have: here, and through the leaders in every placement.
        case raiseFeatureLevel(UInt32)
        /// Who may do everything to the cluster from now on. From feature level `guardedCommands` on, as what follows.
        case setOperators([String])
        /// A policy of the directory decides over actions on the cluster.
        case putPolicy(Policy)
        case deletePolicy(name: String)

        /// Adds to the list of refused certificates, if its last subject is still `after`. From feature level
        /// `reconfiguration` on, as `unrevoke`.
        case revoke(subject: String, reason: String, after: String)
        case unrevoke(subject: String)
        /// A node that may join, without store and key. From feature level `reconfiguration` on, as what follows.
        case announceNode(DirectoryNode)
        /// Where a node shall be reached. The node registers the endpoints when it listens there.
        case assignEndpoints(number: UInt16, EndpointPair)
        /// The numbers of the nodes that shall vote in the directory.
        case setVoters([UInt16])
        /// A group's leader says that its members are those of this version: who left may wipe its replica.
        case settleGroup(id: UInt64, version: UInt64)
        /// A node says that it has wiped the replica which it lost in this version.
        case confirmWipe(group: UInt64, node: UInt16, version: UInt64)
        /// An operator gives up waiting for the wipes of a node that is gone for good.
        case abandonNode(number: UInt16)
        /// A placement whose group is closed, or that has none (zero). Its rows go with the last wipe.
        case removePlacement(PlacementName, group: UInt64)

        /// Decides who founds or recovers a group. From feature level `safeRestores` on, as what follows.
        case claimGroup(GroupClaim)
        /// Takes back a placement or a move that a recovery has lost.
        case adoptGroup(GroupAdoption)
        /// Adds the revocations of a backup, and turns the stores away that nodes had then and have no longer.
        case restoreFederation(revocations: [Revocation], lostStores: [[UInt8]])
        /// Installs one policy of a backup into a directory that had none.
        case restorePolicy(Policy, backup: String, isLast: Bool)
        /// Assigns the voters and the non-voters in one step. From feature level `nonVoters` on.
        case setGroupHolders(id: UInt64, voters: [UInt64], nonVoters: [UInt64])
        /// From feature level `markedHistories` on.
        case succession(SuccessionCommand)
        /// From feature level `twoRegions` on.
        case witness(WitnessCommand)
    }
}

/// What a directory command came to.
package enum DirectoryOutcome: Hashable, Sendable {
    case accepted
    case node(DirectoryNode)
    case placement(Placement)
    case group(DirectoryGroup)
    case policy(Policy)
    case rejected(Refusal)

    /// The error for the caller, or nil.
    package var refusal: KMSError? {
        if case .rejected(let refusal) = self { KMSError(refusal) } else { nil }
    }
}
