package import Administration

/// What the map shows at one moment. Times and ages are milliseconds.
package struct MapPicture: Encodable, Sendable {
    /// A node of a region.
    package struct Node: Encodable, Sendable {
        package let name: String
        package let health: NodeHealth
        /// Since its last answer; nil if it has given none.
        package let age: Int64?
        package let problem: String?
    }

    /// A column.
    package struct Region: Encodable, Sendable {
        package let name: String
        package let cloud: String
        package let jurisdictions: [String]
        package let nodes: [Node]
    }

    /// A replica of a group at one node.
    package struct Replica: Encodable, Sendable {
        /// `holder` stands where no replica has said who votes.
        package enum Role: String, Encodable {
            case leader, voter, learner, holder
            case nonVoter = "non-voter"
        }

        package let node: String
        package let role: Role
        /// Whether its node answers now. Otherwise the role is what others say, and there are no figures.
        package var isCurrent = false
        /// Since its node's last answer, if that is not current.
        package var age: Int64?
        /// The committed entries that it has still to apply.
        package var lag: UInt64?
        /// Since a quorum confirmed its state; nil for never.
        package var freshness: UInt64?
        package var problem: String?
    }

    /// What the loss of a region would do to a group now.
    package enum Loss: String, Encodable {
        /// No working voter is there.
        case nothing
        case fewerVoters, election, noQuorum
        /// The placement's other region would go on by itself.
        case goesAlone
        /// The group has no leader or no quorum anyway, or is out of sight.
        case unknown
    }

    /// What one region has of one group.
    package struct Cell: Encodable, Sendable {
        package let isAllowed: Bool
        package var replicas: [Replica] = []
        /// Where the placement may not be: the oldest of the reports of the region's nodes that they hold nothing of
        /// it. Nil unless all of them have reported that.
        package var emptyAge: Int64?
        /// Where the placement may not be: the nodes that report something of it.
        package var violators: [String] = []
        package var loss = Loss.unknown
        /// The working voters that the loss would leave.
        package var remaining = 0
    }

    /// Which single losses leave a group its majority now.
    package struct Survival: Encodable, Sendable {
        package let anyNode: Bool
        package let fatalRegions: [String]
        package let fatalClouds: [String]
    }

    /// The directory or a placement.
    package struct Row: Encodable, Sendable {
        /// Whether the group can accept writes, and has all its voters.
        package enum State: String, Encodable { case healthy, degraded, noLeader, noQuorum, unknown }

        package let name: String
        package let isDirectory: Bool
        package let jurisdictions: [String]
        /// False if `--jurisdiction` closes it.
        package let isOpen: Bool
        /// The topology's `survive`.
        package let goal: String?
        package let state: State
        package let leader: String?
        package let voters: Int
        package let working: Int
        /// Nil unless the group has a leader and a majority.
        package let survives: Survival?
        /// What keeps a placement in two regions from going on in either, in words.
        package let mode: String?
        /// The next step for a group without a quorum.
        package var advice: String?
        /// One for each region.
        package let cells: [Cell]
    }

    package let time: Int64
    /// Why no node describes the federation now.
    package var problem: String?
    package var describedBy: String?
    package var describedAge: Int64?
    /// Whether the user lacks the right to ask the nodes for their state.
    package var isLimited = false
    package var regions: [Region] = []
    package var rows: [Row] = []
}
