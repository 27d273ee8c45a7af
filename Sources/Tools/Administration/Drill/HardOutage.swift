import ClientAPI
import Compliance
import NIOCore
import Synchronization

/// The nodes fall silent at once, while the others are watched.
final class HardOutage: Outage {
    private struct State {
        /// Nodes that may be reserved or silent.
        var engaged: Set<String> = []
        /// Nodes that have confirmed their silence.
        var silenced: Set<String> = []
        /// Nodes that have answered before their time was over.
        var returnedEarly: Set<String> = []
        var silentSince = ContinuousClock.now
        var unexported: [DrillRecord.Unexported] = []
    }

    /// A node ends its silence by itself so much later than it would be told to, if `maxStaleness` allows that.
    private static let grace = Duration.seconds(2)
    private static let watchInterval = Duration.milliseconds(200)
    /// A remaining node that gives no answer for so long has failed.
    private static let patience = TimeAmount.seconds(2)
    private static let returnTime = Duration.seconds(30)

    private let id = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
    private let nodes: [String]
    /// What the remaining nodes said of themselves before the drill.
    private let others: [Claviger_V1_NodeStatusResponse]
    private let length: Duration
    /// After which the nodes return by themselves.
    private let longest: Duration
    private let control: FailoverClient
    /// Calls the silent nodes, which close the connections on which a call was lost.
    private let listener: FailoverClient
    private let log: DrillLog
    private let state = Mutex(State())

    /// - Parameter limit: the longest silence that the nodes accept.
    init(
        of nodes: [String], for length: Duration, limit: Duration, watching others: [Claviger_V1_NodeStatusResponse],
        control: FailoverClient, listener: FailoverClient, log: DrillLog
    ) {
        self.nodes = nodes
        self.others = others.filter { Self.failure(of: $0, before: $0) == nil }
        self.length = length
        longest = min(length + Self.grace, limit)
        self.control = control
        self.listener = listener
        self.log = log
    }

    var unexported: [DrillRecord.Unexported] {
        state.withLock { $0.unexported }.sorted { ($0.node, $0.placement) < ($1.node, $1.placement) }
    }

    /// No node falls silent unless all of them can.
    func prepare() async throws {
        state.withLock { $0.engaged = Set(nodes) }
        let refusals = await each(nodes) { node throws(ClientError) in
            try await self.control.prepareSilence(of: node, drill: self.id, nodes: self.nodes, length: self.longest)
        }
        guard let (node, error) = refusals.first else { return }
        let cause = error.code == .unsupported ? "a hard drill requires version 0.3; upgrade the node" : error.message
        throw DrillRefusal(description: "the drill is refused by \(node): \(cause)")
    }

    func begin() async {
        log.announce("nodes fall silent: \(nodes.joined(separator: ", "))")
        state.withLock { $0.silentSince = .now }
        let failures = await each(nodes) { node throws(ClientError) in
            try await self.control.beginSilence(of: node, drill: self.id)
            self.state.withLock { _ = $0.silenced.insert(node) }
        }
        for (node, error) in failures { log.fail("\(node) did not fall silent: \(error)") }
    }

