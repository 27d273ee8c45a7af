import AccessOperations
import Audit
package import KeyModel
package import ServiceCore

/// A login is checked without a record, and then is one log entry that carries its record.
extension LoginService {
    private static let longestSubject = 256

    /// Throws `LoginRefusal` if the caller has not proved a role, and otherwise only `KMSError`.
    package func logIn(
        _ attempt: LoginAttempt, to tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws -> IssuedToken {
        while true {
            guard let method = try method(attempt.method, of: tenant, at: runtime) else {
                throw attempt.concealing(.ofStranger("the namespace has no such login method"))
            }
            let caller = try await prove(attempt, by: method, at: runtime)
            let principal = try TenantPrincipal(.role, named: caller.role.name, of: tenant)
            var context = context
            context.principal = principal.uri(in: credentials.trustDomain)
            context.authentication = .login(method: method.name, placement: runtime.name)
            guard credentials.mayHaveCredentials(context.principal, at: runtime) else {
                throw LoginRefusal("the principal of the role is revoked or is an operator")
            }
            do throws(KMSError) {
                return try await issue(to: caller, as: principal, by: method, at: runtime, in: context)
            } catch {
                guard context.allowsRetry(after: error) else { throw error }
            }
        }
    }

    private func prove(_ attempt: LoginAttempt, by method: StoredLoginMethod, at runtime: PlacementRuntime)
        async throws -> ProvenCaller
    {
        do {
            return switch method.definition.kind {
            case .approle: try proveSecretID(attempt, by: method, at: runtime)
            case .jwt, .kubernetes: try await proveJWT(attempt, by: method, at: runtime)
            case .cert: try proveCertificate(attempt, by: method, at: runtime)
            }
        } catch let refusal as LoginRefusal {
            throw attempt.concealing(refusal)
        }
    }

    /// Nil for a role that the method lacks, or that was removed.
    func role(_ name: String, of method: StoredLoginMethod, at runtime: PlacementRuntime) throws(KMSError) -> (
        role: LoginRole, generation: UInt64
    )? {
        let table = ResourceTable(of: runtime, at: core)
        guard let role = method.definition.roles.first(where: { $0.name == name }),
            let generation = try table.generation(ofRole: role.name, in: method.name, of: method.tenant)
        else { return nil }
        return (role, generation)
    }

    /// Throws `generationConflict` if a row that the proof rests on has changed.
    private func issue(
        to caller: ProvenCaller, as principal: TenantPrincipal, by method: StoredLoginMethod,
        at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> IssuedToken {
        let tenant = method.tenant
        if let name = caller.countedSecretID { await tokens.uses.enter(name) }
        defer { if let name = caller.countedSecretID { tokens.uses.leave(name) } }
        return try await core.serve(.login, in: context) { call in
            _ = try await tokens.admit(to: tenant, in: runtime.name, by: "login", call: &call)
            let login = AccessEffect.Login(
                kind: "\(method.definition.kind)", method: method.name, subject: Self.printable(caller.subject))
            call.record.effect = .access(.login(login))
            try core.throttle(tenant: tenant, key: nil, now: monotonicNow(), call: &call)
            let secret = try TokenSecret.random(in: runtime.name, at: core)
            return try await ResourceTable(of: runtime, at: core).writeOnce("login", call: &call) { transaction in
                try Self.requireUnchanged(method, for: caller, in: &transaction)
                if let name = caller.countedSecretID { try Self.spendSecretID(name, of: tenant, in: &transaction) }
                let row = tokenRow(for: caller, as: principal, by: method)
                let issued = try tokens.issue(row, as: secret, at: runtime, in: &transaction)
                transaction.summary = .login(login, accessor: issued.lease.token.accessor)
                return issued
            }
        }
    }

    /// The entry only requires these rows, so logins do not conflict with each other.
    private static func requireUnchanged(
        _ method: StoredLoginMethod, for caller: ProvenCaller, in transaction: inout ResourceTransaction
    ) throws(KMSError) {
        let tenant = method.tenant
        let roleName = LoginRoleRow.name(method: method.name, role: caller.role.name)
        let generations = [
            try transaction.read(LoginMethodRow.self, tenant: tenant, name: method.name)?.generation ?? 0,
            try transaction.read(LoginKeysRow.self, tenant: tenant, name: method.name)?.generation ?? 0,
            try transaction.read(LoginRoleRow.self, tenant: tenant, name: roleName)?.generation ?? 0,
        ]
        guard generations == [method.generation, method.keysGeneration, caller.roleGeneration] else {
            throw KMSError(.generationConflict, "the login method has changed meanwhile")
        }
    }

    private func tokenRow(for caller: ProvenCaller, as principal: TenantPrincipal, by method: StoredLoginMethod)
        -> TokenRow
    {
        let role = caller.role
        var row = TokenRow(
            origin: TokenOrigin(principal: principal, source: method.name, generation: caller.roleGeneration),
            createdAt: core.wallClock(),
            lifetime: .granted(ttl: role.ttl, period: role.period, explicitMaximum: role.maximumTTL, isRenewable: true),
            path: "auth/\(method.name)/login")
        row.narrowing = role.policies
        row.certificate = caller.certificate
        row.usesLeft = role.tokenUses
        row.displayName = "\(method.name)-\(role.name)"
        row.metadata = caller.metadata
        return row
    }

    /// An issuer chooses the subject, which must neither fill nor forge the parts of an audit record.
    static func printable(_ subject: String) -> String {
        let kept = subject.unicodeScalars.prefix(longestSubject).map { scalar -> Unicode.Scalar in
            (" "..."~").contains(scalar) && scalar != ";" ? scalar : "?"
        }
        return String(String.UnicodeScalarView(kept))
    }
}
