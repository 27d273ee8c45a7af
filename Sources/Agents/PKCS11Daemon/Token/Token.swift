import Bytes
import CPKCS11
import ClientAPI
import Files
import FoundationEssentials
import KeyModel
import NIOCore

/// Answers the library's requests with calls to the federation. It keeps nothing that a restart would lose.
struct Token: Sendable {
    /// The library gives up after 30 and 90 seconds. The daemon does so first, so that it can log the cause.
    private static let patience = TimeAmount.seconds(29)
    private static let patienceForNewKey = TimeAmount.seconds(89)
    private static let wrongPINDelay = Duration.seconds(1)

    let settings: TokenSettings
    let pin: FollowedFiles<TokenPIN>
    let client: FailoverClient
    let log: TokenLog
    let catalog: KeyCatalog

    init(_ settings: TokenSettings, pin: FollowedFiles<TokenPIN>, client: FailoverClient, log: TokenLog) {
        self.settings = settings
        self.pin = pin
        self.client = client
        self.log = log
        catalog = KeyCatalog(client: client, settings: settings, log: log)
    }

    /// The result and what follows it. `message` is the hash of the parts that the connection has sent.
    func reply(to request: TokenRequest, message: inout MessageHash?) async -> [UInt8] {
        let failure: TokenError
        do {
            let answer = try await answer(request, message: &message)
            return [UInt8](bigEndian: UInt32(CKR_OK)) + answer
        } catch let error as TokenError {
            failure = error
        } catch let error as ClientError {
            failure = TokenError(error, invalidInput: request.body.invalidInputCode)
        } catch {
            failure = TokenError(CKR_DEVICE_ERROR, "\(error)")
        }
        if !Task.isCancelled {
            let code = String(failure.code, radix: 16)
            log.warn("a call fails", because: "\(request.body.function) gives 0x\(code): \(failure.cause)")
        }
        return [UInt8](bigEndian: UInt32(failure.code))
    }

    private func answer(_ request: TokenRequest, message: inout MessageHash?) async throws -> [UInt8] {
        let earlier = message.take()
        let isLoggedIn = !request.pin.isEmpty
        if isLoggedIn { try await check(request.pin) }
        guard isLoggedIn || !request.body.requiresLogin else {
            throw TokenError(CKR_USER_NOT_LOGGED_IN, "the program has not logged in")
        }
        let deadline = NIODeadline.now() + Self.patience
        switch request.body {
        case .describeToken:
            let names: [UInt8] = .field(Array(settings.label.utf8)) + .field(Array(settings.serialNumber.utf8))
            return names + [UInt8](bigEndian: TokenRequest.revision)
        case .logIn(let offered):
            try await check(offered)
            return []
        case .find(let cursor, let wanted):
            return try await find(wanted, cursor: cursor, isLoggedIn: isLoggedIn, by: deadline)
        case .hashPart(let hash, let continues, let part):
            message = try MessageHash(TokenHash(mechanism: hash), continuing: earlier, if: continues)
            message?.add(part)
            return []
        case .sign(let use, let continues, let input):
            let scheme = try SignatureScheme(use, input, after: earlier, continues: continues)
            return .field(try await sign(scheme, with: use.key, by: deadline))
        case .verify(let use, let continues, let input, let signature):
            let scheme = try SignatureScheme(use, input, after: earlier, continues: continues)
            try await verify(signature, under: scheme, with: use.key, by: deadline)
            return []
        case .decrypt(let use, let ciphertext): return .field(try await decrypt(ciphertext, use, by: deadline))
        case .random(let count):
            let answer = try await client.random(UInt32(count), scope: settings.tenant, timeout: Self.patience)
            return .field(Array(answer.output))
        case .generatePair(let idempotencyKey, let mechanism, let publicHalf, let privateHalf):
            let new = try NewPair(mechanism: mechanism, publicHalf: publicHalf, privateHalf: privateHalf)
            return try await generate(new, idempotencyKey: idempotencyKey, by: .now() + Self.patienceForNewKey)
        case .create(let idempotencyKey, let template):
            return try await create(NewObject(template), idempotencyKey: idempotencyKey, by: deadline)
        case .setAttributes(let idempotencyKey, let object, let template):
            return try await change(object, to: template, idempotencyKey: idempotencyKey, by: deadline).encoded
        case .destroy(let idempotencyKey, let object):
            return .field(try await destroy(object, idempotencyKey: idempotencyKey, by: deadline))
        }
    }

    private func check(_ offered: [UInt8]) async throws {
        guard !pin.value.accepts(offered) else { return }
        // A host that does not wait for the answer must not keep its guess out of the log.
        log.warn("a login fails", because: TokenPIN.cause(ofRefusing: offered))
        try await Task.sleep(for: Self.wrongPINDelay)
        throw TokenError(CKR_PIN_INCORRECT, "the PIN is wrong")
    }

