package import ClientAPI

/// The rate limit of one subject, or the default of a scope. A key's limit may be named by an alias.
package struct LimitTarget {
    /// A limit as commands show it.
    package struct Row: Encodable {
        let scope: String
        @Nullable package var name: String?
        let rate: UInt32
        package let burst: UInt32
        /// Present if the name is an alias. Calls count under the key's own name, so such a limit has no effect.
        var isAlias: Bool?

        package var remark: String { isAlias == true ? " (no effect: the name is an alias)" : "" }

        package static let columns: [Column<Row>] = [
            Column("scope") { $0.scope }, Column("name") { ($0.name ?? "(default)") + $0.remark },
            Column("rate") { "\($0.rate)" },
            Column("burst") { "\($0.burst)" },
        ]
    }

    private static let keyScope = "key"

    private let placement: String
    private let scope: String
    /// Nil for the default.
    private let subject: String?

    package init(in placement: String, scope: String, subject: String?) {
        self.placement = placement
        self.scope = scope
        self.subject = subject
    }

    /// The limits of a placement that the caller may see.
    package static func all(in placement: String, by client: FailoverClient) async throws -> [Row] {
        let answer = try await client.listLimits(placement: placement)
        if answer.partial { PartialNotice.give(about: "limits") }
        let keys = answer.limits.filter { $0.scope == keyScope }.compactMap(\.subject.unlessEmpty)
        let aliases = await client.aliases(among: keys)
        return answer.limits.map {
            Row(
                scope: $0.scope, name: $0.subject.unlessEmpty, rate: $0.rate, burst: $0.burst,
                isAlias: aliases.contains($0.subject) ? true : nil)
        }
    }

    /// Stores the limit. The row has the name under which the node has stored it.
    package func set(rate: UInt32, burst: UInt32, by client: FailoverClient) async throws -> Row {
        var row = Row(scope: scope, name: subject, rate: rate, burst: burst)
        _ = try await client.setLimit(
            placement: placement, scope: scope, subject: subject ?? "", rate: rate, burst: burst)
        await client.remainders(after: .setting, of: placement).warn()
        guard let key = await aliasedKey(by: client) else { return row }
        // The node stores the limit under the alias's name if the caller may not limit the key.
        let subjects = key.limits.filter { $0.rate == rate && $0.burst == burst }.map(\.subject)
        if subjects.contains(subject ?? ""), !subjects.contains(key.name) {
            row.isAlias = true
        } else {
            row.name = key.name
        }
        return row
    }

    /// Removes the limit. Returns the name of a key if an alias has led to that key's limit.
    package func remove(by client: FailoverClient) async throws -> String? {
        let key = await aliasedKey(by: client)
        _ = try await client.removeLimit(placement: placement, scope: scope, subject: subject ?? "")
        // The node removes a limit under the alias's name before that of the key.
        guard let key, !key.limits.contains(where: { $0.subject == subject }) else { return nil }
        return key.name
    }

    /// The key that the subject is an alias of, with the limits of keys. Nil unless the subject is known to be an
    /// alias. The limits are empty if the caller may not list them.
    private func aliasedKey(by client: FailoverClient) async -> (name: String, limits: [Claviger_V1_Limit])? {
        guard scope == Self.keyScope, let sent = subject else { return nil }
        let name = await client.ownName(of: sent)
        guard name != sent else { return nil }
        let limits = (try? await client.listLimits(placement: placement))?.limits ?? []
        return (name, limits.filter { $0.scope == scope })
    }
}
