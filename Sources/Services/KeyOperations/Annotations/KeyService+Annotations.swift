import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// A key with what belongs to it outside of its row.
package struct KeyDetails: Sendable {
    package let key: Key
    /// Empty if the key has none.
    package let description: String
    package let policyText: String?
    /// The policy in force, which may be the tenant's default.
    package let rotation: RotationPolicy
    /// Empty unless the key was given one.
    package let objectID: [UInt8]
    /// Empty unless the key is a pair whose label is not its name.
    package let objectLabel: [UInt8]
    /// Those of the newest versions that have one, newest first.
    package let certificates: [(version: KeyVersionNumber, der: [UInt8])]
}

extension KeyService {
    private static let certificatesInDetails = 16

    /// As `describeKey`, with the key's annotations.
    package func details(of text: String, confirmed: Bool, in context: RequestContext) async throws(KMSError)
        -> KeyDetails
    {
        try await core.serve(.describeKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: confirmed ? .quorum : .local, call: &call)
            let table = ResourceTable(of: runtime, at: core)
            let description = try table.read(KeyDescription.self, tenant: key.tenant, name: key.id.description)
            let policy = try table.read(KeyPolicyText.self, tenant: key.tenant, name: key.id.description)
            let isPair = !key.algorithm.keyType.isSymmetric
            var rows = runtime.view.labels
            let label = isPair ? rows.label(of: key) : []
            return KeyDetails(
                key: key, description: description?.value.text ?? "", policyText: policy?.value.text,
                rotation: RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant)),
                objectID: isPair ? try table.objectID(of: key) : [],
                objectLabel: label.elementsEqual(key.name.key.utf8) ? [] : label,
                certificates: isPair ? try table.certificates(of: key, limit: Self.certificatesInDetails) : [])
        }
    }

    /// Replaces an annotation of a key. An empty text removes it.
    package func annotate<Annotation: KeyAnnotation>(
        _ text: String, with annotation: Annotation, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorum, call: &call)
            try annotation.check()
            guard !key.isDestroyed else { throw KMSError(reason: .destroyed, "the key \(key.name) is destroyed") }
            let name = key.id.description
            let request = "\(Annotation.kindName)\0\(name)\0\(annotation.text)"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                if annotation.text.isEmpty {
                    try transaction.delete(Annotation.self, tenant: key.tenant, name: name)
                    transaction.summary = .annotation(kind: Annotation.kindName, isSet: false)
                } else {
                    try transaction.put(annotation, tenant: key.tenant, name: name)
                    transaction.summary = .annotation(kind: Annotation.kindName, isSet: true)
                }
            }
            return Written(key, token: written.token)
        }
    }
}
