import KeyModel

/// What callers have made or been given, and what works without them.
extension Reach {
    /// With more callers than this, an answer names none.
    private static let mostCallers = 256

    /// The question does not say who was revoked, because that name may belong to another jurisdiction. So there is a
    /// remainder for each caller, and one without a subject for a caller whose name is not known. The asker picks.
    var legaciesOfCallers: [Remainder] {
        var found: [Remainder] = []
        for kind in Legacy.Kind.allCases {
            let all = legacies.filter { $0.kind == kind }
            guard !all.isEmpty else { continue }
            let byCaller = Dictionary(grouping: all, by: \.caller).sorted { $0.key < $1.key }
            found.append(Self.remainder(of: kind, caller: "", ends: all.map(\.end)))
            guard byCaller.count <= Self.mostCallers else { continue }
            found += byCaller.map { Self.remainder(of: kind, caller: $0.key, ends: $0.value.map(\.end)) }
        }
        guard !missingRights.isEmpty else { return found }
        let rights = missingRights.map(\.rawValue).sorted().joined(separator: ", ")
        let text = "what the caller holds or has made for others is not fully known to you: that requires \(rights)"
        return found + [Remainder(.hidden, withoutEnd: text)]
    }

    private static func remainder(of kind: Legacy.Kind, caller: String, ends: [Int64?]) -> Remainder {
        let who = caller.isEmpty ? "the caller" : caller
        func made(_ kind: Remainder.Kind, _ things: String, _ remedy: String) -> Remainder {
            lasting(kind, caller, ends: ends) { "\(things) that \(who) has made for others work \($0): \(remedy)" }
        }
        func holder(_ role: String) -> String { caller.isEmpty ? "if the caller is one of the \(role)s, its" : "the" }
        let owner = caller.isEmpty ? "" : " of \(caller)"
        switch kind {
        case .approver:
            return Remainder(
                .approver, caller,
                withoutEnd: "\(holder("approver")) signing key\(owner) still approves requests, without an end: name "
                    + "other approvers with `claviger approval configure`")
        case .custodian:
            return Remainder(
                .custodian, caller,
                withoutEnd: "\(holder("custodian")) key\(owner) still opens shares of backups, also of new ones: name "
                    + "other custodians with `claviger backup custodians`")
        case .credential: return made(.credentials, "any credentials", "see `claviger credential list`")
        case .binding: return made(.bindings, "any KMIP bindings", "end them with `claviger kmip unbind`")
        case .grant: return made(.issuedGrants, "any grants", "see `claviger grant list --issuer`")
        }
    }

    /// Neither records who has made the secret id, and both stand for the role.
    var secretIDs: [Remainder] {
        let remedy = "end them by removing the role from its login method"
        var found: [Remainder] = []
        if !secretIDEnds.isEmpty {
            let remainder = Self.lasting(.secretIDs, "", ends: secretIDEnds) {
                "secret IDs log in as their roles \($0), whoever has made them: \(remedy)"
            }
            found.append(remainder)
        }
        if !appRoleTokenEnds.isEmpty {
            let remainder = Self.lasting(.tokens, "", ends: appRoleTokenEnds) {
                "tokens from logins with secret IDs work \($0), whoever has logged in: \(remedy)"
            }
            found.append(remainder)
        }
        return found
    }

    /// Only a login is checked against the terms of its method.
    var earlierLogins: [Remainder] {
        tokenEndsByMethod.sorted { $0.key < $1.key }.map { method, end in
            Self.lasting(.logins, method, ends: [end]) {
                "tokens from earlier logins by \(method) work \($0), whatever its terms are now: end them by removing "
                    + "their role"
            }
        }
    }

    /// Unwrapping asks no policy, and reads neither the key nor the secret.
    func wrapped(madeBy date: Int64 = .max) -> [Remainder] {
        let ends = wrappedAnswers.filter { $0.createdAt <= date }.map(\.expiresAt)
        guard let end = ends.max(), end > now else { return [] }
        let remainder = Remainder(.wrapped, until: end) {
            "wrapped answers of the Vault API may give out what was read before, until \($0): revoke their tokens by "
                + "the accessors in the audit log"
        }
        return [remainder]
    }

    /// The topology gives an operator only a role. Policies and grants name the SPIFFE id.
    func rights(ofFormerOperator name: String) -> [Remainder] {
        let allowing = policies.filter { policy in
            policy.statements.contains { $0.effect == .allow && $0.principals.contains { $0.matches(name) } }
        }
        let remedy = "or run `claviger ca revoke --uri \(name)`"
        var found: [Remainder] = []
        if !allowing.isEmpty {
            let names = allowing.map(\.name).sorted().joined(separator: ", ")
            let text = "policies may still allow things to the former operator, without an end: change \(names), "
            found.append(Remainder(.policies, name, withoutEnd: text + remedy))
        }
        let ends: [Int64?] = grants.filter { $0.principal == name }.map(\.expiresAt)
        if !ends.isEmpty {
            found.append(
                Self.lasting(.grants, name, ends: ends) {
                    "grants to the former operator work \($0): revoke them, \(remedy)"
                })
        }
        return found
    }

    /// `sentence` is given the last of the ends as a phrase.
    private static func lasting(
        _ kind: Remainder.Kind, _ subject: String, ends: [Int64?], _ sentence: (String) -> String
    ) -> Remainder {
        let end = ends.map { $0 ?? Grant.noEnd }.max() ?? Grant.noEnd
        guard end < Grant.noEnd else { return Remainder(kind, subject, withoutEnd: sentence("without an end")) }
        return Remainder(kind, subject, until: end) { sentence("until \($0)") }
    }
}
