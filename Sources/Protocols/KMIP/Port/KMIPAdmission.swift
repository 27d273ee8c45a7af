import AccessOperations
import Identity
import KeyModel
import KeyReplication
import ServiceCore
import Serving
import Synchronization
import Transport

/// Decides whether a node may take the connections of a placement, and who their callers are.
final class KMIPAdmission: Sendable {
    /// What a caller was admitted by. `check` says whether it still counts.
    struct Pass: Sendable {
        let caller: KMIPCaller
        fileprivate let binding: StoredBinding
        fileprivate let term: CertificateTerm
        /// What a revocation may name: the key, and the name that the certificate claims.
        fileprivate let names: [String]
        /// Nil for a pinned key.
        fileprivate let vouched: CertificateAdmission.Subject?
    }

    private static let maximumRememberedPaths = 1024

    private let core: NodeCore
    private let runner: CallRunner
    private let bindings: BindingService
    private let certificates: CertificateAdmission
    private let quorumReads: SharedQuorumReads
    /// The intermediates of admitted certificates by their key, because a resumed TLS session shows only the leaf.
    private let paths = Mutex<[String: [[UInt8]]]>([:])

    init(core: NodeCore, runner: CallRunner, certificates: CertificateAdmission, trustDomain: String) {
        self.core = core
        self.runner = runner
        self.certificates = certificates
        bindings = BindingService(core: core, trustDomain: trustDomain)
        quorumReads = SharedQuorumReads(core: core)
    }

    /// Throws unless this node may be sent the placement's plaintext now. A holder whose rows are old passes: its
    /// callers get an error for each call that needs fresh ones.
    func runtime(of placement: PlacementName) throws(KMSError) -> PlacementRuntime {
        if let refusal = runner.refusalOfAllCalls { throw refusal }
        if let problem = certificates.ownProblem { throw KMSError(.stale, problem) }
        let runtime = try core.runtime(of: placement)
        try core.requirePlaintextRegion(of: runtime)
        return runtime
    }

    /// Finds the binding of a certificate. A pinned key comes before a name.
    func admit(_ certificate: PresentedCertificate, to placement: PlacementName) async throws(KMIPRefusal) -> Pass {
        let key = KeyFingerprint.of(der: certificate.publicKey)
        var pass = try await find(certificate, key: key, in: placement)
        // Another holder may just have made the binding, or have replaced one that is refused here.
        if (try? pass.map(check)) == nil {
            let runtime = try serving { () throws(KMSError) in try self.runtime(of: placement) }
            let isConfirmed = await quorumReads.confirm(runtime)
            pass = try await find(certificate, key: key, in: placement)
            if pass == nil { try requireCertainty(isConfirmed: isConfirmed, at: runtime) }
        }
        guard let pass else {
            // A name without the word of an authority must not tell whether it is bound.
            let name = certificate.uri == nil ? "" : ", nor for its SPIFFE ID from an authority that this node trusts"
            throw .unauthenticated(
                "placement \(placement) has no binding for the key \(key) of this certificate\(name): see `claviger "
                    + "kmip bind`")
        }
        try check(pass)
        return pass
    }

    /// Throws unless the caller would still be admitted under the same binding. It reads only memory.
    func check(_ pass: Pass) throws(KMIPRefusal) {
        let runtime = try serving { () throws(KMSError) in try self.runtime(of: pass.caller.placement) }
        guard bindings.isCurrent(pass.binding, at: runtime) else {
            throw .unauthenticated("the binding \(pass.binding.name) has been removed or replaced")
        }
        let problem =
            Self.problem(with: pass.term) ?? bindings.status(of: pass.binding, at: runtime).problem
            ?? pass.names.first { core.access.isRevoked($0, at: runtime) }.map { "\($0) is revoked" }
            ?? pass.vouched.flatMap(certificates.problem(with:))
        if let problem { throw .unauthenticated(problem) }
    }

    // MARK: Steps

    private func find(
        _ certificate: PresentedCertificate, key: String, in placement: PlacementName
    ) async throws(KMIPRefusal) -> Pass? {
        let runtime = try serving { () throws(KMSError) in try self.runtime(of: placement) }
        var binding = try serving { () throws(KMSError) in try bindings.binding(of: key, at: runtime) }
        var vouched: CertificateAdmission.Subject?
        // A URI can be any text, even the fingerprint of somebody else's key.
        if binding == nil, let uri = certificate.uri, uri.hasPrefix("spiffe://") {
            binding = try serving { () throws(KMSError) in try bindings.binding(of: uri, at: runtime) }
            guard binding != nil else { return nil }
            vouched = await verify(certificate, key: key)
            guard vouched != nil else { return nil }
        }
        guard let binding else { return nil }
        let caller = KMIPCaller(
            placement: placement, tenant: binding.value.tenant, binding: binding.name,
            principal: bindings.status(of: binding, at: runtime).principal, isReleasable: binding.value.isReleasable,
            protectsPrivateKeys: binding.value.protectsPrivateKeys, authorityJurisdiction: vouched?.jurisdiction)
        let names = [key, certificate.uri].compactMap { $0 }
        return Pass(caller: caller, binding: binding, term: certificate.term, names: names, vouched: vouched)
    }

    private func verify(_ certificate: PresentedCertificate, key: String) async -> CertificateAdmission.Subject? {
        let sent = certificate.intermediates
        let intermediates = sent.isEmpty ? paths.withLock { $0[key] } ?? [] : sent
        let subject = await certificates.verify(certificate, through: intermediates)
        guard subject != nil, !sent.isEmpty else { return subject }
        paths.withLock { paths in
            if paths[key] == nil, paths.count >= Self.maximumRememberedPaths { _ = paths.popFirst() }
            paths[key] = sent
        }
        return subject
    }

    /// A client that hears that it is not bound may give up, where another holder would have served it.
    private func requireCertainty(isConfirmed: Bool, at runtime: PlacementRuntime) throws(KMIPRefusal) {
        if let refusal = runtime.view.placement?.restoreRefusal { throw .unavailable(KMSError(refusal)) }
        guard isConfirmed else {
            throw .unavailable(
                KMSError(.noLeader, "this node knows no binding for this certificate, and cannot reach a quorum"))
        }
    }

    private func serving<Value>(_ read: () throws(KMSError) -> Value) throws(KMIPRefusal) -> Value {
        do { return try read() } catch { throw .unavailable(error) }
    }

    private static func problem(with term: CertificateTerm) -> String? {
        let now = CertificateTerm.now
        if now >= term.ends { return "the client's certificate expired on \(CertificateTerm.text(term.ends))" }
        guard now < term.begins else { return nil }
        return "the client's certificate is not valid before \(CertificateTerm.text(term.begins))"
    }
}
