import Audit
import Bytes
package import Compliance
package import KeyCrypto
package import KeyModel
package import ServiceCore

/// Writes and signs the reports on drills. The node lays the document out itself and names the caller in it, so that
/// nobody gets a signature on a text of their own.
package struct DrillReportSigner: Sendable {
    /// Of a document. It fits one reply.
    private static let limit = 3 << 20

    private let core: NodeCore
    private let signingKey: HybridSigningKey
    private let clusterName: String

    package init(core: NodeCore, signingKey: HybridSigningKey, clusterName: String) {
        self.core = core
        self.signingKey = signingKey
        self.clusterName = clusterName
    }

    /// The signed document, which the public keys of the placement's holders verify. `record` is asked for only after
    /// the caller is admitted.
    package func document(
        as format: ReportFormat, signedIn placement: String, in context: RequestContext,
        of record: () throws(KMSError) -> DrillRecord
    ) async throws(KMSError) -> [UInt8] {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            var attestation = DrillRecord.Attestation()
            attestation.placement = try core.runtime(of: PlacementName(placement)).name.rawValue
            attestation.cluster = "\(clusterName) (\(Hexadecimal.encode(core.clusterID)))"
            attestation.node = core.node
            attestation.requester = context.principal
            attestation.now = core.wallClock()
            let record = try record()
            guard var bytes = try? record.report(attestation).document(as: format, limit: Self.limit) else {
                throw KMSError(.quotaExceeded, "the report on the drill has more than \(Self.limit) bytes")
            }
            let digest = try ReportSignature.sign(&bytes, with: signingKey)
            call.record.effect = .node(.drillReported(passed: record.isGood, digest: digest))
            return bytes
        }
    }
}