    // MARK: Using keys

    private func sign(_ scheme: SignatureScheme, with object: ObjectReference, by deadline: NIODeadline) async throws
        -> [UInt8]
    {
        let key = try await usableKey(object, ofType: scheme.keyType, to: CKA_SIGN, by: deadline)
        let answer = try await client.sign(scheme.input, key: key, options: scheme.options, timeout: deadline - .now())
        return Array(answer.output)
    }

    private func decrypt(_ ciphertext: [UInt8], _ use: TokenRequest.KeyUse, by deadline: NIODeadline) async throws
        -> [UInt8]
    {
        guard use.mechanism == CKM_RSA_PKCS_OAEP else {
            throw TokenError(CKR_MECHANISM_INVALID, "only CKM_RSA_PKCS_OAEP decrypts")
        }
        let hash = try TokenHash(mechanism: use.hash)
        let key = try await usableKey(use.key, ofType: CKK_RSA, to: CKA_DECRYPT, by: deadline)
        let answer = try await client.oaep(
            .asymmetricDecrypt, ciphertext, key: key, hash: hash.rawValue, timeout: deadline - .now())
        return Array(answer.output)
    }

    private func verify(
        _ signature: [UInt8], under scheme: SignatureScheme, with object: ObjectReference, by deadline: NIODeadline
    ) async throws {
        let key = try await usableKey(object, ofType: scheme.keyType, to: CKA_VERIFY, by: deadline)
        let answer = try await client.verify(
            signature: signature, of: scheme.input, key: key, options: scheme.options, timeout: deadline - .now())
        guard answer.valid else { throw TokenError(CKR_SIGNATURE_INVALID, "\(key.name) has not made the signature") }
    }

    /// Repeats the library's checks, because anybody who may open the socket can do without the library. `use` is the
    /// attribute that allows the call.
    private func usableKey(
        _ object: ObjectReference, ofType keyType: UInt, to use: UInt, by deadline: NIODeadline
    ) async throws -> Claviger_V1_KeyReference {
        let name = settings.keyName(object.name)
        guard let traits = try await catalog.traits(of: object, by: deadline) else {
            throw TokenError(CKR_KEY_FUNCTION_NOT_PERMITTED, "the token does not show the key \(name) any more")
        }
        guard traits.kind.keyType == keyType else {
            throw TokenError(CKR_KEY_TYPE_INCONSISTENT, "the mechanism does not fit the algorithm of \(name)")
        }
        let purpose: KeyPurpose = use == CKA_DECRYPT ? .encryptDecrypt : .signVerify
        guard traits.purpose == purpose else {
            throw TokenError(CKR_KEY_FUNCTION_NOT_PERMITTED, "\(name) does not have the purpose \(purpose.rawValue)")
        }
        guard use == CKA_VERIFY ? object.kind == .publicKey && traits.verifies : object.kind == .privateKey else {
            throw TokenError(CKR_KEY_FUNCTION_NOT_PERMITTED, "the attributes of this object of \(name) forbid the call")
        }
        return catalog.reference(to: object.version, named: object.name)
    }
}

extension TokenRequest.Body {
    var requiresLogin: Bool {
        switch self {
        case .describeToken, .logIn, .find, .random, .hashPart, .verify: false
        case .sign, .decrypt, .generatePair, .create, .destroy, .setAttributes: true
        }
    }

    /// The function of the standard that the request serves, for the log.
    fileprivate var function: String {
        switch self {
        case .describeToken: "C_GetTokenInfo"
        case .logIn: "C_Login"
        case .find: "C_FindObjectsInit"
        case .hashPart, .sign: "C_Sign"
        case .decrypt: "C_Decrypt"
        case .random: "C_GenerateRandom"
        case .generatePair: "C_GenerateKeyPair"
        case .create: "C_CreateObject"
        case .destroy: "C_DestroyObject"
        case .setAttributes: "C_SetAttributeValue"
        case .verify: "C_Verify"
        }
    }

    /// The result if a node refuses the request's values.
    fileprivate var invalidInputCode: UInt {
        switch self {
        case .sign: CKR_DATA_INVALID
        case .decrypt: CKR_ENCRYPTED_DATA_INVALID
        case .verify: CKR_SIGNATURE_INVALID
        case .generatePair, .create, .setAttributes: CKR_ATTRIBUTE_VALUE_INVALID
        case .describeToken, .logIn, .find, .hashPart, .random, .destroy: CKR_DEVICE_ERROR
        }
    }
}
