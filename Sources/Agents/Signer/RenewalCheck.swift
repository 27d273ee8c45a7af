import Authority
import ClientAPI
import Identity
import Topology
import Transport
import UnaryGRPC
import X509

/// Asks the federation whether a certificate may be renewed. Without an answer it may not.
struct RenewalCheck {
    let former: Certificate
    let authority: CertificateAuthority
    let client: FailoverClient

    private typealias Answer = (node: String, revoked: Result<[String], ClientError>)

    /// Nil if nothing speaks against it.
    func refusal() async -> GRPCStatus? {
        let summary = CertificateSummary(former)
        let federation: Claviger_V1_DescribeFederationResponse
        do {
            federation = try await client.describeFederation()
        } catch {
            return GRPCStatus(.unavailable, "the signer cannot get the revocation list from any node: \(error.message)")
        }
        if let problem = summary.identity.flatMap({ membershipProblem(of: $0, in: federation) }) {
            return GRPCStatus(.permissionDenied, problem)
        }
        let answers = await ask(federation.nodes.map(\.name))
        let lists = answers.compactMap { try? $0.revoked.get() }
        guard !lists.isEmpty else {
            return GRPCStatus(.unavailable, "the signer cannot get the revocation list from a quorum of nodes")
        }
        if let subject = lists.joined().first(where: { $0 == summary.key || $0 == summary.identity?.uri }) {
            return GRPCStatus(.permissionDenied, "\(subject) is revoked")
        }
        let distrusting = answers.filter(Self.refusesSigner).map(\.node).sorted()
        guard distrusting.isEmpty || authority.bundle.issuer(of: former) == authority.bundle.anchors.first else {
            return GRPCStatus(
                .failedPrecondition,
                "the signer's authority is not trusted yet by \(distrusting.joined(separator: ", "))")
        }
        return nil
    }

    private func membershipProblem(
        of identity: SPIFFEID, in federation: Claviger_V1_DescribeFederationResponse
    ) -> String? {
        guard let region = identity.nodeRegion else { return nil }
        guard federation.nodes.contains(where: { $0.name == identity.nodeName && $0.region == region }) else {
            return "\(identity) is not a node of the federation"
        }
        let jurisdictions = federation.regions.first { $0.name == region }?.jurisdictions ?? []
        return authority.scope.coversNode(under: jurisdictions)
            ? nil : "region \(region) is not under \(authority.scope)"
    }

    /// All are asked: a revoked node would not tell on itself.
    private func ask(_ nodes: [String]) async -> [Answer] {
        await withTaskGroup(of: Answer.self) { [client] group in
            for node in nodes {
                group.addTask {
                    do throws(ClientError) {
                        let revoked = try await client.revocations(node: node).entries.map(\.subject)
                        return (node, .success(revoked))
                    } catch {
                        // While a program without the list takes part, there is none.
                        return (node, error.code == .unsupported ? .success([]) : .failure(error))
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }

    private static func refusesSigner(_ answer: Answer) -> Bool {
        guard case .failure(let error) = answer.revoked else { return false }
        return error.failures.contains { if case .ownCertificateRefused = $0.cause { true } else { false } }
    }
}
