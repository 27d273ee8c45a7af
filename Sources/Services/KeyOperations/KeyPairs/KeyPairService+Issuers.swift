import Audit
import KeyFormats
package import KeyModel
import KeyReplication
package import ServiceCore

/// The certificate of an issuer, and the name by which policies select it.
package struct NamedIssuer: Sendable {
    package let name: KeyName
    package let certificate: IssuerCertificate
}

/// Stores the certificates from which programs build chains. Whoever may list a key of the tenant can read them all.
extension KeyPairService {
    private static let maximumIssuers = 1000

    /// Stores a certificate under a name that no other certificate has.
    package func addIssuer(
        _ issuer: IssuerCertificate, as text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<NamedIssuer?> {
        let request = "add\0\(NoteText.digest(of: issuer.body))"
        return try await writeIssuer(text, request: request, idempotencyKey: idempotencyKey, in: context) {
            name, present, table throws(KMSError) in
            guard present == nil else {
                throw KMSError(.alreadyExists, "there is a certificate \(name) already: choose another name")
            }
            let others = try table.list(IssuerCertificate.self, tenant: name.tenant, limit: Self.maximumIssuers)
            guard others.count < Self.maximumIssuers else {
                throw KMSError(
                    .quotaExceeded,
                    "a tenant has at most \(Self.maximumIssuers) certificates of issuers: remove one first")
            }
            return issuer
        }
    }

    /// Changes the label and the object id. Nil leaves a value as it is.
    package func changeIssuer(
        _ text: String, label: [UInt8]?, objectID: [UInt8]?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<NamedIssuer?> {
        let values = [label, objectID].map { $0.map { NoteText.digest(of: $0) } ?? "-" }
        let request = "change\0\(values.joined(separator: " "))"
        return try await writeIssuer(text, request: request, idempotencyKey: idempotencyKey, in: context) {
            name, present, _ throws(KMSError) in
            guard var issuer = present else { throw Self.noIssuer(name) }
            guard !issuer.attributes.isUnmodifiable else {
                throw KMSError(.invalidRequest, "the certificate \(name) was stored as not modifiable: store it anew")
            }
            issuer.attributes.label = label ?? issuer.attributes.label
            issuer.objectID = objectID ?? issuer.objectID
            return issuer
        }
    }

    /// Removes a certificate.
    package func removeIssuer(
        _ text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<NamedIssuer?> {
        try await writeIssuer(text, request: "remove", idempotencyKey: idempotencyKey, in: context) {
            name, present, _ throws(KMSError) in
            guard present != nil else { throw Self.noIssuer(name) }
            return nil
        }
    }

    /// A page of the certificates of the prefix's tenant, and where the next page begins.
    package func listIssuers(
        prefix: String, after: String?, limit: Int, in context: RequestContext
    ) async throws(KMSError) -> (issuers: [NamedIssuer], next: String?) {
        try await core.serve(.listKeys, in: context) { call in
            let scope = try KeyListScope(parsing: prefix)
            let (runtime, tenant) = try await enterList(of: scope, call: &call)
            let table = ResourceTable(of: runtime, at: core)
            let all = try table.list(IssuerCertificate.self, tenant: tenant, limit: .max).map { stored in
                let name = try KeyName(placement: scope.placement, tenant: tenant, key: stored.id.name)
                return NamedIssuer(name: name, certificate: stored.value)
            }
            try authorizeList(of: all, in: scope, at: runtime, call: &call)
            let last = try after.map { try KeyName(parsing: $0) }
            let rest = all.drop { issuer in last.map { issuer.name <= $0 } ?? false }
            let page = Array(rest.prefix(min(max(limit, 1), Self.maximumPageSize)))
            return (page, page.count < rest.count ? page.last?.name.description : nil)
        }
    }

    private func authorizeList(
        of issuers: [NamedIssuer], in scope: KeyListScope, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) {
        let visibility = core.access.visibility(of: runtime, by: .listKeys, in: call.context)
        let keys = try KeyPage(of: runtime.view, prefix: scope.prefix, after: nil, limit: 1) {
            visibility.shows($0.target)
        }
        let seesIssuer = issuers.contains { visibility.shows(AccessTarget($0.name, tags: [])) }
        if keys.keys.isEmpty, !seesIssuer { try core.authorize(scope.target, call: &call) }
        call.record.decision = .allow
    }

    /// Replaces what is stored under a name by what `decide` returns, and removes it for nil.
    private func writeIssuer(
        _ text: String, request: String, idempotencyKey: [UInt8], in context: RequestContext,
        decide: @Sendable (KeyName, IssuerCertificate?, ResourceTable) throws(KMSError) -> IssuerCertificate?
    ) async throws(KMSError) -> Written<NamedIssuer?> {
        try await core.serve(.tagKey, in: context) { call in
            let name = try KeyName(parsing: text)
            let runtime = try await core.admit(to: .newKey(name, tags: []), reading: .quorum, call: &call)
            try name.checkAssignable()
            try await core.requireFeatureLevel(FeatureLevel.pairLabels, at: runtime, in: context)
            let table = ResourceTable(of: runtime, at: core)
            let request = "\(IssuerCertificate.kindName)\0\(name)\0\(request)"
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                let present = try transaction.read(IssuerCertificate.self, tenant: name.tenant, name: name.key)
                let next = try decide(name, present?.value, table)
                if let next {
                    try next.check()
                    try transaction.put(next, tenant: name.tenant, name: name.key)
                } else {
                    try transaction.delete(IssuerCertificate.self, tenant: name.tenant, name: name.key)
                }
                transaction.summary = .annotation(kind: IssuerCertificate.kindName, isSet: next != nil)
            }
            let stored = try table.read(IssuerCertificate.self, tenant: name.tenant, name: name.key)
            return Written(stored.map { NamedIssuer(name: name, certificate: $0.value) }, token: written.token)
        }
    }

    private static func noIssuer(_ name: KeyName) -> KMSError {
        KMSError(reason: .notFound(.resource(kind: IssuerCertificate.kindName)), "there is no certificate \(name)")
    }
}
