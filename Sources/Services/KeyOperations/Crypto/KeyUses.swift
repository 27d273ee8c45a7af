import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Synchronization

/// One action on one key, while it is served.
struct KeyCall {
    let action: Action
    let context: RequestContext
    var record: AuditRecord
    /// As `AuditedResult.unconfirmed`.
    private(set) var unconfirmed: PlacementName?

    /// Milliseconds since 1970.
    var time: Int64 { record.time / 1_000_000 }

    /// Has the call repeated once a quorum was asked, unless one was.
    mutating func doubt(_ placement: PlacementName) {
        if context.confirmation == .local { unconfirmed = placement }
    }
}

/// A key that the caller may use for the call's action.
struct AdmittedKey: Sendable {
    var key: Key
    let runtime: PlacementRuntime
    let context: EncryptionContext
    /// Monotonic nanoseconds.
    let now: UInt64
}

/// A version whose state allows the use, with its material.
struct OpenVersion: Sendable {
    let number: KeyVersionNumber
    let use: KeyUse
    let isCompromised: Bool
    let secret: SharedSecret
}

/// The steps of every use of a key: `admit`, `unwrap`, and after the work `noteUse`. None of them waits.
extension KeyService {
    /// How a call names its key.
    enum KeyAddress {
        case name(KeyName)
        case ciphertext(PlacementName, KeyID, version: UInt32)
    }

    func begin(_ action: Action, in context: RequestContext) -> KeyCall {
        KeyCall(action: action, context: context, record: record(action, in: context))
    }

    /// Checks placement, freshness, policies, limits and the key's purpose.
    func admit(
        _ address: KeyAddress, context pairs: [(key: String, value: String)], on lane: CryptoLane, call: inout KeyCall
    ) throws(KMSError) -> AdmittedKey {
        let runtime: PlacementRuntime
        switch address {
        case .name(let name): runtime = try self.runtime(for: name, record: &call.record)
        case .ciphertext(let placement, let id, let version):
            call.record.placement = placement.rawValue
            runtime = try self.runtime(of: placement)
            (call.record.keyID, call.record.keyVersion) = (id.bytes, version)
        }
        let bound = try mapCryptoErrors { try EncryptionContext(pairs) }
        call.record.contextDigest = try mapCryptoErrors { try lane.cipher.digest(of: bound) }
        let now = monotonicNanoseconds()
        call.record.freshnessMilliseconds = try checkFresh(runtime, now: now) / 1_000_000
        let (name, found) = try lookUp(address, at: runtime, call: &call)
        let target = AccessTarget(name, tags: found?.tags ?? [])
        let entries = pairs.map { ContextEntry(key: $0.key, value: $0.value) }
        try authorize(call.action, target, context: entries, at: runtime, in: call.context, record: &call.record)
        guard let key = found else { throw KMSError(.keyNotFound, "there is no key \(name)") }
        if call.record.keyID.isEmpty { call.record.keyID = key.id.bytes }
        if let needed = call.action.unmetRequirement(of: key) {
            let kind = "\(key.algorithm.rawValue) with purpose \(key.purpose.rawValue)"
            throw KMSError(.invalidRequest, "\(call.action.rawValue) needs \(needed); \(name) is \(kind)")
        }
        let principal = call.context.principal
        try throttle(principal, tenant: name.tenant, key: name, at: runtime, now: now, record: &call.record)
        return AdmittedKey(key: key, runtime: runtime, context: bound, now: now)
    }

    private func lookUp(_ address: KeyAddress, at runtime: PlacementRuntime, call: inout KeyCall) throws(KMSError) -> (
        KeyName, Key?
    ) {
        switch address {
        case .name(let name):
            let key = runtime.view.key(named: name)?.key
            if key == nil { call.doubt(runtime.name) }
            return (name, key)
        case .ciphertext(_, let id, _):
            guard let key = runtime.view.key(id)?.key else {
                try checkOpen(runtime, in: runtime.view.rules.stage, to: call.context, record: &call.record)
                call.doubt(runtime.name)
                throw KMSError(CryptoError.ciphertextRejected)
            }
            call.record.describe(key.name)
            return (key.name, key)
        }
    }

    /// The material of a version, 0 for the primary one, if its state allows the use.
    func unwrap(
        _ asked: UInt32, of admitted: AdmittedKey, to use: KeyUse, allowingCompromised: Bool = false,
        call: inout KeyCall
    ) throws(KMSError) -> OpenVersion {
        let key = admitted.key
        let number = asked == 0 ? key.primary : KeyVersionNumber(asked)
        call.record.keyVersion = number.rawValue
        let version = key.version(number)
        let obstacle = key.obstacle(to: use, version: number, at: call.time, allowingCompromised: allowingCompromised)
        guard let version, obstacle == nil else {
            // Another holder may have seen a later version being added or activated.
            if number > key.primary, use == .protect ? key.isEnabled : version == nil,
                call.context.confirmation != .confirmed
            {
                call.doubt(key.placement)
                throw KMSError(.stale, "this node does not know version \(number) of the key as in use yet")
            }
            let verb = use == .protect ? "protect data" : call.action == .decrypt ? "open data" : "be used"
            let why = obstacle?.message ?? ""
            throw KMSError(.invalidKeyState, "version \(number) of the key may not \(verb) now: \(why)")
        }
        let secret = try materials.secret(of: version, in: key, at: admitted.runtime, now: admitted.now)
        return OpenVersion(number: number, use: use, isCompromised: version.state == .compromised, secret: secret)
    }

