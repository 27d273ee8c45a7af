import Cluster
import FoundationEssentials
import Identity
import Logging
import NIOPosix
import NodeEndpoints
import ServiceCore
import Serving
import Synchronization
import Telemetry
import Topology
import Transport
import UnixSignals

/// Takes a renewed certificate, key or set of authorities into use while the node runs. Connections that are open stay
/// as long as they are admitted; new ones show and trust what is new.
final class IdentityReloader: Sendable {
    let admission: CertificateAdmission
    let renewer: CertificateRenewer?
    private let watch: Mutex<IdentityWatch>
    /// What the certificate in force says, apart from `watch`: whoever asks must not wait for a slow disk.
    private let inForce: Mutex<CertificateSummary>
    private let install: @Sendable (IdentityMaterial) throws -> Void
    private let checkOtherFiles: @Sendable () -> Void
    private let logger: Logger
    private let path: String
    private let reminder = Mutex(CertificateReminder())

    /// Time between two checks of the files.
    private static let interval = Duration.seconds(30)
    /// The longest time for which a connection outlives a revocation that this node has applied.
    private static let enforcementInterval = Duration.milliseconds(100)

    /// `install` puts an identity that was judged good into force, wholly or not at all.
    init(
        _ watch: IdentityWatch, admission: CertificateAdmission, renewer: CertificateRenewer?, logger: Logger,
        install: @escaping @Sendable (IdentityMaterial) throws -> Void, checkOtherFiles: @escaping @Sendable () -> Void
    ) {
        self.watch = Mutex(watch)
        inForce = Mutex(watch.summary)
        path = watch.directory.certificatePath
        self.admission = admission
        self.renewer = renewer
        self.logger = logger
        self.install = install
        self.checkOtherFiles = checkOtherFiles
    }

    /// Whole days until the certificate in force ends.
    var daysLeft: Int { inForce.withLock { $0 }.daysLeft() }

    /// Why the certificate in force cannot be used now; nil within its term.
    var problem: String? { inForce.withLock { $0 }.problem() ?? admission.ownProblem }

    /// The authorities in force that name another trust domain.
    var foreignAuthorities: [String] {
        guard let identity = inForce.withLock({ $0.identity }) else { return [] }
        return admission.inForce.bundle.foreignAuthorities(to: identity.trustDomain)
    }

    /// Checks the files at each interval, and at SIGHUP, until cancelled.
    func run(on cluster: ClusterNode) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                for await _ in await UnixSignalsSequence(trapping: .sighup) {
                    await self.check(isAsked: true)
                    await self.renew()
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
            group.addTask {
                while !Task.isCancelled {
                    self.remind()
                    try? await Task.sleep(for: Self.interval)
                    if !Task.isCancelled { await self.check(isAsked: false) }
                }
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
        let summary = inForce.withLock { $0 }
        let term = CertificateTerm(
            file: path, begins: Int64(summary.notBefore.timeIntervalSince1970),
            ends: Int64(summary.notAfter.timeIntervalSince1970))
        guard let left = reminder.withLock({ $0.due(term) }) else { return }
        let metadata: Logger.Metadata = [
            LogKey.path: "\(path)", "ends": "\(CertificateTerm.text(term.ends))", "days.left": "\(left / 86_400)",
        ]
        if left > 0 {
            logger.warning("this node's certificate expires soon", metadata: metadata)
        } else {
            logger.error("this node's certificate has expired: nobody accepts it any more", metadata: metadata)
        }
    }

    /// Reading files and parsing certificates blocks, so it has no place among the tasks that serve calls.
    private func check(isAsked: Bool) async {
        try? await NIOThreadPool.singleton.runIfActive { self.checkNow(isAsked: isAsked) }
    }

    private func checkNow(isAsked: Bool) {
        checkOtherFiles()
        // Held throughout: of two checks at a time the second one sees what the first one did.
        watch.withLock { watch in
            if isAsked { watch.forgetRefusal() }
            switch watch.check() {
            case .unchanged:
                if isAsked { logger.notice("identity unchanged") }
            case .refused(let error):
                logger.error(
                    "new identity refused; the former one stays in force", metadata: [LogKey.errorReason: "\(error)"])
            case .renewed(let material, let summary):
                do {
                    try install(material)
                    watch.adopt(material, summary)
                    inForce.withLock { $0 = summary }
                    logger.notice("new identity in force", metadata: ["days.left": "\(summary.daysLeft())"])
                } catch {
                    logger.error(
                        "new identity refused; the former one stays in force",
                        metadata: [LogKey.errorReason: "\(error)"])
                }
            }
        }
    }
}
