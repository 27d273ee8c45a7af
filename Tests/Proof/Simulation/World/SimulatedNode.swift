import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft
import Storage
import Synchronization
import Wire

/// What a shard answered, until the world looks.
enum NodeAnswer: Sendable {
    case proposal(UInt64, Result<AppliedProposal, ClusterError>)
    case read(UInt64, Result<LogIndex, ClusterError>)
    case made(GroupID, PublishedGroupStatus?)
    case offered(UInt64, Result<UInt64, ClusterError>)
}

/// Answers come from completions, which may be called on any thread in production.
final class AnswerBox: Sendable {
    private let waiting = Mutex<[NodeAnswer]>([])
    func put(_ answer: NodeAnswer) { waiting.withLock { $0.append(answer) } }
    func drain() -> [NodeAnswer] {
        waiting.withLock { answers in
            defer { answers = [] }
            return answers
        }
    }
}

/// Gathers what a shard sends in one turn. What a process sends after its machine died was never sent.
final class SimulatedOutbox: ShardOutbox {
    private let disk: SimulatedDisk
    /// Looks at frames at the moment at which they leave: what they promise must be on disk by then.
    var inspect: ([PeerFrame], ReplicaID) -> Void = { _, _ in }
    private var sent: [(to: ReplicaID, frames: [PeerFrame])] = []
    /// How many of them left before a write of the turn had to wait.
    private var early = 0

    init(disk: SimulatedDisk) { self.disk = disk }

    func send(_ frames: [PeerFrame], to replica: ReplicaID) {
        guard !disk.isDead else { return }
        inspect(frames, replica)
        sent.append((replica, frames))
        if !disk.isWaiting { early = sent.count }
    }

    /// What left in this turn: before a write had to wait for the disk, and after it.
    func takeSent() -> (early: [(to: ReplicaID, frames: [PeerFrame])], late: [(to: ReplicaID, frames: [PeerFrame])]) {
        defer {
            sent = []
            early = 0
        }
        return (Array(sent.prefix(early)), Array(sent.dropFirst(early)))
    }

    func answer(_ completions: [@Sendable () -> Void]) {
        guard !disk.isDead else { return }
        for completion in completions { completion() }
    }
}

struct SimulatedReplica {
    let group: GroupID
    let published: PublishedGroupStatus
    /// What was seen after the last turn.
    var seen = Seen()
    /// The term in which it led, had applied a joint configuration, and could not propose to leave that.
    var heldInJointIn: Term?

    struct Seen: Hashable {
        var term = Term.zero
        var commit = LogIndex.zero
        var applied = LogIndex.zero
        var freshAt: UInt64 = 0
        var isLeader = false
        var isStopped = false
    }
}

/// The effects of a turn that wait for the disk.
struct PendingTurn {
    var sent: [(to: ReplicaID, frames: [PeerFrame])]
    var effects: ShardEffects
}

/// An index that a replica acknowledged, as its leader knows, and has not on disk any more.
struct Forgotten {
    var group: GroupID
    var known: LogIndex
    var leader: ReplicaID
    var term: Term
}

/// A machine: its disk, its clock, and the process on it while there is one.
final class SimulatedNode {
    enum Condition: Hashable { case running, paused, down }

    let number: Int
    let region: String
    var clock: SimulatedClock
    var incarnation: UInt16 = 1
    /// Its earlier incarnations on this disk, whose stores it has kept.
    var formerReplicas: [ReplicaID] = []
    /// Which disk is in it: changes when it is replaced.
    var storeID: [UInt8]
    var disk: SimulatedDisk
    var condition = Condition.down
    var process: UInt64 = 0
    /// The true time at which its process started.
    var startedAt: UInt64 = 0
    /// The running process as its peers know it.
    var present: SimulatedProcess?
    var wakeAt: UInt64 = 0
    var inbox: [ShardEvent] = []
    /// Changes of members that were written to its logs in this turn.
    var writtenChanges: [(group: GroupID, position: LogPosition)] = []
    /// Whether a single event came for it in this turn.
    var hearsOne = false
    var isDraining = false
    var crashMode = CrashMode.kept
    var featureLevel = KeyStateMachine.highestFeatureLevel
    /// What a turn wants sent and told while its write still waits for a stalled disk.
    var held: PendingTurn?
    var lastSync: UInt64?
    var deliveries: [SnapshotDelivery] = []
    /// What a disk that ignores syncs would show after a power cut.
    var forgetful: (any SimulatedStore)?
    /// What the node will have forgotten once that happened, and who knows.
    var forgotten: [Forgotten] = []
    /// Groups whose logs lost entries of which some leader has heard, or is to hear yet.
    var shortened: Set<GroupID> = []
    /// Its disk cannot be trusted any more: an operator replaces it as soon as the others can do without.
    var mustBeWiped = false
    /// Peers turn it away until it comes under its next incarnation.
    var isTurnedAway = false
    /// Whether its disk was lost in a disaster. Operators neither ask it nor count on it until it has a new one.
    var isGivenUp = false
    /// Whether the machine stays off.
    var isSwitchedOff = false
    /// Whether its process knows that it is fenced, and refuses all peers.
    var isFenced = false
    /// Who last told it that it is fenced, and the true time of that.
    var lastFence: (peer: String, at: UInt64)?
    /// Whether its shard has stored the fence.
    var hasStoredFence = false
    /// The incarnations that its directory named when it last judged its connections.
    var knownIncarnations: [UInt64] = []
    /// By group: its audit log, which is synced when written.
    var auditRows: [GroupID: AuditRows] = [:]
    /// Its program knows no feature level of changes.
    var isOutdated = false
    var epochKeys: [GroupID: SimulatedEpochStore] = [:]
    var remnants: [SimulatedRemnant] = []
    /// Those whose erasure it reports to their placements.
    var erasedRemnants: [SimulatedRemnant] = []
    /// Its topology file: the endpoints of all machines, in their order.
    var file: [EndpointPair] = []
    /// What its process listens at; it registers the last.
    var listening: [EndpointPair] = []
    /// Where its process looks for the others; nil in runs without changes of addresses.
    var addresses: KnownAddresses?
    /// The true time at which it next calls its peers about addresses.
    var nextAddressRound: UInt64 = 0
    /// By group: until when its controller waits for an answer.
    var busyUntil: [GroupID: UInt64] = [:]

