import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft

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

/// Carried as the cause of `alreadyExists` in a batch: the key of that name is destroyed, or of another specification.
package struct DifferentKey: Error, Sendable {}

/// Many keys in one call. Each is decided, logged and audited as by `createKey`; they share the waits for the log.
extension KeyService {
    /// Items that are proposed together. Writes of other callers get their turn between two slices.
    private static let sliceLength = 250
    /// A slice is proposed after this time, so that slow algorithms make progress within any deadline.
    private static let sliceTime = Duration.milliseconds(50)

    private struct Item {
        let request: KeyRequest
        var record: AuditRecord
        /// Nil once the item has its result.
        var admitted: Admitted?
        var result: Result<Written<Key>, KMSError> = .failure(.abandoned) {
            didSet { admitted = nil }
        }
    }

    private struct Admitted {
        let id: KeyID
        let name: KeyName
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
                var item = Item(request: request, record: record(.createKey, in: context))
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
                Item(request: $0, record: undecidedRecord(.createKey, about: $0.name, in: context))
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
            item.record = undecidedRecord(.createKey, about: request.name, in: context)
            throw problem
        }
        let name = try KeyName(parsing: request.name)
        guard name.placement == placement ?? name.placement else {
            item.record.placement = name.placement.rawValue
            throw KMSError(.invalidRequest, "the keys of a batch are of one placement")
        }
        placement = name.placement
        let runtime = try runtime(for: name, record: &item.record)
        try await waitUntilCurrent(context)
        try authorize(
            .createKey, AccessTarget(name, tags: request.tags), at: runtime, in: context, record: &item.record)
        try requireAudit()
        try request.specification.check(featureLevel: runtime.view.featureLevel)
        let text = Self.request(toCreate: name, as: request.specification, tags: request.tags)
        item.admitted = Admitted(
            id: try newKeyID(), name: name,
            material: try await generateMaterial(for: request.specification.algorithm, of: name),
            idempotency: request.idempotencyKey.isEmpty
                ? nil : try idempotency(request.idempotencyKey, request: text.utf8))
        return runtime
    }

    /// Proposes the admitted items; once more those whose tenant's key a turnover has replaced in between.
    private func write(_ items: inout [Item], at runtime: PlacementRuntime, in context: RequestContext) async {
        while items.contains(where: { $0.admitted != nil }) {
            let tenants = await ensureTenants(
                Set(items.compactMap(\.admitted?.name.tenant)), at: runtime, in: context)
            var entries: [(index: Int, entry: CommandEntry)] = []
            var failures: [(index: Int, error: KMSError)] = []
            for index in items.indices {
                guard let key = items[index].admitted, let tenantKey = tenants[key.name.tenant] else { continue }
                do throws(KMSError) {
                    let entry = try entry(of: key, &items[index], under: tenantKey.get(), at: runtime, in: context)
                    entries.append((index, entry))
                } catch {
                    failures.append((index, error))
                }
            }
            let answers = await submit(entries.map(\.entry.payload), to: runtime.group, deadline: context.deadline)
            for ((index, entry), answer) in zip(entries, answers) {
                do throws(KMSError) {
                    let written = try entry.outcome(answer.get(), at: runtime, record: &items[index].record)
                    items[index].result = .success(try Self.key(of: written, record: &items[index].record))
                } catch {
                    failures.append((index, error))
                }
            }
            for (index, error) in failures {
                guard let admitted = items[index].admitted else { continue }
                let name = admitted.name
                // Its id shows that an earlier entry of this very call has made it.
                if error.code == .alreadyExists, let key = runtime.view.key(admitted.id)?.key {
                    let applied = runtime.view.position.index.rawValue
                    items[index].result = .success(
                        Written(key, token: ConsistencyToken(group: runtime.group.rawValue, index: applied)))
                    continue
                }
                if error.code == .stale, case .success(let used) = tenants[name.tenant],
                    runtime.view.tenant(name.tenant)?.current?.number != used
                {
                    continue
                }
                items[index].result = .failure(Self.compared(error, name, items[index].request, at: runtime))
            }
        }
    }

    @inline(never)
    private func entry(
        of key: Admitted, _ item: inout Item, under tenantKey: TenantKeyNumber, at runtime: PlacementRuntime,
        in context: RequestContext
    ) throws(KMSError) -> CommandEntry {
        let wrapGuard = runtime.view.wrapGuard
        let wrapped = try KeyWrapper(materials, at: runtime).wrap(
            key.material, as: .first, of: key.id, tenant: key.name.tenant, under: tenantKey)
        let body = try Self.command(
            toCreate: key.id, key.name, as: item.request.specification, wrapped: wrapped, tags: item.request.tags,
            at: runtime)
        return entry(
            body, at: runtime, idempotency: key.idempotency, expected: wrapGuard, in: context, record: &item.record)
    }

    /// Tells a key that an earlier run has made from another one of its name.
    private static func compared(
        _ error: KMSError, _ name: KeyName, _ request: KeyRequest, at runtime: PlacementRuntime
    ) -> KMSError {
        guard error.code == .alreadyExists, let key = runtime.view.key(named: name)?.key,
            key.specification != request.specification || key.versions.allSatisfy({ $0.state == .destroyed })
        else { return error }
        return KMSError(
            .alreadyExists, "the key \(name) exists already, and is destroyed or of another kind", cause: DifferentKey()
        )
    }

    /// As `ensureTenant`, with one wait for all first keys.
    private func ensureTenants(
        _ names: Set<TenantName>, at runtime: PlacementRuntime, in context: RequestContext
    ) async -> [TenantName: Result<TenantKeyNumber, KMSError>] {
        // What fails here is tried again below, which names the cause.
        let payloads = names.filter { runtime.view.tenant($0)?.current == nil }.compactMap {
            try? firstKey(of: $0, at: runtime, in: context).payload
        }
        _ = await submit(payloads, to: runtime.group, deadline: context.deadline)
        var numbers: [TenantName: Result<TenantKeyNumber, KMSError>] = [:]
        for name in names {
            do throws(KMSError) {
                numbers[name] = .success(try await ensureTenant(name, at: runtime, in: context))
            } catch {
                numbers[name] = .failure(error)
            }
        }
        return numbers
    }

    /// Makes the records durable that no log entry carries. If that fails, so do their items.
    private func writeRecords(of items: inout [Item], in context: RequestContext) async -> KMSError? {
        var unwritten: [Int] = []
        for index in items.indices {
            let failure = items[index].result.failure
            if closeUnlessLogged(&items[index].record, failure, in: context) { unwritten.append(index) }
        }
        guard !unwritten.isEmpty else { return nil }
        do throws(AuditError) {
            _ = try await audit.append(unwritten.map { items[$0].record })
            return nil
        } catch {
            let failure = Self.kmsError(error)
            failures.report(failure, during: Action.createKey.rawValue, requestID: context.requestID)
            for index in unwritten { items[index].result = .failure(failure) }
            return failure
        }
    }

    /// As `submit` for one payload: each is proposed until it has one outcome or the time is up.
    private func submit(
        _ payloads: [[UInt8]], to group: GroupID, deadline: ContinuousClock.Instant
    ) async -> [Result<AppliedProposal, KMSError>] {
        var results = [Result<AppliedProposal, KMSError>](repeating: .failure(.abandoned), count: payloads.count)
        var open = payloads.indices.map { (index: $0, wasProposed: false) }
        while !open.isEmpty, deadline > .now {
            let answers = await cluster.propose(
                open.map { payloads[$0.index] }, to: group, timeout: min(deadline - .now, Self.longestTry))
            var (again, pauses) = (open[..<0], false)
            for (proposal, answer) in zip(open, answers) {
                switch answer {
                case .success(let applied): results[proposal.index] = .success(applied)
                case .failure(.outcomeUnknown): again.append((proposal.index, true))
                case .failure(.noLeader), .failure(.overloaded):
                    again.append(proposal)
                    pauses = true
                case .failure(let error):
                    results[proposal.index] = .failure(Self.kmsError(error, wasProposed: proposal.wasProposed))
                }
            }
            open = Array(again)
            // A caller that has left repeats its items by itself, and a cancelled task would not pause.
            if Task.isCancelled { break }
            if pauses { try? await Task.sleep(for: Self.retryPause) }
        }
        for proposal in open { results[proposal.index] = .failure(Self.timedOut(wasProposed: proposal.wasProposed)) }
        return results
    }
}
