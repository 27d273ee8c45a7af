import KeyModel

/// A Raft log in one word, so that millions of states fit into memory.
struct ModelLog: Hashable {
    enum Entry: UInt64 {
        /// The first entry of a term.
        case opening
        case write
        /// The entry that names the recovered directory as the group's witness.
        case naming
        /// The entry that puts the spare replica in the place of the second region's first one.
        case replacement
    }

    static let highestTerm = 7

    /// Five bits for each entry, the first entry lowest: its term, and then its kind.
    private var word: UInt64 = 0

    var count: Int { (UInt64.bitWidth - word.leadingZeroBitCount + 4) / 5 }
    var lastTerm: Int { count == 0 ? 0 : Int(word >> (5 * (count - 1) + 2)) }

    func appending(_ entry: Entry, inTerm term: Int) -> ModelLog {
        ModelLog(word: word | (UInt64(term) << 2 | entry.rawValue) << (5 * count))
    }

    func prefix(_ length: Int) -> ModelLog { ModelLog(word: word & (1 << (5 * length) - 1)) }
    func starts(with other: ModelLog) -> Bool { prefix(other.count) == other }
    func contains(_ entry: Entry) -> Bool { (0..<count).contains { word >> (5 * $0) & 3 == entry.rawValue } }
    func isBehind(_ other: ModelLog) -> Bool { (lastTerm, count) < (other.lastTerm, other.count) }

    /// The number of the directory that the log names.
    var lineage: Int { contains(.naming) ? 1 : 0 }
}

/// Everything that a later step can depend on.
struct ModelState: Hashable {
    /// It has voted in every term that it has entered.
    struct Replica: Hashable {
        var term = 0
        var log = ModelLog()
    }

    /// A candidate or a leader. Its requests and appends can still arrive after its term has ended.
    struct Reign: Hashable {
        var term: Int
        var replica: Int
        var isAlone: Bool
        var log: ModelLog
        var isElected = false
        /// How many entries it has committed; zero until one of its own term is among them.
        var commit = 0
        /// A byte for each replica: one for its vote, and after the election how many entries it has acknowledged.
        var answers: UInt64 = 0

        subscript(replica: Int) -> Int {
            get { Int(answers >> (8 * replica) & 0xFF) }
            set { answers = answers & ~(0xFF << (8 * replica)) | UInt64(newValue) << (8 * replica) }
        }
    }

    /// A directory's grant or a leader's report, with the lineage that the command has named.
    struct Message: Hashable, Comparable {
        var term: Int
        var replica: Int
        var lineage: Int

        static func < (a: Self, b: Self) -> Bool { (a.term, a.replica, a.lineage) < (b.term, b.replica, b.lineage) }
    }

    var replicas: [Replica]
    /// Sorted, like the two lists of messages.
    var reigns: [Reign]
    var grants: [Message] = []
    var reports: [Message] = []
    /// The first directory's record, and the recovered one's. The first goes on granting.
    var records: [WitnessRecord]
    /// The longest history that any leader has committed.
    var committed: ModelLog
    var writesLeft: Int

    func isRunning(_ reign: Reign) -> Bool { replicas[reign.replica].term == reign.term }
}
