import Synchronization
import TestSupport

/// Does to a system what a scenario's schedule says, and undoes it.
package final class FaultInjector: Sendable {
    /// A fault that began, and how it ends.
    package struct Begun: Sendable {
        let fault: Fault
        let place: FaultTargets
        /// What stands in the time line.
        package let words: String
        /// Ends the time in which its nodes are affected.
        fileprivate let concern: Int
        fileprivate let undo: @Sendable () async throws -> Void
    }

    /// Whom a fault is about: all together, and one by one the sides that it parts.
    struct Parties {
        var all = FaultTargets()
        var sides: [FaultTargets] = []

        init(_ sides: [FaultTargets] = []) {
            self.sides = sides
            for side in sides { all.add(side) }
        }
    }

    struct State {
        /// Whom the last fault was about.
        var last = FaultTargets()
        /// By the system's numbers.
        var network: [Int: NetworkFault] = [:]
        /// The recorder's numbers of the times in which faults of the network affect regions, by the system's.
        var concerns: [Int: Int] = [:]
        var down: Set<String> = []
        var wiped: Set<String> = []
        /// The recorder's numbers of faults that end for a node when it is started again, and when it is resumed.
        var outages: Set<Int> = []
        var pauses: Set<Int> = []
        /// Holders of the placements that have loads.
        var holders: [[String]] = []
        /// Those of them that are in two regions, by name.
        var witnessed: [String: WitnessedRegions] = [:]
        /// Nodes whose disks and clocks are not as they were.
        var touched: Set<String> = []
        var slowed: Set<String> = []
        var paused: Set<String> = []
        var disabled: Set<String> = []
        var isOverloaded = false
    }

    let system: any SystemUnderTest
    let loads: LoadRunner
    let recorder: RunRecorder
    let placements: [String]
    let line = NodeQueue()
    let state = Mutex(State())

    /// Nothing was done yet.
    ///
    /// - Parameter placements: those that have loads: of their holders it is known who reaches a quorum.
    package init(system: any SystemUnderTest, loads: LoadRunner, recorder: RunRecorder, placements: [String]) {
        self.system = system
        self.loads = loads
        self.recorder = recorder
        self.placements = placements
        state.withLock { state in
            state.holders = placements.map(system.nodes(of:))
            for placement in placements { state.witnessed[placement] = system.witnessedRegions(of: placement) }
        }
    }

    // MARK: - Who is meant

    /// Asks who is meant now. `same` is whom the fault before was about.
    func resolve(_ targets: [Target]) async throws -> FaultTargets {
        let last = state.withLock { $0.last }
        let others = targets.filter { $0 != .same }
        var place = others.isEmpty ? FaultTargets() : try await system.resolve(others)
        if others.count < targets.count {
            place.nodes += last.nodes.filter { !place.nodes.contains($0) }
            place.clients += last.clients.filter { !place.clients.contains($0) }
        }
        return place
    }

    /// Begins a fault. Returns when it is in effect; of one that takes its time when that is over. `onPlaced` is called
    /// as soon as it is known who is meant. Throws what the system throws.
    package func begin(_ fault: Fault, onPlaced: @Sendable () -> Void = {}) async throws -> Begun {
        let parties = try await parties(of: fault)
        let place = parties.all
        // A change begins whenever the one before is complete, so it must not come between a fault and its `same`.
        switch fault {
        case .change, .doctor, .waitFor: break
        default: state.withLock { $0.last = place }
        }
        onPlaced()
        let words = FaultText.begin(fault, at: Self.words(place))
        let concern = recorder.affect(nodes: place.nodes, at: system.now)
        if fault.onlyLooks {
            // Measures count from the first fault, and a look is none.
            recorder.note(RunRecord.Event(at: system.now, .note, words))
        } else {
            recorder.note(RunRecord.Event(at: system.now, .fault, words, nodes: place.nodes, fault: fault))
        }
        let undo = try await perform(fault, at: parties)
        if fault.isOver || fault.isUnfelt { recorder.relieve(concern, at: system.now) }
        switch fault {
        case .kill, .end, .drain, .losePower: state.withLock { _ = $0.outages.insert(concern) }
        case .pause: state.withLock { _ = $0.pauses.insert(concern) }
        default: break
        }
        return Begun(fault: fault, place: place, words: words, concern: concern, undo: undo)
    }

    /// Undoes a fault. Throws what the system throws.
    package func end(_ begun: Begun) async throws {
        let words = FaultText.undo(begun.fault, at: Self.words(begun.place))
        recorder.note(
            RunRecord.Event(at: system.now, .undone, words, nodes: begun.place.nodes, fault: begun.fault))
        try await begun.undo()
        recorder.relieve(begun.concern, at: system.now)
    }

    /// Asks who is meant, everybody once: who leads may change from one question to the next.
    private func parties(of fault: Fault) async throws -> Parties {
        switch fault {
        case .kill(let targets), .end(let targets), .start(let targets), .pause(let targets), .resume(let targets),
            .roll(let targets), .losePower(let targets), .disk(let targets, _), .clockStep(let targets, _),
            .clockRate(let targets, _), .slowProcessor(let targets, _), .wipe(let targets),
            .killModules(let targets), .loseHSM(let targets, _), .loseKeyService(let targets, _), .drain(let targets):
            return Parties([try await resolve(targets)])
        case .cut(let one, let other, _), .flap(let one, let other, _), .link(let one, let other, _, _):
            return Parties([try await resolve(one), try await resolve(other)])
        case .split(let groups):
            var sides: [FaultTargets] = []
            for group in groups { sides.append(try await resolve(group)) }
            return Parties(sides)
        case .loseRegion(let target), .rejoin(let target), .transfer(_, let target), .pull(_, let target):
            return Parties([try await resolve([target])])
        case .drill(let target, _, _): return Parties([try await resolve([target])])
        case .mend, .disableKey, .storm, .overload, .doctor, .waitFor, .change: return Parties()
        }
    }

    private static func words(_ place: FaultTargets) -> String {
        (place.nodes + place.clients.map { "clients of \($0)" }).joined(separator: ", ")
    }

    // MARK: - What is done

    private func perform(_ fault: Fault, at parties: Parties) async throws -> @Sendable () async throws -> Void {
        let (system, loads, nodes) = (system, loads, parties.all.nodes)
        switch fault {
        case .kill:
            try await takeDown(nodes) { try await system.kill(nodes) }
            return { try await self.start(nodes) }
        case .end:
            try await takeDown(nodes) { try await system.stop(nodes) }
            return { try await self.start(nodes) }
        case .losePower:
            try await takeDown(nodes) { try await system.losePower(nodes) }
            return { try await self.start(nodes) }
        case .start: try await start(nodes)
        case .pause:
            markDown(nodes)
            try system.pause(nodes)
            state.withLock { $0.paused.formUnion(nodes) }
            return { try self.resume(nodes) }
        case .resume: try resume(nodes)
        case .roll: for node in nodes { try await restart(node) }
        case .drain:
            for node in nodes { try await drain(node) }
            return { try await self.start(nodes) }
        case .waitFor(let placement, let wanted): try await waitFor(wanted, in: placement)
        case .disk, .clockStep, .clockRate, .slowProcessor, .killModules, .loseHSM, .loseKeyService:
            return try spoil(nodes, with: fault)
        case .wipe:
            try await line.perform(on: nodes) { try await system.wipe(nodes) }
            state.withLock { $0.wiped.formUnion(nodes) }
        case .rejoin: for node in nodes { try await system.rejoin(node) }
        case .transfer(let placement, _):
            guard let node = nodes.first else { throw TestFailure(placement, "there is no node to hand over to") }
            try await system.transfer(placement: placement, to: node)
        case .loseRegion, .cut, .split, .flap, .link, .mend: return try await disturb(fault, at: parties)
        case .disableKey(let placement):
            try await loads.disableKey(placement: placement)
            state.withLock { _ = $0.disabled.insert(placement) }
            return { try await self.enableKey(of: placement) }
        case .storm(let placement, let clusters, let seeds):
            let storm = await loads.storm(placement: placement, clusters: clusters, seeds: seeds)
            recorder.change { $0.storms.append(storm) }
        case .overload(let placement, let callers):
            loads.overload(placement: placement, callers: callers)
            state.withLock { $0.isOverloaded = true }
            return { await self.endOverload() }
        case .pull(let placement, _):
            let given = try await system.pull(
                placement: placement, from: nodes, ciphertexts: loads.ciphertexts(of: placement))
            recorder.change { $0.leaks += given }
        case .doctor(let checks, let isOfPartner): try await consultDoctor(expecting: checks, ofPartner: isOfPartner)
        case .drill(_, let hold, let killsCommand):
            try await system.drill(system.region(of: nodes.first ?? ""), hold: hold, killsCommand: killsCommand)
        case .change(let change): try await carryOut(change)
        }
        return {}
    }

    private func restart(_ node: String) async throws {
        let system = system
        try await takeDown([node]) { try await system.stop([node]) }
        try await awaitTakeovers()
        try await start([node])
    }

    private func consultDoctor(expecting checks: [String], ofPartner isOfPartner: Bool) async throws {
        let asked = system.now
        // A node that was told to end may still be draining.
        try await line.perform(on: state.withLock { $0.down.sorted() }) {}
        guard let patient = isOfPartner ? system.partner : system else { throw TestFailure("there is no partner") }
        try await patient.consultDoctor(expecting: checks, since: asked)
    }

    private func carryOut(_ change: FederationChange) async throws {
        switch change {
        case .recover:
            // The survivor becomes a majority of its own at some moment of the recovery.
            state.withLock { state in state.holders = state.holders.map { $0.filter { !state.down.contains($0) } } }
            judgeReach()
            try await system.change(change)
        case .revive(let placement, _):
            try await loads.disableKey(placement: placement)
            state.withLock { _ = $0.disabled.insert(placement) }
            try await system.change(change)
            try await enableKey(of: placement)
        default: try await system.change(change)
        }
        let fenced = system.operations.fences.filter { $0.until == .max }.map(\.name)
        let holders = placements.map { system.nodes(of: $0).filter { !fenced.contains($0) } }
        state.withLock { $0.holders = holders }
        switch change {
        case .restore, .recover, .revive:
            recorder.change { $0.restores = system.restores }
            let rebuilt = system.operations.fences.filter { $0.until < .max }.map(\.name)
            // They run already; from now on they count as up.
            try await start(state.withLock { $0.down.intersection($0.wiped.union(rebuilt)).sorted() })
        default: break
        }
    }

    /// What goes wrong with the machine of a node that runs on.
    private func spoil(_ nodes: [String], with fault: Fault) throws -> @Sendable () async throws -> Void {
        let system = system
        switch fault {
        case .disk(_, let fault):
            state.withLock { $0.touched.formUnion(nodes) }
            try system.apply(fault, to: nodes)
            return { try system.apply(fault.undone, to: nodes) }
        case .clockStep(_, let step):
            state.withLock { $0.touched.formUnion(nodes) }
            try system.stepClock(of: nodes, by: step)
            return { try system.stepClock(of: nodes, by: .zero - step) }
        case .clockRate(_, let rate):
            state.withLock { $0.touched.formUnion(nodes) }
            try system.setClockRate(of: nodes, rate)
            return { try system.setClockRate(of: nodes, 1) }
        case .slowProcessor(_, let share):
            state.withLock { $0.slowed.formUnion(nodes) }
            try system.slowProcessor(nodes, share: share)
            return { try system.slowProcessor(nodes, share: nil) }
        case .killModules:
            try system.killModules(of: nodes)
            return {}
        case .loseHSM(_, let which):
            try system.setHSM(which, of: nodes, isAway: true)
            return { try system.setHSM(which, of: nodes, isAway: false) }
        case .loseKeyService(_, let which):
            try system.setKeyService(which, of: nodes, isAway: true)
            return { try system.setKeyService(which, of: nodes, isAway: false) }
        default: return {}
        }
    }

    func markDown(_ nodes: [String]) {
        state.withLock { $0.down.formUnion(nodes) }
        judgeReach()
    }

    func takeDown(_ nodes: [String], _ body: @escaping @Sendable () async throws -> Void) async throws {
        try await line.perform(on: nodes) {
            self.forgetLoneLeaders(among: nodes)
            self.markDown(nodes)
            try await body()
        }
    }

    /// From its start on, not only when it says that it is ready, a node may make a quorum.
    func start(_ nodes: [String]) async throws {
        let system = system
        try await line.perform(on: nodes) {
            self.markUp(nodes)
            try await system.start(nodes)
        }
        recorder.relieve(state.withLock { $0.outages }, of: nodes, at: system.now)
    }

    private func markUp(_ nodes: [String]) {
        state.withLock { $0.down.subtract(nodes) }
        judgeReach()
    }

    private func resume(_ nodes: [String]) throws {
        markUp(nodes)
        state.withLock { $0.paused.subtract(nodes) }
        try system.resume(nodes)
        recorder.relieve(state.withLock { $0.pauses }, of: nodes, at: system.now)
    }

    private func enableKey(of placement: String) async throws {
        try await loads.enableKey(placement: placement)
        state.withLock { _ = $0.disabled.remove(placement) }
    }

    private func endOverload() async {
        await loads.endOverload()
        state.withLock { $0.isOverloaded = false }
    }

    // MARK: - The end

    /// Undoes whatever is left, so that all can be read back: what does not come back is a mishap.
    ///
    /// - Parameter nodes: are to run afterwards; those that were taken down here if absent.
    package func undoAll(starting nodes: [String]? = nil) async {
        let left = state.withLock { $0 }
        await attempt("the processors") { try self.system.slowProcessor(Array(left.slowed), share: nil) }
        await attempt("pauses") { if !left.paused.isEmpty { try self.resume(left.paused.sorted()) } }
        await attempt("disks and clocks") { try self.system.resetFaults(of: left.touched.sorted()) }
        mendNetwork()
        if left.isOverloaded { await endOverload() }
        for placement in left.disabled.sorted() {
            await attempt("the key of \(placement)") { try await self.enableKey(of: placement) }
        }
        let nodes = nodes ?? left.down.sorted()
        await attempt("nodes") { try await self.start(nodes) }
    }

    private func attempt(_ what: String, _ body: () async throws -> Void) async {
        do { try await body() } catch { recorder.mishap(.failedStep, "\(what) did not come back: \(error)") }
    }
}

extension Fault {
    /// Whether nothing of it goes on when it was performed. Of one that goes on, only its own undoing is an end.
    fileprivate var isOver: Bool {
        switch self {
        case .start, .resume, .roll, .wipe, .rejoin, .transfer, .pull, .mend, .storm, .doctor, .change, .killModules,
            .drill, .waitFor:
            true
        default: false
        }
    }

    /// Whether it observes the federation, and does no harm.
    fileprivate var onlyLooks: Bool {
        switch self {
        case .doctor, .waitFor: true
        default: false
        }
    }

    /// Whether its nodes have to serve as if nothing had happened.
    fileprivate var isUnfelt: Bool {
        switch self {
        case .loseHSM, .loseKeyService: true
        default: false
        }
    }
}

extension DiskFault {
    /// The disk as it should be.
    var undone: DiskFault {
        switch self {
        case .slow: .slow(.zero)
        case .failing, .sound: .sound
        case .space(let area, _): .space(area, bytes: -1)
        }
    }
}
