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
        let answer = try call("Encrypt", field: "Plaintext", plaintext)
        let blob = try answer.bytes(answer.json["CiphertextBlob"], named: "CiphertextBlob")
        guard let ciphertext = KeyServiceCiphertext(version: "", bytes: blob) else {
            throw answer.lacks("CiphertextBlob")
        }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext) throws(SealError) -> [UInt8] {
        let answer = try call("Decrypt", field: "CiphertextBlob", ciphertext.bytes)
        return try answer.bytes(answer.json["Plaintext"], named: "Plaintext")
    }

    func forgetCredentials() { signatures.forget() }

    private func call(_ operation: String, field: String, _ bytes: [UInt8]) throws(SealError) -> ServiceAnswer {
        let context = JSON(["claviger:cluster": .string(owner.cluster), "claviger:node": .string(owner.node)])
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
        case "ThrottlingException", "KeyUnavailableException": return answer.transientFailure(code: code)
        case _ where answer.isTransient: return answer.transientFailure(code: code)
        case "AccessDeniedException", "AccessDenied":
            advice = "the node needs the right kms:\(operation) on \(key.name)"
        case "DisabledException": advice = "enable the key \(key.name)"
        case "KMSInvalidStateException": advice = "\(key.name) is pending deletion, or has no material; restore it"
        case "NotFoundException": advice = "the key \(key.name) does not exist"
        case let name where Self.refusalsOfCredentials.contains(name):
            advice = "it refuses new credentials too; check the node's clock, and the key's region"
        default: advice = "\(key.name) must be a symmetric encryption key"
        }
        return answer.failure(.denied, code: code, advice)
    }
}

extension ServiceAnswer {
    /// The name of an error of AWS, without the namespace that may stand before it.
    var awsCode: String? {
        guard !isSuccess else { return nil }
        return (json["__type"]?.text ?? xml["Code"])?.split(separator: "#").last.map(String.init)
    }
}
