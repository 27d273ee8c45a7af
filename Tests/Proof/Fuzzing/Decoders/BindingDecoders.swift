import Authority
import Identity
import KeyModel
import SwiftASN1

/// The stored bindings of KMIP callers, and the certificates whose keys are pinned.
enum BindingDecoders {
    static let all = [body, certificate]

    private static let body = FuzzedDecoder(
        "kmip-binding-body", from: "a table", isCanonical: true,
        seeds: {
            let tenant = try TenantName("acme")
            let key = "sha256:" + String(repeating: "0f", count: 32)
            let issuer = "spiffe://d/operator/ann"
            return [
                try KMIPBinding(
                    tenant: tenant, subject: key, isReleasable: true, jurisdictions: ["EU", "DE"], issuer: issuer),
                try KMIPBinding(
                    tenant: tenant, subject: "spiffe://d/bao", isReleasable: false, jurisdictions: [], issuer: issuer),
            ].map(\.body)
        }, decode: { KMIPBinding(body: $0) }, encode: { $0.body })

    private static let certificate = FuzzedDecoder(
        "pinned-certificate", from: "a file", hasFixedSeeds: false,
        seeds: {
            let text = try CertificateAuthority.create(trustDomain: "d").bundle.pem()
            return [Array(text.utf8)] + (try CertificateFile.documents(in: text)).map(\.derBytes)
        }, examine: { (try? PinnedKey(bytes: $0, path: "client.pem")) == nil ? .refused : .accepted })
}
