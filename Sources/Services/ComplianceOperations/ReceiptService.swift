import Audit
import Bytes
package import Compliance
package import KeyCrypto
package import KeyModel
package import KeyOperations
package import ServiceCore

/// Writes destruction receipts as documents, and signs them with the keys that sign reports.
package struct ReceiptService: Sendable {
    private let core: NodeCore
    private let lifecycle: LifecycleService
    private let signingKey: HybridSigningKey
    private let clusterName: String

    package init(core: NodeCore, lifecycle: LifecycleService, signingKey: HybridSigningKey, clusterName: String) {
        self.core = core
        self.lifecycle = lifecycle
        self.signingKey = signingKey
        self.clusterName = clusterName
    }

    /// The signed receipt of a version, as a quorum confirms it. Nil stands for the primary version.
    package func document(
        for name: String, version: KeyVersionNumber?, as format: ReportFormat, in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        try await core.serve(.describeKey, in: context) { call in
            let receipt = try await lifecycle.receipt(for: name, version: version, call: &call)
            let report = receipt.report(
                cluster: Hexadecimal.encode(self.core.clusterID), clusterName: self.clusterName,
                holder: self.core.node, requester: context.principal, now: self.core.wallClock())
            var bytes = try report.document(as: format)
            let digest = try ReportSignature.sign(&bytes, with: self.signingKey)
            call.record.keyVersion = receipt.version.number.rawValue
            call.record.effect = .read(.signedReceipt(digest: digest))
            call.record.bytesOut = UInt64(bytes.count)
            return bytes
        }
    }
}
