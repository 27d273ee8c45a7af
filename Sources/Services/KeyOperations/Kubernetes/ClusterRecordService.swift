import Audit
import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore

/// The record of one cluster, with the key that it is about.
package struct RecordedCluster: Sendable {
    package let record: KubernetesRecord
    package let key: Key
}

/// Stores and forgets which versions of a key a Kubernetes cluster needs.
///
/// A first record can only stop a destruction, so `cancelDestruction` suffices for it. Any later change can release
/// versions, and requires `scheduleDestruction`.
package struct ClusterRecordService: Sendable {
    let core: NodeCore

    /// Stores the record. `expected` is the revision of the record that the caller saw before the inspection began, or
    /// zero for none.
    package func record(
        _ inspection: ClusterInspection, of cluster: String, key id: KeyID, in placement: String, expected: UInt64,
        idempotencyKey: [UInt8], context: RequestContext
    ) async throws(KMSError) -> Written<RecordedCluster> {
        try await core.serve(expected == 0 ? .cancelDestruction : .scheduleDestruction, in: context) { call in
            let (runtime, key) = try await admit(to: id, in: placement, cluster: cluster, call: &call)
            try inspection.check()
            guard !key.isDestroyed else { throw KMSError(reason: .destroyed, "the key \(key.name) is destroyed") }
            let revision = max(1, try core.randomBytes(8).bigEndian(at: 0))
            let record = inspection.record(of: cluster, for: key, revision: revision, now: core.wallClock())
            let counts = inspection.counts.map { "\($0.resource)\0\($0.version)\0\($0.objects)" }
            let source = "\(inspection.isLive) \(inspection.beganAt) \(inspection.origin)"
            let request = ["record", cluster, "\(id) \(expected) \(source)"] + counts
            let token = try await change(key, request, idempotencyKey: idempotencyKey, at: runtime, call: &call) {
                try Self.check(expected, of: cluster, among: $0)
                try Self.store(record, among: &$0)
                return .clusterRecorded(cluster, record.auditedNeeds, isRepetition: expected != 0)
            }
            // The key is read again, because a destruction may have come first in the log.
            let present = runtime.view.key(id)?.key ?? key
            let stored = runtime.view.clusterRecords(of: present)[cluster] ?? record
            return Written(RecordedCluster(record: stored, key: present), token: token)
        }
    }

    /// Removes the record that has the revision `expected`.
    package func forget(
        _ cluster: String, key id: KeyID, in placement: String, expected: UInt64, idempotencyKey: [UInt8],
        context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.scheduleDestruction, in: context) { call in
            let (runtime, key) = try await admit(to: id, in: placement, cluster: cluster, call: &call)
            let request = ["forget", cluster, "\(id) \(expected)"]
            return try await change(key, request, idempotencyKey: idempotencyKey, at: runtime, call: &call) {
                guard let record = $0[cluster] else {
                    throw KMSError(
                        reason: .notFound(.resource(kind: StoredClusterRecords.kindName)),
                        "the key \(key.name) has no record of the cluster \(cluster)")
                }
                try Self.check(expected, of: cluster, among: $0)
                $0.remove(cluster)
                return .clusterForgotten(cluster, record.auditedNeeds)
            }
        }
    }

    // MARK: - Steps

    /// A ciphertext names its key by the id. A denial does too, because the caller may have no right to the name.
    private func admit(
        to id: KeyID, in placement: String, cluster: String, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, key: Key) {
        // Without this beginning, a redo and an export would take the record for that of a destruction.
        call.record.effect = .resource(.changed(.event(.clusterRecord)))
        try KubernetesRecord.check(name: cluster)
        let runtime = try await core.enterPlacement(placement, call: &call)
        call.record.effect = .resource(.changed(.named(.clusterRecord, cluster)))
        let denial = KMSError(
            .permissionDenied,
            "\(call.context.principal) lacks the right \(call.action.rawValue) on the key with the id \(id): ask an "
                + "administrator of placement \(runtime.name) for it")
        guard let key = runtime.view.key(id)?.key else {
            try core.requireRightOnSomeKey([call.action, .scheduleDestruction], concealedBy: denial, call: &call)
            call.record.decision = .allow
            throw KMSError(reason: .notFound(.key), "placement \(runtime.name) has no key with the id \(id)")
        }
        call.record.describe(key.name)
        call.record.keyID = id.bytes
        let target = AccessTarget(key)
        let mayReplace = core.permits(.scheduleDestruction, on: target, at: runtime, in: call.context)
        try core.authorize(target, as: mayReplace ? .scheduleDestruction : nil, concealedBy: denial, call: &call)
        try await core.requireFeatureLevel(FeatureLevel.clusterRecords, at: runtime, in: call.context)
        return (runtime, key)
    }

    /// `edit` returns what the audit record says. The resource stays when its last record goes, so that neither a redo
    /// nor the restore of a tenant undoes a later change.
    private func change(
        _ key: Key, _ request: [String], idempotencyKey: [UInt8], at runtime: PlacementRuntime, call: inout Call,
        edit: (inout KubernetesRecords) throws -> ResourceSummary
    ) async throws -> ConsistencyToken {
        let name = key.id.description
        let written = try await ResourceTable(of: runtime, at: core).write(
            request: request.joined(separator: "\0"), idempotencyKey: idempotencyKey, call: &call
        ) { transaction, _ in
            let stored = try transaction.read(StoredClusterRecords.self, tenant: key.tenant, name: name)
            var records = KubernetesRecords(stored: stored?.resource)
            transaction.summary = try edit(&records)
            try transaction.put(StoredClusterRecords(body: records.body), tenant: key.tenant, name: name)
        }
        if call.record.effect == .call(.retry) { call.record.effect = .resource(.changed(.event(.retry))) }
        return written.token
    }

    private static func check(_ expected: UInt64, of cluster: String, among records: KubernetesRecords) throws(KMSError)
    {
        guard records[cluster]?.revision ?? 0 != expected else { return }
        throw KMSError(
            .generationConflict,
            "somebody else has changed the record of the cluster \(cluster) meanwhile: run the command again")
    }

    private static func store(_ record: KubernetesRecord, among records: inout KubernetesRecords) throws(KMSError) {
        if let present = records[record.cluster], present.isLive != record.isLive {
            throw KMSError(
                .alreadyExists,
                "\(record.cluster) is recorded as \(present.isLive ? "a live cluster" : "a snapshot"): choose another "
                    + "name, or run `claviger kubernetes forget \(record.cluster)` first")
        }
        records.put(record)
        // The names of resources only inform, so they make room for what protects versions.
        if records.body.count > ResourceLimits.bodyBytes {
            for var shortened in records.all {
                shortened.counts = ClusterInspection.summed(shortened.counts, naming: 0)
                records.put(shortened)
            }
        }
        guard records.all.count <= KubernetesRecords.maximumClusters, records.body.count <= ResourceLimits.bodyBytes
        else {
            throw KMSError(
                .quotaExceeded,
                "a key has at most \(KubernetesRecords.maximumClusters) records of clusters and snapshots, with "
                    + "\(ResourceLimits.bodyBytes) bytes in all: run `claviger kubernetes forget` for one that is gone")
        }
    }
}

/// The bytes of `KubernetesRecords`, which decides itself what a damaged body stands for.
private struct StoredClusterRecords: ResourceModel {
    static let kindName = "cluster-records"

    let body: [UInt8]

    init(body: [UInt8]) { self.body = body }
}

extension KubernetesRecord {
    /// What the record needs, for the audit log.
    fileprivate var auditedNeeds: ResourceSummary.ClusterNeeds {
        ResourceSummary.ClusterNeeds(writesFrom: neededFrom, versionsWithObjects: Set(counts.map(\.version)).sorted())
    }
}
