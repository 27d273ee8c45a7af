import Authority
import Enrollment
import Files
import FoundationEssentials
import Identity
import Topology
import UnaryGRPC
import X509

/// Gives pods and machines the certificates that the signer's file allows them.
struct Enroller: Sendable {
    /// What a caller gets.
    struct Outcome {
        let identity: SPIFFEID
        let caller: SignerCallers.Caller
        /// Nil if the caller's own certificate needs no renewal.
        let certificate: Certificate?
    }

    let callers: FollowedFiles<SignerCallers>
    let memory: FederationMemory
    let days: Int

    func enroll(_ request: Claviger_V1_EnrollRequest, at state: ServedAuthority.State) async throws -> Outcome {
        let authority = state.authority
        let file = callers.value
        guard let identity = try? SPIFFEID(request.identity) else {
            throw GRPCStatus(.invalidArgument, "the requested name is not a SPIFFE ID")
        }
        let caller = try await Self.caller(of: request, for: identity, in: file, at: authority)
        let hostNames = try caller.grant(of: identity).hostNames
        let publicKey = try Self.publicKey(in: request, for: identity, at: authority)
        let key = KeyFingerprint.of(publicKey)
        let held = HeldCertificate(pem: request.certificate, of: identity, key: key, at: authority)
        if held?.isCurrent(with: hostNames) == true, try await isUndisputed(identity, key: key) {
            return Outcome(identity: identity, caller: caller, certificate: nil)
        }

        let report = try await memory.refresh(as: state, pinning: identity.nodeName != nil)
        var check = EnrollmentCheck(identity, key: key, scope: authority.scope)
        check.changesAuthority = held?.isValidUnderOtherAuthority ?? false
        check.lastRevoked = memory.revoked
        check.statedOperators = file.operators
        if let refusal = check.refusal(given: report) { throw refusal }
        let certificate = try authority.sign(publicKey, as: identity, hostNames: hostNames, days: days)
        if let node = identity.nodeName { try await claim(node, for: key, isCertified: held != nil) }
        return Outcome(identity: identity, caller: caller, certificate: certificate)
    }

    private static func caller(
        of request: Claviger_V1_EnrollRequest, for identity: SPIFFEID, in file: SignerCallers,
        at authority: CertificateAuthority
    ) async throws(GRPCStatus) -> SignerCallers.Caller {
        switch request.proof {
        case .token(let token)?:
            return try await file.caller(withToken: token, now: Int64(Date().timeIntervalSince1970 * 1000))
        case .machine(let machine)?:
            let proof = MachineProof(certificate: Array(machine.certificate), signature: Array(machine.signature))
            return try await file.caller(
                withProof: proof, of: request.certificateRequest, for: identity, beside: authority.bundle)
        case nil:
            throw GRPCStatus(.unauthenticated, "a token or the proof of a machine is required")
        }
    }

    private static func publicKey(
        in request: Claviger_V1_EnrollRequest, for identity: SPIFFEID, at authority: CertificateAuthority
    ) throws(GRPCStatus) -> Certificate.PublicKey {
        do throws(LocatedError) {
            try authority.checkMayIssue(identity)
        } catch {
            throw GRPCStatus(.permissionDenied, "\(error)")
        }
        do throws(LocatedError) {
            return try CertificateRequest(pem: request.certificateRequest, for: identity, source: "").publicKey
        } catch {
            throw GRPCStatus(.invalidArgument, "\(error)")
        }
    }

    /// Whether the signer knows nothing against the key, without asking a node. Sidecars call every minute.
    private func isUndisputed(_ identity: SPIFFEID, key: String) async throws -> Bool {
        guard memory.revoked.isDisjoint(with: [key, identity.uri]) else { return false }
        guard let node = identity.nodeName else { return true }
        return try await onThread { try memory.pins.pin(of: node) } == .key(key)
    }

    private func claim(_ node: String, for key: String, isCertified: Bool) async throws {
        let obstacle = try await onThread { try memory.pins.claim(node, for: key, isCertified: isCertified) }
        guard let obstacle else { return }
        let owner = if case .key(let pinned) = obstacle { "the key \(pinned)" } else { "the key with which it has run" }
        throw GRPCStatus(
            .alreadyExists,
            "the name of the node \(node) belongs to \(owner); if that key is lost, run 'claviger ca unpin \(node) "
                + "--state \(memory.directory)' at the signer")
    }
}

/// A certificate that a caller has for the name and the key of its request, and that the signer could have renewed.
private struct HeldCertificate {
    private let summary: CertificateSummary
    private let issuer: TrustBundle.Anchor
    private let isOfSigner: Bool

    /// Nil for any other certificate. It may have expired.
    init?(pem: String, of identity: SPIFFEID, key: String, at authority: CertificateAuthority) {
        guard let leaf = try? CertificateFile.all(pem, path: "").first, let issuer = authority.bundle.issuer(of: leaf),
            issuer.scope == authority.scope || issuer.scope == .federation
        else { return nil }
        summary = CertificateSummary(leaf)
        self.issuer = issuer
        isOfSigner = issuer.key == authority.bundle.anchors[0].key
        guard summary.identity == identity, summary.key == key else { return nil }
    }

    var isValidUnderOtherAuthority: Bool { !isOfSigner && summary.problem() == nil }

    /// Whether a new certificate would be no better. One that ends with its authority cannot be made longer.
    func isCurrent(with hostNames: HostNames) -> Bool {
        let wanted = hostNames.keepingCommonName(summary.identity?.nodeName)
        let isDue = summary.isDue() && summary.notAfter < issuer.ends
        return isOfSigner && summary.problem() == nil && !isDue && Set(summary.hostNames.all) == Set(wanted.all)
    }
}
