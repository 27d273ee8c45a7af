import Authority
import Identity
import Topology
import UnaryGRPC
import X509

/// Decides whether a certificate may be renewed. Without an answer of the federation it may not.
struct RenewalCheck {
    let former: Certificate
    let authority: CertificateAuthority

    /// Nil if nothing speaks against it.
    func refusal(given report: FederationReport) -> GRPCStatus? {
        let summary = CertificateSummary(former)
        if report.silence == nil, let problem = summary.identity.flatMap({ membershipProblem(of: $0, in: report) }) {
            return GRPCStatus(.permissionDenied, problem)
        }
        guard let revoked = report.revoked else { return GRPCStatus(.unavailable, report.lackOfRevocations) }
        if let subject = [summary.key, summary.identity?.uri].compactMap({ $0 }).first(where: revoked.contains) {
            return GRPCStatus(.permissionDenied, "\(subject) is revoked")
        }
        if let distrust = report.distrust, authority.bundle.issuer(of: former) != authority.bundle.anchors.first {
            return GRPCStatus(.failedPrecondition, distrust)
        }
        return nil
    }

    private func membershipProblem(of identity: SPIFFEID, in report: FederationReport) -> String? {
        guard let name = identity.nodeName, let region = identity.nodeRegion else { return nil }
        guard report.members[name]?.region == region else { return "\(identity) is not a node of the federation" }
        return authority.scope.coversNode(under: report.jurisdictions[region] ?? [])
            ? nil : "region \(region) is not under \(authority.scope)"
    }
}
