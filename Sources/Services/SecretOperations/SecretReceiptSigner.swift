import Audit
import Bytes
package import Compliance
package import KeyCrypto
package import KeyModel
package import ServiceCore

/// Makes signed documents of the receipts of secrets.
package struct SecretReceiptSigner: Sendable {
    private let service: SecretService
    private let signingKey: HybridSigningKey
    private let clusterName: String

    /// `signingKey` is the one that signs this node's reports.
    package init(service: SecretService, signingKey: HybridSigningKey, clusterName: String) {
        self.service = service
        self.signingKey = signingKey
        self.clusterName = clusterName
    }

    /// The latest receipt of the secret, or of this version unless it is zero.
    package func signedReceipt(
        for name: SecretName, version: UInt64, as format: ReportFormat, in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        let core = service.core
        return try await core.serve(.describeSecret, in: context) { call in
            guard let receipt = try await service.receipts(for: name, version: version, call: &call).last else {
                let subject = version == 0 ? "\(name)" : "version \(version) of \(name)"
                throw KMSError(
                    reason: .notDestroyed, "there is no receipt for \(subject): only a destruction leaves one")
            }
            let report = receipt.report(
                cluster: Hexadecimal.encode(core.clusterID), clusterName: clusterName, holder: core.node,
                requester: context.principal, now: core.wallClock())
            var bytes = try report.document(as: format)
            let digest = try ReportSignature.sign(&bytes, with: signingKey)
            call.record.effect = .read(.signedReceipt(digest: digest))
            call.record.bytesOut = UInt64(bytes.count)
            return bytes
        }
    }
}
