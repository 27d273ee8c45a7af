import Administration

/// What the map shows at one moment. Times and ages are milliseconds.
struct MapPicture: Encodable, Sendable {
    struct Node: Encodable, Sendable {
        let name: String
        let health: NodeHealth
        /// Since its last answer; nil if it has given none.
        let age: Int64?
        let problem: String?
    }

    /// A column.
    struct Region: Encodable, Sendable {
        let name: String
        let cloud: String
        let jurisdictions: [String]
        let nodes: [Node]
    }

    struct Replica: Encodable, Sendable {
        /// `holder` stands where no replica has said who votes.
        enum Role: String, Encodable { case leader, voter, learner, holder }

        let node: String
        let role: Role
        /// Whether its node answers now. Otherwise the role is what others say, and there are no figures.
        var isCurrent = false
        /// Since its node's last answer, if that is not current.
        var age: Int64?
        /// The committed entries that it has still to apply.
        var lag: UInt64?
        /// Since a quorum confirmed its state; nil for never.
        var freshness: UInt64?
        var problem: String?
    }

    /// What the loss of a region would do to a group now.
    enum Loss: String, Encodable {
        /// No working voter is there.
        case nothing
        case fewerVoters, election, noQuorum
        /// The group has no leader or no quorum anyway, or is out of sight.
        case unknown
    }

    struct Cell: Encodable, Sendable {
        let isAllowed: Bool
        var replicas: [Replica] = []
        /// Where the placement may not be: the oldest of the reports of the region's nodes that they hold nothing of
        /// it. Nil unless all of them have reported that.
        var emptyAge: Int64?
        /// Where the placement may not be: the nodes that report something of it.
        var violators: [String] = []
        var loss = Loss.unknown
        /// The working voters that the loss would leave.
        var remaining = 0
    }

    /// Which single losses leave a group its majority now.
    struct Survival: Encodable, Sendable, Equatable {
        let anyNode: Bool
        let fatalRegions: [String]
        let fatalClouds: [String]
    }

    /// The directory or a placement.
    struct Row: Encodable, Sendable {
        enum State: String, Encodable { case healthy, degraded, noLeader, noQuorum, unknown }

        let name: String
        let isDirectory: Bool
        let jurisdictions: [String]
        /// False if `--jurisdiction` closes it.
        let isOpen: Bool
        /// The topology's `survive`.
        let goal: String?
        let state: State
        let leader: String?
        let voters: Int
        let working: Int
        /// Nil unless the group has a leader and a majority.
        let survives: Survival?
        /// The next step for a group without a quorum.
        var advice: String?
        /// One for each region.
        let cells: [Cell]
    }

    let time: Int64
    /// Why no node describes the federation now.
    var problem: String?
    var describedBy: String?
    var describedAge: Int64?
    /// Whether the user lacks the right to ask the nodes for their state.
    var isLimited = false
    var regions: [Region] = []
    var rows: [Row] = []
}
