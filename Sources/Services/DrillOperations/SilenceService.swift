import Audit
package import AuditOperations
import Cluster
package import KeyModel
import KeyReplication
import Peering
package import ServiceCore
import Synchronization
package import Transport

/// The use cases of a hard drill at one node: it is reserved, falls silent, and comes back.
///
/// Nothing of this is stored, so a restart ends the drill for the node.
package final class SilenceService: Sendable {
    /// What a node tells of a drill that is over.
    package struct Ending: Sendable {
        package var wasSilent = false
        /// Whether the silence lasted until this call.
        package var isEndedNow = false
        package var length = Duration.zero
        package var unexported: [UnexportedRecords] = []
    }

    private struct Drill {
        enum Stage {
            case checking, prepared
            /// The mark is what the audit log had at that moment.
            case silent(AuditMark), over(AuditMark)
        }

        let id: [UInt8]
        let principal: String
        let length: Duration
        let reservedUntil: ContinuousClock.Instant
        var stage = Stage.checking
        /// What was left of `length` when the silence ended.
        var unused = Duration.zero
    }

    private static let idBytes = 16
    /// From the request to prepare until the silence begins.
    private static let reservation = Duration.seconds(10)

    let core: NodeCore
    private let silence: Silence
    private let audit: AuditService
    private let isServing: @Sendable () -> Bool
    private let observe: @Sendable (_ isSilent: Bool) -> Void
    /// The latest one.
    private let drill = Mutex<Drill?>(nil)
    private let trigger = Trigger()

    /// - Parameters:
    ///   - isServing: false while the node drains, or is out of service for a soft drill.
    ///   - observe: is told when the node falls silent, and when it is back.
    package init(
        core: NodeCore, silence: Silence, audit: AuditService, isServing: @escaping @Sendable () -> Bool,
        observe: @escaping @Sendable (_ isSilent: Bool) -> Void
    ) {
        self.core = core
        self.silence = silence
        self.audit = audit
        self.isServing = isServing
        self.observe = observe
        core.absences.include { [weak self] in self?.drill.withLock { Self.holdsNode($0) } ?? false }
        core.cluster.network.serve(.standIn) { [weak self] _, question in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await standIn(question)
        }
    }

    var isInService: Bool { isServing() && core.cluster.fence == nil }

    /// Reserves this node for a drill in which `nodes` fall silent, if the others can do without them.
    package func prepare(
        _ node: String, drill id: [UInt8], nodes: [String], for length: Duration, in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            guard node == core.node else {
                throw KMSError(.invalidRequest, "send this call to node \(node) itself; this is node \(core.node)")
            }
            guard id.count == Self.idBytes else {
                throw KMSError(.invalidRequest, "the id of a drill has \(Self.idBytes) bytes")
            }
            let leaving = try self.numbers(of: nodes + [node])
            try self.check(length)
            call.record.effect = .federation(.silencePrepared(milliseconds: Self.milliseconds(of: length)))
            try self.reserve(
                Drill(id: id, principal: context.principal, length: length, reservedUntil: .now + Self.reservation))
            do throws(KMSError) {
                try await self.requireMajorities(without: leaving)
            } catch {
                self.drill.withLock { if $0?.id == id, case .checking = $0?.stage { $0 = nil } }
                throw error
            }
            self.drill.withLock { if $0?.id == id, case .checking = $0?.stage { $0?.stage = .prepared } }
        }
    }

    /// Falls silent for the time that was prepared. A second call changes nothing.
    package func begin(drill id: [UInt8], in context: RequestContext) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            call.record.effect = try self.drill.withLock { drill throws(KMSError) -> AuditEffect in
                guard let known = drill, known.id == id, Self.holdsNode(known), self.isInService else {
                    throw Self.unprepared
                }
                if case .silent = known.stage { return .federation(.silentAlready) }
                guard case .prepared = known.stage else { throw Self.unprepared }
                self.silence.begin(for: known.length) { [core = self.core] in
                    $0 == known.principal || core.access.isOperator($0)
                }
                drill?.stage = .silent(self.audit.mark())
                self.observe(true)
                return .federation(.silenceBegun(milliseconds: Self.milliseconds(of: known.length)))
            }
            self.trigger.fire()
        }
    }

    /// Ends the silence or the reservation of a drill, or of any drill if the id is empty.
    package func end(drill id: [UInt8], in context: RequestContext) async throws(KMSError) -> Ending {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            var ending = Ending()
            let mark = self.drill.withLock { drill -> AuditMark? in
                guard id.isEmpty || drill?.id == id else { return nil }
                ending.isEndedNow = self.silence.isActive
                let mark = self.finish(&drill)
                ending.length = drill.map { $0.length - $0.unused } ?? .zero
                return mark
            }
            call.record.effect = .federation(ending.isEndedNow ? .silenceEnded : .wasNotSilent)
            guard let mark else { return ending }
            ending.wasSilent = true
            ending.unexported = try await self.audit.unexportedRecords(at: mark)
            return ending
        }
    }

    /// Ends any drill, so that a node which shuts down can say goodbye.
    package func close() { drill.withLock { _ = finish(&$0) } }

    /// Lets the connections go on when the time is over, until the task is cancelled.
    package func run() async {
        await trigger.run(pause: .milliseconds(10)) { _ in
            drill.withLock { drill in
                guard case .silent = drill?.stage else { return .settled }
                let remaining = silence.remaining
                guard remaining == .zero else { return .after(remaining) }
                _ = finish(&drill)
                return .settled
            }
        }
    }

    // MARK: Steps

    private static let unprepared = KMSError(
        reason: .isolationEnded, "the node is not prepared for this drill, or not any more: start the drill again")

    private static func holdsNode(_ drill: Drill?) -> Bool {
        guard let drill else { return false }
        return switch drill.stage {
        case .checking, .prepared: .now < drill.reservedUntil
        case .silent: true
        case .over: false
        }
    }

    private static func milliseconds(of length: Duration) -> Int64 { Int64(length / .milliseconds(1)) }

    private static func text(_ length: Duration) -> String { "\(milliseconds(of: length)) ms" }

    private func numbers(of nodes: [String]) throws(KMSError) -> Set<UInt16> {
        let state = core.directory.state
        var numbers: Set<UInt16> = []
        for name in nodes {
            guard let node = state.node(named: name) else {
                throw KMSError(reason: .notFound(.node), "there is no node \(name)")
            }
            numbers.insert(node.number)
        }
        return numbers
    }

    /// A node that is silent for longer than `maxStaleness` could not serve when it returns.
    private func check(_ length: Duration) throws(KMSError) {
        guard length > .zero, length <= .seconds(NodeIsolation.longestSeconds) else {
            throw KMSError(.invalidRequest, "a node is silent for 1 ms to \(NodeIsolation.longestSeconds) s")
        }
        for runtime in core.placements.all {
            let declared = runtime.view.placement?.placement ?? core.directory.state.placement(runtime.name)
            let limit = Duration.milliseconds(declared?.maxStaleness ?? 0)
            guard length <= limit else {
                throw KMSError(
                    .invalidRequest,
                    "node \(core.node) is silent for at most \(Self.text(limit)), the maxStaleness of placement "
                        + "\(runtime.name)")
            }
        }
    }

    private func reserve(_ new: Drill) throws(KMSError) {
        try drill.withLock { drill throws(KMSError) in
            let isRepeated =
                switch drill?.stage {
                case .checking, .prepared: drill?.id == new.id
                case .silent, .over, nil: false
                }
            guard isInService, isRepeated || !Self.holdsNode(drill) else {
                throw KMSError(reason: .nodeLeaving, "node \(core.node) is draining or in another drill: try later")
            }
            drill = new
        }
    }

    /// Returns the mark of a drill in which the node has been silent.
    private func finish(_ drill: inout Drill?) -> AuditMark? {
        switch drill?.stage {
        case .silent(let mark):
            drill?.unused = silence.remaining
            silence.end()
            drill?.stage = .over(mark)
            observe(false)
            return mark
        case .over(let mark): return mark
        case .checking, .prepared, nil:
            drill = nil
            return nil
        }
    }
}
