import CPlatform
import StrictJSON

/// Google Cloud KMS.
struct GoogleService: KeyService {
    /// Denials that no role ends, by the reason in the error's details.
    private static let adviceByReason = [
        "ACCESS_TOKEN_SCOPE_INSUFFICIENT": "give the instance the access scope cloud-platform or cloudkms",
        "SERVICE_DISABLED": "enable the Cloud KMS API in the projects of the key and of the node",
        "BILLING_DISABLED": "enable billing for the key's project",
        "SECURITY_POLICY_VIOLATED": "a perimeter of VPC Service Controls must admit the node",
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
        let answer = try call("encrypt", field: "plaintext", plaintext)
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

    func decrypt(_ ciphertext: KeyServiceCiphertext) throws(SealError) -> [UInt8] {
        try checked("plaintext", of: call("decrypt", field: "ciphertext", ciphertext.bytes))
    }

    func forgetCredentials() { tokens.forget() }

    private func call(_ operation: String, field: String, _ bytes: [UInt8]) throws(SealError) -> ServiceAnswer {
        let body = JSON([
            field: .base64(bytes), "\(field)Crc32c": .string("\(Self.checksum(bytes))"),
            "additionalAuthenticatedData": .base64(owner.binding),
            "additionalAuthenticatedDataCrc32c": .string("\(Self.checksum(owner.binding))"),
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
        let advice: String
        switch code ?? "" {
        case _ where answer.isTransient: return answer.transientFailure(code: code)
        case "INVALID_ARGUMENT" where answer.json["error"]?["message"]?.text?.contains("checksum") == true:
            return Self.damage(answer)
        case "INVALID_ARGUMENT" where !isEncrypting: return answer.rejection(code: code)
        case "PERMISSION_DENIED":
            let reasons = answer.json["error"]?["details"]?.arrayItems.compactMap { $0["reason"]?.text } ?? []
            advice =
                reasons.compactMap { Self.adviceByReason[$0] }.first
                ?? "the node needs roles/cloudkms.cryptoKeyEncrypterDecrypter on \(key.name)"
        case "FAILED_PRECONDITION":
            let version = isEncrypting ? "the primary version" : "the version that sealed the node"
            advice = "\(version) is disabled or destroyed; restore and enable it in \(key.name)"
        case "NOT_FOUND": advice = "the key \(key.name) does not exist at this endpoint"
        case "UNAUTHENTICATED": advice = "it refuses a new token too; check the scopes of the instance"
        default: advice = "\(key.name) must be a symmetric encryption key"
        }
        return answer.failure(.denied, code: code, advice)
    }

    private func fetchToken() throws(SealError) -> Lease<String> {
        let url = key.credentialsEndpoint ?? google.endpoint
        guard let audience = google.audience, let path = key.tokenFile else {
            let answer = try ServiceRequest(party: "the metadata service", url: url, authorities: key.authorities)
                .adding(["metadata-flavor": "Google"]).get(
                    "/computeMetadata/v1/instance/service-accounts/default/token")
            guard answer.isSuccess else {
                throw answer.refusalOfLogin(code: nil, "give the instance or the pod a service account")
            }
            return try answer.accessToken()
        }
        let answer = try ServiceRequest(party: "Google STS", url: url, authorities: key.authorities).post(
            "/v1/token",
            form: [
                "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange", "audience": audience,
                "scope": "https://www.googleapis.com/auth/cloud-platform",
                "requested_token_type": "urn:ietf:params:oauth:token-type:access_token",
                "subject_token_type": "urn:ietf:params:oauth:token-type:jwt", "subject_token": try TokenFile.read(path),
            ])
        guard answer.isSuccess else {
            throw answer.refusalOfLogin(
                code: answer.json["error"]?.text, "\(audience) must accept the token in \(path)")
        }
        return try answer.accessToken()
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
