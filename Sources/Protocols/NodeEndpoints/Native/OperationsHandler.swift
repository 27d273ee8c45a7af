import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves crypto_service.proto.
package struct OperationsHandler: NativeHandler {
    package let methods = CryptoMethod.allCases.map(\.path)
    private let service: CryptoService
    private let imports: ImportService
    private let exports: ExportService

    package init(service: CryptoService, imports: ImportService, exports: ExportService) {
        self.service = service
        self.imports = imports
        self.exports = exports
    }

    /// One tenant cannot take all tasks.
    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 1024, perOwner: 256) }

    package func scheduling(of call: UnaryCall) -> CallScheduling {
        let method = CryptoMethod.allCases[call.methodIndex]
        let tenant = (try? Self.key(of: call, method)).map(Flow.init(ofKey:))
        let isSlow = [.generateDataKeyPair, .importKey, .importKeyVersion, .exportKey].contains(method)
        return isSlow ? .fairStart(tenant: tenant) : .fair(tenant: tenant)
    }

    private static func key(of call: UnaryCall, _ method: CryptoMethod) throws(KMSError) -> String {
        switch method {
        case .getPublicKey, .listPublicKeys, .encapsulate: try (decode(call) as Claviger_V1_KeyReference).name
        case .generateRandom: try (decode(call) as Claviger_V1_RandomRequest).scope
        case .importKey: try (decode(call) as Claviger_V1_ImportKeyRequest).wrappingKey.name
        case .importKeyVersion: try (decode(call) as Claviger_V1_ImportKeyVersionRequest).wrappingKey.name
        // These requests all have their key in field 1.
        case .sign, .verify, .generateMac, .verifyMac, .asymmetricEncrypt, .asymmetricDecrypt, .deriveSharedSecret,
            .decapsulate, .generateDataKey, .generateDataKeyPair, .reEncrypt, .exportKey:
            try (decode(call) as Claviger_V1_InputRequest).key.name
        }
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        try encode(await answer(CryptoMethod.allCases[call.methodIndex], call))
    }

    private func answer(_ method: CryptoMethod, _ call: UnaryCall) async throws(KMSError) -> any Message {
        switch method {
        case .getPublicKey: try await serve(call, \.self, publicKey)
        case .listPublicKeys: try await serve(call, \.self, publicKeys)
        case .sign: try await serve(call, \.key, sign)
        case .verify: try await serve(call, \.key, verify)
        case .generateMac: try await serve(call, \.key, mac)
        case .verifyMac: try await serve(call, \.key, verifyMac)
        case .asymmetricEncrypt: try await serve(call, \.key, encrypt)
        case .asymmetricDecrypt: try await serve(call, \.key, decrypt)
        case .deriveSharedSecret: try await serve(call, \.key, agree)
        case .encapsulate: try await serve(call, \.self, encapsulate)
        case .decapsulate: try await serve(call, \.key, decapsulate)
        case .generateDataKey: try await serve(call, \.key, dataKey)
        case .generateDataKeyPair: try await serve(call, \.key, dataKeyPair)
        case .generateRandom: try await serve(call, \.reference, random)
        case .reEncrypt: try await serve(call, \.key, reEncrypt)
        case .importKey: try await serve(call, \.reference, importKey)
        case .importKeyVersion: try await serve(call, \.reference, importKeyVersion)
        case .exportKey: try await serve(call, \.key, exportKey)
        }
    }

    /// The key and the caller of a call.
    private typealias Use = (key: KeyReference, context: RequestContext)

    private func serve<Request: Message>(
        _ call: UnaryCall, _ reference: (Request) -> Claviger_V1_KeyReference,
        _ work: (Request, Use) async throws(KMSError) -> any Message
    ) async throws(KMSError) -> any Message {
        let request: Request = try decode(call)
        let named = reference(request)
        var key = KeyReference(
            named.name, version: named.version, allowsCompromised: named.allowCompromised, context: named.context.pairs)
        key.expectedKeyID = Array(named.expectedKeyID)
        key.expectedVersionCreatedAt = named.expectedVersionCreated
        return try await work(request, (key, call.context(token: named.consistencyToken)))
    }

    // MARK: Use cases

    private func publicKey(_ request: Claviger_V1_KeyReference, _ use: Use) async throws(KMSError) -> any Message {
        let (output, specification) = try await service.publicKey(use.key, in: use.context)
        return output.publicKey(of: specification)
    }

    private func publicKeys(_ request: Claviger_V1_KeyReference, _ use: Use) async throws(KMSError) -> any Message {
        let (outputs, specification) = try await service.publicKeys(use.key, in: use.context)
        var answer = Claviger_V1_PublicKeysResponse()
        answer.keys = outputs.map { $0.publicKey(of: specification) }
        return answer
    }

    private func sign(_ request: Claviger_V1_SignRequest, _ use: Use) async throws(KMSError) -> any Message {
        let input = try request.options.input(request.message)
        let (signature, algorithm) = try await service.sign(input, key: use.key, in: use.context)
        var answer = signature.message
        answer.algorithm = algorithm.rawValue
        return answer
    }

    private func verify(_ request: Claviger_V1_VerifyRequest, _ use: Use) async throws(KMSError) -> any Message {
        let signature = Array(request.signature)
        let input = try request.options.input(request.message)
        return verdict(try await service.verify(signature: signature, of: input, key: use.key, in: use.context))
    }

    private func mac(_ request: Claviger_V1_InputRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await service.mac(Array(request.input), key: use.key, in: use.context).message
    }

    private func verifyMac(_ request: Claviger_V1_VerifyMacRequest, _ use: Use) async throws(KMSError) -> any Message {
        let mac = Array(request.mac)
        let message = Array(request.message)
        return verdict(try await service.verify(mac: mac, of: message, key: use.key, in: use.context))
    }

    private func encrypt(_ request: Claviger_V1_OAEPRequest, _ use: Use) async throws(KMSError) -> any Message {
        let input = Array(request.input)
        let hash = request.hash
        return try await service.asymmetricEncrypt(input, hash: hash, key: use.key, in: use.context).message
    }

    private func decrypt(_ request: Claviger_V1_OAEPRequest, _ use: Use) async throws(KMSError) -> any Message {
        let input = Array(request.input)
        let hash = request.hash
        return try await service.asymmetricDecrypt(input, hash: hash, key: use.key, in: use.context).message
    }

    private func agree(_ request: Claviger_V1_InputRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await service.agree(with: Array(request.input), key: use.key, in: use.context).message
    }

    private func encapsulate(_ request: Claviger_V1_KeyReference, _ use: Use) async throws(KMSError) -> any Message {
        try await service.encapsulate(use.key, in: use.context).message
    }

    private func decapsulate(_ request: Claviger_V1_InputRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await service.decapsulate(Array(request.input), key: use.key, in: use.context).message
    }

    private func dataKey(_ request: Claviger_V1_DataKeyRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await service.dataKey(
            length: request.length == 0 ? 32 : Int(request.length), withPlaintext: !request.withoutPlaintext,
            isForCache: request.forCache, key: use.key, in: use.context
        ).message
    }

    private func dataKeyPair(_ request: Claviger_V1_DataKeyPairRequest, _ use: Use) async throws(KMSError)
        -> any Message
    {
        guard let algorithm = try Algorithm(request.algorithm, as: "algorithm") else {
            throw KMSError(.invalidRequest, "a key pair requires an algorithm")
        }
        return try await service.dataKeyPair(
            algorithm, withPlaintext: !request.withoutPlaintext, key: use.key, in: use.context
        ).message
    }

    private func random(_ request: Claviger_V1_RandomRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await service.generateRandom(length: Int(request.length), scope: use.key.name, in: use.context).message
    }

    private func reEncrypt(_ request: Claviger_V1_ReEncryptRequest, _ use: Use) async throws(KMSError) -> any Message {
        let source = DecryptRequest(
            ciphertext: Array(request.source.ciphertext), context: request.source.context.pairs,
            allowsCompromised: request.source.allowCompromised, placement: request.source.placement)
        return try await service.reEncrypt(source, from: request.source.key, to: use.key, in: use.context).output
            .message
    }

    private func importKey(_ request: Claviger_V1_ImportKeyRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await imports.importKey(
            request.key.name, as: request.key.specification(), tags: request.key.tags.keyTags,
            wrapped: Array(request.wrappedMaterial), under: use.key,
            expiresAt: request.expires == 0 ? nil : request.expires, idempotencyKey: Array(request.key.idempotencyKey),
            in: use.context
        ).message
    }

    private func importKeyVersion(_ request: Claviger_V1_ImportKeyVersionRequest, _ use: Use) async throws(KMSError)
        -> any Message
    {
        let given = WrappedImport(
            Array(request.wrappedMaterial), under: use.key, expiresAt: request.expires == 0 ? nil : request.expires)
        return try await imports.importVersion(
            of: request.name, given, algorithm: Algorithm(request.algorithm, as: "algorithm"),
            expected: request.expectedGeneration, idempotencyKey: Array(request.idempotencyKey), in: use.context
        ).message
    }

    private func exportKey(_ request: Claviger_V1_ExportKeyRequest, _ use: Use) async throws(KMSError) -> any Message {
        try await exports.exportKey(
            use.key, to: Array(request.recipient), idempotencyKey: Array(request.idempotencyKey), in: use.context
        ).message
    }

    private func verdict(_ verdict: SignatureVerdict) -> Claviger_V1_VerifyResponse {
        var answer = Claviger_V1_VerifyResponse()
        answer.algorithm = verdict.algorithm.rawValue
        switch verdict.finding {
        case .valid(let version):
            answer.valid = true
            answer.keyVersion = version
        case .unusable(let version, let reason, let isCompromised):
            answer.madeBy.version = version
            answer.madeBy.reason = reason
            answer.madeBy.isCompromised = isCompromised
        case .invalid(let untried): answer.untriedVersions = untried
        }
        return answer
    }
}

