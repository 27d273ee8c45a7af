import Audit
package import KeyModel
package import ServiceCore

/// Many uses of one key in one request. Each is decided, counted and recorded as a call of its own, and all records
/// share one commit of the audit log.
extension KeyUses {
    /// The items after which other calls get their turn.
    private static let itemsPerTurn = 64

    /// Returns a result for each item, in their order. An item that the protocol could not read keeps its error.
    ///
    /// A failure that is not about one item ends the request. No result leaves then, and every record says so.
    package func serveEach<Item, Value>(
        _ items: [Result<Item, KMSError>], of name: KeyName, as actions: [Action], in context: RequestContext,
        _ body: (Item, inout [Call]) async throws -> Value
    ) async throws(KMSError) -> [Result<Value, KMSError>] {
        var context = context
        var served: [(calls: [Call], result: Result<Value, KMSError>)] = []
        var obstacle: KMSError?
        while served.count < items.count, obstacle == nil {
            let (calls, result) = await attempt(items[served.count], of: name, as: actions, in: context, body)
            if result.failure != nil, calls.contains(where: { $0.placementToConfirm != nil }) {
                context = await core.tryQuorumRead(of: [name.placement], in: context)
                continue
            }
            served.append((calls, result))
            if let error = result.failure, !error.isAboutOneItem { obstacle = error }
            guard obstacle == nil, served.count < items.count else { break }
            if served.count.isMultiple(of: Self.itemsPerTurn) { await Task.yield() }
            if Task.isCancelled || context.deadline <= .now { obstacle = .abandoned }
        }
        var records: [AuditRecord] = []
        for (calls, result) in served {
            for var call in calls {
                if core.finish(&call, with: result.failure ?? obstacle) { records.append(call.record) }
            }
        }
        if !records.isEmpty { try await core.recorder.write(records) }
        if let obstacle { throw obstacle }
        return served.map(\.result)
    }

    private func attempt<Item, Value>(
        _ item: Result<Item, KMSError>, of name: KeyName, as actions: [Action], in context: RequestContext,
        _ body: (Item, inout [Call]) async throws -> Value
    ) async -> (calls: [Call], result: Result<Value, KMSError>) {
        switch item {
        case .failure(let problem):
            let calls = actions.prefix(1).map { core.beginUndecided($0, about: name.description, in: context) }
            return (calls, .failure(problem))
        case .success(let item):
            var calls = actions.map { core.begin($0, in: context) }
            do {
                let value = try await body(item, &calls)
                guard calls.allSatisfy(\.isAllowed) else { throw KMSError.unauthorizedCall }
                return (calls, .success(value))
            } catch {
                return (calls, .failure(KMSError(fromCrypto: error)))
            }
        }
    }
}

extension KMSError {
    fileprivate var isAboutOneItem: Bool {
        switch reason {
        case .wrongPurpose, .placementNotOpen, .upgradeRequired: false
        default: code == .invalidRequest || code == .ciphertextRejected || code == .invalidKeyState
        }
    }
}
