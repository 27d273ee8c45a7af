import HTTPFormats
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import Serving
import StrictJSON

/// Encryption, data keys and random bytes.
extension AWSCall {
    private static let ciphertextLength = 1...6144

    func encrypt(_ input: Parameters) async throws -> JSON {
        let plaintext = try input.requiredBlob("Plaintext", length: 1...4096)
        let scheme = try readScheme(of: input, asymmetricAction: .asymmetricEncrypt)
        let key = try await usableKey(of: input, with: scheme)
        let ciphertext: [UInt8]
        if scheme == KeySpec.symmetric {
            let asked = EncryptRequest(key: key.name, plaintext: plaintext, context: encryptionContext)
            ciphertext = try await keys.crypto.encrypt(asked, in: context).ciphertext
        } else {
            ciphertext = try await keys.crypto.asymmetricEncrypt(
                plaintext, hash: Self.hash(in: scheme), key: reference(to: key), in: context
            ).bytes
        }
        return JSON([
            "CiphertextBlob": .blob(ciphertext), "KeyId": .string(key.arn), "EncryptionAlgorithm": .string(scheme),
        ])
    }

    func decrypt(_ input: Parameters) async throws -> JSON {
        let scheme = try readScheme(of: input, asymmetricAction: .asymmetricDecrypt)
        if try ignoresCiphertext(input) {
            try await checkUse(of: usableKey(of: input, with: scheme), to: .process)
            return .empty
        }
        let ciphertext = try input.requiredBlob("CiphertextBlob", length: Self.ciphertextLength)
        guard scheme == KeySpec.symmetric else {
            let key = try await usableKey(of: input, with: scheme)
            let opened = try await keys.crypto.asymmetricDecrypt(
                ciphertext, hash: Self.hash(in: scheme), key: reference(to: key), in: context)
            return JSON([
                "KeyId": .string(key.arn), "Plaintext": .blob(opened.bytes), "EncryptionAlgorithm": .string(scheme),
            ])
        }
        let key = try await origin(of: ciphertext, expectedIn: "KeyId", of: input)
        let opened = try await keys.crypto.decrypt(
            decryption(of: ciphertext), in: context)
        return JSON([
            "KeyId": .string(key.arn), "Plaintext": .blob(opened.plaintext), "EncryptionAlgorithm": .string(scheme),
            "KeyMaterialId": try key.materialID(of: opened.version),
        ])
    }

    func reEncrypt(_ input: Parameters) async throws -> JSON {
        for member in ["SourceEncryptionAlgorithm", "DestinationEncryptionAlgorithm"] {
            guard try input.word(member, of: KeySpec.encryptionSchemes) ?? KeySpec.symmetric == KeySpec.symmetric else {
                throw AWSError.notOffered("ReEncrypt with an RSA key", instead: "Call Decrypt, and then Encrypt.")
            }
        }
        encryptionContext = try input.pairs("DestinationEncryptionContext")
        let destination = try await usableKey("DestinationKeyId", of: input, with: KeySpec.symmetric)
        let target = reference(to: destination)
        let isCheckOnly = try ignoresCiphertext(input)
        if isCheckOnly { try await checkUse(of: destination, to: .protect) }
        action = .reEncryptFrom
        encryptionContext = try input.pairs("SourceEncryptionContext")
        if isCheckOnly {
            try await checkUse(of: usableKey("SourceKeyId", of: input, with: KeySpec.symmetric), to: .process)
            return .empty
        }
        let ciphertext = try input.requiredBlob("CiphertextBlob", length: Self.ciphertextLength)
        let source = try await origin(of: ciphertext, expectedIn: "SourceKeyId", of: input)
        let (moved, sourceVersion) = try await keys.crypto.reEncrypt(
            decryption(of: ciphertext), from: "", to: target, in: context)
        return JSON([
            "CiphertextBlob": .blob(moved.bytes), "SourceKeyId": .string(source.arn),
            "KeyId": .string(destination.arn),
            "SourceEncryptionAlgorithm": .string(KeySpec.symmetric),
            "DestinationEncryptionAlgorithm": .string(KeySpec.symmetric),
            "SourceKeyMaterialId": try source.materialID(of: sourceVersion),
            "DestinationKeyMaterialId": try destination.materialID(of: moved.version),
        ])
    }

    func generateDataKey(_ input: Parameters) async throws -> JSON {
        let bySpec = try input.word("KeySpec", of: ["AES_128", "AES_256"]).map { $0 == "AES_128" ? 16 : 32 }
        let byNumber = try input.integer("NumberOfBytes", in: 1...1024)
        guard let length = bySpec ?? byNumber, bySpec == nil || byNumber == nil else {
            throw AWSError(.validation, "Specify exactly one of KeySpec and NumberOfBytes.")
        }
        encryptionContext = try input.pairs("EncryptionContext")
        let key = try await usableKey(of: input, with: KeySpec.symmetric)
        let withPlaintext = action == .generateDataKey
        let made = try await keys.crypto.dataKey(
            length: length, withPlaintext: withPlaintext, key: reference(to: key), in: context)
        return JSON([
            "CiphertextBlob": .blob(made.ciphertext), "Plaintext": withPlaintext ? .blob(made.plaintext) : nil,
            "KeyId": .string(key.arn), "KeyMaterialId": try key.materialID(of: made.version),
        ])
    }

