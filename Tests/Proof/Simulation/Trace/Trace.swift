/// What happened in one run: a hash of all of it, and the last steps of every node for a reader.
package struct Trace: Sendable {
    /// Which steps are kept for a reader. The hash is of all steps, whatever is kept.
    package struct Keeping: Hashable, Sendable {
        /// The last so many steps of each node, and as many that concern no single node.
        package var steps: Int
        /// Whether routine such as heartbeats is kept, too.
        package var routine: Bool

        package init(steps: Int, routine: Bool = false) {
            self.steps = steps
            self.routine = routine
        }

        package static let nothing = Keeping(steps: 0)
    }

    private struct Placed: Sendable {
        var place: UInt64
        var step: TraceStep
    }

    package private(set) var hash = TraceHash()
    /// How many happenings began.
    package private(set) var count: UInt64 = 0

    private let keeping: Keeping
    private var now: UInt64 = 0
    private var recorded: UInt64 = 0
    /// By node; what concerns no single node is at place 0.
    private var kept: [[Placed]]

    /// Knows the nodes 1 to `nodes`.
    package init(nodes: Int, keeping: Keeping) {
        self.keeping = keeping
        kept = Array(repeating: [], count: max(0, nodes) + 1)
    }

    // MARK: Recording

    /// The next happening begins. What is recorded from now on is a part of it.
    package mutating func begin(at time: UInt64) {
        now = time
        count += 1
        hash.absorb(time)
    }

    /// Takes the next step. A node beyond those announced counts in the hash, and is not kept. `words` is called only
    /// for a step that is kept, so a run that nobody reads makes no texts.
    package mutating func record(
        _ kind: TraceStep.Kind, node: UInt16?, group: UInt64? = nil, isRoutine: Bool = false,
        _ words: @autoclosure () -> String = ""
    ) {
        kind.absorb(into: &hash)
        hash.absorb(UInt64(node.map { Int($0) + 1 } ?? 0) << 1 | (group == nil ? 0 : 1))
        hash.absorb(group ?? 0)
        let place = node.map(Int.init) ?? 0
        guard keeping.steps > 0, keeping.routine || !isRoutine, kept.indices.contains(place), node != 0 else { return }
        recorded += 1
        let step = TraceStep(number: count, time: now, node: node, group: group, kind: kind, text: words())
        kept[place].append(Placed(place: recorded, step: step))
        // Half of them at a time, so that a step costs the same whatever is kept.
        if kept[place].count >= 2 * keeping.steps { kept[place].removeFirst(keeping.steps) }
    }

    /// Takes a number into the hash without a step: a digest of a state, a draw, whatever has to be equal in two runs
    /// of one seed and is too frequent to be told in words.
    package mutating func absorb(_ word: UInt64) { hash.absorb(word) }

    mutating func absorb(_ fault: Faults) { absorb(UInt64(fault.rawValue.trailingZeroBitCount)) }

    // MARK: Reading

    /// The last steps of one node, oldest first.
    package func steps(of node: UInt16) -> [TraceStep] {
        guard node > 0, kept.indices.contains(Int(node)) else { return [] }
        return kept[Int(node)].suffix(keeping.steps).map(\.step)
    }

    /// The last steps of all nodes in the order in which they happened.
    package var steps: [TraceStep] {
        kept.flatMap { $0.suffix(max(0, keeping.steps)) }.sorted { $0.place < $1.place }.map(\.step)
    }

    /// The last steps as a space-time diagram.
    package func table(width: Int = 180) -> String {
        SpaceTimeTable(nodes: kept.count - 1, width: width).text(of: steps)
    }

    /// The last steps, a line for each: number of the happening, seconds, node, what.
    package var lines: String {
        let cells = steps.map { ["\($0.number)", $0.seconds, $0.node.map { "n\($0)" } ?? "--", $0.label] }
        let widths = (0..<3).map { column in cells.map { $0[column].count }.max() ?? 0 }
        return cells.map { cells in
            let left = (0..<3).map { cells[$0].leftPadded(to: widths[$0]) }
            return (left + [cells[3]]).joined(separator: "  ") + "\n"
        }.joined()
    }
}

