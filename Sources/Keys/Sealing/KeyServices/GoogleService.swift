import Addressing
import CPlatform
import StrictJSON

/// Google Cloud KMS.
struct GoogleService: KeyService {
    private static let role = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
    /// Denials that no role ends, by the reason in the error's details.
    private static let adviceByReason = [
        "ACCESS_TOKEN_SCOPE_INSUFFICIENT": "give the instance the access scope cloud-platform or cloudkms",
        "SERVICE_DISABLED": "enable the Cloud KMS API in the projects of the key and of the node",
        "BILLING_DISABLED": "enable billing for the key's project",
        "SECURITY_POLICY_VIOLATED": "a perimeter of VPC Service Controls must admit the node",
        "CONSUMER_SUSPENDED": "the project is suspended; ask Google's support",
        "CONSUMER_INVALID": "the project must exist in this cloud, and must not be deleted",
    ]

    private let key: KeyServiceKey
    private let google: GoogleKey
    private let owner: SealOwner
    private let tokens = CredentialCache<String>()

    init(_ key: KeyServiceKey, _ google: GoogleKey, owner: SealOwner) {
        self.key = key
        self.google = google
        self.owner = owner
    }

    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext {
        let answer = try call("encrypt", field: "plaintext", plaintext, binding: owner.binding)
        let bytes = try checked("ciphertext", of: answer)
        for name in ["verifiedPlaintextCrc32c", "verifiedAdditionalAuthenticatedDataCrc32c"] {
            guard case .bool(true)? = answer.json[name] else { throw Self.damage(answer) }
        }
        // The name may have the project's number where the seals file has its ID.
        let name = answer.json["name"]?.text?.split(separator: "/") ?? []
        guard name.count == 10, let ciphertext = KeyServiceCiphertext(version: name[9], bytes: bytes) else {
            throw answer.lacks("name")
        }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8] {
        let answer = try call("decrypt", field: "ciphertext", ciphertext.bytes, binding: owner?.binding)
        return try checked("plaintext", of: answer)
    }

    func forgetCredentials() { tokens.forget() }

    private func call(
        _ operation: String, field: String, _ bytes: [UInt8], binding: [UInt8]?
    ) throws(SealError) -> ServiceAnswer {
        let body = JSON([
            field: .base64(bytes), "\(field)Crc32c": .string("\(Self.checksum(bytes))"),
            "additionalAuthenticatedData": binding.map(JSON.base64),
            "additionalAuthenticatedDataCrc32c": binding.map { .string("\(Self.checksum($0))") },
        ])
        let request = ServiceRequest(party: "Google Cloud KMS", url: google.endpoint, authorities: key.authorities)
        let isRefusal = { (answer: ServiceAnswer) in answer.status == 401 }
        let answer = try tokens.call(fetch: fetchToken, isRefusal: isRefusal) { (token) throws(SealError) in
            try request.adding(["authorization": "Bearer \(token)"]).post("/v1/\(key.name):\(operation)", json: body)
        }
        guard answer.isSuccess else { throw failure(answer, isEncrypting: operation == "encrypt") }
        return answer
    }

    private func failure(_ answer: ServiceAnswer, isEncrypting: Bool) -> SealError {
        let code = answer.json["error"]?["status"]?.text
        let details = answer.json["error"]?["details"]?.arrayItems ?? []
        let advice: String
        switch code ?? "" {
        case _ where answer.isTransient: return answer.transientFailure(code: code)
        case "INVALID_ARGUMENT" where answer.json["error"]?["message"]?.text?.contains("checksum") == true:
            return Self.damage(answer)
        case "INVALID_ARGUMENT" where !isEncrypting: return answer.rejection(code: code)
        case "PERMISSION_DENIED":
            let reason = details.compactMap { $0["reason"]?.text }.first { $0 != "IAM_PERMISSION_DENIED" }
            let ofRole = "the key \(key.name) must exist, and the node needs \(Self.role) on it"
            guard let known = reason.map({ Self.adviceByReason[$0] }) ?? ofRole else {
                return answer.unexplainedFailure(code: reason)
            }
            advice = known
        case "FAILED_PRECONDITION":
            let violations = details.flatMap { $0["violations"]?.arrayItems ?? [] }.compactMap { $0["type"]?.text }
            return failure(answer, violations: violations, isEncrypting: isEncrypting)
        case "NOT_FOUND": advice = "the key \(key.name) does not exist at this endpoint"
        case "UNAUTHENTICATED":
            advice = "it refuses a new token too; the node's identity must be enabled, and be of the key's cloud"
        default: return answer.unexplainedFailure(code: code)
        }
        return answer.failure(.denied, code: code, advice)
    }

