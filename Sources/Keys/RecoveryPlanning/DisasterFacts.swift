package import KeyModel
package import Sovereignty

/// What is left of a federation at one moment. `DisasterPlan` reads nothing else, so the doctor, the console,
/// `claviger recover` and the simulator come to the same plan from the same facts.
package struct DisasterFacts: Hashable, Sendable {
    /// A node of the directory.
    package struct Node: Hashable, Sendable {
        /// How the node stands to the federation.
        package enum State: Hashable, Sendable {
            /// It does not answer. Nothing is known of its disk, which therefore never counts as empty.
            case silent
            case member
            /// It is on its way in, and needs nobody for that.
            case joining
            /// It runs on an empty disk, and its peers know it with another one.
            case empty
            /// It is fenced, and can come back with its disk.
            case fenced
            /// It runs on a disk that cannot come back, such as one of a federation that was lost.
            case foreign
        }

        package let name: String
        package var state: State
        /// The highest feature level that its program knows.
        package var highestLevel = FeatureLevel.highest
        /// How far its date is from that of the planner, in milliseconds.
        package var clockOffset: Int64 = 0
        /// The nodes that turn it away although their disks have counted fewer restores than its own.
        package var displacedBy: [String] = []

        package init(_ name: String, _ state: State) {
            self.name = name
            self.state = state
        }

        /// Whether what it says of its groups counts.
        var takesPart: Bool { state == .member || state == .joining }
    }

    /// What one node that answers has of a group. Empty replicas are not listed.
    package struct Replica: Hashable, Sendable {
        /// Whether the replica takes part in its group.
        package enum Condition: Hashable, Sendable {
            case running
            /// It has stopped with its log intact, so that a recovery can continue it.
            case kept
            /// It has stopped because its log contradicts that of its group.
            case diverged
            /// It has stopped for another reason, which its node's log tells.
            case halted
        }

        package let node: String
        package var condition: Condition
        /// Where its log ends.
        package var position: HistoryPosition

        package init(at node: String, _ condition: Condition, position: HistoryPosition) {
            self.node = node
            self.condition = condition
            self.position = position
        }
    }

    /// The replicas of the directory or of a placement.
    package struct Group: Hashable, Sendable {
        /// By the most recent log. A disk that its node no longer has stands under another name than the node's.
        package var voters: [String] = []
        /// The voters that follow a leader, and were confirmed lately.
        package var working: [String] = []
        package var replicas: [Replica] = []
        /// Whether more than one leader can acknowledge writes.
        package var hasRivalLeaders = false
        /// Nil unless it is a placement in two regions. Only then are the voters' `regions` needed.
        package var mode: RegionMode?
        package var regions: [String: String] = [:]
        /// The leader, if it leads its region alone.
        package var loneLeader: String?

        package init() {}

        /// Whether it works as it is, without another grant.
        package var hasMajority: Bool { electorate(hasWitness: false).canGoOn(with: working.contains) }

        func electorate(hasWitness: Bool) -> Electorate<String> {
            var electorate = Electorate(voters, mode: mode) { regions[$0] }
            electorate.hasWitness = hasWitness
            electorate.loneLeader = loneLeader
            return electorate
        }
    }

    /// What is known of one placement, and of the sources that it could take.
    package struct Placement: Hashable, Sendable {
        package let name: String
        package var group = Group()
        /// Whether the directory has a group for it.
        package var isAssigned = false
        /// The voters, of which a fenced one may be missing until its next incarnation has come, and the non-voters.
        package var holders: [String] = []
        package var nonVoters: [String] = []
        /// How many voters its rule asks for.
        package var fullVoterCount = 0
        /// Former holders that may still have their replicas.
        package var unwiped: [String] = []
        /// A node whose replica has the placement, or a move of it, that the directory has forgotten.
        package var forgottenAt: String?
        /// Whether the federation that this one has replaced had the placement, and nothing was restored into it.
        package var awaitsRestore = false
        /// Nil unless a holder with a majority has told.
        package var rows: Rows?
        package var sources: [Source] = []
        /// How many lost writes the audit exports have that the placement has not repeated.
        package var unrepeatedWrites = 0

        package init(_ name: String) { self.name = name }
    }

    /// What the rows of a working placement say.
    package struct Rows: Hashable, Sendable {
        package var featureLevel = FeatureLevel.highest
        /// Whether a backup can be restored without replacing anything.
        package var isEmpty = false
        /// Nil while the placement is open.
        package var stage: Restoration.Stage?
        /// Whether it is held only until the sources that are at hand are merged.
        package var awaitsSources = false
        /// The source that is being restored, or for which the rows are given up.
        package var successor: SourceName?
        package var openWarnings: UInt64 = 0
        package var hasLateWarnings = false
        /// The sources that the placement has on record, and that are neither merged nor discarded.
        package var openSources: [SourceName] = []

        package init() {}
    }

    /// What a member keeps of a replica of the directory that it has given up.
    package struct DirectoryRemnant: Hashable, Sendable {
        /// Whether the node could judge it.
        package enum State: Hashable, Sendable { case notCompared, compared, unreadable }

        package let node: String
        /// Within the node's data directory.
        package let file: String
        package var state: State
        /// The subjects whose revocation the serving directory lacks.
        package var revoked: [String] = []
        /// By placement: the lost writes of which it has yet to warn.
        package var writes: [String: [LostWrite]] = [:]
        /// The placements that have not told which of those they lack.
        package var unanswered: [String] = []
        /// The first mark of its trail, if it has one and was compared.
        package var root: MarkID?
        /// Whether it is of a federation that this one is not known to replace.
        package var isOfStranger = false

        package init(at node: String, file: String, _ state: State) {
            self.node = node
            self.file = file
            self.state = state
        }
    }

    /// In force in the directory.
    package var featureLevel = FeatureLevel.highest
    package var nodes: [Node] = []
    package var directory = Group()
    package var directoryRemnants: [DirectoryRemnant] = []
    package var placements: [Placement] = []
    /// The audit exports of federations that this one is not known to replace.
    package var exportsOfStrangers: [String] = []
    package var orders = DisasterOrders()
    /// What the steps that were tried have turned out to wait for.
    package var obstacles: [PlanStep: PlanNeed] = [:]
    /// What has been under way for so long that no step waits for it any more.
    package var overdueWaits: Set<PlanWait> = []
    /// The nodes that have answered since the recovery began.
    package var heardNodes: Set<String> = []

    package init() {}

    /// The lost writes of the directory that only remnants have, and of which the placement has yet to warn.
    package func directoryWrites(lackedBy placement: String) -> [LostWrite] {
        var seen: Set<TrailPlace?> = []
        return ownDirectoryRemnants.flatMap { $0.writes[placement] ?? [] }.filter { seen.insert($0.place).inserted }
    }

    var ownDirectoryRemnants: [DirectoryRemnant] { directoryRemnants.filter { !$0.isOfStranger } }

    func node(_ name: String) -> Node? { nodes.first { $0.name == name } }
    func nodes(_ state: Node.State) -> [String] { nodes.filter { $0.state == state }.map(\.name) }
}

/// What the operator has decided beforehand.
package struct DisasterOrders: Hashable, Sendable {
    /// The rows that a placement is to continue from.
    package enum Base: Hashable, Sendable {
        case serving
        case source(SourceName)
    }

    /// The one placement that is to be planned for; nil for all.
    package var placement: String?
    /// This and the next two are about that placement.
    package var base: Base?
    /// Sources that are merged although marks cannot tell whether they are ancestors, or once more.
    package var merged: [SourceName] = []
    package var discarded: [SourceName] = []
    /// The successors of nodes that are lost for good, by the names of those.
    package var replacements: [String: String] = [:]

    package init() {}
}