    var core: ShardCore<SimulatedOutbox>?
    var outbox: SimulatedOutbox
    var peerDisks: PeerDiskRegistry
    var gate = GroupGate()
    let answers = AnswerBox()
    var replicas: [SimulatedReplica] = []
    var holders: [SimulatedHolder] = []
    var directory = DirectoryView()
    /// By peer: the process whose hello was judged, whether it may take part, and whether the shard knows of its end.
    var judged: [(replica: ReplicaID, process: UInt64, isAccepted: Bool, isOver: Bool)] = []

    init(number: Int, region: String, clock: SimulatedClock, storeID: [UInt8]) {
        self.number = number
        self.region = region
        self.clock = clock
        self.storeID = storeID
        disk = SimulatedDisk(InMemoryStore())
        outbox = SimulatedOutbox(disk: disk)
        peerDisks = PeerDiskRegistry(facts: [])
    }

    var name: String { "n\(number)" }
    var replica: ReplicaID { Self.replica(of: number, incarnation) }
    var identity: PeerIdentity { PeerIdentity(name: name, region: region, replica: replica) }
    var hello: PeerHello {
        var own = PeerHello(
            cluster: SimulationPlan.cluster, replica: replica, store: storeID, node: name, region: region)
        own.lineage = peerDisks.lineage
        return own
    }

    static func replica(of number: Int, _ incarnation: UInt16) -> ReplicaID {
        ReplicaID(node: number, incarnation: incarnation)
    }
    static func number(of replica: ReplicaID) -> Int { Int(replica.node) }

    /// Keeps what a proposal comes to until the federation looks.
    func answer(to operation: UInt64) -> @Sendable (Result<AppliedProposal, ClusterError>) -> Void {
        { [answers] in answers.put(.proposal(operation, $0)) }
    }

    /// Has the next turn write down with which disk the replica was seen.
    func storeSighting(of replica: ReplicaID) {
        guard let fact = peerDisks.fact(of: replica) else { return }
        inbox.append(.fact(key: PeerDiskRegistry.key(replica), value: fact))
    }

    func view(of group: GroupID) -> KeyView? { holder(of: group)?.view }
    func holder(of group: GroupID) -> SimulatedHolder? { holders.first { $0.group == group } }
    func place(of group: GroupID) -> Int? { replicas.indices.first { replicas[$0].group == group } }
    func published(of group: GroupID) -> PublishedGroupStatus? { place(of: group).map { replicas[$0].published } }

    func add(_ published: PublishedGroupStatus) {
        guard place(of: published.group) == nil else { return }
        let place = replicas.firstIndex { $0.group > published.group } ?? replicas.count
        replicas.insert(SimulatedReplica(group: published.group, published: published), at: place)
    }
}

/// One process on a node, as its peers know it.
final class SimulatedProcess {
    let number: Int
    let process: UInt64
    let hello: PeerHello
    let identity: PeerIdentity

    init(_ node: SimulatedNode) {
        number = node.number
        process = node.process
        hello = node.hello
        identity = node.identity
    }
}

/// A machine's monotonic clock, which counts on through pauses and restarts and may run too fast or too slow.
struct SimulatedClock {
    /// Thousandths of the true rate.
    var rate: UInt64
    /// What it showed when time began.
    var offset: UInt64
    /// Milliseconds by which its date is wrong.
    var jump: Int64 = 0
    /// Milliseconds that its date has skipped for good.
    var skipped: Int64 = 0

    /// Milliseconds by which its date is ahead of the true time.
    var lead: Int64 { jump + skipped }

    /// Nanoseconds that count as a millisecond for dates and deadlines, so that hours pass within a run.
    static let millisecond: UInt64 = 1600
    /// Many waiting periods, but less than idempotency records last.
    static let longestJump = 6 * Milliseconds.hour

    func uptime(_ now: UInt64) -> Int64 { Int64(local(now) / Self.millisecond) }
    func date(_ now: UInt64) -> Int64 { Self.longestJump + Int64(now / Self.millisecond) + lead }

    func local(_ now: UInt64) -> UInt64 { offset + now / 1000 * rate }

    /// The first true time at which it shows at least `local`.
    func global(_ local: UInt64) -> UInt64 {
        guard local > offset else { return 0 }
        return ((local - offset) + rate - 1) / rate * 1000
    }
}
