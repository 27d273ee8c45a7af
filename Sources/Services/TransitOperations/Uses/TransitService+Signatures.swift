import Audit
package import KeyCrypto
package import KeyModel
import KeyOperations
package import ServiceCore

/// A message with its signature or its HMAC.
package struct SignedMessage: Sendable {
    let message: [UInt8]
    let proof: VersionedBytes

    package init(_ message: [UInt8], proof: VersionedBytes) {
        self.message = message
        self.proof = proof
    }
}

/// Signatures, HMACs and digests. A `version` of zero stands for the primary one.
extension TransitService {
    /// Signs with the primary version.
    package func sign(
        _ messages: TransitBatch<[UInt8]>, options: SignatureOptions, version asked: UInt32, with name: TransitKeyName,
        in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<VersionedBytes> {
        try await uses.serveEach(messages, of: name.key, as: [.sign], in: context) { message, calls in
            let admitted = try await admit(to: name, call: &calls[0]) { Self.problem(with: $0, for: "signing") }
            let type = admitted.key.algorithm.keyType
            let input = try options.input(message, for: type, isVerifying: false)
            let version = try openPrimary(asked, of: admitted, call: &calls[0])
            let signature = try await compute(type, bytes: message.count, for: name.key) {
                try type.privateKey(version.secret).sign(input)
            }
            return note(signature, of: message, madeBy: version, of: admitted, call: &calls[0])
        }
    }

    /// Checks each signature with the version that it names, or one that was made as that.
    package func verify(
        signatures items: TransitBatch<SignedMessage>, options: SignatureOptions, with name: TransitKeyName,
        in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<Bool> {
        try await uses.serveEach(items, of: name.key, as: [.verify], in: context) { item, calls in
            let admitted = try await admit(to: name, call: &calls[0]) { Self.problem(with: $0, for: "verification") }
            let type = admitted.key.algorithm.keyType
            let input = try options.input(item.message, for: type, isVerifying: true)
            try options.requireForm(of: item.proof.bytes, for: type)
            return try await check(item, "signature", as: type, part: .material, of: admitted, call: &calls[0]) {
                try type.privateKey($0).publicKey().isValid(item.proof.bytes, of: input)
            }
        }
    }

    /// Every version that may verify also computes, because people look rows up by their HMAC.
    package func hmac(
        _ messages: TransitBatch<[UInt8]>, hash: DigestAlgorithm, version asked: UInt32, with name: TransitKeyName,
        in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<VersionedBytes> {
        try await uses.serveEach(messages, of: name.key, as: [.generateMac], in: context) { message, calls in
            let admitted = try await admit(to: name, call: &calls[0]) { _ in nil }
            let number = asked == 0 ? admitted.key.primary.rawValue : asked
            let version: OpenVersion
            // Only a use that protects counts towards the bounds of a rotation policy.
            let wantsMissingVersion = asked == 0 && admitted.key.isHalfMoved
            if wantsMissingVersion || admitted.key.permits(.protect, version: KeyVersionNumber(number)) {
                version = try uses.unwrap(number, of: admitted, to: .protect, part: .macKey, call: &calls[0])
            } else {
                version = try open(number, of: admitted, part: .macKey, for: "HMAC", call: &calls[0])
            }
            let mac = try await compute(.hmac(.sha256), bytes: message.count, for: name.key) {
                try hash.mac(of: message, key: version.secret)
            }
            return note(mac, of: message, madeBy: version, of: admitted, call: &calls[0])
        }
    }

    /// Checks each HMAC with the version that it names, or one that was made as that.
    package func verify(
        hmacs items: TransitBatch<SignedMessage>, hash: DigestAlgorithm, with name: TransitKeyName,
        in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<Bool> {
        try await uses.serveEach(items, of: name.key, as: [.verifyMac], in: context) { item, calls in
            let admitted = try await admit(to: name, call: &calls[0]) { _ in nil }
            return try await check(item, "HMAC", as: .hmac(.sha256), part: .macKey, of: admitted, call: &calls[0]) {
                try hash.isValid(item.proof.bytes, of: item.message, key: $0)
            }
        }
    }

    /// A digest needs no key, so it requires the right of the other call without one, `generateRandom`.
    package func digest(
        of message: [UInt8], hash: DigestAlgorithm, tenant: TenantName, placement: PlacementName,
        in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        try await uses.serve([.generateRandom], in: context) { calls in
            calls[0].record.effect = .use(.digest(hash: hash.rawValue))
            calls[0].record.bytesIn = UInt64(message.count)
            _ = try await core.admit(to: .tenant(placement, tenant), call: &calls[0])
            try core.throttle(tenant: tenant, key: nil, now: monotonicNow(), call: &calls[0])
            return try hash.digest(of: message)
        }
    }

    private static func problem(with key: Key, for operation: String) -> KMSError? {
        guard key.purpose != .signVerify else { return nil }
        let remark = key.isRSA ? ": this key's purpose is encrypt" : ""
        return KMSError(reason: .wrongPurpose, "key type \(key.typeName) does not support \(operation)\(remark)")
    }

    private func note(
        _ output: [UInt8], of message: [UInt8], madeBy version: OpenVersion, of admitted: AdmittedKey, call: inout Call
    ) -> VersionedBytes {
        call.record.bytesIn = UInt64(message.count)
        call.record.bytesOut = UInt64(output.count)
        uses.noteUse(of: version, in: admitted.key, bytes: message.count, call: &call)
        return VersionedBytes(version: version.originalNumber.rawValue, bytes: output)
    }

    /// Checks a signature or an HMAC. `noun` says which of them.
    private func check(
        _ item: SignedMessage, _ noun: String, as type: KeyType, part: VersionPart, of admitted: AdmittedKey,
        call: inout Call, with primitive: @escaping @Sendable (SharedSecret) throws -> Bool
    ) async throws(KMSError) -> Bool {
        func fits(_ version: OpenVersion) async throws(KMSError) -> Bool {
            try await compute(type, bytes: item.message.count, for: admitted.key.name) { try primitive(version.secret) }
        }
        let maker = try await uses.maker(named: item.proof.version, of: admitted, part: part, at: call.time, fits: fits)
        let version = try open(maker, of: admitted, part: part, for: noun, call: &call)
        let isValid = try await fits(version)
        call.record.bytesIn = UInt64(item.message.count)
        if isValid {
            uses.noteUse(of: version, in: admitted.key, bytes: item.message.count, call: &call)
        } else {
            call.record.outcome = call.action == .verifyMac ? .invalidMac : .invalidSignature
            call.record.effect = .use(.notValid)
        }
        return isValid
    }
}