    func generateDataKeyPair(_ input: Parameters) async throws -> JSON {
        let spec = try KeySpec(named: input.requiredWord("KeyPairSpec", of: KeySpec.pairNames), usage: nil)
        encryptionContext = try input.pairs("EncryptionContext")
        let key = try await usableKey(of: input, with: KeySpec.symmetric)
        allowTime(toGenerate: spec.algorithm)
        let withPlaintext = action == .generateDataKeyPair
        let made = try await keys.crypto.dataKeyPair(
            spec.algorithm, withPlaintext: withPlaintext, key: reference(to: key), in: context)
        return JSON([
            "PrivateKeyCiphertextBlob": .blob(made.ciphertext),
            "PrivateKeyPlaintext": withPlaintext ? .blob(made.plaintext) : nil, "PublicKey": .blob(made.publicKey),
            "KeyId": .string(key.arn), "KeyPairSpec": .string(spec.name),
            "KeyMaterialId": try key.materialID(of: made.version),
        ])
    }

    func generateRandom(_ input: Parameters) async throws -> JSON {
        let length = try Parameters.required(input.integer("NumberOfBytes", in: 1...1024), "NumberOfBytes")
        return JSON([
            "Plaintext": .blob(try await keys.crypto.generateRandom(length: length, scope: scope, in: context).bytes)
        ])
    }

    // MARK: Steps of every use

    /// The key that a member names, if it can be used with this algorithm.
    func usableKey(_ member: String = "KeyId", of input: Parameters, with scheme: String) async throws -> NamedKey {
        let named = try await key(member, of: input, acceptsAlias: true)
        let spec = try await spec(of: named)
        if spec.schemes.contains(scheme) { return named }
        let message =
            "\(named.arn) cannot be used with \(scheme). Its usage is \(spec.usage), with "
            + "\(spec.schemes.joined(separator: " or "))."
        try await refuse(named, with: AWSError(.invalidKeyUsage, message))
    }

    func spec(of named: NamedKey) async throws -> KeySpec {
        if let spec = KeySpec(of: named.key) { return spec }
        let advice =
            named.key.algorithm.isRaw ? "Only KMIP clients can use it." : "Use it with `claviger` or through gRPC."
        try await refuse(named, with: .notOffered("A key of this algorithm and purpose", instead: advice))
    }

    func reference(to key: NamedKey) -> KeyReference { KeyReference(key.name, context: encryptionContext) }

    private func decryption(of ciphertext: [UInt8]) -> DecryptRequest {
        DecryptRequest(ciphertext: ciphertext, context: encryptionContext, placement: runtime.name.rawValue)
    }

    /// The services' name for the hash with which the name of an algorithm ends.
    static func hash(in scheme: String) -> String { "sha" + (scheme.split(separator: "_").last ?? "") }

    /// Reads the algorithm and the context of Encrypt and Decrypt.
    private func readScheme(of input: Parameters, asymmetricAction: Action) throws(AWSError) -> String {
        let scheme = try input.word("EncryptionAlgorithm", of: KeySpec.encryptionSchemes) ?? KeySpec.symmetric
        encryptionContext = try input.pairs("EncryptionContext")
        if scheme == KeySpec.symmetric { return scheme }
        guard encryptionContext.isEmpty else {
            throw AWSError(.validation, "\(scheme) cannot bind an EncryptionContext. Omit it.")
        }
        action = asymmetricAction
        return scheme
    }

    private func ignoresCiphertext(_ input: Parameters) throws(AWSError) -> Bool {
        let hasModifier = try input.words("DryRunModifiers", of: ["IGNORE_CIPHERTEXT"])?.isEmpty == false
        guard context.isDryRun || !hasModifier else { throw AWSError(.validation, "DryRunModifiers requires DryRun.") }
        return hasModifier
    }

    private func checkUse(of key: NamedKey, to use: KeyUse) async throws {
        try await keys.crypto.checkUse(action, of: reference(to: key), to: use, in: context)
    }

    /// The key that a ciphertext names. If the member names a key, it must be that one.
    private func origin(of ciphertext: [UInt8], expectedIn member: String, of input: Parameters) async throws
        -> NamedKey
    {
        let expected = try input.text(member, length: 1...2048).map {
            try KeyIdentifier(parsing: $0, region: runtime.name)
        }
        guard let header = try? CiphertextHeader(parsing: ciphertext), let id = KeyID(header.keyID) else {
            throw AWSError.invalidCiphertext
        }
        // The ciphertexts of a copy name its owner's placement.
        let isOfThisPlacement = header.placement == runtime.name.rawValue
        guard isOfThisPlacement || runtime.view.resourceCount(of: .subscription) > 0,
            let key = try await key(withID: id),
            header.placement == (key.key.origin?.source.placement ?? runtime.name).rawValue
        else { throw inaccessibleCiphertext }
        if let expected, try await !isName(expected, of: key) { try await refuse(key, with: .incorrectKey) }
        return key
    }
}
