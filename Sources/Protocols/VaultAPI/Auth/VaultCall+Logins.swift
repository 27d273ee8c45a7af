import Audit
import HTTPFormats
import HTTPServer
import Identity
import KeyModel
import LoginOperations
import NIOHTTP1
import ServiceCore
import StrictJSON
import Transport

/// The routes of login methods.
extension VaultCall {
    /// A refusal is only counted, because anybody can cause one.
    func logIn() async throws -> VaultReply {
        let (placement, tenant) = try namespaceOfLogin()
        let attempt = try loginAttempt()
        let runtime = try await enter(placement)
        var isConfirmed = false
        while true {
            do {
                let issued = try await services.logins.logIn(attempt, to: tenant, at: runtime, in: context)
                return VaultReply(lease: issued.lease, secret: issued.secret.text)
            } catch let refusal as LoginRefusal {
                if isConfirmed || !refusal.dependsOnRows {
                    noteFailedAuthentication(refusal.cause)
                    throw refusal.isDenial ? VaultError.denied(refusal.message) : VaultError.invalid(refusal.message)
                }
                try await confirmAnonymously(runtime)
                isConfirmed = true
            }
        }
    }

    /// Another holder may have stored what this one does not find.
    func confirmAnonymously(_ runtime: PlacementRuntime) async throws {
        guard await services.quorumReads.confirm(runtime) else {
            throw VaultError.unavailable("this node does not know the credentials, and cannot reach a quorum")
        }
    }

    private func namespaceOfLogin() throws -> (placement: PlacementName, tenant: TenantName) {
        if let named = namespaceInPath, let header = head.namespace, named != header {
            throw VaultError(.notFound, "namespace not found: X-Vault-Namespace differs from the tenant in the path")
        }
        guard let namespace = namespaceInPath ?? head.namespace else {
            throw VaultError.invalid(
                "a login must name its tenant: set X-Vault-Namespace to PLACEMENT/TENANT, or use the path "
                    + "auth/PLACEMENT/TENANT/METHOD/login")
        }
        let parts = namespace.split(separator: "/").map(String.init)
        guard parts.count == 2, let placement = try? PlacementName(parts[0]), let tenant = try? TenantName(parts[1])
        else { throw VaultError(.notFound, "namespace not found: a namespace is PLACEMENT/TENANT") }
        return (placement, tenant)
    }

    private var namespaceInPath: String? {
        self[capture: "placement"].isEmpty ? nil : "\(self[capture: "placement"])/\(self[capture: "tenant"])"
    }

    private func loginAttempt() throws -> LoginAttempt {
        var attempt = LoginAttempt(method: self[capture: "method"])
        attempt.role = try parameters.text("role") ?? parameters.text("name") ?? ""
        attempt.roleID = try parameters.text("role_id") ?? ""
        attempt.secretID = try parameters.text("secret_id") ?? ""
        attempt.jwt = try parameters.text("jwt") ?? ""
        attempt.certificate = connection.certificate.map {
            LoginAttempt.Certificate(
                identity: $0.uri, fingerprint: KeyFingerprint.of(der: $0.publicKey),
                jurisdiction: connection.jurisdiction)
        }
        return attempt
    }

    // MARK: AppRoles

    func readRoleID() async throws -> VaultReply {
        let caller = try callerOfAppRole()
        let id = try await services.logins.roleID(
            ofRole: self[capture: "role"], in: self[capture: "method"], of: caller.tenant, in: caller.placement,
            in: context)
        return .data(JSON(["role_id": .string(id)]))
    }

    func createSecretID() async throws -> VaultReply {
        let caller = try callerOfAppRole()
        // Ignoring these fields would give out a secret id that works where its creator believes that it does not.
        for field in ["cidr_list", "token_bound_cidrs"] where try !(parameters.texts(field) ?? []).isEmpty {
            throw VaultError.invalid("\(field) is not supported: a secret id is not bound to addresses")
        }
        var request = SecretIDRequest()
        request.seconds = try parameters.seconds("ttl") ?? 0
        request.uses = try parameters.integer("num_uses") ?? 0
        request.metadata = try metadataOfSecretID()
        let issued = try await services.logins.createSecretID(
            ofRole: self[capture: "role"], in: self[capture: "method"], of: caller.tenant, in: caller.placement,
            request, in: context)
        let fields: KeyValuePairs<String, JSON?> = [
            "secret_id": .string(issued.secret), "secret_id_accessor": .string(issued.accessor),
            "secret_id_ttl": .integer(issued.seconds), "secret_id_num_uses": .integer(issued.uses),
        ]
        return .data(JSON(fields))
    }

    private func callerOfAppRole() throws -> VaultCaller {
        let caller = try caller()
        guard namespaceInPath == nil || namespaceInPath == caller.namespace else {
            throw VaultError(.notFound, "namespace not found: the token belongs to namespace \(caller.namespace)")
        }
        return caller
    }

    /// Clients send the object as a string of JSON.
    private func metadataOfSecretID() throws -> [MetadataEntry] {
        guard let text = parameters["metadata"]?.text else { return try parameters.textMembers("metadata") ?? [] }
        let object = try VaultParameters(parsing: Array(text.utf8)).json
        return try VaultParameters(JSON(["metadata": object]), named: "metadata").textMembers("metadata") ?? []
    }

    // MARK: Lists

    func listLoginMethods() async throws -> VaultReply {
        let caller = try caller()
        try await core.serve(.manageMounts, in: context) { call in
            call.record.effect = .read(.listed(.loginMethods))
            _ = try await core.admit(to: .tenant(caller.placement, caller.tenant), call: &call)
        }
        return VaultReply(.repeatedData(try loginMethods()))
    }

    /// The login methods of the caller's tenant, as `sys/auth` has them. A caller who has no right on them sees only
    /// that of tokens.
    func loginMethods() throws -> JSON {
        let caller = try caller()
        var methods = [Self.loginMount("token", type: "token", description: "token based credentials")]
        let tenant = AccessTarget(placement: caller.placement, tenant: caller.tenant)
        let actions: [Action] = [.manageMounts, .createSecretId]
        guard actions.contains(where: { core.permits($0, on: tenant, at: caller.runtime, in: context) }) else {
            return .object(methods)
        }
        for method in try services.logins.methods(of: caller.tenant, at: caller.runtime) {
            let definition = method.definition
            methods.append(
                Self.loginMount(method.name, type: definition.kind.rawValue, description: definition.description))
        }
        return .object(methods)
    }

    private static func loginMount(_ name: String, type: String, description: String) -> (key: String, value: JSON) {
        let config: KeyValuePairs<String, JSON?> = [
            "default_lease_ttl": .integer(0), "max_lease_ttl": .integer(0), "force_no_cache": .bool(false),
            "token_type": .string("default-service"),
        ]
        let fields: KeyValuePairs<String, JSON?> = [
            "type": .string(type), "description": .string(description), "accessor": .string("auth_\(type)_\(name)"),
            "local": .bool(false), "seal_wrap": .bool(false), "config": JSON(config), "options": JSON.null,
        ]
        return ("\(name)/", JSON(fields))
    }
}
