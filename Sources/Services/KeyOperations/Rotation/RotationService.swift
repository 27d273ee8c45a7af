import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft

extension KeyService {
    /// Adds a version and, once every holder can open with it or cannot serve any more, makes it the one that protects.
    ///
    /// Where the caller's time does not suffice for that the answer shows the version as it is: added, and waiting.
    /// `RotationController` completes it.
    package func rotateKey(_ text: String, expected: UInt64, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> Written<Key>
    {
        try await audited(.rotateKey, in: context) { record in
            let (runtime, seen) = try await self.changeable(text, .rotateKey, in: context, record: &record)
            // A version is made for its number, so this node must know of the last one.
            _ = await self.confirm([runtime.name], in: context)
            if expected > runtime.view.key(seen.id)?.key.generation ?? 0 {
                try await self.confirm(runtime, in: context)
            }
            let key = runtime.view.key(seen.id)?.key ?? seen
            let added = try await self.addVersion(
                to: key, expected: expected, at: runtime, idempotencyKey: idempotencyKey, in: context, record: &record)
            guard let newest = added.value.versions.last?.number else {
                throw KMSError(.internalError, "no version was added")
            }
            record.keyVersion = newest.rawValue
            return try await self.complete(newest, of: added, at: runtime, in: context, record: &record)
        }
    }

    /// The first of a rotation's two entries.
    func addVersion(
        to key: Key, expected: UInt64, at runtime: PlacementRuntime, idempotencyKey: [UInt8],
        in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        let wrapGuard = runtime.view.wrapGuard
        let material = try await generateMaterial(for: key.algorithm, of: key.name)
        let number = KeyVersionNumber(UInt32(key.versions.count) + 1)
        record.keyVersion = number.rawValue
        // The wrap opens as this number only, which is known for no later generation than the one that was read.
        guard expected <= key.generation else {
            throw KMSError(.generationConflict, "the key's generation is \(key.generation)")
        }
        return try await wrapping(material, as: number, of: key.id, key.name, at: runtime, in: context) {
            wrapped throws(KMSError) in
            try await write(
                .rotateKey(key.name, expected: expected == 0 ? key.generation : expected, wrapped: wrapped),
                at: runtime, request: "rotate\0\(key.name)\0\(expected)", idempotencyKey: idempotencyKey,
                expectedGeneration: wrapGuard, in: context,
                record: &record)
        }
    }

    /// Activates a version that was added, now or by an earlier try, unless that is done or has to wait.
    func complete(
        _ number: KeyVersionNumber, of added: Written<Key>, at runtime: PlacementRuntime, in context: RequestContext,
        record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        let present = runtime.view.key(added.value.id)?.key ?? added.value
        guard present.pendingVersion?.number == number else { return Written(present, token: added.token) }
        let pending = rotations.observe(
            number, of: present.id, in: runtime.name, index: added.token.index, now: monotonicNanoseconds())
        // A search shows this record for the whole event, so it keeps what the first one says.
        let waiting = (record.effect.isEmpty ? "" : "\(record.effect); ") + "version \(number) waits for its activation"
        let reserve = min(.milliseconds(200), context.remaining / 4)
        guard await isKnownToHolders(pending, at: runtime, until: context.deadline - reserve) else {
            amend(&record, effect: waiting)
            return Written(present, token: added.token)
        }
        do {
            if record.isInLog { record.effect = "version \(number) activated" }
            return try await activate(number, of: present.name, at: runtime, in: context, record: &record)
        } catch {
            // The version is there. Whoever were told of a failure would take it that nothing had changed.
            amend(&record, effect: waiting)
            return Written(runtime.view.key(present.id)?.key ?? present, token: added.token)
        }
    }

    /// Makes a version the one that protects. Harmless to repeat.
    func activate(
        _ number: KeyVersionNumber, of name: KeyName, at runtime: PlacementRuntime, in context: RequestContext,
        record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        try await write(
            .activateVersion(name, number), at: runtime, request: "activate\0\(name)\0\(number)", idempotencyKey: [],
            in: context, record: &record)
    }

    /// Waits until no holder is left that could serve and lacks the version. False when the time is up before.
    private func isKnownToHolders(
        _ pending: PendingVersion, at runtime: PlacementRuntime, until limit: ContinuousClock.Instant
    ) async -> Bool {
        let question = AppliedIndexQuery(placement: runtime.name, index: pending.index, service: self)
        var left = runtime.view.holders
        while true {
            let now = monotonicNanoseconds()
            if let record = runtime.view.placement {
                rotations.note(maxStaleness: record.placement.maxStaleness, of: runtime.name, now: now)
            }
            if now >= rotations.expiry(of: pending, in: runtime.name) { return true }
            let time = limit - .now
            guard time > .zero else { return false }
            left = await question.unanswered(of: left, timeout: min(time, .seconds(1)))
            // Who is no holder any more is not waited for.
            left.removeAll { runtime.view.holder($0.replica) == nil }
            if left.isEmpty { return true }
            guard ContinuousClock.now + .milliseconds(50) < limit else { return false }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }
}
