package import Files
package import Identity
package import KeyModel
import Synchronization
import Topology
package import Transport

/// Which certificates a node accepts of those that TLS verifies: none that is revoked, and a node's only from an
/// authority of its region. It knows the open connections, and ends those that would no longer be admitted.
package final class CertificateAdmission: Sendable {
    /// What is known of a certificate.
    package struct Subject: Sendable {
        let uri: String
        let key: String
        let issuer: TrustBundle.Anchor?
        let scope: AuthorityScope
        /// The key of the authority at the end of its path, where that was not left to TLS.
        var anchor: String?
        /// The keys of a partner's authorities that have vouched for it.
        var foreignAuthorities: [String] = []

        /// The jurisdiction that its authority is confined to, if any.
        package var jurisdiction: String? { scope.jurisdiction }
    }

    /// What the directory says of certificates.
    private struct Rules: Equatable {
        var revocations: [Revocation] = []
        var regions: [Region] = []

        func refusal(of subject: Subject) -> AdmissionRefusal? {
            if revocations.contains(where: { $0.subject == subject.key || $0.subject == subject.uri }) {
                return AdmissionRefusal("the certificate of \(subject.uri) is revoked", isFinal: true)
            }
            if subject.foreignAuthorities.contains(where: revocations.lists) {
                return AdmissionRefusal("the authority of \(subject.uri) is revoked", isFinal: true)
            }
            let problem = subject.scope.problem(vouchingFor: subject.uri) { name in
                regions.first { $0.name == name }?.jurisdictions
            }
            return problem.map { AdmissionRefusal($0, isFinal: false) }
        }
    }

    private struct Own {
        let subject: Subject
        let bundle: TrustBundle
        let certificate: String

        init(_ material: IdentityMaterial) throws(LocatedError) {
            let leaf = try material.leaf()
            let summary = CertificateSummary(leaf)
            bundle = try material.bundle()
            certificate = try CertificateFile.pem([leaf])
            let issuer = bundle.issuer(of: leaf)
            subject = Subject(
                uri: summary.identity?.uri ?? "", key: summary.key, issuer: issuer, scope: bundle.scope(behind: issuer))
        }
    }

    private struct Open {
        let subject: Subject
        let connection: SecuredConnection
        let isPeer: Bool
    }

    private struct State {
        var own: Own
        /// Whether an authority was confined at any time: a handshake may end after its authority has gone.
        var hasSeenScopes = false
        /// What all open connections were judged by.
        var rules = Rules()
        var open: [UInt64: Open] = [:]
        var nextNumber: UInt64 = 0

        func refusal(of open: Open) -> AdmissionRefusal? {
            if let refusal = rules.refusal(of: open.subject) { return refusal }
            // A node that its peers refuse learns of no change. It still listens to them, for they may take it back.
            guard !open.isPeer, let own = rules.refusal(of: own.subject) else { return nil }
            return AdmissionRefusal(own.reason, isFinal: false)
        }
    }

    private struct Port: ConnectionAdmission {
        let admission: CertificateAdmission
        let isPeer: Bool

        func admit(_ connection: SecuredConnection) throws(AdmissionRefusal) -> String? {
            try admission.admit(connection, isPeer: isPeer)
        }
    }

    private let state: Mutex<State>
    private let regions: [Region]
    private let directory: @Sendable () -> DirectoryState

    /// - Parameter regions: those of the topology file, which count where the directory does not know the name.
    package init(
        _ material: IdentityMaterial, regions: [Region], directory: @escaping @Sendable () -> DirectoryState
    ) throws(LocatedError) {
        state = Mutex(State(own: try Own(material)))
        self.regions = regions
        self.directory = directory
    }

    /// For connections with other nodes, in both directions.
    package var peers: any ConnectionAdmission { Port(admission: self, isPeer: true) }
    /// For the API.
    package var callers: any ConnectionAdmission { Port(admission: self, isPeer: false) }

    /// Why others refuse this node, as far as it knows.
    package var ownProblem: String? { state.withLock { $0.rules.refusal(of: $0.own.subject)?.reason } }

    /// Whole days until the authority of this node's certificate ends; behind intermediates, the last one in `ca.pem`.
    package var authorityDaysLeft: Int {
        let own = state.withLock { $0.own }
        let anchors = own.subject.issuer.map { [$0] } ?? own.bundle.anchors
        return anchors.map { CertificateSummary($0.certificate).daysLeft() }.max() ?? 0
    }

    /// The certificate in force, in PEM, and the authorities.
    package var inForce: (certificate: String, bundle: TrustBundle) {
        state.withLock { ($0.own.certificate, $0.own.bundle) }
    }

    /// The nodes that are known here by a name or key, this one included.
    package func nodes(matching name: String) -> [String] {
        let subjects = state.withLock { [$0.own.subject] + $0.open.values.filter(\.isPeer).map(\.subject) }
        return subjects.filter { $0.uri == name || $0.key == name }.compactMap { try? SPIFFEID($0.uri).nodeName }
    }

    /// Judges by a renewed identity from now on. Returns the connections to end, as their authority is no longer
    /// trusted; none where the node goes over to a new authority in one step, for others may not know that one yet.
    package func adopt(_ material: IdentityMaterial) throws(LocatedError) -> [SecuredConnection] {
        let new = try Own(material)
        let distrusted: [Open] = state.withLock { state in
            let former = state.own
            state.own = new
            state.hasSeenScopes = state.hasSeenScopes || former.bundle.scope(behind: nil) != .federation
            guard let issuer = new.subject.issuer, former.bundle.contains(key: issuer.key) else { return [] }
            return state.open.values.filter { $0.subject.issuer.map { !new.bundle.contains(key: $0.key) } ?? false }
        }
        return distrusted.map(\.connection)
    }

    /// Ends the connections that the directory no longer allows. Costs a comparison while nothing changes.
    package func enforce() {
        let refused: [Open] = state.withLock { state in
            let now = directory()
            let rules = Rules(revocations: now.cluster?.revocations ?? [], regions: now.regions + regions)
            guard rules != state.rules else { return [] }
            state.rules = rules
            return state.open.values.filter { [state] in state.refusal(of: $0) != nil }
        }
        for open in refused { open.connection.abort() }
    }

    /// Does what TLS does at the other ports, for a certificate that it has not verified. Nil unless a trusted
    /// authority has issued it. The caller asks `problem(with:)` whenever it relies on the result.
    package func verify(_ certificate: PresentedCertificate, through intermediates: [[UInt8]]) async -> Subject? {
        let bundle = inForce.bundle
        guard let uri = certificate.uri,
            let anchor = await bundle.authority(ofClient: certificate.leaf, through: intermediates)
        else { return nil }
        var subject = subject(uri, in: certificate.leaf, publicKey: certificate.publicKey)
        subject.anchor = anchor
        return subject
    }

    /// Why a certificate that `verify` has passed does not count now; nil if it does.
    package func problem(with subject: Subject) -> String? {
        state.withLock { state in
            let isTrusted = subject.anchor.map(state.own.bundle.contains(key:)) ?? false
            guard isTrusted else { return "the authority of \(subject.uri) is no longer trusted" }
            return state.rules.refusal(of: subject)?.reason
        }
    }

    private func subject(_ uri: String, in certificate: [UInt8], publicKey: [UInt8]) -> Subject {
        enforce()
        let (bundle, hasSeenScopes) = state.withLock { ($0.own.bundle, $0.hasSeenScopes) }
        let issuer = bundle.issuer(ofDER: certificate)
        return Subject(
            uri: uri, key: KeyFingerprint.of(der: publicKey), issuer: issuer,
            scope: issuer == nil && hasSeenScopes ? .nobody : bundle.scope(behind: issuer))
    }

    /// `PartnerAdmission` has judged the authority of a foreign certificate, so only revocations are left for it.
    private func subject(of connection: SecuredConnection) -> Subject {
        guard let voucher = connection.voucher else {
            return subject(connection.uri, in: connection.certificate, publicKey: connection.publicKey)
        }
        enforce()
        return Subject(
            uri: connection.uri, key: KeyFingerprint.of(der: connection.publicKey), issuer: nil, scope: .federation,
            foreignAuthorities: voucher.authorities)
    }

    private func admit(_ connection: SecuredConnection, isPeer: Bool) throws(AdmissionRefusal) -> String? {
        let subject = subject(of: connection)
        let open = Open(subject: subject, connection: connection, isPeer: isPeer)
        // Judging and entering are one step, so that no change of the rules falls between them.
        let number = try state.withLock { state throws(AdmissionRefusal) in
            if let refusal = state.refusal(of: open) { throw refusal }
            state.nextNumber += 1
            state.open[state.nextNumber] = open
            return state.nextNumber
        }
        connection.onClose { self.state.withLock { $0.open[number] = nil } }
        return connection.voucher?.jurisdiction ?? subject.scope.jurisdiction
    }
}
