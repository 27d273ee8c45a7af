import FoundationEssentials
import KeyCrypto
import RequestSigning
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
        var bound = plaintext + (try bindingDigest())
        defer { bound.wipe() }
        let answer = try call("/keys/\(azure.key)/\(identifier[4])/wrapkey", value: bound, right: "wrapKey")
        let bytes = try answer.bytes(answer.json["value"], named: "value")
        guard let ciphertext = KeyServiceCiphertext(version: identifier[4], bytes: bytes) else {
            throw answer.lacks("value")
        }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext) throws(SealError) -> [UInt8] {
        let path = "/keys/\(azure.key)/\(ciphertext.version)/unwrapkey"
        let answer = try call(path, value: ciphertext.bytes, right: "unwrapKey")
        var bound = try answer.bytes(answer.json["value"], named: "value")
        defer { bound.wipe() }
        let digest = try bindingDigest()
        guard bound.suffix(digest.count).elementsEqual(digest) else {
            throw SealError(.rejected, SealError.otherKeyOrOwner)
        }
        return Array(bound.dropLast(digest.count))
    }

    func forgetCredentials() { tokens.forget() }

    private func bindingDigest() throws(SealError) -> [UInt8] {
        try SealError.catching { try SHA256Digest.hash(owner.binding) }
    }

    private func call(_ path: String, value: [UInt8]?, right: String) throws(SealError) -> ServiceAnswer {
        let body = value.map { bytes in
            let text = Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_")
            return JSON(["alg": .string("RSA-OAEP-256"), "value": .string(text.filter { $0 != "=" })])
        }
        let vault = ServiceRequest(party: "Azure Key Vault", url: azure.endpoint, authorities: key.authorities)
        let isRefusal = { (answer: ServiceAnswer) in answer.status == 401 }
        let answer = try tokens.call(fetch: fetchToken, isRefusal: isRefusal) { (token) throws(SealError) in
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
        let advice: String
        switch answer.status {
        case _ where answer.isTransient: return answer.transientFailure(code: code)
        case 400 where right == "unwrapKey": return answer.rejection(code: code)
        case 401: advice = "it refuses a new token too; check that the vault belongs to the identity's tenant"
        case 403 where code == "ForbiddenByFirewall" || code == "ForbiddenByConnection":
            advice = "the vault's firewall or a private endpoint must admit the node"
        case 403:
            advice =
                "the node needs the right \(right) on \(key.name), as in the role Key Vault Crypto Service Encryption "
                + "User; the key must be enabled, and to wrap it must not have expired"
        case 404: advice = "the key \(key.name), or the version that sealed the node, does not exist"
        default: advice = "\(key.name) must be an RSA key that allows wrapKey and unwrapKey"
        }
        return answer.failure(.denied, code: code, advice)
    }

    private func fetchToken() throws(SealError) -> Lease<String> {
        let url = key.credentialsEndpoint ?? azure.endpoint
        return switch azure.credentials {
        case .instance:
            try askInstance(ServiceRequest(party: "the metadata service", url: url, authorities: key.authorities))
        case .tokenFile:
            try exchangeToken(ServiceRequest(party: "Microsoft Entra", url: url, authorities: key.authorities))
        }
    }

    private func askInstance(_ request: ServiceRequest) throws(SealError) -> Lease<String> {
        let query = "?api-version=2018-02-01&resource=\(PercentEncoding.encode(azure.resource))"
        let client = azure.clientID.map { "&client_id=\($0)" } ?? ""
        let answer = try request.adding(["metadata": "true"]).get("/metadata/identity/oauth2/token\(query)\(client)")
        guard !answer.isSuccess else { return try answer.accessToken() }
        let code = answer.json["error"]?.text
        // The service answers these two while it is being updated.
        if answer.status == 404 || answer.status == 410 { throw answer.transientFailure(code: code) }
        throw answer.refusalOfLogin(
            code: code, "give the machine a managed identity, and name it in clientID if there are several")
    }

    private func exchangeToken(_ request: ServiceRequest) throws(SealError) -> Lease<String> {
        let tenant = try PlatformVariable.require("AZURE_TENANT_ID", unless: azure.tenant, field: "tenant")
        let client = try PlatformVariable.require("AZURE_CLIENT_ID", unless: azure.clientID, field: "clientID")
        let path = try PlatformVariable.require("AZURE_FEDERATED_TOKEN_FILE", unless: key.tokenFile, field: "tokenFile")
        let answer = try request.post(
            "/\(PercentEncoding.encode(tenant))/oauth2/v2.0/token",
            form: [
                "grant_type": "client_credentials", "client_id": client, "scope": "\(azure.resource)/.default",
                "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                "client_assertion": try TokenFile.read(path),
            ])
        guard !answer.isSuccess else { return try answer.accessToken() }
        let number = answer.json["error_codes"]?.arrayItems.first?.integer.map { " AADSTS\($0)" } ?? ""
        throw answer.refusalOfLogin(
            code: answer.json["error"]?.text.map { $0 + number },
            "the client \(client) needs a federated credential for the token in \(path)")
    }
}