    func hold() async throws {
        let (since, silenced) = state.withLock { ($0.silentSince, $0.silenced) }
        guard silenced.count == nodes.count else { return }
        try await withThrowingTaskGroup(of: String?.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                try await Task.sleep(until: since + self.length, clock: .continuous)
                return nil
            }
            for other in others { group.addTask { try await self.awaitFailure(of: other) } }
            for node in nodes {
                group.addTask {
                    try await self.awaitAnswer(of: node, until: since + self.length)
                    return nil
                }
            }
            if let failure = try await group.next() ?? nil { log.fail("the drill was ended early: \(failure)") }
        }
    }

    func end() async {
        log.announce("nodes come back: \(nodes.joined(separator: ", "))")
        let since = ContinuousClock.now
        await release()
        let returning = state.withLock { $0.silenced.subtracting($0.engaged) }
        await withDiscardingTaskGroup { group in
            for node in returning { group.addTask { await self.awaitReturn(of: node, since: since) } }
        }
    }

    func endAtLast() async {
        await release()
        for node in state.withLock({ $0.engaged.sorted() }) {
            log.fail("\(node) could not be told to end its silence, and does so by itself after --hold")
        }
    }

    // MARK: - Steps

    /// Calls all nodes at the same time. Returns the failures, by the node's name.
    private func each(
        _ nodes: [String], _ call: @escaping @Sendable (String) async throws(ClientError) -> Void
    ) async -> [(node: String, error: ClientError)] {
        await withTaskGroup(of: (node: String, error: ClientError)?.self) { group in
            for node in nodes {
                group.addTask {
                    do throws(ClientError) {
                        try await call(node)
                        return nil
                    } catch {
                        return (node, error)
                    }
                }
            }
            var failures: [(node: String, error: ClientError)] = []
            for await case let failure? in group { failures.append(failure) }
            return failures.sorted { $0.node < $1.node }
        }
    }

    private func release() async {
        let failures = await each(state.withLock { Array($0.engaged) }) { node throws(ClientError) in
            self.note(try await self.control.endSilence(of: node, drill: self.id), of: node)
        }
        // A node that refuses this call has refused to be prepared, too.
        for (node, error) in failures where [.unsupported, .permissionDenied].contains(error.code) {
            state.withLock { if !$0.silenced.contains(node) { $0.engaged.remove(node) } }
        }
    }

    private func note(_ ending: Claviger_V1_EndSilenceResponse, of node: String) {
        let planned = min(length, ContinuousClock.now - state.withLock { $0.silentSince })
        let wasSilenced = state.withLock { state in
            state.engaged.remove(node)
            state.unexported += ending.unexported.map { DrillRecord.Unexported($0, at: node) }
            return state.silenced.contains(node)
        }
        guard wasSilenced else { return }
        let wasShort = .milliseconds(ending.silentMilliseconds) + Self.grace / 2 < planned
        if !ending.wasSilent {
            log.fail("\(node) restarted during the drill, which ended its silence")
        } else if state.withLock({ $0.returnedEarly.contains(node) }) || !ending.isEndedNow && wasShort {
            log.fail("somebody else ended the silence of \(node) early")
        }
    }

    /// Returns when a silent node answers, so that the report shows the outage that took place.
    private func awaitAnswer(of node: String, until end: ContinuousClock.Instant) async throws {
        while (try? await listener.nodeStatus(node: node, timeout: Self.patience)) == nil {
            try await Task.sleep(for: Self.watchInterval)
        }
        try Task.checkCancellation()
        if .now < end { state.withLock { _ = $0.returnedEarly.insert(node) } }
    }

    private func awaitFailure(of before: Claviger_V1_NodeStatusResponse) async throws -> String {
        while true {
            let status = try? await control.nodeStatus(node: before.node, timeout: Self.patience)
            try Task.checkCancellation()
            guard let status else { return "\(before.node) does not answer" }
            if let failure = Self.failure(of: status, before: before) { return "\(before.node) \(failure)" }
            try await Task.sleep(for: Self.watchInterval)
        }
    }

    /// A missing leader is no failure, because the drill causes that.
    private static func failure(of status: Claviger_V1_NodeStatusResponse, before: Claviger_V1_NodeStatusResponse)
        -> String?
    {
        let health = NodeHealth(status, wasAsked: true, complaints: [])
        guard health == .good else { return "is \(health.rawValue)" }
        guard status.started == before.started else { return "has restarted" }
        let working = Set(before.groups.filter(\.stopped.isEmpty).map(\.id))
        return status.groups.contains { working.contains($0.id) && !$0.stopped.isEmpty } ? "has stopped a replica" : nil
    }

    /// A node is back when a quorum has confirmed each of its placements since the silence.
    private func awaitReturn(of node: String, since: ContinuousClock.Instant) async {
        while .now < since + Self.returnTime, !Task.isCancelled {
            let elapsed = UInt64((ContinuousClock.now - since) / .milliseconds(1))
            let status = try? await control.nodeStatus(node: node, timeout: Self.patience)
            if status?.groups.allSatisfy({ $0.placement.isEmpty || $0.freshnessMilliseconds < elapsed }) == true {
                return log.note("\(node) has caught up", at: log.now)
            }
            try? await Task.sleep(for: Self.watchInterval)
        }
        if !Task.isCancelled { log.fail("\(node) has not caught up within 30 s after its silence") }
    }
}

extension DrillRecord.Unexported {
    fileprivate init(_ message: Claviger_V1_EndSilenceResponse.UnexportedRecords, at node: String) {
        self.init()
        self.node = node
        placement = message.placement
        hasExporter = message.hasExporter_p
        records = message.records
        hasMore = message.hasMore_p
        age = message.milliseconds
    }
}
