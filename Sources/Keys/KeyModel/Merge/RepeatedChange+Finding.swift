extension RepeatedChange {
    /// What a merge reports of a change that it repeats. `name` is nil for a key that only the source has.
    package func finding(naming name: (KeyID) -> String?, and resource: (ResourceID) -> String) -> MergeFinding {
        func key(_ id: KeyID, _ version: KeyVersionNumber? = nil, _ detail: String) -> MergeFinding {
            let versions = version.map { [UInt64($0.rawValue)] } ?? []
            return MergeFinding(.repeated, "key", name(id) ?? "\(id)", versions: versions, detail: detail)
        }
        switch self {
        case .disableKey(let id): return key(id, nil, "disabled")
        case .changeVersion(let id, let version, .deactivated, _): return key(id, version, "deactivated")
        case .changeVersion(let id, let version, .compromised, _): return key(id, version, "compromised")
        case .changeVersion(let id, let version, _, _): return key(id, version, "disabled in place of its destruction")
        case .revokeGrant(let id, let grant): return key(id, nil, "grant \(grant) revoked")
        case .recordExport(let id, let version, _): return key(id, version, "export recorded")
        case .limitCaching(let id, _): return key(id, nil, "caching limited")
        case .limitTenantCaching(let tenant, _):
            return MergeFinding(.repeated, "tenant", "\(tenant)", detail: "caching limited")
        case .revokeName(let name, _):
            return MergeFinding(.repeated, "revoked-name", name, detail: "revoked, unless that was undone since")
        case .deleteResource(let id, _):
            return MergeFinding(.repeated, "resource", resource(id), detail: "deleted, unless it is newer")
        case .destroySecret(let id, _, let versions, _):
            let which = versions.map { "versions \($0)" } ?? "all versions"
            return MergeFinding(
                .repeated, "kv-secret", resource(id), detail: "\(which) DESTROYED, unless they are newer")
        }
    }
}
