import ClientAPI
import KubernetesKMS

extension Claviger_V1_Key {
    /// The `key_id` that a plugin reports for each version that has been activated.
    func pluginKeyIDs(inFederation clusterID: String) -> [UInt32: String] {
        var keyIDs: [UInt32: String] = [:]
        for version in versions where version.state != .pending {
            keyIDs[version.number] = KeyIdentifier.make(
                UpstreamKey(
                    cluster: Array(clusterID.utf8), key: Array(id), version: version.originalNumber,
                    activatedAt: version.activated, isEnabled: enabled))
        }
        return keyIDs
    }
}
