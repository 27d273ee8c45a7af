import Raft

/// Every order of the steps of a group in two regions and its witness: docs/design/two-regions.md.
///
/// There is no time. Any replica may ask or stand at any moment, and any message may arrive at any later one, which
/// covers all timeouts, crashes and cuts. Records and quorums are those of the product.
package struct ModeModel: Sendable {
    /// How much may happen.
    package struct Size: Hashable, Sendable, CustomStringConvertible {
        /// The voters of each region.
        package var voters: [Int]
        package var terms: Int
        package var writes = 0
        /// Whether the first region, while it is alone, may replace a voter of the second.
        package var replaces = false
        /// Whether the directory may be recovered, from any state that it has ever had.
        package var recovers = false

        package init(_ a: Int, _ b: Int, terms: Int, writes: Int = 0, replaces: Bool = false, recovers: Bool = false) {
            precondition(terms < ModelLog.highestTerm && terms + writes <= 8 && a + b < 8, "too large for a state")
            voters = [a, b]
            self.terms = terms
            self.writes = writes
            self.replaces = replaces
            self.recovers = recovers
        }

        package var description: String {
            "\(voters[0])+\(voters[1]) replicas, \(terms) terms" + (writes > 0 ? ", \(writes) write" : "")
                + (replaces ? ", a replacement" : "") + (recovers ? ", a recovery" : "")
        }
    }

    /// What the design must not do. The search finds each, which shows that its checks can fail.
    package enum Mistake: String, CaseIterable, Sendable {
        case ownRegionCommit = "own-region-commit"
        case ownRegionRead = "own-region-read"
        case anyRegion = "any-region"
        case earlyBoth = "early-both"
        case lateBoth = "late-both"
        case keptGrant = "kept-grant"
        case oldDisk = "old-disk"
        case survivingRecord = "surviving-record"
        case anyLineage = "any-lineage"
        case grantOutlivesLineage = "grant-outlives-lineage"

        /// A size at which it shows.
        package var size: Size {
            switch self {
            case .oldDisk: Size(1, 1, terms: 4, replaces: true)
            case .survivingRecord, .anyLineage, .grantOutlivesLineage: Size(1, 1, terms: 3, recovers: true)
            default: Size(1, 1, terms: 4, writes: 1)
            }
        }
    }

    static let regions = ["A", "B"]

    let size: Size
    let mistake: Mistake?
    /// By replica: the name of its region.
    let places: [String]
    /// Before and after the replacement.
    private let memberships: [Membership]

    package init(_ size: Size, with mistake: Mistake? = nil) {
        self.size = size
        self.mistake = mistake
        let (a, b) = (size.voters[0], size.voters[1])
        places = (0..<a + b + (size.replaces ? 1 : 0)).map { Self.regions[$0 < a ? 0 : 1] }
        memberships = [a..<a + b, a + 1..<a + b + 1].map { second in
            var members = Membership(voters: (Array(0..<a) + second).map(Self.id))
            members.regions = zip(Self.regions, [0..<a, second]).map { RegionVoters($0, voters: $1.map(Self.id)) }
            return members
        }
    }

    static func id(_ replica: Int) -> ReplicaID { ReplicaID(UInt64(replica + 1)) }
    static func replica(_ id: ReplicaID) -> Int { Int(id.rawValue) - 1 }

    func members(of log: ModelLog) -> Membership { memberships[log.contains(.replacement) ? 1 : 0] }

    /// `shortcut` is the mistake by which a leader of both regions asks only its own.
    func quorum(of reign: ModelState.Reign, shortcut: Mistake? = nil) -> JointQuorum {
        let isAlone = reign.isAlone || shortcut != nil && shortcut == mistake
        return members(of: reign.log).quorum(in: isAlone ? .alone(places[reign.replica]) : .both)
    }

    func name(_ replica: Int) -> String {
        replica < size.voters[0] ? "a\(replica + 1)" : "b\(replica - size.voters[0] + 1)"
    }
}
