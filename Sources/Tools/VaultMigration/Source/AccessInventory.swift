import StrictJSON

/// Lists what decides about access at the source. None of it moves, because Claviger's policies and logins differ.
struct AccessInventory {
    /// The most names in one finding.
    private static let shownNames = 50
    /// The login methods whose roles are not listed under `role`.
    private static let roleFolders = ["cert": "certs", "userpass": "users", "ldap": "groups", "okta": "groups"]

    private let source: SourceConnection
    private(set) var findings: [(path: String, problem: Problem)] = []

    init(of source: SourceConnection) async throws {
        self.source = source
        try await note(.policies, at: "sys/policies/acl") { Self.naming($0.filter { $0 != "root" && $0 != "default" }) }
        try await noteLogins()
        // Accessors can revoke tokens, so they are only counted.
        try await note(.tokens, at: "auth/token/accessors") { "tokens: \($0.count)" }
        // The leases below auth/ are the tokens.
        try await note(.leases, at: "sys/leases/lookup") { Self.naming($0.filter { $0 != "auth/" }) }
        try await note(.identities, at: "identity/entity/id") { "entities: \($0.count)" }
        try await note(.namespaces, at: "sys/namespaces", Self.naming)
    }

    private mutating func noteLogins() async throws {
        let methods: JSON?
        do {
            methods = try await source.read("sys/auth")
        } catch let error as SourceError {
            return try noteUnknown(.logins, at: "sys/auth", because: error)
        }
        for (name, method) in methods?.members ?? [] {
            let type = method["type"]?.text ?? "unknown"
            guard let mount = SourcePath.folder(name), SourcePath.isPlain(mount), mount != "token" else { continue }
            findings.append(("auth/\(mount)/", Problem(.logins, "a login method of the type \(type)")))
            try await note(.logins, at: "auth/\(mount)/\(Self.roleFolders[type] ?? "role")", Self.naming)
        }
    }

    /// - Parameter describe: the detail for the names that are there; nil if they need no finding.
    private mutating func note(_ reason: Reason, at path: String, _ describe: ([String]) -> String?) async throws {
        do {
            let names = try await source.list(path)
            if !names.isEmpty, let detail = describe(names) { findings.append((path, Problem(reason, detail))) }
        } catch SourceError.unsupportedPath {
            // Not every edition has namespaces, and not every login method has roles.
        } catch let error as SourceError {
            try noteUnknown(reason, at: path, because: error)
        }
    }

    private mutating func noteUnknown(_ reason: Reason, at path: String, because error: SourceError) throws {
        findings.append((path, Problem(reason, "not listed: \(try Problem(from: error).detail)")))
    }

    private static func naming(_ names: [String]) -> String? {
        guard !names.isEmpty else { return nil }
        let rest = names.count > shownNames ? " and \(names.count - shownNames) more" : ""
        return names.prefix(shownNames).joined(separator: ", ") + rest
    }
}
