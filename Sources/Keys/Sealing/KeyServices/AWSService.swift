import Addressing
import Glibc
import HTTPClient
import NIOHTTP1
import RequestSigning
import StrictJSON

/// AWS KMS. It keeps all versions of a key and names none, so a wrap never has to be replaced.
struct AWSService: KeyService {
    private static let refusalsOfCredentials: Set = [
        "ExpiredTokenException", "ExpiredToken", "UnrecognizedClientException", "InvalidClientTokenId",
        "InvalidSignatureException", "SignatureDoesNotMatch", "IncompleteSignature", "RequestExpired",
    ]

    private let key: KeyServiceKey
    private let endpoint: WebURL
    private let owner: SealOwner
    private let issuer: AWSIssuer
    private let signatures = CredentialCache<SignatureV4>()

    init(_ key: KeyServiceKey, _ aws: AWSKey, owner: SealOwner) {
        self.key = key
        endpoint = aws.endpoint
        self.owner = owner
        issuer = AWSIssuer(key: key, aws: aws, node: owner.caller)
    }

    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext {
        let answer = try call("Encrypt", field: "Plaintext", plaintext, boundTo: owner)
        let blob = try answer.bytes(answer.json["CiphertextBlob"], named: "CiphertextBlob")
        guard let ciphertext = KeyServiceCiphertext(version: "", bytes: blob) else {
            throw answer.lacks("CiphertextBlob")
        }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8] {
        let answer = try call("Decrypt", field: "CiphertextBlob", ciphertext.bytes, boundTo: owner)
        return try answer.bytes(answer.json["Plaintext"], named: "Plaintext")
    }

    func forgetCredentials() { signatures.forget() }

    private func call(
        _ operation: String, field: String, _ bytes: [UInt8], boundTo owner: SealOwner?
    ) throws(SealError) -> ServiceAnswer {
        let context = owner.map { JSON(["claviger:cluster": .string($0.cluster), "claviger:node": .string($0.node)]) }
        let body = JSON(["KeyId": .string(key.name), field: .base64(bytes), "EncryptionContext": context]).bytes
        let headers = [
            "host": endpoint.authority, "content-type": "application/x-amz-json-1.1",
            "x-amz-target": "TrentService.\(operation)",
        ]
        let request = ServiceRequest(party: "AWS KMS", url: endpoint, authorities: key.authorities)
        let isRefusal = { (answer: ServiceAnswer) in Self.refusalsOfCredentials.contains(answer.awsCode ?? "") }
        let answer = try signatures.call(fetch: issuer.fetch, isRefusal: isRefusal) { (signature) throws(SealError) in
            let signed = signature.sign("POST", path: "/", headers: headers, body: body, at: time(nil))
            return try request.adding(signed.headers).send(.POST, signed.target, body: body)
        }
        guard answer.isSuccess else { throw failure(answer, operation: operation) }
        return answer
    }

    private func failure(_ answer: ServiceAnswer, operation: String) -> SealError {
        let code = answer.awsCode
        let advice: String
        switch code ?? "" {
        case "InvalidCiphertextException", "IncorrectKeyException": return answer.rejection(code: code)
        case _ where answer.isTransientAtAWS: return answer.transientFailure(code: code)
        case "AccessDeniedException", "AccessDenied":
            advice = "the node needs the right kms:\(operation) on \(key.name), and no policy may deny it"
        case "DisabledException": advice = "enable the key \(key.name)"
        case "KMSInvalidStateException":
            advice =
                "either the state of \(key.name) forbids its use, or the key is in a custom key store that fails; "
                + "`aws kms describe-key` shows its state and its store"
        case "NotFoundException": advice = "the key \(key.name) does not exist at this endpoint"
        case "InvalidKeyUsageException": advice = "\(key.name) must be a symmetric encryption key"
        case let name where Self.refusalsOfCredentials.contains(name):
            advice = "it refuses new credentials too; check the node's clock, and the key's region"
        default: return answer.unexplainedFailure(code: code)
        }
        return answer.failure(.denied, code: code, advice)
    }
}

extension ServiceAnswer {
    /// The codes that AWS sends with the status 400, although a later attempt may succeed.
    private static let transientCodesOfAWS: Set = [
        "Throttling", "ThrottlingException", "TooManyRequestsException", "RequestLimitExceeded",
        "LimitExceededException", "RequestTimeout", "RequestTimeoutException", "KeyUnavailableException",
        "IDPCommunicationError",
    ]

    var isTransientAtAWS: Bool { isTransient || Self.transientCodesOfAWS.contains(awsCode ?? "") }

    /// The name of an error of AWS, without the namespace that may stand before it, or the address behind it.
    var awsCode: String? {
        guard !isSuccess else { return nil }
        let full = json["__type"]?.text ?? xml["Code"] ?? headers.first(name: "x-amzn-errortype")
        return full?.prefix { $0 != ":" }.split(separator: "#").last.map(String.init)
    }
}
