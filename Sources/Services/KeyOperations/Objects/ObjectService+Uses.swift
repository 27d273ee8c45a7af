import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
import ServiceCore

/// Encrypts, decrypts and signs with objects. Calls have no encryption context.
extension ObjectService {
    /// More bytes than these would hold up other calls, so they go to the worker pool.
    private static let maximumInlineBytes = 16 << 10

    /// `input` is asked after the authorization. `named` is the cipher if the request itself has one, and decides the
    /// right that a refusal names. RSA-OAEP accepts the id of either half.
    package func encrypt(
        with id: String, naming named: ObjectCipher? = nil, for caller: ObjectCaller,
        input: (ManagedObject) throws(KMSError) -> ObjectCipherInput
    ) async throws(KMSError) -> (object: ManagedObject, ciphertext: ObjectCiphertext) {
        try await uses.serve([named?.isRSA == true ? .asymmetricEncrypt : .encrypt], in: caller.context) { calls in
            let (admitted, object) = try await admit(to: id, for: caller, to: .protect, call: &calls[0]) {
                object, call in
                let cipher = try input(object).cipher
                // Whoever chooses the IV, of GCM or of CBC, gets the key stream of any message of GCM.
                let canDecrypt = cipher.aes?.iv != nil
                if canDecrypt { try core.authorizeAlso(AccessTarget(object.key), as: .decrypt, call: &call) }
                try cipher.requireFit(of: object.key)
                guard canDecrypt, let obstacle = object.key.obstacleInAttributes(to: .decrypt, at: call.time) else {
                    return nil
                }
                let isMask = obstacle.reason == .usageMaskForbids
                let message =
                    "the key's \(isMask ? "Cryptographic Usage Mask" : "Process Start Date") forbids decrypting, which "
                    + "whoever chooses the IV can do: leave the IV out"
                guard !isMask else { throw call.deny(by: "usage mask", message) }
                return KMSError(reason: KMSError.Reason(obstacle), message)
            }
            let request = try input(object)
            let cipher = request.cipher
            let plaintext = request.data
            var drawnIV: [UInt8]?
            if let aes = cipher.aes, aes.iv == nil { drawnIV = try core.randomBytes(aes.mode.ivSize) }
            let iv = cipher.aes?.iv ?? drawnIV ?? []
            let hash = try cipher.oaepHash()
            let bytes = try await compute(with: admitted, to: .protect, bytes: plaintext.count, call: &calls[0]) {
                try cipher.aes?.mode.encrypt(plaintext, key: $1, iv: iv)
                    ?? $0.privateKey($1).publicKey().encrypt(SharedSecret(copying: plaintext), hash: hash)
            }
            return (object, ObjectCiphertext(cipher: cipher, bytes: bytes, drawnIV: drawnIV))
        }
    }

    /// Every fault of the ciphertext, its tag or its IV gives the same error.
    package func decrypt(
        with id: String, naming named: ObjectCipher? = nil, for caller: ObjectCaller,
        input: (ManagedObject) throws(KMSError) -> ObjectCipherInput
    ) async throws(KMSError) -> (object: ManagedObject, plaintext: [UInt8]) {
        try await uses.serve([named?.isRSA == true ? .asymmetricDecrypt : .decrypt], in: caller.context) { calls in
            let (admitted, object) = try await admit(to: id, for: caller, to: .process, call: &calls[0]) {
                object, call in
                try input(object).cipher.requireFit(of: object.key)
                try Self.requirePrivateHalf(object, call: &call)
                return nil
            }
            let request = try input(object)
            let ciphertext = request.data
            if let (mode, iv) = request.cipher.aes {
                let plaintext = try await compute(
                    with: admitted, to: .process, bytes: ciphertext.count, call: &calls[0]
                ) {
                    try mode.decrypt(ciphertext, key: $1, iv: iv ?? [])
                }
                return (object, plaintext)
            }
            // An operator can rotate a pair like any RSA key.
            let hash = try request.cipher.oaepHash()
            let reference = KeyReference(object.key.name.description)
            let opened = try await uses.firstMatch(reference, of: admitted, bytes: ciphertext.count, call: &calls[0]) {
                try $0.privateKey($1).decrypt(ciphertext, hash: hash)
            }
            guard let opened else { throw KMSError.ciphertextRejected }
            return (object, calls[0].output(opened.value.revealed()).bytes)
        }
    }

