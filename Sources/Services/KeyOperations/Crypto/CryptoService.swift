import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Synchronization

/// Uses keys: it encrypts, decrypts, signs and makes data keys.
package struct CryptoService: Sendable {
    let uses: KeyUses
    var core: NodeCore { uses.core }

    /// The calls that a compromised version has served.
    package var compromisedUseCount: UInt64 { uses.compromisedUses.load(ordering: .relaxed) }

    /// Cipher contexts for one event loop.
    package func makeLane() throws(KMSError) -> CryptoLane { try CryptoLane(core: core) }

    /// Encrypts under a key, and returns when the record is durable.
    package func encrypt(_ request: EncryptRequest, in context: RequestContext) async throws(KMSError) -> EncryptReply {
        try await core.serve(.encrypt, in: context) { call in
            let address = KeyAddress.name(try KeyName(parsing: request.key))
            _ = try await core.enter(.key(address), reading: .withinMaximumStaleness, call: &call)
            return try uses.lanes.withLane { lane throws(KMSError) in try seal(request, on: lane, call: &call) }
        }
    }

    /// Decrypts, and returns when the record is durable. Every reason to refuse the ciphertext gives the same error.
    package func decrypt(_ request: DecryptRequest, in context: RequestContext) async throws(KMSError) -> DecryptReply {
        try await core.serve(.decrypt, in: context) { call in
            let address = try self.address(of: request).address
            _ = try await core.enter(.key(address), reading: .withinMaximumStaleness, call: &call)
            return try uses.lanes.withLane { lane throws(KMSError) in try open(request, on: lane, call: &call) }
        }
    }

    private func seal(_ request: EncryptRequest, on lane: CryptoLane, call: inout Call) throws(KMSError) -> EncryptReply
    {
        try seal(request.plaintext, under: admit(request, on: lane, call: &call), on: lane, call: &call)
    }

    /// Makes every check of an encryption that does not depend on the plaintext.
    func admit(_ request: EncryptRequest, on lane: CryptoLane, call: inout Call) throws(KMSError) -> BoundVersion {
        call.record.bytesIn = UInt64(request.plaintext.count)
        let address = KeyAddress.name(try KeyName(parsing: request.key))
        let admitted = try uses.admitWithoutWaiting(address, context: request.context, on: lane, call: &call)
        return try bind(uses.unwrap(request.version, of: admitted, to: .protect, call: &call), of: admitted)
    }

    private func bind(_ version: OpenVersion, of admitted: AdmittedKey) throws(KMSError) -> BoundVersion {
        let associatedData = try mapCryptoErrors { try uses.associatedData(for: admitted, version: version) }
        return BoundVersion(version, of: admitted, associatedData: associatedData)
    }

    func seal(
        _ plaintext: [UInt8], with version: OpenVersion, of admitted: AdmittedKey, on lane: CryptoLane,
        call: inout Call
    ) throws(KMSError) -> EncryptReply {
        try seal(plaintext, under: bind(version, of: admitted), on: lane, call: &call)
    }

    func seal(_ plaintext: [UInt8], under bound: BoundVersion, on lane: CryptoLane, call: inout Call) throws(KMSError)
        -> EncryptReply
    {
        let ciphertext = try mapCryptoErrors {
            try lane.cipher.encrypt(plaintext, key: bound.version.secret, associatedData: bound.associatedData)
        }
        call.record.bytesOut = UInt64(ciphertext.count)
        uses.noteUse(of: bound.version, in: bound.admitted.key, bytes: plaintext.count, call: &call)
        return EncryptReply(
            ciphertext: ciphertext, version: bound.version.number.rawValue, keyID: bound.associatedData.keyID)
    }

    func open(_ request: DecryptRequest, on lane: CryptoLane, call: inout Call) throws(KMSError) -> DecryptReply {
        try open(request, under: admit(request, on: lane, call: &call), on: lane, call: &call)
    }

    /// Makes every check of a decryption. It needs only the ciphertext's header, unless the version is ambiguous.
    func admit(_ request: DecryptRequest, on lane: CryptoLane, call: inout Call) throws(KMSError) -> BoundVersion {
        call.record.bytesIn = UInt64(request.ciphertext.count)
        let (address, number) = try self.address(of: request)
        let admitted: AdmittedKey
        do {
            admitted = try uses.admitWithoutWaiting(address, context: request.context, on: lane, call: &call)
        } catch {
            let entries = request.context.map { ContextEntry(key: $0.key, value: $0.value) }
            throw core.refusal(ofCiphertext: error, expectedOf: request.expectedKey, context: entries, call: call)
        }
        // The owner of a copy may have versions that the copy has not heard of.
        let mayExist =
            number <= admitted.key.versions.count || admitted.key.origin != nil
            || call.context.confirmation != .confirmed
        guard number > 0, mayExist else { throw KMSError.ciphertextRejected }
        let maker = try uses.maker(
            ofCiphertext: request.ciphertext, named: number, of: admitted, on: lane, at: call.time)
        let version = try uses.unwrap(
            maker, of: admitted, to: .process, allowingCompromised: request.allowsCompromised, call: &call)
        guard request.expectedKey.isEmpty || core.isName(request.expectedKey, of: admitted.key, call: &call) else {
            // This key's auditor may have no right to know the other key's name.
            call.record.effect = .use(.otherKeyExpected)
            throw KMSError(reason: .otherKeyExpected, KMSError.ciphertextRejected.message)
        }
        return try bind(version, of: admitted)
    }

    func open(_ request: DecryptRequest, under bound: BoundVersion, on lane: CryptoLane, call: inout Call)
        throws(KMSError) -> DecryptReply
    {
        let version = bound.version
        let plaintext = try mapCryptoErrors {
            try lane.cipher.decrypt(request.ciphertext, key: version.secret, associatedData: bound.associatedData)
        }
        call.record.bytesOut = UInt64(plaintext.count)
        uses.noteUse(of: version, in: bound.admitted.key, bytes: plaintext.count, call: &call)
        let cache = request.isForCache ? uses.allowCaching(under: version, of: bound.admitted, call: &call) : .off
        return DecryptReply(plaintext: plaintext, key: bound.keyName, version: version.number.rawValue, cache: cache)
    }

    /// The key and the version that a ciphertext names.
    func address(of request: DecryptRequest) throws(KMSError) -> (address: KeyAddress, version: UInt32) {
        guard let header = try? CiphertextHeader(parsing: request.ciphertext),
            let placement = try? PlacementName(header.placement), let id = KeyID(header.keyID)
        else { throw KMSError.ciphertextRejected }
        let holding = placementOfCopy(id, namedBy: request, insteadOf: placement) ?? placement
        return (.ciphertext(holding, id, version: header.version), header.version)
    }

    /// The ciphertexts of a copy name its owner's placement, so the request has to name the copy's. Nil if it names no
    /// other placement that can have a copy, or if the key is where the ciphertext says.
    private func placementOfCopy(_ id: KeyID, namedBy request: DecryptRequest, insteadOf own: PlacementName)
        -> PlacementName?
    {
        let text = request.expectedKey.isEmpty ? request.placement : request.expectedKey
        let first = text.utf8.prefix { $0 != UInt8(ascii: "/") }
        guard !first.isEmpty, !first.elementsEqual(own.rawValue.utf8),
            let named = try? PlacementName(String(decoding: first, as: UTF8.self)),
            core.placements[own]?.view.key(id) == nil
        else { return nil }
        // `expectedKey` is older than copies. Without partners it only refuses, and leads to no other placement.
        return request.placement == named.rawValue || core.mayHaveCopies(in: named) ? named : nil
    }
}
