import ClientAPI
import FederationHarness
import FoundationEssentials
import NIOCore
import Synchronization
import TestSupport

/// The owner uses or destroys published keys, while each holder of the partner decrypts the owner's ciphertexts.
final class PartnerLoad: Sendable {
    private struct Sealed {
        let key: PublishedKey
        let version: UInt32
        let plaintext: [UInt8]
        let ciphertext: [UInt8]
    }

    private struct State {
        var sealed: [Sealed] = []
        var run = RunRecord.PartnerRun()
        var task: Task<Void, any Error>?
    }

    private static let destroyedKeyCount = 4
    private static let refusals: [ClientError.Code] = [
        .invalidKeyState, .ciphertextRejected, .keyNotFound, .permissionDenied,
    ]

    private let link: PartnerLink
    /// This key is never destroyed.
    private let kept: PublishedKey
    private let doomed: [PublishedKey]
    private let search: DestructionSearch
    private let ownerClient: FailoverClient
    private let holders: [(node: String, client: FailoverClient)]
    private let state = Mutex(State())

    private var now: Int64 { link.owner.now }

    /// Publishes the keys, and waits until every holder of the partner opens a ciphertext of each.
    init(_ link: PartnerLink) async throws {
        self.link = link
        try await link.connect()
        kept = try await link.publish("kept")
        var doomed: [PublishedKey] = []
        if link.partnership.activity == .destruction {
            for number in 1...Self.destroyedKeyCount { doomed.append(try await link.publish("doomed-\(number)")) }
        }
        self.doomed = doomed
        search = DestructionSearch(link)
        ownerClient = try link.owner.commander
        var holders: [(node: String, client: FailoverClient)] = []
        for node in link.subscriber.nodes(of: link.placementOfCopies) {
            let client = try await link.subscriber.client(pinnedTo: node)
            holders.append((node, client))
        }
        self.holders = holders
        for key in [kept] + doomed {
            let sealed = try await encrypt(with: key)
            for holder in holders {
                try await retrying("\(holder.node) does not open \(key.copy)") {
                    _ = try await holder.client.decrypt(ciphertext: sealed.ciphertext, key: key.copy)
                }
            }
        }
        if !doomed.isEmpty { try await search.copyDisks() }
    }

    func begin(for length: Duration) {
        let end = ContinuousClock.now + length
        let task = Task {
            try await withThrowingDiscardingTaskGroup { group in
                for holder in holders { group.addTask { try await self.decrypt(at: holder, until: end) } }
                group.addTask { try await self.readLeases(until: end) }
                switch link.partnership.activity {
                case .rotation:
                    group.addTask { try await self.encrypt(until: end) }
                    group.addTask { try await self.rotate(until: end) }
                case .destruction: group.addTask { try await self.destroyKeys(within: length) }
                }
            }
        }
        state.withLock { $0.task = task }
    }

    func cancel() async {
        let task = state.withLock { $0.task }
        task?.cancel()
        _ = await task?.result
    }

    /// Waits for the load, asks every holder for every ciphertext, and looks for what is left of the destroyed keys.
    func finish() async throws -> RunRecord.PartnerRun {
        try await state.withLock { $0.task }?.value
        let openReceipts = await search.openReceipts(of: doomed)
        let leaks = doomed.isEmpty ? [] : try await search.remains(of: doomed, besides: kept)
        let all = state.withLock { $0.sealed }
        for holder in holders { for sealed in all { await decrypt(sealed, at: holder) } }
        try await readLease()
        guard link.partnership.activity != .rotation || Set(all.map(\.version)).count > 1 else {
            throw TestFailure(kept.name, "was never rotated")
        }
        var run = state.withLock { $0.run }
        run.openReceipts = openReceipts
        run.leaks = leaks
        return run
    }

    // MARK: - The owner

    @discardableResult
    private func encrypt(with key: PublishedKey) async throws -> Sealed {
        let plaintext = (0..<32).map { _ in UInt8.random(in: .min ... .max) }
        let answer = try await ownerClient.encrypt(key: key.name, plaintext: plaintext, timeout: .seconds(10))
        let sealed = Sealed(
            key: key, version: answer.keyVersion, plaintext: plaintext, ciphertext: Array(answer.ciphertext))
        state.withLock { $0.sealed.append(sealed) }
        return sealed
    }

