import AccessOperations
import HTTPFormats
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import Serving
import Sovereignty
import StrictJSON

/// Grants and their tokens.
extension AWSCall {
    private static let exactContext = "EncryptionContextEquals"
    private static let partialContext = "EncryptionContextSubset"
    /// A token is the key's id, these random bytes and the grant's id.
    private static let tokenNonceBytes = 8

    func createGrant(_ input: Parameters) async throws -> JSON {
        let operations = Set(try Parameters.required(input.words("Operations", of: GrantOperation.names), "Operations"))
        guard !operations.contains("CreateGrant") else {
            throw AWSError.notOffered(
                "A grant of CreateGrant", instead: "Allow createGrant with `claviger policy put`.")
        }
        var grant = try grantWithoutActions(input, listsRetiring: operations.contains(GrantOperation.retire))
        let key = try await key(of: input)
        try await requireEnabled(key)
        let possible = GrantOperation.actions(of: key.key)
        grant.actions = possible.filter { operations.contains(GrantOperation.name(of: $0)) }
        guard !grant.actions.isEmpty, grant.actions.count == operations.subtracting([GrantOperation.retire]).count
        else {
            let names = possible.map(GrantOperation.name(of:)).joined(separator: ", ")
            try await refuse(key, with: AWSError(.validation, "A grant on this key allows one or more of \(names)."))
        }
        // Such a grant could never allow a use, because calls with other keys bring no context.
        if !grant.context.isEmpty, key.key.algorithm != .aes256, grant.actions != [.describeKey] {
            let message = "Only a key of \(KeySpec.symmetric) is used with an encryption context. Omit Constraints."
            try await refuse(key, with: AWSError(.validation, message))
        }
        grant.describesWithoutContext = !grant.context.isEmpty && grant.actions.contains(.describeKey)
        let callID = try request.idempotencyKey()
        let made = try await services.grants.createGrant(
            grant, on: key.name, distinction: input.has("Name") ? [] : callID, idempotencyKey: callID, in: context
        ).value
        let token = try grantToken.encode(key.key.id.bytes + core.randomBytes(Self.tokenNonceBytes) + made.id.utf8)
        return JSON(["GrantId": .string(made.id), "GrantToken": .string(token)])
    }