    /// The calls that a compromised version has served.
    package var compromisedUseCount: UInt64 { compromisedUses.load(ordering: .relaxed) }

    /// Counts a successful use.
    func noteUse(of version: OpenVersion, in key: Key, bytes: Int, call: inout KeyCall) {
        usage.note(
            key, version: version.number, version.use, bytes: bytes, principal: call.context.principal, at: call.time)
        guard version.isCompromised else { return }
        call.record.effect += (call.record.effect.isEmpty ? "" : "; ") + "used a compromised version"
        compromisedUses.wrappingAdd(1, ordering: .relaxed)
    }

    /// Runs a use case that may wait, with a call for each action. It is repeated once after a doubt, and answered when
    /// all records are durable.
    func serve<Value>(
        _ actions: [Action], in context: RequestContext, _ body: (inout [KeyCall]) async throws -> Value
    ) async throws(KMSError) -> Value {
        var calls = actions.map { begin($0, in: context) }
        let result: Result<Value, KMSError>
        do {
            try await waitUntilCurrent(context)
            result = .success(try await body(&calls))
        } catch {
            guard calls.allSatisfy({ $0.unconfirmed == nil }) else {
                let named = Set(calls.map(\.record.placement)).compactMap { try? PlacementName($0) }
                return try await serve(actions, in: confirm(named, in: context), body)
            }
            result = .failure(KMSError(error))
        }
        for index in calls.indices { close(&calls[index].record, result.failure, in: context) }
        do {
            _ = try await audit.append(calls.map(\.record))
        } catch {
            throw Self.kmsError(error)
        }
        return try result.get()
    }

    /// As above, for one action on a named key.
    func serve<Value>(
        _ action: Action, _ key: KeyReference, in context: RequestContext,
        _ body: (AdmittedKey, inout KeyCall) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await serve([action], in: context) { calls in try await body(admit(key, call: &calls[0]), &calls[0]) }
    }

    func admit(_ key: KeyReference, call: inout KeyCall) throws(KMSError) -> AdmittedKey {
        try admit(.name(KeyName(parsing: key.name)), context: key.context, on: makeLane(), call: &call)
    }
}

extension Action {
    /// What kind of key the action needs, unless this is one.
    fileprivate func unmetRequirement(of key: Key) -> String? {
        func purpose(_ needed: KeyModel.KeyPurpose) -> String? {
            key.purpose == needed ? nil : "purpose \(needed.rawValue)"
        }
        return switch self {
        case .sign, .verify: purpose(.signVerify)
        case .generateMac, .verifyMac: purpose(.mac)
        case .deriveSharedSecret: purpose(.keyAgreement)
        case .encapsulate, .decapsulate: purpose(.encapsulation)
        case .importKey: purpose(.keyImport)
        case .asymmetricEncrypt, .asymmetricDecrypt: key.algorithm == .aes256 ? "an RSA key" : purpose(.encryptDecrypt)
        case .getPublicKey: key.algorithm.keyType.isSymmetric ? "a key pair" : nil
        case .exportKey: key.isExportable ? nil : "a key that was made exportable"
        case .encrypt where key.algorithm != .aes256 && key.purpose == .encryptDecrypt:
            "an aes-256 key, or OAEP for RSA"
        default: key.algorithm == .aes256 ? nil : "an aes-256 key"
        }
    }
}

/// Turns the errors of the primitives into those that callers see.
func mapCryptoErrors<Value>(_ body: () throws -> Value) throws(KMSError) -> Value {
    do {
        return try body()
    } catch {
        throw KMSError(error)
    }
}

extension KMSError {
    init(_ error: any Error) {
        self =
            switch error as? CryptoError {
            case .plaintextEmpty: KMSError(.invalidRequest, "the plaintext is empty")
            case .plaintextTooLarge(let limit): KMSError(.invalidRequest, "the plaintext exceeds \(limit) bytes")
            case .invalidInput(let what): KMSError(.invalidRequest, what)
            case .ciphertextRejected: KMSError(.ciphertextRejected, "the ciphertext is refused")
            default: error as? KMSError ?? KMSError(.internalError, "the cryptographic library failed", cause: error)
            }
    }
}
