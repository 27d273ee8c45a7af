import Audit
import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

/// A key that the caller may use for the call's action.
package struct AdmittedKey: Sendable {
    package internal(set) var key: Key
    let runtime: PlacementRuntime
    let context: EncryptionContext
    /// Monotonic nanoseconds.
    let now: UInt64
}

/// A version with its material. `KeyUses.unwrap` gives one only if its state allows the use.
package struct OpenVersion: Sendable {
    package let number: KeyVersionNumber
    /// The number that its ciphertexts, signatures and MACs name.
    package let originalNumber: KeyVersionNumber
    let use: KeyUse
    let isCompromised: Bool
    package let secret: SharedSecret
}

/// The steps of every use of a key: `admit`, `unwrap`, and after the work `noteUse`.
package final class KeyUses: Sendable {
    /// Says why a key does not fit a call, or returns nil.
    package typealias Requirement = @Sendable (Key) -> KMSError?

    private static let undelivered = "the owner has not delivered it to this copy: see `claviger subscription list`"

    let core: NodeCore
    let lanes: CryptoLanePool
    /// The calls that a compromised version has served.
    let compromisedUses = Atomic<UInt64>(0)

    init(core: NodeCore) {
        self.core = core
        lanes = CryptoLanePool(core: core)
    }

    /// Runs one action on a named key.
    func serve<Value>(
        _ action: Action, of key: KeyReference, in context: RequestContext,
        _ body: (AdmittedKey, inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await serve([action], in: context) { calls in
            let admitted = try await admit(key, call: &calls[0])
            return try await body(admitted, &calls[0])
        }
    }

    /// As `NodeCore.serve`, with the errors of the primitives as callers see them.
    package func serve<Value>(
        _ actions: [Action], in context: RequestContext, _ body: (inout [Call]) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await core.serve(actions, in: context) { calls in
            do {
                return try await body(&calls)
            } catch {
                throw KMSError(fromCrypto: error)
            }
        }
    }

    /// Makes the checks of every call, and those of a use: freshness, the key's purpose and rate limits. A
    /// `requirement` takes the place of the purpose that the action needs.
    package func admit(_ key: KeyReference, requirement: Requirement? = nil, call: inout Call) async throws(KMSError)
        -> AdmittedKey
    {
        let address = KeyAddress.name(try KeyName(parsing: key.name))
        let runtime = try await core.enter(.key(address), reading: .withinMaximumStaleness, call: &call)
        let admitted = try lanes.withLane { lane throws(KMSError) in
            try check(address, context: key.context, requirement: requirement, at: runtime, on: lane, call: &call)
        }
        try key.checkIsMeant(admitted.key)
        return admitted
    }

    /// As `admit`, for a caller that has waited for the consistency token already.
    func admitWithoutWaiting(
        _ address: KeyAddress, context: [(key: String, value: String)], on lane: CryptoLane, call: inout Call
    ) throws(KMSError) -> AdmittedKey {
        let runtime = try core.findPlacement(of: .key(address), call: &call)
        return try check(address, context: context, at: runtime, on: lane, call: &call)
    }

    private func check(
        _ address: KeyAddress, context pairs: [(key: String, value: String)], requirement: Requirement? = nil,
        at runtime: PlacementRuntime, on lane: CryptoLane, call: inout Call
    ) throws(KMSError) -> AdmittedKey {
        let bound = try mapCryptoErrors { try EncryptionContext(pairs) }
        try Self.requireReadableByAllHolders(pairs, at: runtime)
        call.record.contextDigest = try mapCryptoErrors { try lane.cipher.digest(of: bound) }
        let now = monotonicNow()
        call.record.freshnessMilliseconds = try core.requireFresh(runtime, now: now) / 1_000_000
        let entries = pairs.map { ContextEntry(key: $0.key, value: $0.value) }
        let key = try core.authorizedKey(address, context: entries, retriesIfAbsent: true, call: &call)
        if let refusal = key.obstacle(toAction: call.action) {
            call.record.decision = .deny
            call.record.rules = ["publication"]
            throw KMSError(refusal)
        }
        // No requirement overrides this, because every version would give the transit engine a key for HMACs.
        guard !key.algorithm.isRaw else {
            throw KMSError(
                reason: .wrongPurpose, "\(key.name) is \(key.algorithm.rawValue), which only KMIP clients can use")
        }
        if let requirement {
            if let error = requirement(key) { throw error }
        } else if let needed = call.action.unmetRequirement(of: key) {
            let kind = "\(key.algorithm.rawValue) with purpose \(key.purpose.rawValue)"
            throw KMSError(reason: .wrongPurpose, "\(call.action.rawValue) requires \(needed); \(key.name) is \(kind)")
        }
        if let refusal = key.obstacleInAttributes(to: call.action, at: call.time) { throw call.refuse(refusal) }
        try core.throttle(tenant: key.tenant, key: key.name, now: now, call: &call)
        return AdmittedKey(key: key.settled(at: call.time), runtime: runtime, context: bound, now: now)
    }

    /// Programs before 0.3 refuse long names and values, so they could not decrypt what is bound to those.
    private static func requireReadableByAllHolders(
        _ pairs: [(key: String, value: String)], at runtime: PlacementRuntime
    ) throws(KMSError) {
        let hasLongEntry = pairs.contains { $0.key.utf8.count > 256 || $0.value.utf8.count > 1024 }
        guard hasLongEntry, runtime.view.featureLevel < FeatureLevel.longContexts else { return }
        throw KMSError(
            .invalidRequest,
            "encryption context: until the upgrade is finished, a name has at most 256 bytes and a value 1024")
    }

    /// The material of a version, 0 for the primary one, if its state allows the use.
    package func unwrap(
        _ asked: UInt32, of admitted: AdmittedKey, to use: KeyUse, allowingCompromised: Bool = false,
        part: VersionPart = .material, call: inout Call
    ) throws(KMSError) -> OpenVersion {
        let key = admitted.key
        let number = asked == 0 ? key.primary : KeyVersionNumber(asked)
        call.record.keyVersion = number.rawValue
        let version = key.version(number)
        let obstacle = key.obstacle(to: use, version: number, at: call.time, allowingCompromised: allowingCompromised)
        guard let version, obstacle == nil else {
            // Another holder may have seen a later version being added or activated.
            let mayLag = number > key.primary || obstacle?.reason == .keyHalfMoved
            let mayBeUsableElsewhere = mayLag && (use == .protect ? key.isEnabled : version == nil)
            if mayBeUsableElsewhere, call.context.confirmation != .confirmed {
                call.retryAfterQuorumRead(of: key.placement)
                throw KMSError(.stale, "this node has not seen version \(number) of the key become active yet")
            }
            if obstacle?.reason == .leaseEnded {
                // Another holder may have seen the lease being renewed.
                try call.confirmAbsence(of: "of a later lease for the copy", in: key.placement)
            }
            let verb = use == .protect ? "protect data" : call.action == .decrypt ? "open data" : "be used"
            let isUndelivered = key.origin != nil && version?.wrapped == nil && version?.state.isEnding != true
            var why = isUndelivered ? Self.undelivered : obstacle?.message ?? ""
            if key.origin != nil, let subscription = admitted.runtime.view.subscription(named: key.name)?.subscription {
                why += subscription.restriction.map { ". It is a copy, and \($0)" } ?? ""
            }
            let reason = obstacle.map { KMSError.Reason($0) } ?? .versionUnknown
            throw KMSError(reason: reason, "version \(number) of the key may not \(verb) now: \(why)")
        }
        return try open(version, of: admitted, to: use, part: part)
    }

    /// The material of a version, whatever its state.
    func open(_ version: KeyVersion, of admitted: AdmittedKey, to use: KeyUse, part: VersionPart) throws(KMSError)
        -> OpenVersion
    {
        let secret = try core.materials.secret(
            part, of: version, in: admitted.key, at: admitted.runtime, now: admitted.now)
        return OpenVersion(
            number: version.number, originalNumber: version.originalNumber, use: use,
            isCompromised: version.state == .compromised, secret: secret)
    }

    /// What binds a ciphertext to its version and to the call's context. A copy binds as its owner does, so that each
    /// side opens the other's ciphertexts.
    package func associatedData(for admitted: AdmittedKey, version: OpenVersion) throws(CryptoError) -> AssociatedData {
        let key = admitted.key
        return try AssociatedData(
            cluster: key.origin?.cluster ?? core.clusterID,
            placement: (key.origin?.source.placement ?? key.placement).rawValue,
            tenant: (key.origin?.source.tenant ?? key.tenant).rawValue, keyID: key.id.bytes,
            version: version.originalNumber.rawValue, context: admitted.context)
    }

    /// Lends a cipher to a call that does not wait meanwhile.
    package func withCipher<Value>(_ body: (MessageCipher) throws -> Value) throws(KMSError) -> Value {
        try lanes.withLane { lane throws(KMSError) in try mapCryptoErrors { try body(lane.cipher) } }
    }

    /// Counts a successful use.
    package func noteUse(of version: OpenVersion, in key: Key, bytes: Int, call: inout Call) {
        guard !call.context.isDryRun else { return }
        core.usage.note(
            key, version: version.number, version.use, bytes: bytes, principal: call.context.principal, at: call.time)
        guard version.isCompromised else { return }
        call.record.append(.use(.compromisedVersion))
        compromisedUses.wrappingAdd(1, ordering: .relaxed)
    }

}

extension Action {
    /// What kind of key the action needs, unless this is one.
    func unmetRequirement(of key: Key) -> String? {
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
        throw KMSError(fromCrypto: error)
    }
}
