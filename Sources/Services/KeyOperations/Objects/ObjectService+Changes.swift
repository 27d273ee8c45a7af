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
        try await serveChange(.tagKey, for: caller) { view, call in
            let object = try presentObject(id, of: caller.tenant, in: view, call: &call)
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
        try await serveChange(.enableKey, for: caller) { view, call in
            let object = try presentObject(id, of: caller.tenant, in: view, call: &call)
            try check(object)
            return try await write(.activate(object.key.name), to: object, expecting: 0, call: &call)
        }
    }

    /// Deactivates the key, or marks it as compromised. `reason` goes into the audit record.
    package func revoke(_ id: String, isCompromised: Bool, reason: String, for caller: ObjectCaller)
        async throws(KMSError) -> ManagedObject
    {
        try await serveChange(isCompromised ? .compromiseKey : .deactivateKey, for: caller) { view, call in
            let object = try presentObject(id, of: caller.tenant, in: view, call: &call)
            let kept = AuditRecord.shortened(reason, to: Self.maximumReasonBytes)
            let notes: [AuditEffect] = reason.isEmpty ? [] : [.call(.reason(kept))]
            return try await changeState(
                of: object, isCompromised ? .compromise : .deactivate, notes: notes, call: &call)
        }
    }

    /// Schedules the destruction of a key that is not active, with the default waiting period.
    package func destroy(_ id: String, for caller: ObjectCaller) async throws(KMSError) -> ManagedObject {
        try await serveChange(.scheduleDestruction, for: caller) { view, call in
            // Clients destroy both halves of a pair, and the first call has scheduled the whole key.
            if let half = try find(id, of: caller.tenant, in: view, call: &call), half.link != nil,
                half.key.status(at: call.time) == .pendingDestruction
            {
                try authorize(half, call: &call)
                call.record.effect = .key(.versionsChanged(.each([]), atDeadline: false))
                return half
            }
            let object = try presentObject(id, of: caller.tenant, in: view, call: &call)
            guard object.state != .active else {
                throw KMSError(reason: .stateForbidsChange(.active), "the key is active: revoke it first")
            }
            let wait = Destruction.defaultWaitingDays * Milliseconds.day
            return try await changeState(
                of: object, .scheduleDestruction(wait: wait, evenIfUsed: true), notes: [.key(.evenIfUsed)], call: &call)
        }
    }

    /// Runs `attempt` on confirmed rows, and again as long as other writes to the key overtake it.
    private func serveChange<Value>(
        _ action: Action, for caller: ObjectCaller, attempt: (KeyView, inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await core.serve(action, in: caller.context) { call in
            let runtime = try await enter(for: caller, call: &call)
            try await core.quorumRead(of: runtime, in: caller.context)
            while true {
                do {
                    return try await attempt(runtime.view, &call)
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
