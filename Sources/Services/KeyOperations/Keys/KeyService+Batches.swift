import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// One key of a batch, as its caller asks for it.
package struct KeyRequest: Sendable {
    package var name: String
    package var specification: KeySpecification
    package var tags: [KeyTag]
    package var idempotencyKey: [UInt8]
    /// Set where the protocol could not read the item. It gets this error, and a record like the others.
    package var problem: KMSError?

    package init(_ name: String, as specification: KeySpecification, tags: [KeyTag], idempotencyKey: [UInt8]) {
        self.name = name
        self.specification = specification
        self.tags = tags
        self.idempotencyKey = idempotencyKey
    }
}

/// Many keys in one call. Each is decided, logged and audited as by `createKey`; they share the waits for the log.
extension KeyService {
    /// Items that are proposed together. Writes of other callers get their turn between two slices.
    private static let sliceLength = 250
    /// A slice is proposed after this time, so that slow algorithms make progress within any deadline.
    private static let sliceTime = Duration.milliseconds(50)

    private struct Item {
        let request: KeyRequest
        var call: Call
        /// Nil once the item has its result.
        var admitted: Admitted?
        var result: Result<Written<Key>, KMSError> = .failure(.abandoned) {
            didSet { admitted = nil }
        }
    }

    private struct Admitted {
        let id: KeyID
        let key: KeyWriter.NewKey
        let material: SharedSecret
        /// Nil unless the caller gave a key: thousands of records a second would push out those of other callers.
        let idempotency: Idempotency?
    }

    /// Makes keys of one placement, that of the first valid name. Returns a result for each request, in their order.
    /// Requests that the caller's time does not reach have touched nothing, and are recorded as such.
    package func createKeys(
        _ requests: [KeyRequest], in context: RequestContext
    ) async -> [Result<Written<Key>, KMSError>] {
        var results: [Result<Written<Key>, KMSError>] = []
        results.reserveCapacity(requests.count)
        var placement: PlacementName?
        var obstacle = KMSError.abandoned
        while results.count < requests.count, !Task.isCancelled, context.deadline > .now {
            var items: [Item] = []
            let end = ContinuousClock.now + Self.sliceTime
            var runtime: PlacementRuntime?
            for request in requests[results.count...].prefix(Self.sliceLength) {
                var item = Item(request: request, call: core.begin(.createKey, in: context))
                do throws(KMSError) {
                    runtime = try await admit(&item, to: &placement, in: context)
                } catch {
                    item.result = .failure(error)
                }
                items.append(item)
                if .now > end { break }
            }
            if let runtime { await write(&items, at: runtime, in: context) }
            let failure = await writeRecords(of: &items, in: context)
            results += items.map(\.result)
            // No further key is made while the audit log fails.
            if let failure {
                obstacle = failure
                break
            }
        }
        if results.count < requests.count, obstacle.code != .auditUnavailable {
            var items = requests[results.count...].map {
                Item(request: $0, call: core.beginUndecided(.createKey, about: $0.name, in: context))
            }
            obstacle = await writeRecords(of: &items, in: context) ?? obstacle
        }
        return results + repeatElement(.failure(obstacle), count: requests.count - results.count)
    }

    private func admit(
        _ item: inout Item, to placement: inout PlacementName?, in context: RequestContext
    ) async throws(KMSError) -> PlacementRuntime {
        let request = item.request
        if let problem = request.problem {
            item.call = core.beginUndecided(.createKey, about: request.name, in: context)
            throw problem
        }
        let name = try KeyName(parsing: request.name)
        guard name.placement == placement ?? name.placement else {
            item.call.record.placement = name.placement.rawValue
            throw KMSError(.invalidRequest, "all keys of a batch must belong to one placement")
        }
        placement = name.placement
        let runtime = try await core.admit(to: .newKey(name, tags: request.tags), call: &item.call)
        try core.recorder.requireWorking()
        try request.specification.check(featureLevel: runtime.view.featureLevel)
        let key = KeyWriter.NewKey(name: name, specification: request.specification, tags: request.tags)
        item.admitted = Admitted(
            id: try writer.newKeyID(), key: key,
            material: try await KeyMaterial.generate(request.specification.algorithm, for: name),
            idempotency: request.idempotencyKey.isEmpty
                ? nil : try core.proposer.idempotency(request.idempotencyKey, request: key.request))
        return runtime
    }

