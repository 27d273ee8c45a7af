import Audit
import Bytes
import Cluster
import KeyCrypto
import KeyFormats
package import KeyModel
import KeyReplication
package import ServiceCore

/// A key pair with its object id, and with the certificate of its primary version.
package struct KeyPairDescription: Sendable {
    package let key: Key
    /// Empty if the key has none.
    package let objectID: [UInt8]
    /// Nil if the primary version has none.
    package let certificate: KeyCertificate?
    /// With the label that the key has now. Nil below feature level `pairLabels`.
    package let attributes: PairAttributes?
}

/// The version whose certificate a call has changed.
package struct CertifiedVersion: Sendable {
    package let key: KeyName
    package let version: KeyVersionNumber
}

/// Creates and lists key pairs with their object ids, and stores the certificates of their versions.
package struct KeyPairService: Sendable {
    /// With their certificates, this many pairs fit into one reply.
    static let maximumPageSize = 100

    let core: NodeCore

    /// As `KeyService.createKey`. An empty `objectID` stands for none.
    package func create(
        _ name: String, as specification: KeySpecification, tags: [KeyTag], objectID: [UInt8],
        attributes: PairAttributes? = nil, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<KeyPairDescription> {
        guard !specification.algorithm.keyType.isSymmetric else {
            throw KMSError(.invalidRequest, "a key of the algorithm \(specification.algorithm.rawValue) is no key pair")
        }
        try KeyObjectID.check(objectID)
        let written = try await KeyService(core: core).createKey(
            name, algorithm: specification.algorithm, purpose: specification.purpose,
            isExportable: specification.isExportable, isReleasable: specification.isReleasable, tags: tags,
            annotations: [KeyObjectID(Hexadecimal.encode(objectID))], pairAttributes: attributes,
            idempotencyKey: idempotencyKey, in: context)
        var shown = attributes
        if shown?.label.isEmpty == true { shown?.label = Array(written.value.name.key.utf8) }
        let pair = KeyPairDescription(key: written.value, objectID: objectID, certificate: nil, attributes: shown)
        return Written(pair, token: written.token)
    }

    /// A page of the key pairs whose primary version can be used, and where the next page begins.
    package func list(
        prefix: String, after: String?, limit: Int, in context: RequestContext
    ) async throws(KMSError) -> (pairs: [KeyPairDescription], next: String?) {
        try await core.serve(.listKeys, in: context) { call in
            let scope = try KeyListScope(parsing: prefix)
            let runtime = try await core.enter(.placement(scope.placement), reading: .quorumIfAvailable, call: &call)
            try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
            let now = call.time
            let page = try KeyService(core: core).visibleKeys(
                in: scope, at: runtime, after: after, limit: min(max(limit, 1), Self.maximumPageSize), call: &call
            ) { $0.isListedPair(at: now) }
            return (try page.keys.map { try description(of: $0, at: runtime) }, page.next)
        }
    }

    func description(of key: Key, at runtime: PlacementRuntime) throws(KMSError) -> KeyPairDescription {
        let table = ResourceTable(of: runtime, at: core)
        var rows = runtime.view.labels
        var attributes = rows.attributes(of: key)
        attributes.label = rows.label(of: key)
        var certificate: KeyCertificate?
        if let version = key.primaryVersion { certificate = try table.certificate(of: version, in: key) }
        return KeyPairDescription(
            key: key, objectID: try table.objectID(of: key), certificate: certificate,
            attributes: runtime.view.featureLevel >= FeatureLevel.pairLabels ? attributes : nil)
    }

    /// Stores a certificate with the version whose public key it has. Without `attributes` it keeps the label of the
    /// certificate that it replaces.
    package func setCertificate(
        _ der: [UInt8], of text: String, attributes: CertificateAttributes? = nil, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<CertifiedVersion> {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorum, call: &call)
            let version = try await version(of: key, certifiedBy: der, at: runtime)
            try PairAttributes.check(label: attributes?.label)
            call.record.keyVersion = version.number.rawValue
            let name = ResourceID.name(attachedTo: version.number, of: key.id)
            let request = "\(KeyCertificate.kindName)\0\(name)\0\(NoteText.digest(of: der))"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                var certificate = KeyCertificate(der, of: version)
                if runtime.view.featureLevel >= FeatureLevel.pairLabels {
                    let former = try transaction.read(KeyCertificate.self, tenant: key.tenant, name: name)?.value
                    certificate.attributes = attributes ?? CertificateAttributes(label: former?.attributes.label ?? [])
                    // The same bytes are the same object, and that keeps its restriction.
                    if let former, former.der == der, former.attributes.isUnmodifiable {
                        guard attributes ?? former.attributes == former.attributes else {
                            throw KMSError(
                                .invalidRequest,
                                "the certificate of \(key.name) was stored as not modifiable: remove it first")
                        }
                        certificate.attributes = former.attributes
                    }
                }
                try transaction.put(certificate, tenant: key.tenant, name: name)
                transaction.summary = .certificate(of: version.number, isSet: true)
            }
            return Written(CertifiedVersion(key: key.name, version: version.number), token: written.token)
        }
    }

    /// Removes the certificate of a version, nil for the primary one. An empty `sha256` fits any certificate.
    package func removeCertificate(
        of text: String, version: KeyVersionNumber?, sha256: [UInt8], idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<CertifiedVersion> {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorum, call: &call)
            guard sha256.isEmpty || sha256.count == 32 else {
                throw KMSError(.invalidRequest, "the SHA-256 of a certificate has 32 bytes")
            }
            let number = version ?? key.primary
            call.record.keyVersion = number.rawValue
            let name = ResourceID.name(attachedTo: number, of: key.id)
            let request = "remove \(KeyCertificate.kindName)\0\(name)\0\(Hexadecimal.encode(sha256))"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                guard let stored = try transaction.read(KeyCertificate.self, tenant: key.tenant, name: name) else {
                    throw KMSError(
                        reason: .notFound(.resource(kind: KeyCertificate.kindName)),
                        "version \(number) of the key \(key.name) has no certificate")
                }
                guard sha256.isEmpty || Hexadecimal.encode(sha256) == NoteText.digest(of: stored.value.der) else {
                    throw KMSError(.generationConflict, "version \(number) of the key has another certificate by now")
                }
                try transaction.delete(KeyCertificate.self, tenant: key.tenant, name: name)
                transaction.summary = .certificate(of: number, isSet: false)
            }
            return Written(CertifiedVersion(key: key.name, version: number), token: written.token)
        }
    }

    /// Finds the version by its public key. That is no use of the key, so its state does not matter.
    private func version(
        of key: Key, certifiedBy der: [UInt8], at runtime: PlacementRuntime
    ) async throws(KMSError) -> KeyVersion {
        let type = key.algorithm.keyType
        guard !type.isSymmetric else {
            throw KMSError(reason: .wrongPurpose, "a certificate requires a key pair, and \(key.name) is none")
        }
        try key.requireLivingPair()
        let fields = try CertificateFields(checking: der)
        let wanted = try await WorkerPool.operations.run(for: key.name, cost: type.cost(forBytes: 0)) { _ in
            try? KeyType.publicKey(parsing: fields.publicKey, as: type).encoded()
        }
        for version in key.versions.reversed() where wanted != nil && version.wrapped != nil {
            let material = try core.materials.secret(of: version, in: key, at: runtime, now: monotonicNow())
            let own = try await WorkerPool.operations.run(for: key.name, cost: type.cost(forBytes: 0)) { _ in
                try type.privateKey(material).publicKey().encoded()
            }
            if own == wanted { return version }
        }
        throw KMSError(
            .invalidRequest,
            "the certificate has a public key that no version of \(key.name) has: have one issued for the key's own "
                + "public key")
    }
}

extension Key {
    /// Whether the key is a pair whose primary version can be used.
    func isListedPair(at now: Int64) -> Bool {
        !algorithm.keyType.isSymmetric && obstacle(to: .process, version: primary, at: now) == nil
    }

    func requireLivingPair() throws(KMSError) {
        guard !algorithm.keyType.isSymmetric else { throw KMSError(reason: .wrongPurpose, "\(name) is no key pair") }
        guard !isDestroyed else { throw KMSError(reason: .destroyed, "the key \(name) is destroyed") }
    }
}
