/// Faults, the load that goes on meanwhile, and the bounds for what callers see: one file under `chaos/`.
package struct Scenario: Sendable, Equatable {
    /// What is tested.
    package enum Subject: String, Sendable, CaseIterable { case claviger, etcd }

    /// The file's name without its ending.
    package var name: String
    /// What it shows, in one sentence.
    package var title: String
    /// Which promises of `docs/design/promises.md` it tests, as `R1`.
    package var promises: [String]
    /// Whether it belongs to the short set.
    package var isShort: Bool
    package var subject: Subject
    /// The path of a federation's topology; only the number of its nodes counts for etcd.
    package var topology: String
    package var distances: Distances
    package var loads: [Load]
    /// How long the load goes on, unless changes take longer. The schedule's times count from its beginning.
    package var length: Duration
    /// In the order of their times.
    package var schedule: [ScheduledFault]
    package var expectations: [Expectation]
    /// Whose programs the federation begins with, if the schedule installs any.
    package var release: Release
    /// The placements whose audit log is exported while the load goes on.
    package var exports: [String]
    package var partner: Partnership?
    package var caches: CacheChurn?

    package init(
        name: String, title: String, promises: [String] = [], isShort: Bool = false, subject: Subject = .claviger,
        topology: String, distances: Distances = Distances(), loads: [Load], length: Duration,
        schedule: [ScheduledFault] = [], expectations: [Expectation] = [], release: Release = .latest,
        exports: [String] = [], partner: Partnership? = nil, caches: CacheChurn? = nil
    ) {
        self.name = name
        self.title = title
        self.promises = promises
        self.isShort = isShort
        self.subject = subject
        self.topology = topology
        self.distances = distances
        self.loads = loads
        self.length = length
        self.schedule = schedule
        self.expectations = expectations
        self.release = release
        self.exports = exports
        self.partner = partner
        self.caches = caches
    }

    /// Whether nodes are sealed by HSMs instead of passphrases.
    package var needsHSMs: Bool {
        schedule.contains { step in
            switch step.fault {
            case .killModules, .loseHSM: true
            default: false
            }
        }
    }

    /// Whether nodes are sealed by key services instead of passphrases.
    package var needsKeyServices: Bool {
        schedule.contains { if case .loseKeyService = $0.fault { true } else { false } }
    }

    /// What the schedule changes of the federation, in order.
    package var changes: [FederationChange] {
        schedule.compactMap { if case .change(let change) = $0.fault { change } else { nil } }
    }
}

/// How far nodes and clients are from each other when nothing is wrong. Without a network of our own there is none.
package struct Distances: Sendable, Equatable {
    /// One way between a region's clients and its nodes, and between its nodes.
    package var within: Duration = .zero
    /// One way between regions: half of what a ping shows.
    package var between: Duration = .zero
    /// Share of packets that are lost between regions, 0 to 1.
    package var loss: Double = 0

    package init(within: Duration = .zero, between: Duration = .zero, loss: Double = 0) {
        self.within = within
        self.between = between
        self.loss = loss
    }
}

/// A kind of calls, made for as long as the scenario lasts.
package struct Load: Sendable, Equatable {
    /// Which calls.
    package enum Kind: String, Sendable, CaseIterable {
        /// Makes keys, each with a name of its own: what is acknowledged must never be lost.
        case writes
        /// Creates, rotates, disables, enables, tags and reads a few keys from several clients: what the order of
        /// answers is judged by.
        case lifecycle
        /// Encrypts, and decrypts what was encrypted at any time before.
        case crypto
        /// The same through the Kubernetes plugin of each region, as kube-apiserver would.
        case kubernetes
        /// Encrypts at each single node, without failover: shows what each of them serves.
        case probe
        /// Encrypts and makes keys by clients that know one holder each, and so never hear of a recovery. The history
        /// has these calls as `probe` and `writes`.
        case pinned
        /// Puts and reads policies.
        case policies
        /// Lists keys page by page.
        case listing
        /// Disables a key that probes use, waits until no node serves it any more, and enables it again.
        case revocation
        /// Asks for one turnover of the epoch after the other, every second one with the tenant keys.
        case turnover
        /// Makes, uses and destroys one key after the other.
        case destruction
        /// Writes and reads registers of etcd.
        case registers
        /// What a fault's callers ask without pause; no load that a file can name.
        case overload
        /// Reads of all that was written, after the load's end; no load that a file can name.
        case finalRead
        /// Calls that a program makes itself beside the loads.
        case callers

        /// Those that a file can name.
        package static let ofFiles = allCases.filter { ![.overload, .finalRead, .callers].contains($0) }
    }

    /// The API that a load calls through a proxy.
    package enum API: String, Sendable, CaseIterable { case aws, vault }

    package var kind: Kind
    package var placement: String
    /// Calls per second of all clients together.
    package var rate: Double
    /// Clients in each region.
    package var clients: Int
    /// Keys that are shared by the clients.
    package var keys: Int
    /// Where the clients are; empty: in every region of the placement.
    package var regions: [String]
    /// Whether a crypto load's key is rotated meanwhile.
    package var rotates = true
    package var api = API.aws

    package init(
        _ kind: Kind, placement: String, rate: Double, clients: Int = 1, keys: Int = 8, regions: [String] = []
    ) {
        self.kind = kind
        self.placement = placement
        self.rate = rate
        self.clients = clients
        self.keys = keys
        self.regions = regions
    }
}
