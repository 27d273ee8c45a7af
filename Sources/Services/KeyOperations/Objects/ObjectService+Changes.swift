import Audit
package import KeyModel
import KeyReplication
import ServiceCore

/// Changes the attributes and the states of objects.
extension ObjectService {
    private static let maximumReasonBytes = 128

    /// Replaces the attributes by what `change` makes of them. It runs again if another write came first.
    package func changeAttributes<Value>(
        of id: String, for caller: ObjectCaller,
        _ change: (ManagedObject, inout [KeyAttribute]) throws(KMSError) -> Value
    ) async throws(KMSError) -> (object: ManagedObject, value: Value) {
        try await serveChange(.tagKey, for: caller) { runtime, call in
            let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
            var attributes = object.attributes
            let value = try change(object, &attributes)
            let isPublicHalf = object.kind == .publicKey
            var record = object.key.object
            if isPublicHalf {
                record?.publicHalf?.attributes = attributes
            } else {
                record?.main.attributes = attributes
            }
            try record?.check(for: object.key.specification)
            let command = ObjectCommand.setAttributes(object.key.name, isPublicHalf: isPublicHalf, attributes)
            return (try await write(command, to: object, expecting: object.key.generation, call: &call), value)
        }
    }

    /// Makes a pre-active key active. It does not enable a disabled one. `check` lets the protocol refuse the call.
    package func activate(
        _ id: String, for caller: ObjectCaller, accepting check: (ManagedObject) throws(KMSError) -> Void = { _ in }
    ) async throws(KMSError) -> ManagedObject {
        try await serveChange(.enableKey, for: caller) { runtime, call in
            let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
            try check(object)
            return try await write(.activate(object.key.name), to: object, expecting: 0, call: &call)
        }
    }

    /// Sets a date, with the right of the change that it causes. `check` lets the protocol refuse the call.
    package func setDate(
        _ kind: ObjectDates.Kind, to date: Int64, of id: String, for caller: ObjectCaller,
        accepting check: (ManagedObject) throws(KMSError) -> Void = { _ in }
    ) async throws(KMSError) -> ManagedObject {
        try await serveChange(kind.action, for: caller) { runtime, call in
            let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
            // A key that opens now would stop until the date.
            if kind == .processStart, date > call.time, object.state == .active, object.dates.processStart == nil {
                try authorizeAlso(.disableKey, on: object.key, call: &call)
            }
            try check(object)
            try await core.requireFeatureLevel(FeatureLevel.objectProfiles, at: runtime, in: caller.context)
            let command = ObjectCommand.setDate(object.key.name, kind, date)
            return try await write(command, to: object, expecting: object.key.generation, call: &call)
        }
    }

    /// Deactivates the key, or marks it as compromised. `reason` goes into the audit record. The key keeps `revocation`
    /// if the feature level allows that, because an unfinished upgrade must not stand in the way.
    package func revoke(
        _ id: String, isCompromised: Bool, reason: String, keeping revocation: ObjectRevocation? = nil,
        for caller: ObjectCaller
    ) async throws(KMSError) -> ManagedObject {
        try await serveChange(isCompromised ? .compromiseKey : .deactivateKey, for: caller) { runtime, call in
            let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
            let kept = AuditRecord.shortened(reason, to: Self.maximumReasonBytes)
            let notes: [AuditEffect] = reason.isEmpty ? [] : [.call(.reason(kept))]
            guard let revocation, runtime.view.featureLevel >= FeatureLevel.objectProfiles else {
                return try await changeState(
                    of: object, isCompromised ? .compromise : .deactivate, notes: notes, call: &call)
            }
            call.record.effect = AuditEffect(notes)
            let command = ObjectCommand.revoke(object.key.name, isCompromised: isCompromised, revocation)
            let revoked = try await write(command, to: object, expecting: object.key.generation, call: &call)
            core.materials.forget(object.key.id)
            let changes = KeyEffect.VersionChanges(from: object.key, to: revoked.key)
            core.amend(&call, effect: AuditEffect([.key(.versionsChanged(changes, atDeadline: false))] + notes))
            return revoked
        }
    }

    /// Schedules the destruction of a key that is not active, with the default waiting period.
    package func destroy(_ id: String, protectingPrivateKeys: Bool = false, for caller: ObjectCaller)
        async throws(KMSError) -> ManagedObject
    {
        try await serveChange(.scheduleDestruction, for: caller) { runtime, call in
            // Clients destroy both halves of a pair, and the first call has scheduled the whole key.
            if let half = try find(id, of: caller.tenant, in: runtime.view, call: &call), half.link != nil,
                half.key.status(at: call.time) == .pendingDestruction
            {
                try authorize(half, call: &call)
                call.record.effect = .key(.versionsChanged(.each([]), atDeadline: false))
                return half
            }
            let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
            guard object.kind != .publicKey || !protectingPrivateKeys else {
                throw call.deny(
                    by: "binding",
                    "that would destroy the private key too, which the caller's binding forbids: destroy the private "
                        + "key if the pair is to go")
            }
            guard object.state != .active else {
                throw KMSError(reason: .stateForbidsChange(.active), "the key is active: revoke it first")
            }
            let wait = Destruction.defaultWaitingDays * Milliseconds.day
            return try await changeState(
                of: object, .scheduleDestruction(wait: wait, evenIfUsed: true), notes: [.key(.evenIfUsed)], call: &call)
        }
    }

    /// Requires a further right of a caller who has one on the key already.
    func authorizeAlso(_ action: Action, on key: Key, call: inout Call) throws(KMSError) {
        try core.authorizeAlso(AccessTarget(key), as: action, call: &call)
    }

    /// Runs `attempt` on confirmed rows, and again as long as other writes to the key overtake it.
    private func serveChange<Value>(
        _ action: Action, for caller: ObjectCaller, attempt: (PlacementRuntime, inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await core.serve(action, in: caller.context) { call in
            let runtime = try await enter(for: caller, call: &call)
            try await core.quorumRead(of: runtime, in: caller.context)
            while true {
                do {
                    return try await attempt(runtime, &call)
                } catch let error as KMSError where error.code == .generationConflict {
                    guard caller.context.deadline > .now else { throw error }
                    call.requireOwnRecord()
                }
            }
        }
    }

    private func write(
        _ command: ObjectCommand, to object: ManagedObject, expecting generation: UInt64, call: inout Call
    ) async throws(KMSError) -> ManagedObject {
        let written = try await core.proposer.propose(
            .object(command), idempotencyKey: [], expectedGeneration: generation, call: &call)
        return try written.key(notedIn: &call).value.managedObject(isPublicHalf: object.kind == .publicKey)
    }

    /// The generation keeps the change from hitting a key that was activated or destroyed since it was read.
    private func changeState(
        of object: ManagedObject, _ change: LifecycleCommand.StateChange, notes: [AuditEffect], call: inout Call
    ) async throws(KMSError) -> ManagedObject {
        let written = try await LifecycleService(core: core).changeState(
            of: object.key, version: nil, change, notes: notes, expected: object.key.generation, idempotencyKey: [],
            call: &call)
        return try written.value.managedObject(isPublicHalf: object.kind == .publicKey)
    }
}
