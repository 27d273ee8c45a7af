import ClientAPI
import FederationHarness
import FoundationEssentials
import NIOCore
import Synchronization
import TestSupport

/// Plays a `CacheChurn`. Each sidecar's application uses two keys of one tenant, and one of those is destroyed.
final class CacheLoad: Sendable {
    static let tenant = "cached"
    private static let pause = Duration.milliseconds(250)
    /// More would only repeat the cause.
    private static let mostFailures = 20

    private struct State {
        var run = RunRecord.CacheRun()
        var sidecars: [RunningSidecar] = []
        /// The names of the living sidecars that have answered.
        var serving: Set<String> = []
        /// By key: the newest message. It holds the key's name, and another sidecar opens it.
        var messages: [String: [UInt8]] = [:]
        var task: Task<Void, Never>?
    }

    private let churn: CacheChurn
    private let system: FederationUnderTest
    private let state = Mutex(State())

    private var kept: String { "\(churn.placement)/\(Self.tenant)/kept" }
    private var doomed: String { "\(churn.placement)/\(Self.tenant)/doomed" }

    init(_ churn: CacheChurn, on system: FederationUnderTest) {
        self.churn = churn
        self.system = system
    }

    /// Makes the keys and their policy, and starts the sidecars that stay.
    func prepare() async throws {
        let client = try system.commander
        for key in [kept, doomed] { _ = try await client.createKey(key, timeout: .seconds(10)) }
        var policy = Claviger_V1_CachePolicy()
        policy.maxAgeMs = Int64(churn.maxAge / .milliseconds(1))
        _ = try await client.setCachePolicy(policy, of: "\(churn.placement)/\(Self.tenant)")
        for number in 0..<CacheChurn.fewest {
            let sidecar = try await startSidecar(number)
            for key in [kept, doomed] {
                let message = try await retrying("sidecar \(number) does not seal") {
                    try await sidecar.seal(Array(key.utf8), key: key)
                }
                state.withLock { $0.messages[key] = message }
            }
        }
    }

    func begin(for length: Duration) {
        let began = ContinuousClock.now
        let task = Task { await self.play(from: began, for: length) }
        state.withLock { $0.task = task }
    }

    /// Waits for the end of the load. The nodes must be back by then, because the receipt waits for them.
    func finish() async -> RunRecord.CacheRun {
        await state.withLock { $0.task }?.value
        do {
            try await readReceipt()
        } catch {
            fail("the receipt cannot be read: \(error)")
        }
        return state.withLock { $0.run }
    }

    /// Ends the load and all sidecars.
    func stop() async {
        let task = state.withLock { $0.task }
        task?.cancel()
        await task?.value
        for sidecar in state.withLock({ $0.sidecars }) { await sidecar.kill() }
    }

    // MARK: - The course of a run

    /// The sidecars grow during the first two fifths of the load, and shrink from its half until nine tenths.
    private func play(from began: ContinuousClock.Instant, for length: Duration) async {
        let end = began + length
        let count = churn.sidecars - CacheChurn.fewest
        let staying = state.withLock { $0.sidecars }
        await withDiscardingTaskGroup { group in
            for sidecar in staying { group.addTask { await self.use(sidecar, until: end) } }
            group.addTask { await self.destroy(at: began + self.churn.destroyAt) }
            for place in 0..<count {
                let share = 0.4 * Double(place + 1) / Double(count)
                let start = began + length * share
                let kill = began + length * (0.5 + share)
                group.addTask { await self.live(as: CacheChurn.fewest + place, from: start, until: kill) }
            }
        }
    }

    /// The sidecar is killed while its application still calls it.
    private func live(as number: Int, from start: ContinuousClock.Instant, until end: ContinuousClock.Instant) async {
        do {
            try await Task.sleep(until: start, clock: .continuous)
            let sidecar = try await startSidecar(number)
            async let calls: Void = use(sidecar, until: end + .seconds(1))
            try? await Task.sleep(until: end, clock: .continuous)
            await sidecar.kill()
            await calls
            state.withLock { state in
                state.serving.remove(sidecar.name)
                state.run.killed += 1
            }
        } catch {
            fail("sidecar \(number) was not started: \(error)")
        }
    }

