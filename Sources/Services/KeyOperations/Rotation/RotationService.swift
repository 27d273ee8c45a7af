import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// Rotates keys in two steps: one entry adds a version, and a second one makes it the primary version.
package struct RotationService: Sendable {
    let core: NodeCore
    let pending = PendingRotations()
    private var writer: KeyWriter { KeyWriter(core: core) }

    /// Adds a version and, once every holder can open with it or cannot serve any more, makes it the one that protects.
    ///
    /// Where the caller's time does not suffice for that the answer shows the version as it is: added, and waiting.
    /// `RotationController` completes it. The version also waits for partners with a lease, unless `withoutPartners`.
    /// With `keepsSchedule`, a key that rotates by age does so next at the same date as before.
    package func rotateKey(
        _ text: String, expected: UInt64, withoutPartners: Bool = false, keepsSchedule: Bool = false,
        idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await core.serve(.rotateKey, in: context) { call in
            let (runtime, seen) = try await core.admitToChange(of: text, expecting: expected, call: &call)
            // A version is made for its number, so this node must know of the last one.
            await core.tryQuorumRead(of: [runtime.name], in: context)
            if expected > runtime.view.key(seen.id)?.key.generation ?? 0 {
                try await core.quorumRead(of: runtime, in: context)
            }
            let key = runtime.view.key(seen.id)?.key ?? seen
            let hasSchedule = RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant)).age > 0
            let added = try await addVersion(
                to: key, expected: expected, cause: keepsSchedule && hasSchedule ? .requestBesideSchedule : .request,
                at: runtime, idempotencyKey: idempotencyKey, call: &call)
            guard let newest = added.value.newestOwnVersion?.number else {
                throw KMSError(.internalError, "no version was added")
            }
            call.record.keyVersion = newest.rawValue
            if withoutPartners, added.value.publications.contains(where: { $0.state == .active }) {
                _ = try await core.propose(
                    .waivePartners(key.name, newest), at: runtime, idempotencyKey: [], call: &call)
            }
            return try await complete(newest, of: added, at: runtime, call: &call)
        }
    }

    /// The first of a rotation's two entries.
    func addVersion(
        to key: Key, expected: UInt64, cause: RotationCause, at runtime: PlacementRuntime, idempotencyKey: [UInt8],
        call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        try key.checkRotatable(at: call.time)
        let wrapGuard = runtime.view.wrapGuard
        let recordedCause = runtime.view.featureLevel >= cause.featureLevel ? cause : .request
        let material = try await KeyMaterial.generate(key.algorithm, for: key.name, settings: key.transit)
        let number = KeyVersionNumber(UInt32(key.versions.count) + 1)
        call.record.keyVersion = number.rawValue
        // The wrap opens as this number only, which is known for no later generation than the one that was read.
        guard expected <= key.generation else {
            throw KMSError(.generationConflict, "the key's generation is \(key.generation)")
        }
        return try await writer.wrapping(
            material, as: number, of: key.id, named: key.name, at: runtime, in: call.context
        ) {
            wrapped throws(KMSError) in
            try await writer.write(
                .rotateKey(
                    key.name, expected: expected == 0 ? key.generation : expected, wrapped: wrapped,
                    cause: recordedCause),
                request: "rotate\0\(key.name)\0\(expected)", idempotencyKey: idempotencyKey,
                expectedGeneration: wrapGuard, call: &call)
        }
    }

    /// Activates a version that was added, now or by an earlier try, unless that is done or has to wait. It waits
    /// for holders and partners as long as `patience` and the caller's time allow.
    package func complete(
        _ number: KeyVersionNumber, of added: Written<Key>, at runtime: PlacementRuntime, patience: Duration? = nil,
        call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        let present = runtime.view.key(added.value.id)?.key ?? added.value
        guard present.pendingVersion?.number == number else { return Written(present, token: added.token) }
        let version = pending.observe(
            number, of: present.id, in: runtime.name, index: added.token.index, now: monotonicNow())
        // A search shows this record for the whole event, so it keeps what the first one says.
        let waiting = AuditEffect([call.record.effect, .key(.awaitsActivation(number))])
        let reserve = min(.milliseconds(200), call.context.remaining / 4)
        var limit = call.context.deadline - reserve
        if let patience { limit = min(limit, .now + patience) }
        guard await isKnownToHolders(version, at: runtime, until: limit),
            await isKnownToPartners(of: present.id, at: runtime, until: limit)
        else {
            core.amend(&call, effect: waiting)
            return Written(present, token: added.token)
        }
        do {
            if call.isRecordInLog { call.record.effect = .key(.versionActivated(number)) }
            return try await activate(number, of: present.name, call: &call)
        } catch {
            // The version is there. Whoever were told of a failure would take it that nothing had changed.
            core.amend(&call, effect: waiting)
            return Written(runtime.view.key(present.id)?.key ?? present, token: added.token)
        }
    }

    /// Makes a version the one that protects. Harmless to repeat.
    func activate(
        _ number: KeyVersionNumber, of name: KeyName, call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        try await writer.write(
            .activateVersion(name, number), request: "activate\0\(name)\0\(number)", idempotencyKey: [],
            call: &call)
    }

    /// Waits until no partner with a lease lacks the pending version. False when the time is up before.
    private func isKnownToPartners(of id: KeyID, at runtime: PlacementRuntime, until limit: ContinuousClock.Instant)
        async -> Bool
    {
        while runtime.view.key(id)?.key.awaitedPartners.isEmpty == false {
            guard ContinuousClock.now + .milliseconds(50) < limit,
                (try? await Task.sleep(for: .milliseconds(50))) != nil
            else { return false }
        }
        return true
    }

    /// Waits until no holder is left that could serve and lacks the version. False when the time is up before.
    private func isKnownToHolders(
        _ version: PendingVersion, at runtime: PlacementRuntime, until limit: ContinuousClock.Instant
    ) async -> Bool {
        let question = AppliedIndexQuery(placement: runtime.name, index: version.index, core: core)
        var left = runtime.view.holders
        while true {
            let now = monotonicNow()
            if let record = runtime.view.placement {
                pending.note(maxStaleness: record.placement.maxStaleness, of: runtime.name, now: now)
            }
            if now >= pending.expiry(of: version, in: runtime.name) { return true }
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