    /// For an external key, the first violation tells the key's state, and the second what its manager has answered.
    private func failure(_ answer: ServiceAnswer, violations: [String], isEncrypting: Bool) -> SealError {
        if violations.count > 1 || violations.contains(where: { $0.contains("EXTERNAL") }) {
            return answer.failure(
                .denied, code: violations.last,
                "the external key manager behind \(key.name) fails or refuses; check that manager, its connection to "
                    + "Cloud KMS, and the rights that it gives Google's service account")
        }
        let version = isEncrypting ? "the primary version" : "the version that sealed the node"
        let advice =
            switch violations.first {
            case "KEY_DISABLED": "\(version) is disabled; enable it in \(key.name)"
            case "KEY_DESTROY_SCHEDULED": "\(version) is about to be destroyed; restore and enable it in \(key.name)"
            case "KEY_DESTROYED": "\(version) is destroyed, so this seal needs another version of \(key.name)"
            default: "\(version) must be enabled, and \(key.name) must be a symmetric encryption key"
            }
        return answer.failure(.denied, code: "FAILED_PRECONDITION", advice)
    }

    private func askInstance(at url: WebURL) throws(SealError) -> Lease<String> {
        let request = ServiceRequest(party: "the metadata service", url: url, authorities: key.authorities)
            .adding(["metadata-flavor": "Google"])
        try checkUniverse(ofInstance: request)
        let answer = try request.get("/computeMetadata/v1/instance/service-accounts/default/token")
        switch answer.status {
        case 200: return try answer.accessToken()
        case 404: throw answer.failure(.denied, code: nil, "give the instance or the pod a service account")
        default:
            throw answer.refusalOfLogin(
                code: nil, "the service account must be enabled, and a pod must have the right to act as it")
        }
    }

    /// A key that is named by its project's number may not show its universe, but the instance knows its own.
    private func checkUniverse(ofInstance request: ServiceRequest) throws(SealError) {
        guard let expected = google.universe else { return }
        let answer = try request.get("/computeMetadata/v1/universe/universe-domain")
        guard !answer.isTransient else { throw answer.transientFailure(code: nil) }
        let text = String(String(decoding: answer.body, as: UTF8.self).prefix { !$0.isWhitespace })
        guard answer.isSuccess, let own = GoogleUniverse(text), own != expected else { return }
        throw SealError(
            .denied,
            "this instance is in the universe \(own.domain), and the seal is set up for \(expected.domain), so the "
                + "node sends nothing there; use a key of the instance's universe, and name that in 'universeDomain'")
    }

    private func fetchToken() throws(SealError) -> Lease<String> {
        let url = key.credentialsEndpoint ?? google.endpoint
        guard let audience = google.audience, let path = key.tokenFile else { return try askInstance(at: url) }
        let answer = try ServiceRequest(party: "Google STS", url: url, authorities: key.authorities).post(
            "/v1/token",
            form: [
                "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange", "audience": audience,
                "scope": "https://www.googleapis.com/auth/cloud-platform",
                "requested_token_type": "urn:ietf:params:oauth:token-type:access_token",
                "subject_token_type": "urn:ietf:params:oauth:token-type:jwt", "subject_token": try TokenFile.read(path),
            ])
        guard !answer.isSuccess else { return try answer.accessToken() }
        let code = answer.json["error"]?.text
        switch code {
        case "invalid_grant", "unauthorized_client":
            throw answer.refusalOfLogin(code: code, "\(audience) must accept the token in \(path)")
        case "invalid_target": throw answer.refusalOfLogin(code: code, "\(audience) must exist, and be enabled")
        default: throw answer.unexplainedFailure(code: code)
        }
    }

    private func checked(_ field: String, of answer: ServiceAnswer) throws(SealError) -> [UInt8] {
        let bytes = try answer.bytes(answer.json[field], named: field)
        guard answer.json["\(field)Crc32c"]?.integer == Self.checksum(bytes) else { throw Self.damage(answer) }
        return bytes
    }

    private static func checksum(_ bytes: [UInt8]) -> Int64 {
        Int64(bytes.withUnsafeBytes { claviger_crc32c(0, $0.baseAddress, $0.count) })
    }

    private static func damage(_ answer: ServiceAnswer) -> SealError {
        SealError(.unavailable, "an exchange with \(answer.place) has a wrong checksum, and the node retries")
    }
}
