import KeyModel

/// Vault's words for what a token may do with a path.
enum Capability: String, CaseIterable {
    case create, read, update, delete, list, patch

    /// The actions that each capability requires on the secret behind a route of KV, such as `data`. Vault's clients
    /// expect `patch` only where a policy has given it, so it is shown only to callers who may write in every way.
    static func requirements(ofSecretRoute route: String) -> [Capability: [Action]] {
        switch route {
        case "data":
            [
                .create: [.createSecret], .read: [.readSecret], .update: [.updateSecret], .delete: [.deleteSecret],
                .patch: [.createSecret, .updateSecret],
            ]
        case "metadata":
            [
                .create: [.configureSecret], .read: [.describeSecret], .update: [.configureSecret],
                .delete: [.destroySecret], .list: [.listSecrets], .patch: [.configureSecret],
            ]
        case "subkeys": [.read: [.readSecret]]
        case "delete", "undelete": [.update: [.deleteSecret]]
        case "destroy": [.update: [.destroySecret]]
        case "config": [.read: [.describeSecret], .update: [.configureSecret]]
        default: [:]
        }
    }

    /// The same on the key behind a route of transit. `route` is the path without the key's name.
    static func requirements(ofKeyRoute route: [String]) -> [Capability: [Action]] {
        switch (route.first, route.dropFirst().first) {
        case ("keys", nil):
            [.create: [.createKey], .read: [.describeKey], .update: [.createKey], .delete: [.scheduleDestruction]]
        case ("keys", "config"): [.update: [.tagKey]]
        case ("keys", "rotate"): [.update: [.rotateKey]]
        case ("keys", "trim"): [.update: [.scheduleDestruction]]
        case ("encrypt", nil): [.create: [.createKey, .encrypt], .update: [.encrypt]]
        case ("decrypt", nil): [.update: [.decrypt]]
        case ("rewrap", nil): [.update: [.reEncryptFrom, .reEncryptTo]]
        case ("datakey", "plaintext"): [.update: [.generateDataKey]]
        case ("datakey", "wrapped"): [.update: [.generateDataKeyWithoutPlaintext]]
        case ("hmac", _): [.update: [.generateMac]]
        case ("sign", _): [.update: [.sign]]
        case ("verify", _): [.update: [.verify]]
        default: [:]
        }
    }

    /// The same on the tenant, for a path of `sys/` or `auth/`. An empty list stands for what every token may do.
    static func requirements(ofFixedPath path: [String]) -> [Capability: [Action]] {
        switch path.joined(separator: "/") {
        case "sys/mounts", "sys/auth": return [.read: [.manageMounts]]
        case "sys/internal/ui/mounts", "auth/token/lookup-self": return [.read: []]
        case "sys/capabilities-self", "sys/wrapping/unwrap", "sys/wrapping/lookup", "sys/wrapping/wrap",
            "auth/token/renew-self", "auth/token/revoke-self", "auth/token/create":
            return [.update: []]
        // The path of each lease decides, which these paths do not name.
        case "sys/leases/lookup", "sys/leases/renew", "sys/leases/revoke": return [.update: []]
        default: break
        }
        if path.starts(with: ["sys", "mounts"]) {
            let manage = [Action.manageMounts]
            return [.create: manage, .read: manage, .update: manage, .delete: manage]
        }
        guard path.first == "auth", path.dropLast(2).last == "role" else { return [:] }
        switch path.last {
        case "role-id": return [.read: [.createSecretId]]
        case "secret-id": return [.update: [.createSecretId]]
        default: return [:]
        }
    }
}