/// One thing that happened in a simulated federation.
package struct TraceStep: Hashable, Sendable {
    /// What kind of thing. Messages have a number of their own, so that a sending and its receptions find each other.
    package enum Kind: Hashable, Sendable {
        case local
        case send(message: UInt64, to: UInt16)
        case receive(message: UInt64, from: UInt16)
        /// It never came to who should have received it, who is the node of this step.
        case drop(message: UInt64, from: UInt16)
        case crash, restart, pause, resume
        /// A fault or its end that the words describe: a full disk, a partition, a clock that runs wrong.
        case fault
        case management
        case client
    }

    /// Of the event that it is part of, from 1: a message that arrives or a timer that runs out.
    package var number: UInt64
    /// Virtual nanoseconds since the run began.
    package var time: UInt64
    /// From 1. Nil for what concerns the whole federation, a partition for example.
    package var node: UInt16?
    package var group: UInt64?
    package var kind: Kind
    /// A few words for a reader, made only where the step is kept: all but they are in the hash.
    package var text: String

    package init(number: UInt64 = 0, time: UInt64, node: UInt16?, group: UInt64? = nil, kind: Kind, text: String = "") {
        self.number = number
        self.time = time
        self.node = node
        self.group = group
        self.kind = kind
        self.text = text
    }
}

extension TraceStep.Kind {
    var message: UInt64? {
        switch self {
        case .send(let message, _), .receive(let message, _), .drop(let message, _): message
        case .local, .crash, .restart, .pause, .resume, .fault, .management, .client: nil
        }
    }

    /// Takes the kind into a hash. No two different kinds give the same words.
    func absorb(into hash: inout TraceHash) {
        let (code, message, peer) = words
        hash.absorb(code << 16 | UInt64(peer))
        hash.absorb(message)
    }

    private var words: (code: UInt64, message: UInt64, peer: UInt16) {
        switch self {
        case .local: (1, 0, 0)
        case .send(let message, let to): (2, message, to)
        case .receive(let message, let from): (3, message, from)
        case .drop(let message, let from): (4, message, from)
        case .crash: (5, 0, 0)
        case .restart: (6, 0, 0)
        case .pause: (7, 0, 0)
        case .resume: (8, 0, 0)
        case .fault: (9, 0, 0)
        case .client: (10, 0, 0)
        case .management: (11, 0, 0)
        }
    }
}

// MARK: - For readers

extension TraceStep {
    var label: String {
        var words: [String] = []
        switch kind {
        case .local: break
        case .send(let message, let to): words.append("->n\(to) #\(message)")
        case .receive(let message, let from): words.append("<-n\(from) #\(message)")
        case .drop(let message, let from): words.append("x-n\(from) #\(message)")
        case .crash: words.append("CRASH")
        case .restart: words.append("RESTART")
        case .pause: words.append("PAUSE")
        case .resume: words.append("RESUME")
        case .fault: words.append("FAULT")
        case .management: words.append("operator:")
        case .client: words.append("client")
        }
        if let group { words.append("g\(group)") }
        if !text.isEmpty { words.append(text) }
        return words.joined(separator: " ")
    }

    var seconds: String { "\(time / 1_000_000_000)." + "\(time / 1_000 % 1_000_000)".leftPadded(to: 6, with: "0") }
}

/// A running 128-bit hash of words, the same in every process and on every machine. It tells whether two
/// runs were the same; it is no defence against someone who looks for collisions.
///
/// Two lanes of 64 bits take every word, each with a multiplication by an odd constant and SplitMix64's shifts (Steele,
/// Lea, Flood, OOPSLA 2014), and the second also takes the first. A lane's step is invertible, so two runs that differ
/// in one word alone never have the same hash. `Hasher` would not do: its seed is another one in each process.
package struct TraceHash: Hashable, Sendable, CustomStringConvertible {
    // Digits of the fractions of the square roots of 2 and 3: nothing up the sleeve.
    private var first: UInt64 = 0x6A09_E667_F3BC_C908
    private var second: UInt64 = 0xBB67_AE85_84CA_A73B

    package init() {}

    /// Takes one word in.
    package mutating func absorb(_ word: UInt64) {
        var mixed = (first ^ word) &* 0x9E37_79B9_7F4A_7C15
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        first = mixed ^ (mixed >> 27)
        var other = (second &+ word ^ first) &* 0xD134_2543_DE82_EF95
        other = (other ^ (other >> 31)) &* 0x94D0_49BB_1331_11EB
        second = other ^ (other >> 29)
    }

    package var words: (UInt64, UInt64) {
        var last = self
        last.absorb(0)
        return (last.first, last.second)
    }

    package var description: String {
        [words.0, words.1].map { String($0, radix: 16).leftPadded(to: 16, with: "0") }.joined()
    }
}
