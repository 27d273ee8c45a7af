import Cluster
import FileFollowing
import Files
import FoundationEssentials
import Identity
import Logging
import NodeEndpoints
import ServiceCore
import Serving
import Synchronization
import Topology
import Transport

/// Takes a renewed certificate, key or set of authorities into use while the node runs. Connections that are open stay
/// as long as they are admitted; new ones show and trust what is new.
final class IdentityReloader: Sendable {
    let admission: CertificateAdmission
    let renewer: CertificateRenewer?
    private let files: FollowedFiles<CheckedIdentity>
    private let install: @Sendable (IdentityMaterial) throws -> Void
    private let checkOtherFiles: @Sendable (_ isAsked: Bool) -> Void
    private let logger: Logger
    private let reminder = Mutex(CertificateReminder())

    /// The longest time for which a connection outlives a revocation that this node has applied.
    private static let enforcementInterval = Duration.milliseconds(100)

    /// `install` puts an identity that was judged good into force, wholly or not at all.
    init(
        _ files: FollowedFiles<CheckedIdentity>, admission: CertificateAdmission, renewer: CertificateRenewer?,
        logger: Logger,
        install: @escaping @Sendable (IdentityMaterial) throws -> Void,
        checkOtherFiles: @escaping @Sendable (_ isAsked: Bool) -> Void
    ) {
        self.files = files
        self.admission = admission
        self.renewer = renewer
        self.logger = logger
        self.install = install
        self.checkOtherFiles = checkOtherFiles
    }

    /// Reads the node's identity. The reloader logs a renewal itself, with the days that are left.
    static func follow(_ directory: IdentityDirectory, expecting expected: SPIFFEID, logger: Logger) throws
        -> FollowedFiles<CheckedIdentity>
    {
        try CheckedIdentity.follow(directory, expecting: expected) { news in
            if news.problem != nil { news.log(to: logger) }
        }
    }

    /// What the certificate in force says.
    private var inForce: CertificateSummary { files.value.summary }

    /// Whole days until the certificate in force ends.
    var daysLeft: Int { inForce.daysLeft() }

    /// Why the certificate in force cannot be used now; nil within its term.
    var problem: String? { inForce.problem() ?? admission.ownProblem }

    /// Whether the files on disk are not those in force, because the node cannot use them.
    var refusesFiles: Bool { files.problem != nil }

    /// The authorities in force that name another trust domain.
    var foreignAuthorities: [String] {
        guard let identity = inForce.identity else { return [] }
        return admission.inForce.bundle.foreignAuthorities(to: identity.trustDomain)
    }

    /// Checks the files at each interval, and at SIGHUP, until cancelled.
    func run(on cluster: ClusterNode) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                self.remind()
                await FileLooks.run { isAsked in
                    await self.check(isAsked: isAsked)
                    if isAsked { await self.renew() }
                    self.remind()
                }
            }
            group.addTask {
                await cluster.watchDirectory().run(pause: Self.enforcementInterval) { _ in
                    self.admission.enforce()
                    return .settled
                }
            }
            group.addTask {
                guard let interval = self.renewer?.interval else { return }
                repeat { await self.renew() } while (try? await Task.sleep(for: interval)) != nil
            }
        }
    }

    private func renew() async {
        guard let renewer else { return }
        await renewer.attempt()
        await check(isAsked: false)
    }

    /// Logs that the certificate ends soon, or has ended.
    private func remind() {
        let identity = files.value
        let term = CertificateTerm(
            file: identity.material.directory.certificatePath,
            begins: Int64(identity.summary.notBefore.timeIntervalSince1970),
            ends: Int64(identity.summary.notAfter.timeIntervalSince1970))
        reminder.withLock { $0.remind(of: term, as: "this node's certificate", in: logger) }
    }

    private func check(isAsked: Bool) async {
        await FileLooks.offLoop { self.checkNow(isAsked: isAsked) }
    }

    private func checkNow(isAsked: Bool) {
        checkOtherFiles(isAsked)
        switch files.look(isAsked: isAsked, install: { try install($0.material) }) {
        case .unchanged: if isAsked { logger.notice("identity unchanged") }
        case .taken: logger.notice("new identity in force", metadata: ["days.left": "\(daysLeft)"])
        case .refused: break
        }
    }
}
