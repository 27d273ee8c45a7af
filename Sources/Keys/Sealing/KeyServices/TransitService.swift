import FoundationEssentials
import StrictJSON
import YAMLGuard

/// The transit engine of Vault and OpenBao.
struct TransitService: KeyService {
    private let key: KeyServiceKey
    private let transit: TransitKey
    private let owner: SealOwner
    private let tokens = CredentialCache<String>()

    init(_ key: KeyServiceKey, _ transit: TransitKey, owner: SealOwner) {
        self.key = key
        self.transit = transit
        self.owner = owner
    }

    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext {
        let answer = try call("encrypt", field: "plaintext", .base64(plaintext), boundTo: owner)
        let text = answer.json["data"]?["ciphertext"]?.text ?? ""
        let parts = text.split(separator: ":")
        guard parts.count == 3, parts[1].hasPrefix("v"), parts[1].count > 1,
            let ciphertext = KeyServiceCiphertext(version: parts[1].dropFirst(), bytes: Array(text.utf8))
        else { throw answer.lacks("ciphertext") }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8] {
        let text = String(decoding: ciphertext.bytes, as: UTF8.self)
        let answer = try call("decrypt", field: "ciphertext", .string(text), boundTo: owner)
        return try answer.bytes(answer.json["data"]?["plaintext"], named: "plaintext")
    }

    /// The server stores each token until it expires, and every proof logs in. So the node gives its token back.
    func forgetCredentials() {
        guard let token = tokens.forget(), transit.credentials != .tokenFile else { return }
        _ = try? request.adding(["x-vault-token": token]).post("/v1/auth/token/revoke-self", json: JSON([:]))
    }

    /// A server answers for a wrong namespace as it does for a wrong path or token.
    private var inNamespace: String { transit.namespace.map { " in the namespace \($0)" } ?? "" }

    private var request: ServiceRequest {
        var request = ServiceRequest(party: "the transit server", url: transit.endpoint, authorities: key.authorities)
        request.headers["x-vault-request"] = "true"
        request.headers["x-vault-namespace"] = transit.namespace
        // A listener may demand a certificate on every connection, and not only for the login.
        if transit.credentials == .certificate { request.identity = owner.identity }
        return request
    }

    private func call(
        _ operation: String, field: String, _ value: JSON, boundTo owner: SealOwner?
    ) throws(SealError) -> ServiceAnswer {
        let body = JSON([field: value, "associated_data": owner.map { .base64($0.binding) }])
        let path = "\(transit.mount)/\(operation)/\(transit.key)"
        let isRefusal = { (answer: ServiceAnswer) in answer.status == 403 }
        let answer = try tokens.call(fetch: logIn, isRefusal: isRefusal) { (token) throws(SealError) in
            try request.adding(["x-vault-token": token]).post("/v1/\(path)", json: body)
        }
        guard !answer.isSuccess else { return answer }
        guard let errors = answer.json["errors"] else { throw answer.unexplainedFailure(code: nil) }
        // The server has no codes, so its words are only searched.
        let words = errors.arrayItems.first?.text ?? ""
        switch answer.status {
        case 400 where words.contains("soft-deleted"):
            throw answer.failure(.denied, code: nil, "the key \(key.name) is soft-deleted; restore it")
        case 400 where words.contains("not found"):
            // A key that has sealed the node and is missing may have been replaced. For a new wrap it is only missing.
            throw answer.failure(
                operation == "encrypt" ? .denied : .rejected, code: nil, "the key \(key.name) does not exist")
        case 400 where operation == "encrypt":
            throw answer.failure(
                .denied, code: nil, "\(key.name) must be an AES-GCM or ChaCha20 key that is not derived")
        case 400 where words.contains("too old"):
            throw answer.failure(
                .denied, code: nil,
                "the version that sealed the node is below min_decryption_version of \(key.name); lower that until "
                    + "the node has rewrapped")
        case 400: throw answer.rejection(code: nil)
        case 403:
            throw answer.failure(
                .denied, code: nil,
                "the token must be valid and have the right 'update' on \(path)\(inNamespace), and the key must exist")
        case 404:
            throw answer.failure(.denied, code: nil, "no transit engine is mounted at \(transit.mount)\(inNamespace)")
        default: throw Self.otherFailure(answer, advice: "see the server's log")
        }
    }

    private func logIn() throws(SealError) -> Lease<String> {
        let presented = try key.tokenFile.map(TokenFile.read)
        // Whoever writes the file renews its token, so the file is read for each call.
        if transit.credentials == .tokenFile, let presented { return Lease(presented, seconds: 0) }
        let role = transit.role.map(JSON.string)
        let body = presented.map { JSON(["role": role, "jwt": .string($0)]) } ?? JSON(["name": role])
        let path = "auth/\(transit.loginMount)/login"
        let answer = try request.post("/v1/\(path)", json: body)
        guard answer.isSuccess else {
            // Only the server knows which claim or name is wrong. Its words could quote the JWT.
            var words = answer.json["errors"]?.arrayItems.first?.text ?? "no reason"
            for part in presented?.split(separator: ".") ?? [] { words.replace(part, with: "(token)") }
            throw Self.otherFailure(
                answer, advice: "\(path)\(inNamespace) refuses the node: \(Excerpt.of(words, atMost: 200))")
        }
        let auth = answer.json["auth"]
        return Lease(
            try answer.token(auth?["client_token"]?.text, named: "client_token"),
            seconds: auth?["lease_duration"]?.integer ?? 0)
    }

    private static func otherFailure(_ answer: ServiceAnswer, advice: String) -> SealError {
        if answer.status == 503 {
            return answer.failure(.unavailable, code: nil, "it is sealed or has no active node, and the node retries")
        }
        // Some login methods answer 500 for a mistake in their configuration, which only the advice tells.
        if answer.status == 500 { return answer.failure(.unavailable, code: nil, advice) }
        // A performance standby answers 412 until it has caught up with a new token.
        return answer.status == 412 ? answer.transientFailure(code: nil) : answer.refusalOfLogin(code: nil, advice)
    }
}
