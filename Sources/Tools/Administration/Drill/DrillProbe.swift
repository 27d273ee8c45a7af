import ClientAPI
import NIOCore
import Synchronization
import Verification

/// Steady calls with one key of a placement, from clients in one region.
final class DrillProbe: Sendable {
    private struct State {
        var calls = DrillCalls()
        var writes = DrillWrites()
        var acknowledgements: [RecoveryPoint.Write] = []
        /// The lowest generation that the writer has read since the silence began.
        var lowestRead = UInt64.max
        var recoveryPoint: RecoveryPoint?
    }

    let kind: DrillOutcome.Kind
    let placement: String
    /// Where its client is; empty for writes, which all go to the leader.
    let region: String
    private let client: FailoverClient
    private let key: String
    private let log: DrillLog
    private let state = Mutex(State())
    private let isEnding = Atomic<Bool>(false)

    private static let interval = Duration.milliseconds(100)
    private static let timeout = TimeAmount.seconds(3)

    init(
        _ kind: DrillOutcome.Kind, placement: String, region: String, client: FailoverClient,
        log: DrillLog
    ) {
        self.kind = kind
        self.placement = placement
        self.region = region
        self.client = client
        key = DrillKey.name(in: placement)
        self.log = log
    }

    /// Lets no more calls begin.
    func end() { isEnding.store(true, ordering: .relaxed) }

    /// Ten calls in a second, one after the other, until `end` is called.
    func run() async {
        switch kind {
        case .writes: await write()
        case .crypto: await encryptAndDecrypt()
        }
    }

    var calls: DrillCalls { state.withLock { $0.calls } }
    /// Nil unless `findRecoveryPoint` has had an answer.
    var recoveryPoint: RecoveryPoint? { state.withLock { $0.recoveryPoint } }

    // MARK: - Writes

    /// Each write expects the generation of the one before, so that one whose answer was lost cannot come in late.
    private func write() async {
        var generation: UInt64?
        var number = 0
        await repeatUntilEnd {
            if generation == nil { generation = try? await self.confirmedGeneration() }
            guard let expected = generation else { return }
            number += 1
            let sequence = number
            generation = await self.call {
                let key = try await self.client.setKeyTags(
                    self.key, tags: ["drill": "\(sequence)"], expectedGeneration: expected, timeout: Self.timeout
                ).key
                self.state.withLock { state in
                    state.writes.acknowledge(generation: key.generation)
                    state.acknowledgements.append((key.generation, self.log.now))
                }
                return key.generation
            }
        }
    }

    /// The key's generation as a quorum confirms it.
    private func confirmedGeneration() async throws(ClientError) -> UInt64 {
        do throws(ClientError) {
            let generation = try await client.describeKey(key, confirmed: true, timeout: Self.timeout).generation
            noteRead(of: generation)
            return generation
        } catch {
            if error.code == .keyNotFound { noteRead(of: nil) }
            throw error
        }
    }

    private func noteRead(of generation: UInt64?) {
        state.withLock { state in
            state.writes.read(generation: generation)
            state.lowestRead = min(state.lowestRead, generation ?? 0)
        }
    }

    /// Looks for the writes that were acknowledged until now, while only the remaining nodes can answer. Call it when
    /// the nodes have fallen silent. The times are those of the log.
    func findRecoveryPoint(ofSilenceFrom start: Double, until end: Double) async {
        let writes = state.withLock { state in
            state.lowestRead = .max
            return state.acknowledgements
        }
        while !Task.isCancelled {
            var found: UInt64?
            do {
                found = try await client.describeKey(key, confirmed: true, timeout: Self.timeout).generation
            } catch {
                if error.code == .keyNotFound { found = 0 }
            }
            guard log.now < end else { return }
            if let found {
                // The writer goes on meanwhile. It reads before it builds on a lower generation, so it hides no loss.
                let point = RecoveryPoint(of: writes, found: min(found, state.withLock { $0.lowestRead }), at: start)
                state.withLock { $0.recoveryPoint = point }
                let count = "\(point.writes - point.missing) of \(point.writes)"
                return log.note("placement \(placement): the remaining nodes have \(count) writes", at: log.now)
            }
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// Which acknowledged writes are there after the last one; asks for up to 10 s.
    func written() async -> DrillOutcome.Written {
        for attempt in 0..<20 {
            if attempt > 0 { try? await Task.sleep(for: .milliseconds(500)) }
            _ = try? await confirmedGeneration()
            if state.withLock({ $0.writes.isVerified }) { break }
        }
        let writes = state.withLock { $0.writes }
        return DrillOutcome.Written(
            placement: placement, acknowledged: writes.acknowledged.count, lost: writes.lost,
            isVerified: writes.isVerified)
    }

    // MARK: - Crypto

    private func encryptAndDecrypt() async {
        var ciphertext: [UInt8]?
        let plaintext = Array("claviger drill".utf8)
        await repeatUntilEnd {
            guard let sealed = ciphertext else {
                ciphertext = await self.call {
                    Array(
                        try await self.client.encrypt(key: self.key, plaintext: plaintext, timeout: Self.timeout)
                            .ciphertext)
                }
                return
            }
            ciphertext = nil
            await self.call {
                let opened = try await self.client.decrypt(ciphertext: sealed, timeout: Self.timeout)
                guard Array(opened.plaintext) == plaintext else {
                    throw ClientError(.internalError, "Decrypt returned a different plaintext")
                }
            }
        }
    }

    // MARK: - Both

    private func repeatUntilEnd(_ body: () async -> Void) async {
        var due = ContinuousClock.now
        while !isEnding.load(ordering: .relaxed), !Task.isCancelled {
            await body()
            // After a long call the next one is due at once, and no others are made up for.
            due = max(due + Self.interval, .now)
            try? await Task.sleep(until: due, clock: .continuous)
        }
    }

    /// Notes how a call ended. Nil: without an answer.
    @discardableResult
    private func call<Value>(_ body: () async throws -> Value) async -> Value? {
        let from = log.now
        var value: Value?
        var failure: String?
        do {
            value = try await body()
        } catch let error as ClientError {
            // An earlier write whose answer was lost came in: nothing failed, and nothing was acknowledged either.
            if error.code == .generationConflict { return nil }
            failure = error.code.rawValue
        } catch {
            failure = "\(error)"
        }
        let until = log.now
        state.withLock { [failure] in $0.calls.add(began: from, ended: until, error: failure) }
        return value
    }
}