    /// Proposes the admitted items; once more those whose tenant's key a turnover has replaced in between.
    private func write(_ items: inout [Item], at runtime: PlacementRuntime, in context: RequestContext) async {
        while items.contains(where: { $0.admitted != nil }) {
            let tenants = await core.tenantKeys.ensure(
                all: Set(items.compactMap(\.admitted?.key.name.tenant)), at: runtime, in: context)
            var entries: [(index: Int, entry: CommandEntry)] = []
            var failures: [(index: Int, error: KMSError)] = []
            for index in items.indices {
                guard let admitted = items[index].admitted, let tenantKey = tenants[admitted.key.name.tenant] else {
                    continue
                }
                do throws(KMSError) {
                    let entry = try entry(of: admitted, under: tenantKey.get(), at: runtime, call: &items[index].call)
                    entries.append((index, entry))
                } catch {
                    failures.append((index, error))
                }
            }
            let answers = await core.cluster.submit(
                all: entries.map(\.entry.payload), to: runtime.group, deadline: context.deadline)
            for ((index, entry), answer) in zip(entries, answers) {
                do throws(KMSError) {
                    let written = try entry.outcome(answer.get(), call: &items[index].call)
                    items[index].result = .success(try written.key(notedIn: &items[index].call))
                } catch {
                    failures.append((index, error))
                }
            }
            for (index, error) in failures {
                guard let admitted = items[index].admitted else { continue }
                let name = admitted.key.name
                // Its id shows that an earlier entry of this very call has made it.
                if error.code == .alreadyExists, let key = runtime.view.key(admitted.id)?.key {
                    items[index].result = .success(Written(key, token: runtime.appliedToken))
                    continue
                }
                if error.code == .stale, case .success(let used) = tenants[name.tenant],
                    runtime.view.tenant(name.tenant)?.current?.number != used
                {
                    continue
                }
                items[index].result = .failure(Self.refining(error, for: admitted.key, at: runtime))
            }
        }
    }

    @inline(never)
    private func entry(
        of admitted: Admitted, under tenantKey: TenantKeyNumber, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> CommandEntry {
        let wrapGuard = runtime.view.wrapGuard
        let wrapped = try KeyWrapper(core.materials, at: runtime).wrap(
            admitted.material, as: .first, of: admitted.id, tenant: admitted.key.name.tenant, under: tenantKey)
        let body = try admitted.key.command(id: admitted.id, wrapped: wrapped, in: runtime.view)
        return try core.proposer.entry(
            body, idempotency: admitted.idempotency, expectedGeneration: wrapGuard, call: &call)
    }

    /// Tells a key that an earlier run has made from another one of its name.
    private static func refining(_ error: KMSError, for wanted: KeyWriter.NewKey, at runtime: PlacementRuntime)
        -> KMSError
    {
        if error.code == .alreadyExists, runtime.view.resource(sharing: wanted.name) != nil {
            return KMSError(reason: .differentKeyExists, error.message)
        }
        guard error.code == .alreadyExists, let key = runtime.view.key(named: wanted.name)?.key else { return error }
        guard key.isDestroyed || key.specification != wanted.specification else { return error }
        return KMSError(
            reason: .differentKeyExists, "the key \(wanted.name) exists already, and is destroyed or of another kind")
    }

    /// Makes the records durable that no log entry carries. If that fails, so do their items.
    private func writeRecords(of items: inout [Item], in context: RequestContext) async -> KMSError? {
        var unwritten: [Int] = []
        for index in items.indices {
            let failure = items[index].result.failure
            if core.finish(&items[index].call, with: failure) { unwritten.append(index) }
        }
        guard !unwritten.isEmpty else { return nil }
        do throws(KMSError) {
            try await core.recorder.write(unwritten.map { items[$0].call.record })
            return nil
        } catch {
            core.failures.report(error, during: Action.createKey.rawValue, in: context)
            for index in unwritten { items[index].result = .failure(error) }
            return error
        }
    }
}
