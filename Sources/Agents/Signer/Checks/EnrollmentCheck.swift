package import Identity
package import Topology
package import UnaryGRPC

/// Decides whether the federation has anything against a name that the signer's file gives.
///
/// A node needs no answer of the federation, because the first nodes enroll before there is one, and its pin protects
/// its name. Any other name may be an operator's, so it needs a quorum.
package struct EnrollmentCheck: Sendable {
    private let identity: SPIFFEID
    /// The fingerprint of the caller's key.
    private let key: String
    /// The scope of the signer's authority.
    private let scope: AuthorityScope
    /// Whether the caller would give up a valid certificate of another authority.
    package var changesAuthority = false
    /// The last list that a quorum has confirmed.
    package var lastRevoked: Set<String> = []
    /// The operators as the signer's file has them.
    package var statedOperators: [String]?

    package init(_ identity: SPIFFEID, key: String, scope: AuthorityScope) {
        self.identity = identity
        self.key = key
        self.scope = scope
    }

    /// Nil if nothing speaks against it.
    package func refusal(given report: FederationReport) -> GRPCStatus? {
        if let subject = [key, identity.uri].first(where: (report.revoked ?? lastRevoked).contains) {
            return GRPCStatus(.permissionDenied, "\(subject) is revoked")
        }
        guard !report.isRefused else {
            return GRPCStatus(
                .failedPrecondition,
                "the nodes refuse the signer; they must trust its authority, and allow it readCluster")
        }
        if changesAuthority, let distrust = report.distrust { return GRPCStatus(.failedPrecondition, distrust) }
        guard let node = identity.nodeName, let region = identity.nodeRegion else { return callerRefusal(report) }
        if let member = report.members[node], member.region != region {
            return GRPCStatus(.permissionDenied, "the node \(node) is in region \(member.region), not in \(region)")
        }
        if let jurisdictions = report.jurisdictions[region], !scope.coversNode(under: jurisdictions) {
            return GRPCStatus(.permissionDenied, "region \(region) is not under \(scope)")
        }
        return nil
    }

    private func callerRefusal(_ report: FederationReport) -> GRPCStatus? {
        guard report.revoked != nil else { return GRPCStatus(.unavailable, report.lackOfRevocations) }
        let operators = report.operators.union(statedOperators ?? [])
        guard !operators.isEmpty else {
            return GRPCStatus(
                .failedPrecondition,
                "nodes before 0.4 do not tell the signer who the operators are; list them under 'operators' in the "
                    + "signer's file")
        }
        guard !operators.contains(where: mayStandForCaller) else {
            return GRPCStatus(.permissionDenied, "\(identity) is an operator, whose name no enrollment gives")
        }
        return nil
    }

    /// Nodes accept an operator with a wildcard. Here it stands for every name that begins like it.
    private func mayStandForCaller(_ pattern: String) -> Bool {
        guard let star = pattern.firstIndex(of: "*") else { return pattern == identity.uri }
        return identity.uri.hasPrefix(pattern[..<star])
    }
}
