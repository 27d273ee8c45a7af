package import Administration
package import ClientAPI
import KeyModel

/// What came of removing the records of a cluster or a snapshot that is gone.
package struct ForgottenRecords: Encodable {
    let dryRun: Bool
    package private(set) var forgotten: [ClusterRecordRow] = []
    /// Why records may remain.
    package private(set) var failures: [String]

    /// Removes the records of a cluster, or only the one on a key. Throws if there is none.
    package static func forget(_ cluster: String, key: String?, isDryRun: Bool, by client: FailoverClient) async throws
        -> ForgottenRecords
    {
        var name = try key.map { try KeyName(parsing: $0) }
        if let key { name = try KeyName(parsing: await client.ownName(of: key)) }
        let survey = try await ClusterRecordSurvey(by: client, only: name?.placement.rawValue)
        let records = survey.records(of: cluster).filter { name == nil || $0.key == name?.description }
        guard !records.isEmpty || !survey.gaps.isEmpty else {
            throw CommandFailure(
                "there is no record of \(cluster)\(key.map { " on \($0)" } ?? "") that you may see: `claviger "
                    + "kubernetes list` shows the records")
        }
        var result = ForgottenRecords(dryRun: isDryRun, failures: survey.gaps)
        for record in records {
            do {
                if !isDryRun { try await client.forgetCluster(record) }
                result.forgotten.append(ClusterRecordRow(record))
            } catch {
                result.failures.append("\(record.key): \(error)")
            }
        }
        return result
    }
}
