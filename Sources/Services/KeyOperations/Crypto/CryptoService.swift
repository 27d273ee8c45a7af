import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft

extension KeyService {
    /// Encrypts under a key. Never waits: state, policy and material are in memory. The reply may leave when the record
    /// is durable.
    package func encrypt(_ request: EncryptRequest, in context: RequestContext, on lane: CryptoLane) -> AuditedResult<
        EncryptReply
    > {
        var call = begin(.encrypt, in: context)
        call.record.bytesIn = UInt64(request.plaintext.count)
        let result = Result { () throws(KMSError) in
            let key = try admit(.name(KeyName(parsing: request.key)), context: request.context, on: lane, call: &call)
            let version = try unwrap(request.version, of: key, to: .protect, call: &call)
            return try seal(request.plaintext, with: version, of: key, on: lane, call: &call)
        }
        close(&call.record, result.failure, in: context)
        return AuditedResult(result, record: call.record, unconfirmed: call.unconfirmed)
    }

    /// Decrypts. Every reason to refuse the ciphertext itself is one and the same error.
    package func decrypt(_ request: DecryptRequest, in context: RequestContext, on lane: CryptoLane) -> AuditedResult<
        DecryptReply
    > {
        var call = begin(.decrypt, in: context)
        let result = Result { () throws(KMSError) in try open(request, on: lane, call: &call) }
        close(&call.record, result.failure, in: context)
        return AuditedResult(result, record: call.record, unconfirmed: call.unconfirmed)
    }

    /// Whether the state that the caller has seen is applied here; if not, the endpoint waits before it asks again.
    package func isCurrent(_ token: ConsistencyToken?) -> Bool {
        guard let token, let status = cluster.publishedStatus(of: GroupID(token.group)) else { return true }
        return status.applied.rawValue >= token.index
    }

    /// Waits until `isCurrent`, at most until the deadline.
    package func waitUntilCurrent(_ context: RequestContext) async throws(KMSError) {
        guard let token = context.token, cluster.publishedStatus(of: GroupID(token.group)) != nil else { return }
        do {
            try await cluster.waitApplied(LogIndex(token.index), of: GroupID(token.group), timeout: context.remaining)
        } catch {
            throw KMSError(.stale, "this node has not caught up with what the caller has seen", cause: error)
        }
    }

    func seal(
        _ plaintext: [UInt8], with version: OpenVersion, of admitted: AdmittedKey, on lane: CryptoLane,
        call: inout KeyCall
    ) throws(KMSError) -> EncryptReply {
        let ciphertext = try mapCryptoErrors {
            try lane.cipher.encrypt(plaintext, key: version.secret, associatedData: associatedData(admitted, version))
        }
        call.record.bytesOut = UInt64(ciphertext.count)
        noteUse(of: version, in: admitted.key, bytes: plaintext.count, call: &call)
        return EncryptReply(ciphertext: ciphertext, version: version.number.rawValue, keyID: admitted.key.id.bytes)
    }

    func open(_ request: DecryptRequest, on lane: CryptoLane, call: inout KeyCall) throws(KMSError) -> DecryptReply {
        call.record.bytesIn = UInt64(request.ciphertext.count)
        guard let header = try? CiphertextHeader(parsing: request.ciphertext),
            let placement = try? PlacementName(header.placement), let id = KeyID(header.keyID)
        else { throw KMSError(CryptoError.ciphertextRejected) }
        let admitted = try admit(
            .ciphertext(placement, id, version: header.version), context: request.context, on: lane, call: &call)
        guard header.version > 0,
            header.version <= admitted.key.versions.count || call.context.confirmation != .confirmed
        else { throw KMSError(CryptoError.ciphertextRejected) }
        let version = try unwrap(
            header.version, of: admitted, to: .process, allowingCompromised: request.allowsCompromised, call: &call)
        let name = admitted.key.name.description
        guard request.expectedKey.isEmpty || request.expectedKey == name else {
            // This key's auditor may have no right to know the other key's name.
            call.record.effect = "the caller expected a ciphertext of another key"
            throw KMSError(CryptoError.ciphertextRejected)
        }
        let plaintext = try mapCryptoErrors {
            try lane.cipher.decrypt(
                request.ciphertext, key: version.secret, associatedData: associatedData(admitted, version))
        }
        call.record.bytesOut = UInt64(plaintext.count)
        noteUse(of: version, in: admitted.key, bytes: plaintext.count, call: &call)
        return DecryptReply(plaintext: plaintext, key: name, version: header.version)
    }

    private func associatedData(_ admitted: AdmittedKey, _ version: OpenVersion) throws(CryptoError) -> AssociatedData {
        try AssociatedData(
            cluster: clusterID, placement: admitted.key.placement.rawValue, tenant: admitted.key.tenant.rawValue,
            keyID: admitted.key.id.bytes, version: version.number.rawValue, context: admitted.context)
    }
}

extension AuditRecord {
    mutating func describe(_ name: KeyName) {
        placement = name.placement.rawValue
        tenant = name.tenant.rawValue
        keyName = name.key
    }
}

extension Result {
    var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}
