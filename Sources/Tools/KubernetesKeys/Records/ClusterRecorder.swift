package import Administration
import Bytes
import ClientAPI
import FoundationEssentials
import KeyModel
import KubernetesStorage

/// Turns an inspection into one record for each key. Each key's placement gets only the counts of that key.
///
/// Each record is true by itself, and keys that are no longer found are released last. A run that is interrupted
/// therefore leaves every key with its old record or its new one.
package struct ClusterRecorder {
    /// What is inspected.
    package enum Source { case live, snapshot }

    /// What the headers of ciphertexts say. `resource` names no object.
    struct Count {
        let resource: String
        let placement: String
        let keyID: [UInt8]
        let version: UInt32
        let objects: UInt64
    }

    private struct Target: Hashable {
        let placement: String
        let keyID: Data

        var text: String { "the key with the id \(Hexadecimal.encode(Array(keyID))) in placement \(placement)" }
    }

    /// An API server asks its plugin for the version once a minute, and uses the last answer for three more.
    private static let switchingTime = 10 * Milliseconds.minute

    private let cluster: String
    private let source: Source
    private let replacesOthers: Bool
    private let federation: any FederationConnector
    private let survey: ClusterRecordSurvey
    /// The records of this cluster before the inspection.
    private let earlier: [Target: Claviger_V1_ClusterRecord]
    /// The keys that the operator has named, with their primary versions before the inspection.
    private var named: [Target: UInt32] = [:]

    /// Reads the earlier records, which must come before the first read of the source.
    ///
    /// - Parameters:
    ///   - keys: those that a live cluster uses, even if no object is under them yet.
    ///   - replacesOthers: whether a record of another cluster or snapshot with this name is given up.
    package init(
        _ cluster: String, source: Source, keys: [String], replacesOthers: Bool, in federation: any FederationConnector
    ) async throws {
        self.cluster = cluster
        self.source = source
        self.replacesOthers = replacesOthers
        self.federation = federation
        survey = try await federation.useForClusterRecords { try await ClusterRecordSurvey(by: $0) }
        let records = survey.records(of: cluster)
        let byTarget = records.map { (Target(placement: $0.placement, keyID: $0.keyID), $0) }
        earlier = Dictionary(byTarget) { first, _ in first }
        if let other = records.first(where: { $0.live != (source == .live) }) {
            throw CommandFailure(
                "\(cluster) is recorded as \(other.live ? "a live cluster" : "a snapshot"), whose versions this record "
                    + "would release: choose another name, or run `claviger kubernetes forget \(cluster)` first")
        }
        for name in keys {
            let key = try await federation.use { try await $0.keyDetails(name, confirmed: true).key }
            named[Target(placement: String(key.name.prefix { $0 != "/" }), keyID: key.id)] = key.primaryVersion
        }
    }

    /// Stores the counts of a complete inspection.
    func finish(_ counts: [Count], of origin: InventoryOrigin) async throws -> ClusterRecordReport {
        if !replacesOthers, earlier.values.contains(where: { origin.differs(from: $0.origin) }) {
            return ClusterRecordReport(cluster: cluster, failures: [refusalOfOtherOrigin])
        }
        var found = Dictionary(grouping: counts.filter { $0.objects > 0 }) {
            Target(placement: $0.placement, keyID: Data($0.keyID))
        }
        let hasEvidence = !found.isEmpty || !named.isEmpty
        // No inspection can show that a cluster has stopped using a key under which it never had an object.
        let awaited = earlier.filter { $0.value.counts.isEmpty }.keys
        for target in Array(named.keys) + awaited where found[target] == nil { found[target] = [] }
        var report = ClusterRecordReport(cluster: cluster)
        report.warnings = survey.gaps.map { "\($0), so an earlier record of \(cluster) there stays as it is" }
        if found.isEmpty {
            report.failures.append(
                "no object is encrypted under a key of Claviger: name the keys of a new cluster with --record-key")
        }
        try await federation.use { client in
            for (target, counts) in found.sorted(by: { $0.key.text < $1.key.text }) {
                await store(counts, of: origin, for: target, by: client, in: &report)
            }
            let mayRelease = hasEvidence && report.failures.isEmpty
            for record in earlier.filter({ found[$0.key] == nil }).values.sorted(by: { $0.key < $1.key }) {
                if mayRelease {
                    await release(record, by: client, in: &report)
                } else {
                    report.warnings.append(
                        "no object is under \(record.key), but its earlier record stays: if \(cluster) no longer uses "
                            + "it, run `claviger kubernetes forget \(cluster) --key \(record.key)`")
                }
            }
        }
        return report
    }

    private var refusalOfOtherOrigin: String {
        let (kind, check, occasion) =
            source == .live
            ? ("cluster", "--etcd", "If the cluster was restored or rebuilt")
            : ("snapshot", "--snapshot", "If the earlier snapshot is gone")
        return "\(cluster) was recorded from another \(kind), whose versions this record would release: check "
            + "\(check), or choose another name. \(occasion), add --replace-record"
    }

    private func store(
        _ counts: [Count], of origin: InventoryOrigin, for target: Target, by client: FailoverClient,
        in report: inout ClusterRecordReport
    ) async {
        let subject = earlier[target]?.key ?? target.text
        guard let answer = survey.answers[target.placement] else {
            return report.failures.append("\(subject): this federation has no such placement. \(Self.foreignAdvice)")
        }
        do throws(ClientError) {
            var request = request(counts, for: target, began: try answer.get().readAt)
            request.origin = origin.encoded
            let record = try await client.recordCluster(request)
            let row = ClusterRecordRow(record)
            report.records.append(row)
            report.warnings += row.warnings + Self.warningsAboutSwitch(of: record)
        } catch {
            report.failures.append(
                "\(subject): \(error)" + (error.code == .keyNotFound ? ". \(Self.foreignAdvice)" : ""))
        }
    }

    private static let foreignAdvice =
        "The objects may belong to another federation: check --endpoint. Finding the copy of a partner's key requires "
        + "the right listKeys"

    private func request(_ counts: [Count], for target: Target, began: Int64) -> Claviger_V1_RecordClusterRequest {
        var request = Claviger_V1_RecordClusterRequest()
        request.placement = target.placement
        request.keyID = target.keyID
        request.cluster = cluster
        request.live = source == .live
        request.began = began
        request.primaryVersion = earlier[target]?.primaryVersion ?? named[target] ?? 0
        request.expectedRevision = earlier[target]?.revision ?? 0
        request.counts = counts.map { count in
            var row = Claviger_V1_ClusterRecord.Count()
            row.resource = count.resource
            row.version = count.version
            row.objects = count.objects
            return row
        }
        return request
    }

    private func release(
        _ record: Claviger_V1_ClusterRecord, by client: FailoverClient, in report: inout ClusterRecordReport
    ) async {
        do {
            try await client.forgetCluster(record)
            report.released.append(record.key)
        } catch {
            report.failures.append("\(record.key) has no objects any more, but its earlier record stays: \(error)")
        }
    }

    /// Soon after a rotation, an API server may still write with a version that the record does not protect.
    private static func warningsAboutSwitch(of record: Claviger_V1_ClusterRecord) -> [String] {
        guard record.live, record.neededFrom > 1, record.neededFromActivated > record.inspected &- switchingTime,
            !record.counts.contains(where: { $0.version == record.neededFrom - 1 })
        else { return [] }
        return [
            "\(record.key) was rotated less than 10 minutes before the inspection, so an API server may still write "
                + "with version \(record.neededFrom - 1), which this record does not protect. Unless `claviger "
                + "kubernetes rewrite` has finished since the rotation, record again later"
        ]
    }
}