    func revokeGrant(_ input: Parameters) async throws -> JSON {
        let id = try grantID(in: input)
        _ = try await services.grants.revokeGrant(
            id, on: key(of: input).name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    func retireGrant(_ input: Parameters) async throws -> JSON {
        let id: String
        let named: NamedKey?
        if let text = try input.text("GrantToken", length: 1...8192) {
            let token = try contents(ofGrantToken: text)
            guard try input.text("GrantId", length: 1...128) ?? token.grant == token.grant else {
                throw AWSError(.validation, "GrantToken and GrantId name different grants. Specify one of them.")
            }
            id = token.grant
            named = try await key(withID: token.key)
        } else {
            id = try grantID(in: input)
            named = try await key(of: input)
        }
        guard let named else {
            let tenant = AccessTarget(placement: runtime.name, tenant: account.tenant)
            try await refuse(on: tenant, with: AWSError(.notFound, "The grant does not exist."))
        }
        _ = try await services.grants.retireGrant(
            id, on: named.key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    func listGrants(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 50, maximum: 100, in: self)
        let id = try input.text("GrantId", length: 1...128)
        let grantee = try principal("Grantee", of: input)
        let now = core.wallClock()
        let page = try await services.grants.grants(on: key(of: input).name, in: context) {
            $0.expiresAt > now && $0.id == id ?? $0.id && $0.principal == grantee ?? $0.principal
        }
        return try paging.page("Grants", of: page.entries.map { ($0.grant.id, try listEntry($0)) })
    }

    /// The service pages by whole keys. A position therefore begins with the key before the grant's own.
    func listRetirableGrants(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 50, maximum: 100, in: self)
        let retiring = try Parameters.required(principal("Retiring", of: input), "RetiringPrincipal")
        let after = paging.after.flatMap { KeyID(hexadecimal: String($0.prefix { $0 != " " })) }
        let page = try await services.grants.grants(on: scope, after: after, in: context) {
            $0.label?.retiringPrincipal == retiring
        }
        let living = page.entries.filter { keys.finder.key(.id($0.keyID), at: runtime) != nil }
        let rows = try living.map { ("\($0.keyID.predecessor) \($0.grant.id)", try listEntry($0)) }
        return try paging.page("Grants", of: rows, next: page.next?.description)
    }

    /// Whether a token names a grant that this replica has not seen. A token gives no right of its own.
    func lacksGrants(ofTokensIn input: Parameters) throws -> Bool {
        let texts = try input.texts("GrantTokens", maximumCount: 10, length: 1...8192) ?? []
        return try texts.map(contents(ofGrantToken:)).contains { token in
            guard let key = keys.finder.key(.id(token.key), at: runtime) else { return true }
            return !runtime.view.grants(on: key.name).contains { $0.id == token.grant }
        }
    }

    // MARK: Reading requests

    private var grantToken: OpaqueToken { OpaqueToken(purpose: "grant \(runtime.name)", clusterID: core.clusterID) }

    private func contents(ofGrantToken text: String) throws -> (key: KeyID, grant: String) {
        guard let bytes = try grantToken.decode(text), let key = KeyID(bytes.prefix(16)) else {
            throw AWSError(.invalidGrantToken, "The grant token was not issued in this region.")
        }
        return (key, String(decoding: bytes.dropFirst(16 + Self.tokenNonceBytes), as: UTF8.self))
    }

    private func grantID(in input: Parameters) throws(AWSError) -> String {
        let id = try input.requiredText("GrantId", length: 1...128)
        guard NameRules.isName(id) else {
            throw AWSError(.invalidGrantId, "This is not the id of a grant. See ListGrants.")
        }
        return id
    }

    private func grantWithoutActions(_ input: Parameters, listsRetiring: Bool) throws -> Grant {
        let grantee = try Parameters.required(principal("Grantee", of: input), "GranteePrincipal")
        var grant = Grant(principal: grantee, actions: [], expiresAt: Grant.noEnd)
        let name = try input.text("Name", length: 1...256) ?? ""
        try Parameters.checkIsName(name, of: "Name")
        grant.label = Grant.Label(
            name: name, retiringPrincipal: try principal("Retiring", of: input) ?? "", listsRetiring: listsRetiring)
        guard let constraints = try input.structure("Constraints") else { return grant }
        guard constraints.hasOnly([Self.exactContext, Self.partialContext]) else {
            throw AWSError.notOffered("This constraint", instead: "Use \(Self.exactContext) or \(Self.partialContext).")
        }
        let exact = try constraints.pairs(Self.exactContext)
        let partial = try constraints.pairs(Self.partialContext)
        guard exact.isEmpty || partial.isEmpty else {
            throw AWSError(.validation, "Specify only one of \(Self.exactContext) and \(Self.partialContext).")
        }
        grant.isContextExact = constraints.has(Self.exactContext) && partial.isEmpty
        grant.context = (exact + partial).map { ContextEntry(key: $0.key, value: $0.value) }
        return grant
    }

    /// The SPIFFE id for `GranteePrincipal` or `RetiringPrincipal`. Terraform would retry an `InvalidArnException`.
    private func principal(_ role: String, of input: Parameters) throws -> String? {
        guard !input.has("\(role)ServicePrincipal") else {
            throw AWSError.notOffered("A service principal", instead: "Name a user.")
        }
        guard let arn = try input.text("\(role)Principal", length: 1...256) else { return nil }
        let prefix = account.arn(ofPrincipal: "")
        let parts = arn.dropFirst(prefix.count).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard arn.hasPrefix(prefix), parts.count == 2, let kind = TenantPrincipal.Kind(rawValue: parts[0]) else {
            throw AWSError(.validation, "\(role)Principal must be \(prefix)user/NAME or \(prefix)role/NAME.")
        }
        return try TenantPrincipal(kind, named: parts[1], of: account.tenant).uri(in: services.credentials.trustDomain)
    }

    // MARK: Writing answers

    /// A principal that has no ARN, such as a workload, is shown by its SPIFFE id.
    private func arn(ofPrincipal uri: String) throws(KMSError) -> JSON? {
        guard let principal = TenantPrincipal(uri: uri, trustDomain: services.credentials.trustDomain) else {
            return uri.isEmpty ? nil : .string(uri)
        }
        return .string(
            try account(of: principal.tenant).arn(ofPrincipal: "\(principal.kind.rawValue)/\(principal.name)"))
    }

    private func listEntry(_ entry: GrantPage.Entry) throws -> JSON {
        let grant = entry.grant
        let owner = try account(of: entry.key.tenant)
        let issuer = TenantPrincipal(uri: grant.issuer, trustDomain: services.credentials.trustDomain)?.tenant
        let retiring = grant.label?.listsRetiring == true ? [GrantOperation.retire] : []
        let pairs = JSON.object(grant.context.map { ($0.key, .string($0.value)) })
        let constraints = JSON([grant.isContextExact ? Self.exactContext : Self.partialContext: pairs])
        return JSON([
            "KeyId": .string(owner.arn(ofKey: entry.keyID)),
            "GrantId": .string(grant.id),
            "Name": .string(grant.label?.name ?? ""),
            "CreationDate": grant.createdAt == 0 ? nil : .date(grant.createdAt),
            "GranteePrincipal": try arn(ofPrincipal: grant.principal),
            "RetiringPrincipal": try arn(ofPrincipal: grant.label?.retiringPrincipal ?? ""),
            "IssuingAccount": .string(try account(of: issuer ?? owner.tenant).arn(ofPrincipal: "root")),
            "Operations": .strings(grant.actions.map(GrantOperation.name(of:)) + retiring),
            "Constraints": grant.isContextExact || !grant.context.isEmpty ? constraints : nil,
        ])
    }
}

extension KeyID {
    fileprivate var predecessor: KeyID { KeyID(high: low == 0 ? high &- 1 : high, low: low &- 1) }
}
