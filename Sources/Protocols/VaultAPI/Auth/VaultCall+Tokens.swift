import HTTPFormats
import KeyModel
import LoginOperations
import ServiceCore
import StrictJSON

/// The routes of `auth/token/`.
extension VaultCall {
    static let orphanRefusal = VaultError.invalid(
        "orphan tokens are not supported: a token without a parent comes from a login or from a credential")

    func createToken() async throws -> VaultReply {
        guard try parameters.bool("no_parent") != true else { throw Self.orphanRefusal }
        guard try (parameters.text("id") ?? "").isEmpty else {
            throw VaultError.invalid("the id of a token cannot be chosen")
        }
        let type = try parameters.text("type") ?? ""
        guard ["", "service", "batch"].contains(type) else {
            throw VaultError.invalid("invalid 'type' value: give service or batch")
        }
        var request = ChildTokenRequest()
        request.policies = try parameters.texts("policies")?.filter { !$0.isEmpty } ?? []
        request.ttl = try parameters.seconds("ttl") ?? parameters.seconds("lease") ?? 0
        request.explicitMaximum = try parameters.seconds("explicit_max_ttl") ?? 0
        request.period = try parameters.seconds("period") ?? 0
        request.uses = try parameters.integer("num_uses") ?? 0
        request.isRenewable = try parameters.bool("renewable") ?? true
        request.isBatch = type == "batch"
        request.displayName = try parameters.text("display_name") ?? ""
        request.metadata = try parameters.textMembers("meta") ?? []
        let issued = try await services.tokens.createChild(of: caller().token, request, in: context)
        return VaultReply(lease: issued.lease, secret: issued.secret.text)
    }

    func lookUpToken(_ reference: TokenReference) async throws -> VaultReply {
        let caller = try caller()
        let token = try await services.tokens.lookUp(reference, for: caller.token, in: context)
        let row = token.row
        let fields: KeyValuePairs<String, JSON?> = [
            "id": .string(try secret(of: reference)),
            "accessor": .string(token.accessor),
            "type": .string(token.typeName),
            "policies": .strings(token.policies),
            "path": .string(row.path),
            "display_name": .string(row.displayName),
            "ttl": .integer(token.secondsLeft(at: core.wallClock())),
            "creation_ttl": .integer(row.lifetime.initial),
            "creation_time": .integer(row.createdAt / 1000),
            "explicit_max_ttl": .integer(row.lifetime.explicitMaximum),
            "period": row.lifetime.period == 0 ? nil : JSON.integer(row.lifetime.period),
            "num_uses": .integer(row.usesLeft),
            "orphan": .bool(row.depth == 0),
            "renewable": .bool(row.lifetime.isRenewable),
            "expire_time": token.expiresAt.map(JSON.time) ?? JSON.null,
            "issue_time": .time(row.createdAt),
            "meta": token.metadataObject,
            "entity_id": .string(""),
        ]
        return .data(JSON(fields))
    }

    func renewToken(_ reference: TokenReference) async throws -> VaultReply {
        let increment = try parameters.seconds("increment") ?? 0
        let lease = try await services.tokens.renew(reference, by: increment, for: caller().token, in: context)
        return VaultReply(lease: lease, secret: try secret(of: reference))
    }

    func revokeToken(_ reference: TokenReference) async throws -> VaultReply {
        try await services.tokens.revoke(reference, for: caller().token, in: context)
        return .noContent
    }

    /// The token in the body.
    func namedToken() throws -> TokenSecret {
        guard let secret = TokenSecret(try parameters.requiredText("token")) else {
            throw VaultError.denied("bad token")
        }
        return secret
    }

    /// An accessor does not give its token away.
    private func secret(of reference: TokenReference) throws -> String {
        switch reference {
        case .own: try caller().secret.text
        case .secret(let secret): secret.text
        case .accessor: ""
        }
    }
}

extension VaultReply {
    /// The answer to a login, and to the creation or renewal of a token.
    init(lease: TokenLease, secret: String) {
        let token = lease.token
        let fields: KeyValuePairs<String, JSON?> = [
            "client_token": .string(secret),
            "accessor": .string(token.accessor),
            "policies": .strings(token.policies),
            "token_policies": .strings(token.policies),
            "metadata": token.metadataObject,
            "lease_duration": .integer(lease.seconds),
            "renewable": .bool(token.row.lifetime.isRenewable),
            "entity_id": .string(""),
            "token_type": .string(token.typeName),
            "orphan": .bool(token.row.depth == 0),
            "num_uses": .integer(token.row.usesLeft),
        ]
        self.init(.auth(JSON(fields)), warnings: lease.warnings)
    }
}

extension Token {
    fileprivate var typeName: String { row.kind == .batch ? "batch" : "service" }

    fileprivate var metadataObject: JSON {
        row.metadata.isEmpty ? .null : .object(row.metadata.map { (key: $0.key, value: JSON.string($0.value)) })
    }
}
