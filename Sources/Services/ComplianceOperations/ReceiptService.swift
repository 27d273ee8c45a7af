import Audit
import Bytes
package import Compliance
package import KeyCrypto
package import KeyModel

/// Writes destruction receipts as documents, and signs them with the keys that sign reports.
package struct ReceiptService: Sendable {
    private let service: KeyService
    private let signingKey: HybridSigningKey
    private let clusterName: String

    package init(service: KeyService, signingKey: HybridSigningKey, clusterName: String) {
        self.service = service
        self.signingKey = signingKey
        self.clusterName = clusterName
    }

    /// The signed receipt of a version, as a quorum confirms it. Nil stands for the primary version.
    package func document(
        for name: String, version: KeyVersionNumber?, as format: ReportFormat, in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        try await service.audited(.describeKey, in: context) { record in
            let receipt = try await self.service.receipt(for: name, version: version, in: context, record: &record)
            let report = receipt.report(
                cluster: Hexadecimal.encode(self.service.clusterID), clusterName: self.clusterName,
                holder: self.service.node, requester: context.principal, now: self.service.wallClock())
            var bytes = try report.document(as: format)
            let digest = try ReportSignature.sign(&bytes, with: self.signingKey)
            record.keyVersion = receipt.version.number.rawValue
            record.effect = "signed receipt, SHA-256 \(Hexadecimal.encode(digest))"
            record.bytesOut = UInt64(bytes.count)
            return bytes
        }
    }
}
