import Audit
import Bytes
import Cluster
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a caller changes of a key pair, and what it expects of the pair. Nil and empty values expect nothing.
package struct PairChange: Sendable {
    package var edit = PairEdit()
    /// The label of the primary version's certificate.
    package var certificateLabel: [UInt8]?
    package var expectedKeyID: [UInt8] = []
    /// The creation date of the primary version.
    package var expectedVersionCreated: Int64?
    package var expectedCertificateDigest: [UInt8] = []

    package init() {}

    /// What the idempotency key stands for.
    fileprivate var request: String {
        let values = [
            edit.label, edit.subject, edit.objectID, certificateLabel, edit.showsPublicKey.map { [$0 ? 1 : 0] },
        ]
        return values.map { $0.map { NoteText.digest(of: $0) } ?? "-" }.joined(separator: " ")
    }

    fileprivate func checkExpectations(of key: Key) throws(KMSError) {
        let created = key.primaryVersion?.createdAt
        guard expectedKeyID.isEmpty || expectedKeyID == key.id.bytes, expectedVersionCreated ?? created == created
        else { throw KMSError(.generationConflict, "\(key.name) has another primary version by now: read it again") }
    }
}

/// Finds key pairs by their labels, and changes their attributes.
extension KeyPairService {
    /// The usable pair with this label, if the caller may list it. `tenant` is written as `eu/acme`.
    package func find(
        labelled label: [UInt8], in tenant: String, context: RequestContext
    ) async throws(KMSError) -> KeyPairDescription? {
        try await core.serve(.listKeys, in: context) { call in
            let scope = try KeyListScope(parsing: tenant)
            let (runtime, name) = try await enterList(of: scope, call: &call)
            guard label.count <= PairAttributes.maximumShownLabelBytes else {
                throw KMSError(.invalidRequest, "a label has at most \(PairAttributes.maximumLabelBytes) bytes")
            }
            var rows = runtime.view.labels
            let visibility = core.access.visibility(of: runtime, by: .listKeys, in: context)
            guard let key = rows.key(labelled: PairLabel(label, of: name), in: scope.placement),
                key.isListedPair(at: call.time), rows.label(of: key) == label,
                visibility.shows(AccessTarget(key))
            else {
                try core.authorize(scope.target, call: &call)
                return nil
            }
            call.record.decision = .allow
            return try description(of: key, at: runtime)
        }
    }

    /// Makes all of the changes or none, and returns the pair as it is then.
    package func change(
        _ change: PairChange, of text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<KeyPairDescription> {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorum, call: &call)
            try authorize(label: change.edit.label ?? [], of: key.name, tags: key.tags, call: &call)
            try await core.requireFeatureLevel(FeatureLevel.pairLabels, at: runtime, in: context)
            try key.requireLivingPair()
            try KeyObjectID.check(change.edit.objectID ?? [])
            try PairAttributes.check(label: change.certificateLabel)
            let request = "change pair\0\(key.id)\0\(change.request)"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                try Self.decide(change, of: key, in: &transaction)
            }
            return Written(try description(of: key, at: runtime), token: written.token)
        }
    }

    private static func decide(_ change: PairChange, of key: Key, in transaction: inout ResourceTransaction)
        throws(KMSError)
    {
        let id = PairAttributes.id(of: key)
        let former = transaction.resource(id)?.body ?? PairAttributes().body
        try change.checkExpectations(of: key)
        var rows = transaction.runtime.view.labels
        let body = try change.edit.applied(to: key, in: &rows).body
        if body != former { transaction.set(id, toBody: body) }
        if let objectID = change.edit.objectID {
            try transaction.put(KeyObjectID(Hexadecimal.encode(objectID)), tenant: key.tenant, name: key.id.description)
        }
        try changeCertificate(by: change, of: key, in: &transaction)
        transaction.summary = .annotation(kind: "pair-attributes", isSet: true)
    }

    /// A certificate has the id of its key, so one that is not modifiable also keeps that id as it is.
    private static func changeCertificate(by change: PairChange, of key: Key, in transaction: inout ResourceTransaction)
        throws(KMSError)
    {
        let name = ResourceID.name(attachedTo: key.primary, of: key.id)
        let stored = try transaction.read(KeyCertificate.self, tenant: key.tenant, name: name)?.value
        let expected = Hexadecimal.encode(change.expectedCertificateDigest)
        guard var certificate = stored, certificate.versionCreatedAt == key.primaryVersion?.createdAt,
            expected.isEmpty || expected == NoteText.digest(of: certificate.der)
        else {
            guard change.certificateLabel != nil || !expected.isEmpty else { return }
            throw KMSError(.generationConflict, "\(key.name) does not have that certificate any more: read it again")
        }
        guard change.certificateLabel != nil || change.edit.objectID != nil else { return }
        guard !certificate.attributes.isUnmodifiable else {
            throw KMSError(
                .invalidRequest, "the certificate of \(key.name) was stored as not modifiable: remove it first")
        }
        guard let label = change.certificateLabel else { return }
        certificate.attributes.label = label
        try transaction.put(certificate, tenant: key.tenant, name: name)
    }

    /// The row that comes with a new pair; none if it would say nothing.
    func attachments(
        for attributes: PairAttributes, of name: KeyName, tags: [KeyTag], at runtime: PlacementRuntime, call: inout Call
    ) async throws(KMSError) -> [KeyAttachment] {
        try authorize(label: attributes.label, of: name, tags: tags, call: &call)
        try await core.requireFeatureLevel(FeatureLevel.pairLabels, at: runtime, in: call.context)
        try PairAttributes.check(label: attributes.label, subject: attributes.subject)
        return attributes == PairAttributes() ? [] : [KeyAttachment(kind: .pairAttributes, body: attributes.body)]
    }

    /// A label can draw the programs of a key with that name, and its refusal would tell that such a key exists. So the
    /// caller needs the right on that name too.
    private func authorize(label: [UInt8], of key: KeyName, tags: [KeyTag], call: inout Call) throws(KMSError) {
        guard let name = PairLabel(label, of: key.tenant).keyName(in: key.placement), name != key else { return }
        try core.authorizeAlso(AccessTarget(name, tags: tags), call: &call)
    }

    /// Makes the checks of a list within one tenant, all but that of the caller's rights.
    func enterList(
        of scope: KeyListScope, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, tenant: TenantName) {
        let runtime = try await core.enter(.placement(scope.placement), reading: .quorumIfAvailable, call: &call)
        guard let tenant = scope.tenant else {
            throw KMSError(.invalidRequest, "this list requires one tenant, such as eu/acme")
        }
        try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        try core.requireJurisdiction(in: runtime.name, call: &call)
        return (runtime, tenant)
    }
}
