import KeyModel

/// Secrets, and the logins that lead to them.
extension Assessment {
    var secretList: Report.Table {
        Report.Table(
            "secrets", ["secret", "current", "readable", "deleted", "ageDays"],
            note: "The age is that of the current version. A deleted version can return until it is destroyed.",
            ofMany: secrets
        ) {
            [
                name(of: $0), .number($0.currentVersion), .count($0.readableVersions),
                .count($0.storedVersions - $0.readableVersions), days(since: $0.writtenAt),
            ]
        }
    }

    var secretSchedules: Report.Table {
        Report.Table(
            "secretSchedules", ["secret", "rule", "bits", "period", "lastVersion", "due", "overdue"],
            note: "These secrets get generated versions by themselves, by the rule as it was when the schedule began.",
            of: source.schedules.filter { isReported($0.tenant) }
        ) { reported in
            let schedule = reported.schedule
            let name = "\(state.rule.name)/\(reported.tenant)/\(reported.path)"
            let isOverdue = schedule.isOverdue(now: now, elapsed: state.lifecycle.elapsed)
            return [
                .text(name), .text(schedule.plan.ruleName), .count(schedule.plan.rule.bits),
                .seconds(schedule.plan.period.magnitude), .number(schedule.lastVersion), .date(schedule.dueAt),
                .flag(isOverdue),
            ]
        }
    }

    var secretRules: Report.Table {
        Report.Table(
            "secretRules", ["tenant", "rule", "length", "characters", "bits"],
            note: "The rules that tenants have stored for generated secrets. The bits are the entropy of a value.",
            of: source.secretRules.filter { isReported($0.tenant) }
        ) {
            [
                .text($0.tenant.rawValue), .text($0.name), .count($0.rule.length), .count($0.rule.alphabet.count),
                .count($0.rule.bits),
            ]
        }
    }

    var secretRights: Report.Table {
        let relevant = namedStatements.filter { $0.statement.actions.contains { $0.actions.contains(.readSecret) } }
        return Report.Table(
            "secrets", ["secret", "allowedBy", "forbiddenBy"],
            note: "Statements that select the secret and name readSecret. Each holds for its own principals.",
            ofMany: secrets
        ) { secret in
            let target = AccessTarget(placement: state.rule.name, tenant: secret.tenant, secret: secret.path)
            let matching = relevant.filter { $0.statement.selects(target, for: .readSecret) }
            return [
                name(of: secret), .list(matching.filter { $0.statement.effect == .allow }.map(\.name)),
                .list(matching.filter { $0.statement.effect == .forbid }.map(\.name)),
            ]
        }
    }

    var loginRoles: Report.Table {
        Report.Table(
            "loginRoles", ["tenant", "method", "type", "role", "conditions", "narrowedTo"],
            note: "Whoever meets the conditions gets a token for the principal tenant/TENANT/role/ROLE.",
            of: source.loginRoles.filter { isReported($0.tenant) }
        ) {
            [
                .text($0.tenant.rawValue), .text($0.method), .text($0.type), .text($0.role), .list($0.conditions),
                $0.policies.map(Report.Value.list) ?? .absent,
            ]
        }
    }

    var issuedTokens: Report.Table {
        Report.Table(
            "issuedTokens", ["tenant", "holder", "tokens", "periodic", "lastEnd"],
            note: "Tokens that logins and other tokens have made. A periodic token can be renewed without end. A token "
                + "that has ended with its parent counts until the leader has removed it.",
            of: source.tokens.filter { isReported($0.tenant) }
        ) {
            [
                .text($0.tenant.rawValue), .text($0.holder), .count($0.count), .count($0.periodicCount),
                .date($0.lastEnd),
            ]
        }
    }

    func name(of secret: ReportedSecret) -> Report.Value { .text("\(state.rule.name)/\(secret.tenant)/\(secret.path)") }
}
