import HTTPFormats
import KeyModel
import KeyOperations
import ServiceCore
import Serving
import StrictJSON

/// Signatures, MACs, public keys and shared secrets.
extension AWSCall {
    private static let messageLength = 1...4096
    private static let proofLength = 1...6144

    func sign(_ input: Parameters) async throws -> JSON {
        let (scheme, message) = try signedMessage(of: input)
        let key = try await usableKey(of: input, with: scheme)
        let (signature, _) = try await keys.crypto.sign(message, key: reference(to: key), in: context)
        return JSON([
            "KeyId": .string(key.arn), "Signature": .blob(signature.bytes), "SigningAlgorithm": .string(scheme),
        ])
    }

    func verify(_ input: Parameters) async throws -> JSON {
        let (scheme, message) = try signedMessage(of: input)
        let signature = try input.requiredBlob("Signature", length: Self.proofLength)
        let key = try await usableKey(of: input, with: scheme)
        let verdict = try await keys.crypto.verify(
            signature: signature, of: message, key: reference(to: key), in: context)
        let invalid = AWSError(.kmsInvalidSignature, "The signature is not valid.")
        guard accept(verdict, of: key, or: invalid) else { return .empty }
        return JSON(["KeyId": .string(key.arn), "SignatureValid": .bool(true), "SigningAlgorithm": .string(scheme)])
    }

    func generateMac(_ input: Parameters) async throws -> JSON {
        let scheme = try input.requiredWord("MacAlgorithm", of: KeySpec.macSchemes)
        let message = try input.requiredBlob("Message", length: Self.messageLength)
        let key = try await usableKey(of: input, with: scheme)
        let mac = try await keys.crypto.mac(message, key: reference(to: key), in: context)
        return JSON(["KeyId": .string(key.arn), "Mac": .blob(mac.bytes), "MacAlgorithm": .string(scheme)])
    }

    func verifyMac(_ input: Parameters) async throws -> JSON {
        let scheme = try input.requiredWord("MacAlgorithm", of: KeySpec.macSchemes)
        let message = try input.requiredBlob("Message", length: Self.messageLength)
        let mac = try input.requiredBlob("Mac", length: Self.proofLength)
        let key = try await usableKey(of: input, with: scheme)
        let verdict = try await keys.crypto.verify(mac: mac, of: message, key: reference(to: key), in: context)
        guard accept(verdict, of: key, or: AWSError(.kmsInvalidMac, "The MAC is not valid.")) else { return .empty }
        return JSON(["KeyId": .string(key.arn), "MacValid": .bool(true), "MacAlgorithm": .string(scheme)])
    }

    func getPublicKey(_ input: Parameters) async throws -> JSON {
        let key = try await key(of: input, acceptsAlias: true)
        let spec = try await spec(of: key)
        guard KeySpec.pairNames.contains(spec.name) else {
            try await refuse(
                key, with: AWSError(.unsupportedOperation, "\(key.arn) is symmetric, and has no public key."))
        }
        let (encoded, _) = try await keys.crypto.publicKey(reference(to: key), in: context)
        return JSON([
            "KeyId": .string(key.arn), "PublicKey": .blob(encoded.bytes), "KeySpec": .string(spec.name),
            "CustomerMasterKeySpec": .string(spec.name), "KeyUsage": .string(spec.usage),
            spec.schemesMember: .strings(spec.schemes),
        ])
    }

    func deriveSharedSecret(_ input: Parameters) async throws -> JSON {
        let scheme = try input.requiredWord("KeyAgreementAlgorithm", of: ["ECDH"])
        let peer = try input.requiredBlob("PublicKey", length: 1...8192)
        let key = try await keyOfSharedSecrets(in: input, with: scheme)
        let secret = try await keys.crypto.agree(with: peer, key: reference(to: key), in: context)
        return JSON([
            "KeyId": .string(key.arn), "SharedSecret": .blob(secret.bytes), "KeyAgreementAlgorithm": .string(scheme),
            "KeyOrigin": .string(key.key.materialOrigin),
        ])
    }

