package import Audit
package import KeyModel
import KeyReplication
package import TraceContext

/// The frame of every call: `begin`, the service's work, `finish`, and a durable audit record before the reply.
extension NodeCore {
    /// Runs a call, and returns only when its record is durable: in the audit log, or in the log entry of its change.
    package func serve<Value>(
        _ action: Action, in context: RequestContext, _ body: (inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await serve([action], in: context) { calls in try await body(&calls[0]) }
    }

    /// As above for a request with several actions. Each has its own record, and all share the outcome.
    package func serve<Value>(
        _ actions: [Action], in context: RequestContext, _ body: (inout [Call]) async throws -> Value
    ) async throws(KMSError) -> Value {
        var calls = actions.map { begin($0, in: context) }
        let result: Result<Value, KMSError>
        do {
            let value = try await body(&calls)
            result = calls.allSatisfy(\.isAllowed) ? .success(value) : .failure(.unauthorizedCall)
        } catch {
            if calls.contains(where: { $0.placementToConfirm != nil }) {
                let named = Set(calls.map(\.record.placement)).compactMap { try? PlacementName($0) }
                return try await serve(actions, in: tryQuorumRead(of: named, in: context), body)
            }
            result = .failure(error as? KMSError ?? .unexpected(error))
        }
        var unwritten: [AuditRecord] = []
        for index in calls.indices where finish(&calls[index], with: result.failure) {
            unwritten.append(calls[index].record)
        }
        if !unwritten.isEmpty { try await recorder.write(unwritten) }
        return try result.get()
    }

    /// Runs a step that the node takes in a placement without a caller. `rule` names the reason in its record.
    package func serveOwnStep(
        _ action: Action, at runtime: PlacementRuntime, rule: String = "lifecycle", in context: RequestContext? = nil,
        _ body: (inout Call) async throws -> Void
    ) async throws(KMSError) {
        try await serve(action, in: context ?? ownContext) { call in
            call.allow(at: runtime, by: [rule])
            try await body(&call)
        }
    }

    /// Begins a call, which counts as denied until something allows it. Only a service that shares one audit commit
    /// between many requests calls this and `finish` itself.
    package func begin(_ action: Action, in context: RequestContext) -> Call {
        var record = AuditRecord(
            time: wallClock() * 1_000_000, action: action.rawValue, decision: .deny, outcome: .done, node: node,
            region: region.name)
        record.requestID = context.requestID
        record.principal = context.principal
        record.authentication = context.authentication.text
        record.source = context.source
        record.door = context.door
        if let traceParent = recordedTrace(of: context) { record.traceParent = traceParent }
        return Call(action, in: context, record: record)
    }

    /// The trace that the records of a request carry. Nil below the feature level at which every node can read it.
    package func recordedTrace(of context: RequestContext) -> TraceParent? {
        guard let traceParent = context.traceParent, directory.featureLevel >= FeatureLevel.traces else { return nil }
        return traceParent
    }

    /// Puts the outcome into the record. Returns whether this node has to write the record before it replies.
    @discardableResult
    package func finish(_ call: inout Call, with error: KMSError?) -> Bool {
        let needsWriting =
            switch call.recordState {
            case .unwritten: true
            case .omitted: error != nil
            case .inLogEntry(let logged):
                logged != (error.map { AuditOutcome($0.code) } ?? .done) || !call.isCarriedWhole
            }
        if let error {
            call.record.refuse(error)
            hideTenant(ofRefused: &call)
            CallTrail.current?.noteRecord(of: error)
            failures.report(error, during: call.record.action, in: call.context)
        }
        if let replica = unconfirmedReplica(of: call) { CallTrail.current?.noteUnconfirmed(replica) }
        if call.context.isDryRun {
            call.record.markAsDryRun()
            call.record.bytesOut = 0
        }
        call.record.latencyNanoseconds = monotonicNow() &- call.context.receivedAt
        return needsWriting
    }

    /// Sets an effect that only the outcome of a change tells. If the record has left with its log entry, this node
    /// adds a second one, for which nobody waits.
    package func amend(_ call: inout Call, effect: AuditEffect) {
        call.record.effect = effect
        guard call.isRecordInLog else { return }
        // The call succeeds although its last entry may have been refused, and the second record says so.
        call.recordState = .inLogEntry(.done)
        audit.append(batch: [call.record]) { _ in }
    }
}

extension KMSError {
    fileprivate static func unexpected(_ error: any Error) -> KMSError {
        KMSError(.internalError, "the call failed inside the node", cause: error)
    }
}