extension Claviger_V1_RandomRequest {
    fileprivate var reference: Claviger_V1_KeyReference {
        .with {
            $0.name = scope
            $0.consistencyToken = consistencyToken
        }
    }
}

extension Claviger_V1_ImportKeyRequest {
    fileprivate var reference: Claviger_V1_KeyReference {
        var reference = wrappingKey
        reference.consistencyToken = key.consistencyToken
        return reference
    }
}

extension Claviger_V1_ImportKeyVersionRequest {
    fileprivate var reference: Claviger_V1_KeyReference {
        var reference = wrappingKey
        reference.consistencyToken = consistencyToken
        return reference
    }
}

extension Claviger_V1_SignatureOptions {
    fileprivate func input(_ message: some Sequence<UInt8>) throws(KMSError) -> SignatureRequest {
        try SignatureRequest(
            Array(message), isDigest: isDigest, hash: hash, padding: padding, saltLength: saltLength, format: format)
    }
}

extension KeyOutput {
    fileprivate var message: Claviger_V1_OutputResponse {
        .with {
            $0.output = .init(bytes)
            $0.keyVersion = version
        }
    }

    fileprivate func publicKey(of specification: KeySpecification) -> Claviger_V1_PublicKeyResponse {
        var answer = Claviger_V1_PublicKeyResponse()
        answer.publicKey = Data(bytes)
        answer.keyVersion = version
        answer.algorithm = specification.algorithm.rawValue
        answer.purpose = specification.purpose.rawValue
        return answer
    }
}

extension GeneratedSecret {
    fileprivate var message: Claviger_V1_SecretResponse {
        .with {
            $0.plaintext = .init(plaintext)
            $0.ciphertext = .init(ciphertext)
            $0.publicKey = .init(publicKey)
            if !cache.isOff { $0.cache = cache.bounds }
            $0.keyVersion = version
        }
    }
}