    func encapsulate(_ input: Parameters) async throws -> JSON {
        let scheme = try input.requiredWord("EncapsulationAlgorithm", of: ["ML_KEM"])
        let key = try await keyOfSharedSecrets(in: input, with: scheme)
        let made = try await keys.crypto.encapsulate(reference(to: key), in: context)
        return JSON([
            "KeyId": .string(key.arn), "SharedSecret": .blob(made.plaintext),
            "SharedSecretCiphertextBlob": .blob(made.ciphertext), "EncapsulationAlgorithm": .string(scheme),
        ])
    }

    func decapsulate(_ input: Parameters) async throws -> JSON {
        let scheme = try input.requiredWord("EncapsulationAlgorithm", of: ["ML_KEM"])
        let ciphertext = try input.requiredBlob("SharedSecretCiphertextBlob", length: Self.proofLength)
        let key = try await keyOfSharedSecrets(in: input, with: scheme)
        let secret = try await keys.crypto.decapsulate(ciphertext, key: reference(to: key), in: context)
        return JSON([
            "KeyId": .string(key.arn), "SharedSecret": .blob(secret.bytes), "EncapsulationAlgorithm": .string(scheme),
        ])
    }

    /// Every version would answer with another secret and no error, and this API cannot name one. Encapsulate is
    /// refused too, so that it makes nothing that Decapsulate cannot open.
    private func keyOfSharedSecrets(in input: Parameters, with scheme: String) async throws -> NamedKey {
        let key = try await usableKey(of: input, with: scheme)
        guard key.key.versions.count > 1 else { return key }
        try await requireEnabled(key)
        let command = key.key.purpose == .keyAgreement ? "agree" : "decapsulate"
        let message =
            "\(key.arn) was rotated. Each of its versions gives another secret, and this API cannot name one. "
            + "Create another key, and move the alias. For earlier secrets, run `claviger \(command) --version N`."
        try await refuse(key, with: AWSError(.kmsInvalidState, message))
    }

    private func signedMessage(of input: Parameters) throws -> (scheme: String, message: SignatureRequest) {
        let scheme = try input.requiredWord("SigningAlgorithm", of: KeySpec.signingSchemes)
        let type = try input.word("MessageType", of: ["RAW", "DIGEST", "EXTERNAL_MU", "PRE_HASH"]) ?? "RAW"
        let bytes = try input.requiredBlob("Message", length: Self.messageLength)
        guard scheme != "ED25519_PH_SHA_512" else { throw AWSError.notOffered(scheme, instead: "Use ED25519_SHA_512.") }
        guard type == "RAW" || type == "DIGEST" else {
            throw AWSError.notOffered("The message type \(type)", instead: "Use RAW.")
        }
        let isRSA = scheme.hasPrefix("RSASSA")
        let hash = isRSA || scheme.hasPrefix("ECDSA") ? Self.hash(in: scheme) : ""
        let padding = scheme.hasPrefix("RSASSA_PSS") ? "pss" : "pkcs1"
        return (
            scheme, try SignatureRequest(bytes, isDigest: type == "DIGEST", hash: hash, padding: isRSA ? padding : "")
        )
    }

    /// The API never answers `false`. The service has recorded the verdict, so only the answer becomes an error.
    private func accept(_ verdict: SignatureVerdict, of key: NamedKey, or invalid: AWSError) -> Bool {
        switch verdict.finding {
        case .valid: return true
        case .invalid(let untried):
            let doubt = unusableVersions(of: key.key, among: untried)
            request.replaceAnswer(with: doubt.map { AWSError(invalid.code, "\(invalid.message) \($0)") } ?? invalid)
        case .unusable(let version, let reason, _):
            request.replaceAnswer(
                with: AWSError(.kmsInvalidState, "Version \(version) of the key made it, and \(reason)."))
        }
        return false
    }
}
