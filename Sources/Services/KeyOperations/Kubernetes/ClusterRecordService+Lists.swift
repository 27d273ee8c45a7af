import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Records in the order of their tenants, key ids and clusters.
package struct ClusterRecordPage: Sendable {
    package var records: [RecordedCluster] = []
    /// The key behind which the next page begins; nil after the last.
    package var next: KeyID?
    /// The node's time before it read the records, in milliseconds since 1970.
    package let readAt: Int64
    /// Whether policies may hide records from the caller.
    package var isPartial = false
}

extension ClusterRecordService {
    /// Whoever may write a record must see it, because a write names the revision that it replaces.
    private static let readingActions: [Action] = [.getKeyUsage, .cancelDestruction, .scheduleDestruction]
    /// A page ends with the key that takes it beyond this many records, or stored bytes.
    private static let pageRecords = 200
    private static let pageBytes = 128 << 10
    /// Resources that are read at once: whoever encrypts waits for the view meanwhile.
    private static let readAtOnce = 100

    /// The records of the keys that the caller may see, as a quorum confirms them.
    package func list(in placement: String, after token: KeyID?, context: RequestContext) async throws(KMSError)
        -> ClusterRecordPage
    {
        try await core.serve(.getKeyUsage, in: context) { call in
            call.record.effect = .read(.listed(.clusterRecords))
            let readAt = core.wallClock()
            let runtime = try await core.enterPlacement(placement, call: &call)
            try authorizeForAnyKey(at: runtime, call: &call)
            var found = try await page(after: token, readAt: readAt, at: runtime, in: context)
            let whole = AccessTarget(placement: runtime.name)
            found.isPartial = Self.readingActions.allSatisfy {
                core.mayHideEntries(within: whole, from: $0, in: context)
            }
            return found
        }
    }

    /// Allows a caller who may see the records of some key, whether or not such a key exists.
    private func authorizeForAnyKey(at runtime: PlacementRuntime, call: inout Call) throws(KMSError) {
        let whole = AccessTarget(placement: runtime.name)
        guard core.access.allowsAny(of: Self.readingActions, within: whole, at: runtime, in: call.context) else {
            return try core.authorize(whole, call: &call)
        }
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        try core.requireJurisdiction(in: runtime.name, call: &call)
        call.record.decision = .allow
    }

    /// A page ends only with a key that it shows, so that its token names none that is hidden from the caller.
    private func page(after token: KeyID?, readAt: Int64, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError) -> ClusterRecordPage
    {
        let view = runtime.view
        var last = token.flatMap { view.key($0) }.map { KubernetesRecords.id(of: $0.key) }
        guard token == nil || last != nil else { throw KMSError(.invalidRequest, "the page token is not valid here") }
        var page = ClusterRecordPage(readAt: readAt)
        var bytes = 0
        while .now < context.deadline {
            let read = view.resources(.all(.clusterRecords), after: last, limit: Self.readAtOnce)
            for resource in read {
                guard let entry = view.key(attachedBy: resource.id),
                    Self.readingActions.contains(where: { core.permits($0, on: entry.target, at: runtime, in: context) }
                    )
                else { continue }
                let records = KubernetesRecords(stored: resource).all
                page.records += records.map { RecordedCluster(record: $0, key: entry.key) }
                bytes += resource.body.count
                guard page.records.count >= Self.pageRecords || bytes >= Self.pageBytes else { continue }
                page.next = entry.key.id
                return page
            }
            guard read.count == Self.readAtOnce else { return page }
            last = read.last?.id
            await Task.yield()
        }
        throw KMSError(.deadlineExceeded, "the list of records took too long: retry with a longer time limit")
    }
}

extension NodeCore {
    /// The records that go with the answer about a key. A caller without `getKeyUsage` gets none.
    package func visibleClusterRecords(of key: Key, in context: RequestContext) -> [RecordedCluster] {
        guard let runtime = placements[key.placement] else { return [] }
        let records = runtime.view.clusterRecords(of: key).all
        guard !records.isEmpty,
            permits(.getKeyUsage, on: AccessTarget(key), at: runtime, in: context)
        else { return [] }
        return records.map { RecordedCluster(record: $0, key: key) }
    }
}

extension KeyService {
    /// The records of a key that a call has just returned, if the caller may see them.
    package func clusterRecords(of key: Key, in context: RequestContext) -> [RecordedCluster] {
        core.visibleClusterRecords(of: key, in: context)
    }
}

extension LifecycleService {
    /// The records of a key that a call has just returned, if the caller may see them.
    package func clusterRecords(of key: Key, in context: RequestContext) -> [RecordedCluster] {
        core.visibleClusterRecords(of: key, in: context)
    }
}
