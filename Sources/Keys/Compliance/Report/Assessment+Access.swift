import KeyModel

/// Who may use keys and secrets, and who has used keys.
extension Assessment {
    var accessTables: [Report.Table] {
        [roles, statements, grantList, limits, principals, rights, uses, credentials]
            + [secretRights, loginRoles, issuedTokens, databaseRoles, leaseList, kmipBindings, partnerAuthorities]
    }

    var namedStatements: [(name: String, statement: PolicyStatement)] {
        source.policies.flatMap { policy in policy.statements.map { ("\(policy.name)/\($0.id)", $0) } }
    }

    private var roles: Report.Table {
        let rows =
            source.operators.map { ("operator", $0) } + source.approvers.members.map { ("approver", $0.principal) }
            + state.backup.custodians.map { ("custodian", $0.principal) }
        return Report.Table(
            "roles", ["role", "principal"],
            note: "Operators may put policies, and so give themselves any right that approvers do not refuse.", of: rows
        ) { [.text($0.0), .text($0.1)] }
    }

    private var statements: Report.Table {
        Report.Table(
            "statements", ["statement", "effect", "principals", "actions", "keys", "when", "secrets"],
            of: namedStatements
        ) { name, statement in
            [
                .text(name), .text(statement.effect.rawValue), .list(statement.principals.map(\.text)),
                .list(statement.actions.map(\.rawValue)), .list(statement.keyDemands),
                .list(statement.conditions.map(\.demand)), .list(statement.secretDemands),
            ]
        }
    }

    private var grantList: Report.Table {
        Report.Table(
            "grants", ["key", "grant", "principal", "actions", "when", "until", "issuer", "status"], forEach: keys
        ) { key, row in
            for grant in grants(on: key) {
                let context = grant.context.map { PairText.text($0.key, $0.value) }
                row([
                    .text(key.name.description), .text(grant.id), .text(grant.principal),
                    .list(grant.actions.map(\.rawValue)), .list(context + (grant.isContextExact ? ["only"] : [])),
                    .date(grant.expiresAt), .text(grant.issuer),
                    .unlessEmpty(source.grantStatus(grant, key)?.description ?? ""),
                ])
            }
        }
    }

    private var credentials: Report.Table {
        let rows = source.credentials.filter { tenants[$0.tenant] != nil }
        let columns = ["tenant", "user", "kind", "accessKeyID", "created", "until", "issuer"]
        return Report.Table("credentials", columns, of: rows) {
            [
                .text($0.tenant.rawValue), .text($0.user), .text($0.isToken ? "token" : "accessKey"), .text($0.id),
                .date($0.createdAt), .date($0.expiresAt), .text($0.issuer),
            ]
        }
    }

    private var limits: Report.Table {
        let rows = source.limits.sorted { ($0.scope.rawValue, $0.subject) < ($1.scope.rawValue, $1.subject) }
        return Report.Table("limits", ["scope", "subject", "rate", "burst"], of: rows) {
            [.text($0.scope.rawValue), .unlessEmpty($0.subject), .number(UInt64($0.rate)), .number(UInt64($0.burst))]
        }
    }

    private var principals: Report.Table {
        Report.Table("principals", ["principal", "keysUsed", "regions", "lastUsed"]) { row in
            var seen: [String: (keys: Int, regions: Set<String>, last: Int64)] = [:]
            for key in keys {
                var counted: Set<String> = []
                for caller in callers(of: key) {
                    var sum = seen.removeValue(forKey: caller.principal) ?? (0, [], 0)
                    if counted.insert(caller.principal).inserted { sum.keys += 1 }
                    sum.regions.insert(caller.region)
                    sum.last = max(sum.last, caller.lastUsed)
                    seen[caller.principal] = sum
                }
            }
            for (principal, sum) in seen.sorted(by: { $0.key < $1.key }) {
                row([.text(principal), .count(sum.keys), .list(sum.regions.sorted()), .date(sum.last)])
            }
        }
    }

    private var rights: Report.Table {
        let using = Set(ActionGroup.use.actions + [.exportKey, .releaseKey, .publishKey]).subtracting([.generateRandom])
        let relevant = namedStatements.filter { !using.isDisjoint(with: $0.statement.actions.flatMap(\.actions)) }
        // Where each tenant has statements, no key is compared with those of all tenants.
        let placesByTenant = Dictionary(grouping: relevant.indices) { relevant[$0].statement.keys.tenant }
        return Report.Table(
            "keys", ["key", "allowedBy", "forbiddenBy", "grantedTo", "tags"],
            note:
                "Statements that select the key and name a use, its export, its publication or its release. Each holds "
                + "for its own principals, actions and context; `claviger policy explain` decides one case.", of: keys
        ) { key in
            let target = AccessTarget(key)
            let general: [Int] = placesByTenant[nil] ?? []
            let own: [Int] = placesByTenant[key.tenant] ?? []
            let candidates = (general + own).sorted().map { relevant[$0] }
            let matching = candidates.filter { $0.statement.keys.matches(target) }
            // The group `read` has getPublicKey, which is no use of a key that has no public half.
            let isSymmetric = key.algorithm == .aes256 || key.purpose == .mac || key.algorithm.isRaw
            var possible = isSymmetric ? using.subtracting([.getPublicKey]) : using
            if !key.isReleasable { possible.remove(.releaseKey) }
            let allowing = matching.filter {
                $0.statement.effect == .allow && !possible.isDisjoint(with: $0.statement.actions.flatMap(\.actions))
            }
            return [
                .text(key.name.description), .list(allowing.map(\.name)),
                .list(matching.filter { $0.statement.effect == .forbid }.map(\.name)),
                .list(Set(grants(on: key).map(\.principal)).sorted()), .tags(key.tags),
            ]
        }
    }

    private var uses: Report.Table {
        Report.Table(
            "uses", ["key", "version", "principal", "region", "lastUsed"],
            note:
                "The latest \(KeyUsage.maximumCallers) callers of each key. A date may be an hour behind; the audit "
                + "log has every call.", forEach: keys
        ) { key, row in
            for caller in callers(of: key) {
                row([
                    .text(key.name.description), .number(UInt64(caller.version.rawValue)), .text(caller.principal),
                    .text(caller.region), .date(caller.lastUsed),
                ])
            }
        }
    }
}

extension PolicyStatement {
    /// Empty for a statement that is only about secrets.
    fileprivate var keyDemands: [String] {
        let namesOnlySecrets = actions.allSatisfy { $0.actions.allSatisfy { $0.scope == .secret } }
        return keys == .any && (secrets != nil || namesOnlySecrets) ? [] : keys.demands
    }

    /// Empty for a statement that is not about secrets.
    fileprivate var secretDemands: [String] {
        guard isAboutSecrets || secrets != nil else { return [] }
        let demands = [tenant.map { "tenant \($0)" }, secrets?.path.map { "path \($0)" }].compactMap(\.self)
        return demands.isEmpty ? ["all"] : demands
    }
}

extension KeySelector {
    fileprivate var demands: [String] {
        let names = [
            placement.map { "placement \($0)" }, tenant.map { "tenant \($0)" }, mount.map { "mount \($0)" },
            name.map { "name \($0)" },
        ]
        return self == .any ? ["all"] : names.compactMap(\.self) + tags.map { "tag " + PairText.text($0.key, $0.value) }
    }
}

extension ContextCondition {
    fileprivate var demand: String {
        switch test {
        case .present: "\(key) is present"
        case .equals(let text): PairText.text(key, text)
        case .prefix(let text): "\(key) begins with \(text)"
        }
    }
}
