package import KeyModel

/// What Kubernetes clusters need of the placement's keys.
extension KeyView {
    /// Empty for a key that no cluster has recorded.
    package func clusterRecords(of key: Key) -> KubernetesRecords {
        KubernetesRecords(stored: resource(KubernetesRecords.id(of: key)))
    }

    /// The key that an attached resource belongs to. Nil if the placement lacks it, as it can after a partial restore.
    package func key(attachedBy id: ResourceID) -> KeyEntry? {
        KeyID(hexadecimal: id.name).flatMap { key($0) }.flatMap { $0.key.tenant == id.tenant ? $0 : nil }
    }

    /// How many keys have a scheduled destruction that a record holds back. Nil for a placement without records.
    package var keysWithHeldDestruction: Int? {
        guard resourceCount(of: .clusterRecords) > 0 else { return nil }
        guard versionsPendingDestruction > 0 else { return 0 }
        return resources(.all(.clusterRecords), limit: .max).count { resource in
            let scheduled = key(attachedBy: resource.id)?.key.versions.filter { $0.scheduledDestruction != nil } ?? []
            return !scheduled.isEmpty && scheduled.contains(where: KubernetesRecords(stored: resource).hold)
        }
    }
}