    private func encrypt(until end: ContinuousClock.Instant) async throws {
        try await Self.every(.milliseconds(250), until: end) { try await encrypt(with: kept) }
    }

    private func rotate(until end: ContinuousClock.Instant) async throws {
        try await Self.every(.seconds(5), until: end) {
            // A rotation waits while the partner lacks the version before it.
            _ = try? await ownerClient.rotateKey(kept.name, timeout: .seconds(2))
        }
    }

    /// Every second key is only disabled at first, so that the partner's lag is measured for both kinds of revocation.
    private func destroyKeys(within length: Duration) async throws {
        let began = ContinuousClock.now
        try await withThrowingDiscardingTaskGroup { group in
            for (index, key) in doomed.enumerated() {
                // The second half of the load is left for the last destructions.
                try await Task.sleep(until: began + .seconds(1) + length / 2 * index / doomed.count, clock: .continuous)
                group.addTask { try await self.destroy(key, disablesFirst: index.isMultiple(of: 2)) }
            }
        }
    }

    private func destroy(_ key: PublishedKey, disablesFirst: Bool) async throws {
        let schedule = { [ownerClient] in
            _ = try await ownerClient.changeState(
                .scheduleDestruction, of: key.name, evenIfUsed: true, timeout: .seconds(10))
        }
        let asked = now
        if disablesFirst { _ = try await ownerClient.disableKey(key.name) } else { try await schedule() }
        let revocation = RunRecord.KeyRevocation(key: key.name, asked: asked, acknowledged: now)
        state.withLock { $0.run.revocations.append(revocation) }
        // Nothing else may stop the partner within the time that is promised for this.
        try await Task.sleep(for: .seconds(11))
        if disablesFirst { try await schedule() }
        try await link.approved(["key", "destroy", key.name, "--even-if-used"])
    }

    private func readLeases(until end: ContinuousClock.Instant) async throws {
        try await Self.every(.seconds(1), until: end) { try? await readLease() }
    }

    private func readLease() async throws {
        let asked = now
        let publications = try await ownerClient.publications(in: link.placement)
        let start = Int64(Date().timeIntervalSince1970 * 1e9) - now
        let readings = publications.filter { $0.key == kept.name }.map {
            RunRecord.LeaseReading(key: $0.key, asked: asked, leaseEnd: $0.leaseEnd * 1_000_000 - start)
        }
        guard !readings.isEmpty else { throw TestFailure(kept.name, "has no publication") }
        state.withLock { $0.run.leases += readings }
    }

    // MARK: - The partner

    /// Takes each new ciphertext as soon as it exists, and the earlier ones in turn.
    private func decrypt(at holder: (node: String, client: FailoverClient), until end: ContinuousClock.Instant)
        async throws
    {
        var seenCount = 0
        var turn = 0
        try await Self.every(.milliseconds(50), until: end) {
            let sealed = state.withLock { state in
                if seenCount < state.sealed.count {
                    seenCount += 1
                    return state.sealed[seenCount - 1]
                }
                turn += 1
                return state.sealed[turn % seenCount]
            }
            await decrypt(sealed, at: holder)
        }
    }

    private func decrypt(_ sealed: Sealed, at holder: (node: String, client: FailoverClient)) async {
        let start = now
        let outcome: RunRecord.PartnerCall.Outcome
        do throws(ClientError) {
            let answer = try await holder.client.decrypt(
                ciphertext: sealed.ciphertext, key: sealed.key.copy, timeout: .seconds(3))
            outcome = Array(answer.plaintext) == sealed.plaintext ? .opened : .wrongPlaintext
        } catch {
            outcome = Self.refusals.contains(error.code) ? .refused(error.code.rawValue) : .unanswered("\(error)")
        }
        let call = RunRecord.PartnerCall(
            node: holder.node, key: sealed.key.name, start: start, end: now, outcome: outcome)
        state.withLock { $0.run.calls.append(call) }
    }

    private static func every(_ pause: Duration, until end: ContinuousClock.Instant, _ body: () async throws -> Void)
        async throws
    {
        while ContinuousClock.now < end {
            let next = ContinuousClock.now + pause
            try await body()
            try await Task.sleep(until: min(next, end), clock: .continuous)
        }
    }
}
