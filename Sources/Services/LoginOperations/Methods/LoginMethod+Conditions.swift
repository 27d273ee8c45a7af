import KeyModel

extension LoginMethod {
    /// What a caller must prove to log in as the role, in words for reports. A role id is left out.
    package func conditions(of role: LoginRole) -> [String] {
        guard kind != .approle else { return ["role id and secret id"] }
        let lists: [(name: String, values: [String])] =
            [
                ("issuer", issuer.isEmpty ? [] : [issuer]), ("audience", role.audiences), ("subject", role.subjects),
                ("namespace", role.namespaces), ("service account", role.serviceAccounts), ("acr", role.acr),
                ("identity", role.identities.map(\.text)),
            ]
        let claims = role.claims.map { "claim \($0.name) \($0.patterns.joined(separator: " or "))" }
        return lists.filter { !$0.values.isEmpty }.map { "\($0.name) \($0.values.joined(separator: " or "))" } + claims
            + role.amr.map { "amr \($0)" }
    }
}