    /// Signs with the private half of a pair.
    package func sign(
        with id: String, for caller: ObjectCaller, input: (ManagedObject) throws(KMSError) -> SignatureRequest
    ) async throws(KMSError) -> (object: ManagedObject, signature: [UInt8]) {
        try await uses.serve([.sign], in: caller.context) { calls in
            let (admitted, object) = try await admit(to: id, for: caller, to: .protect, call: &calls[0]) {
                object, call in
                try Self.requirePrivateHalf(object, call: &call)
                // A key whose mask lacks Sign is refused for that.
                guard object.key.purpose == .signVerify || !object.usageMask.contains(.sign) else {
                    throw KMSError(reason: .wrongPurpose, "only the private half of a key pair can sign")
                }
                return nil
            }
            let request = try input(object)
            let size = request.input.bytes.count
            let signature = try await compute(with: admitted, to: .protect, bytes: size, call: &calls[0]) {
                try $0.privateKey($1).sign(request.input)
            }
            return (object, signature)
        }
    }

    /// Adds the checks of a use: `check`, the key's attributes and state, and the rate limits. `check` throws what
    /// holds for good, and returns what the state has against the call.
    private func admit(
        to id: String, for caller: ObjectCaller, to use: KeyUse, call: inout Call,
        check: (ManagedObject, inout Call) throws -> KMSError?
    ) async throws -> (admitted: AdmittedKey, object: ManagedObject) {
        let (runtime, object) = try await admit(to: id, for: caller, call: &call) { object, call -> KMSError? in
            if let refusal = try check(object, &call) { return refusal }
            if let obstacle = object.key.obstacleInAttributes(to: call.action, at: call.time) {
                // A mask never changes, but another holder may know of another date.
                guard obstacle.reason != .usageMaskForbids else { throw call.refuse(obstacle) }
                return KMSError(obstacle)
            }
            let obstacle = object.key.obstacle(to: use, version: object.key.primary, at: call.time)
            return obstacle.map { KMSError($0, to: use == .protect ? "protect data" : "open data") }
        }
        let now = monotonicNow()
        try core.throttle(tenant: object.key.tenant, key: object.key.name, now: now, call: &call)
        return (AdmittedKey(key: object.key, runtime: runtime, context: .none, now: now), object)
    }

    private func compute(
        with admitted: AdmittedKey, to use: KeyUse, bytes: Int, call: inout Call,
        _ primitive: @escaping Primitive<[UInt8]>
    ) async throws -> [UInt8] {
        let key = admitted.key
        let version: OpenVersion
        let output: [UInt8]
        if key.algorithm.isRaw, bytes <= Self.maximumInlineBytes {
            call.record.bytesIn = UInt64(bytes)
            version = try uses.unwrap(0, of: admitted, to: use, call: &call)
            output = try primitive(key.algorithm.keyType, version.secret)
        } else {
            (version, output) = try await uses.compute(
                KeyReference(key.name.description), of: admitted, to: use, bytes: bytes, call: &call, primitive)
        }
        uses.noteUse(of: version, in: key, bytes: bytes, call: &call)
        return call.output(output).bytes
    }

    private static func requirePrivateHalf(_ object: ManagedObject, call: inout Call) throws(KMSError) {
        guard object.kind == .publicKey else { return }
        throw call.deny(by: "usage mask", "a public key neither decrypts nor signs: name the private key")
    }
}

extension ObjectCipher {
    fileprivate var isRSA: Bool { aes == nil }

    /// Nil for RSA.
    fileprivate var aes: (mode: StandardAES, iv: [UInt8]?)? {
        switch self {
        case .cbc(let iv): (.cbc, iv)
        case .gcm(let iv, let associatedData): (.gcm(associatedData: associatedData), iv)
        case .oaep: nil
        }
    }

    fileprivate func oaepHash() throws(KMSError) -> OAEPHash {
        guard case .oaep(let word) = self else { return .sha256 }
        return try OAEPHash(word, as: "hash") ?? .sha256
    }

    fileprivate func requireFit(of key: Key) throws(KMSError) {
        let fits = aes == nil ? key.algorithm.rsaBits != nil : key.algorithm.rawAESBits != nil
        guard fits, key.purpose == .encryptDecrypt else {
            let needed = aes == nil ? "RSA-OAEP requires a key pair that decrypts" : "this mode requires an AES key"
            throw KMSError(reason: .wrongPurpose, needed)
        }
    }
}
