package import ClientAPI
package import KubernetesRewrite

extension TargetKey {
    /// The keys with the versions that a rewrite must reach, as a quorum confirms them.
    package static func all(named keys: [String], by client: FailoverClient) async throws -> [TargetKey] {
        let clusterID = try await client.describeFederation().clusterID
        var targets: [TargetKey] = []
        for name in keys {
            let key = try await client.describeKey(name, confirmed: true)
            let keyIDs = key.pluginKeyIDs(inFederation: clusterID)
            let pending = key.versions.last { $0.state == .pending }?.number
            targets.append(
                TargetKey(name: key.name, version: key.primaryVersion, pendingVersion: pending, keyIDs: keyIDs))
        }
        return targets
    }
}
