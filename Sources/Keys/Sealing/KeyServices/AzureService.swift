import FoundationEssentials
import KeyCrypto
import StrictJSON

/// Azure Key Vault and Managed HSM. RSA-OAEP has no associated data there, so a digest behind the root key binds it.
struct AzureService: KeyService {
    private static let query = "?api-version=7.4"

    private let key: KeyServiceKey
    private let azure: AzureKey
    private let owner: SealOwner
    private let tokens = CredentialCache<String>()

    init(_ key: KeyServiceKey, _ azure: AzureKey, owner: SealOwner) {
        self.key = key
        self.azure = azure
        self.owner = owner
    }

    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext {
        // Only the version is taken from the key's identifier. Its host is not for an answer to choose.
        let described = try call("/keys/\(azure.key)", value: nil, right: "get")
        let identifier = described.json["key"]?["kid"]?.text?.split(separator: "/") ?? []
        guard identifier.count == 5, KeyServiceCiphertext.isVersion(identifier[4]) else { throw described.lacks("kid") }
        var bound = plaintext + (try Self.bindingDigest(of: owner))
        defer { bound.wipe() }
        let answer = try call("/keys/\(azure.key)/\(identifier[4])/wrapkey", value: bound, right: "wrapKey")
        let bytes = try answer.bytes(answer.json["value"], named: "value")
        guard let ciphertext = KeyServiceCiphertext(version: identifier[4], bytes: bytes) else {
            throw answer.lacks("value")
        }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8] {
        // The node itself binds each wrap, so none is without a binding.
        guard let owner else { throw SealError(.rejected, SealError.otherKeyOrOwner) }
        let path = "/keys/\(azure.key)/\(ciphertext.version)/unwrapkey"
        let answer = try call(path, value: ciphertext.bytes, right: "unwrapKey")
        var bound = try answer.bytes(answer.json["value"], named: "value")
        defer { bound.wipe() }
        let digest = try Self.bindingDigest(of: owner)
        guard bound.suffix(digest.count).elementsEqual(digest) else {
            throw SealError(.rejected, SealError.otherKeyOrOwner)
        }
        return Array(bound.dropLast(digest.count))
    }

    func forgetCredentials() { tokens.forget() }

    private static func bindingDigest(of owner: SealOwner) throws(SealError) -> [UInt8] {
        try SealError.catching { try SHA256Digest.hash(owner.binding) }
    }

    private func call(_ path: String, value: [UInt8]?, right: String) throws(SealError) -> ServiceAnswer {
        let body = value.map { bytes in
            let text = Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_")
            return JSON(["alg": .string("RSA-OAEP-256"), "value": .string(text.filter { $0 != "=" })])
        }
        let vault = ServiceRequest(party: "Azure Key Vault", url: azure.endpoint, authorities: key.authorities)
        let isRefusal = { (answer: ServiceAnswer) in answer.status == 401 }
        let issuer = AzureIssuer(key: key, azure: azure)
        let answer = try tokens.call(fetch: issuer.fetch, isRefusal: isRefusal) { (token) throws(SealError) in
            let request = vault.adding(["authorization": "Bearer \(token)"])
            guard let body else { return try request.get(path + Self.query) }
            return try request.post(path + Self.query, json: body)
        }
        guard answer.isSuccess else { throw failure(answer, right: right) }
        return answer
    }

    private func failure(_ answer: ServiceAnswer, right: String) -> SealError {
        let error = answer.json["error"]
        let code = (error?["innererror"]?["code"] ?? error?["code"])?.text
        guard code != nil, !answer.isTransient else { return answer.unexplainedFailure(code: code) }
        let advice: String
        switch answer.status {
        case 400 where right == "unwrapKey": return answer.rejection(code: code)
        case 400: advice = "\(key.name) must be an RSA key that allows wrapKey and unwrapKey"
        case 401: advice = "it refuses a new token too; check that the vault belongs to the identity's tenant"
        case 403: advice = self.advice(onDenial: code, right: right)
        case 404:
            advice =
                "the key \(key.name), or the version that sealed the node, does not exist; recover the key if it was "
                + "deleted"
        default: return answer.unexplainedFailure(code: code)
        }
        return answer.failure(.denied, code: code, advice)
    }

    private func advice(onDenial code: String?, right: String) -> String {
        let version = right == "unwrapKey" ? "the version that sealed the node" : "the present version"
        let role =
            azure.isManagedHSM
            ? "the HSM's local role Managed HSM Crypto Service Encryption User"
            : "the role Key Vault Crypto Service Encryption User"
        let need = "the node needs the right \(right) on \(key.name)"
        switch code {
        case "ForbiddenByFirewall", "ForbiddenByConnection":
            return "the vault's firewall or a private endpoint must admit the node"
        case "KeyDisabled": return "\(version) is disabled; enable it in \(key.name)"
        case "KeyExpired": return "\(version) has expired; rotate \(key.name)"
        case "KeyOperationForbidden": return "\(version) of \(key.name) must have \(right) among its operations"
        case "ForbiddenByRbac": return "\(need), as in \(role)"
        // A vault with access policies ignores roles.
        case "ForbiddenByPolicy", "AccessDenied":
            return azure.isManagedHSM ? "\(need), as in \(role)" : "\(need), in an access policy of the vault"
        default: return "\(need), as in \(role); \(version) must be enabled, and to wrap it must not have expired"
        }
    }
}
