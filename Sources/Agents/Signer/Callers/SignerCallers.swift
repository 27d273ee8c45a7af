package import Enrollment
import FoundationEssentials
package import Identity
import SwiftASN1
package import Topology
package import UnaryGRPC
import WebTokens
import X509

/// Who may enroll, and for which names: the content of the file of `--callers`.
package struct SignerCallers: Sendable {
    /// The service accounts of one cluster.
    struct Accounts: Sendable {
        let cluster: String
        let issuer: String
        let audience: String
        let keys: [IssuerKey]
        /// By `NAMESPACE/ACCOUNT`.
        let names: [String: [NameGrant]]
    }

    /// The control-plane machines of one cluster.
    struct Machines: Sendable {
        let cluster: String
        let etcdAuthorities: TrustBundle
        let names: [NameGrant]
    }

    /// Somebody who has proved who it is.
    package struct Caller: Sendable, CustomStringConvertible {
        package let description: String
        let names: [NameGrant]

        /// The entry of the file that gives this caller the name.
        package func grant(of identity: SPIFFEID) throws(GRPCStatus) -> NameGrant {
            guard let grant = names.first(where: { $0.covers(identity) }) else {
                throw GRPCStatus(.permissionDenied, "the signer's file does not give \(identity) to \(self)")
            }
            return grant
        }
    }

    var accounts: [Accounts] = []
    var machines: [Machines] = []
    /// The federation's operators, for nodes that are too old to name them. Nil if the file does not say.
    package internal(set) var operators: [String]?

    /// Every name that somebody can get.
    package var grants: [NameGrant] { accounts.flatMap { $0.names.values.joined() } + machines.flatMap(\.names) }

    /// The account of a token. Only the key that has signed it tells its cluster, because issuers may be equal.
    package func caller(withToken text: String, now: Int64) async throws(GRPCStatus) -> Caller {
        guard text.utf8.count <= EnrollmentCredential.tokenLimit, let token = SignedJWT(text) else {
            throw GRPCStatus(.unauthenticated, "the token is not a signed JWT; use the token of a service account")
        }
        for entry in accounts {
            let claims: JWTClaims
            do throws(JWTRefusal) {
                claims = try await token.verified(by: entry.keys, issuer: entry.issuer, now: now)
            } catch {
                if error == .unknownSigner { continue }
                throw GRPCStatus(.unauthenticated, "the token is refused: \(error)")
            }
            guard claims.isMeant(for: entry.audience) else {
                throw GRPCStatus(.unauthenticated, "the token is not for the audience \(entry.audience)")
            }
            guard let (namespace, name) = claims.serviceAccount else {
                throw GRPCStatus(.unauthenticated, "the token is not that of a service account")
            }
            let account = "\(namespace)/\(name)"
            return Caller(
                description: "the account \(account) of the cluster \(entry.cluster)", names: entry.names[account] ?? []
            )
        }
        throw GRPCStatus(
            .unauthenticated, "no key in the signer's file has signed the token; add the cluster's present keys there")
    }

    /// The machine that has signed a request for a name.
    ///
    /// - Parameter federation: the authorities of the federation, whose certificates are those of no machine.
    package func caller(
        withProof proof: MachineProof, of request: String, for identity: SPIFFEID, beside federation: TrustBundle
    ) async throws(GRPCStatus) -> Caller {
        guard let certificate = proof.signer(of: request, for: identity) else {
            throw GRPCStatus(.unauthenticated, "the key of the machine's certificate has not signed this request")
        }
        // Both would pass below if the file named the wrong authority, or if one authority signed for everybody.
        guard !Self.isOfKubelet(certificate), federation.issuer(of: certificate) == nil else {
            throw GRPCStatus(
                .unauthenticated,
                "a certificate of a kubelet or of the federation proves no control-plane machine; use a client "
                    + "certificate of etcd")
        }
        for entry in machines where entry.etcdAuthorities.issuer(of: certificate) != nil {
            guard await entry.etcdAuthorities.authority(ofClient: proof.certificate, through: []) != nil else {
                let problem = CertificateSummary(certificate).problem() ?? "it is not a valid client certificate"
                throw GRPCStatus(.unauthenticated, "the machine's certificate is refused: \(problem)")
            }
            return Caller(description: "a machine of the cluster \(entry.cluster)", names: entry.names)
        }
        throw GRPCStatus(
            .unauthenticated, "no etcdAuthority in the signer's file has issued the machine's certificate")
    }

    private static func isOfKubelet(_ certificate: Certificate) -> Bool {
        let names = certificate.subject.flatMap { $0 }.compactMap { String($0.value) }
        return names.contains { $0 == "system:nodes" || $0.hasPrefix("system:node:") }
    }
}