    private func startSidecar(_ number: Int) async throws -> RunningSidecar {
        let regions = system.regions(of: churn.placement)
        // From the last region on, so that a sidecar which stays is beside the last holder.
        let sidecar = try await system.startSidecar(
            "c\(number)", in: regions[regions.count - 1 - number % regions.count])
        state.withLock { $0.sidecars.append(sidecar) }
        return sidecar
    }

    private func destroy(at time: ContinuousClock.Instant) async {
        do {
            try await Task.sleep(until: time, clock: .continuous)
            let client = try system.commander
            state.withLock { $0.run.destructionBegan = system.now }
            _ = try await client.changeState(.scheduleDestruction, of: doomed, evenIfUsed: true, timeout: .seconds(10))
            state.withLock { $0.run.scheduled = system.now }
            _ = try await client.changeState(.destroyKey, of: doomed, evenIfUsed: true, timeout: .seconds(10))
            system.clock.tell(.note, "the key of the caches is destroyed")
        } catch {
            fail("the key was not destroyed: \(error)")
        }
    }

    private func readReceipt() async throws {
        let client = try system.commander
        let isComplete = await eventually(within: .seconds(30)) {
            let receipt = try? await client.receipt(for: doomed, version: nil)
            return receipt?.goneFromStoresSince ?? 0 > 0
        }
        let receipt = try await client.receipt(for: doomed, version: nil)
        // The nodes run on this machine, so their dates are its own.
        let beginning = Int64(Date().timeIntervalSince1970 * 1e9) - system.now
        state.withLock { state in
            state.run.isReceiptComplete = isComplete && receipt.holders.allSatisfy { $0.attestedBy.isEmpty }
            if receipt.cachesServeUntil > 0 { state.run.promisedEnd = receipt.cachesServeUntil * 1_000_000 - beginning }
        }
    }

    // MARK: - An application

    private func use(_ sidecar: RunningSidecar, until end: ContinuousClock.Instant) async {
        let isUp = await eventually(within: .seconds(20)) {
            if sidecar.isKilled { return true }
            return await problem(using: kept, at: sidecar, seals: false) == nil
        }
        guard isUp else { return fail("sidecar \(sidecar.name) has not begun to serve") }
        guard !sidecar.isKilled else { return }
        state.withLock { state in
            state.serving.insert(sidecar.name)
            state.run.peak = max(state.run.peak, state.serving.count)
        }
        var seals = false
        while ContinuousClock.now < end, !sidecar.isKilled, !Task.isCancelled {
            seals.toggle()
            if let cause = await problem(using: kept, at: sidecar, seals: seals), !sidecar.isKilled {
                fail("\(kept) failed at sidecar \(sidecar.name): \(cause)")
            }
            await useDoomedKey(at: sidecar, seals: seals)
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func useDoomedKey(at sidecar: RunningSidecar, seals: Bool) async {
        let began = system.now
        guard let cause = await problem(using: doomed, at: sidecar, seals: seals) else {
            return state.withLock { $0.run.lastServed = max($0.run.lastServed ?? began, began) }
        }
        guard !sidecar.isKilled else { return }
        guard state.withLock({ $0.run.destructionBegan != nil }) else {
            return fail("\(doomed) failed at sidecar \(sidecar.name) before its destruction: \(cause)")
        }
        state.withLock { $0.run.lastRefused = max($0.run.lastRefused ?? began, began) }
    }

    /// Seals or opens one message. Nil if that worked.
    private func problem(using key: String, at sidecar: RunningSidecar, seals: Bool) async -> String? {
        do {
            if seals {
                let message = try await sidecar.seal(Array(key.utf8), key: key)
                // With the messages of all sidecars, nearly every opening would miss the cache.
                if sidecar.name == "c0" { state.withLock { $0.messages[key] = message } }
                return nil
            }
            let plaintext = try await sidecar.open(state.withLock { $0.messages[key] ?? [] })
            if plaintext != Array(key.utf8) { fail("a message of \(key) has opened to something else") }
            return nil
        } catch {
            return "\(error)"
        }
    }

    private func fail(_ text: String) {
        guard !Task.isCancelled else { return }
        let line = "at \(RunTime.text(system.now)): \(text)"
        state.withLock { if $0.run.failures.count < Self.mostFailures { $0.run.failures.append(line) } }
    }
}
