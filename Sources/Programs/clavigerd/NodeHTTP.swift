import AWSKMS
import AccessOperations
import Addressing
import HTTPEndpoints
import HTTPServer
import KeyOperations
import Logging
import NIOCore
import NIOPosix
import ProgramSupport
import ServiceCore
import Serving
import Synchronization
import Telemetry
import Topology
import Transport
import VaultAPI

/// The HTTP port of a node. Anybody can keep it busy, so it has event loops and descriptors of its own.
final class NodeHTTP: Sendable {
    /// What TLS shows and trusts.
    private struct Certificates {
        var identity: TLSCredentials
        /// Shown in place of the node's own certificate.
        var foreign: ServerCertificate?

        var credentials: TLSCredentials {
            var credentials = foreign?.credentials ?? identity
            credentials.trustRoots = identity.trustRoots
            credentials.admission = identity.admission
            credentials.admitsAnonymous = true
            return credentials
        }
    }

    let server: HTTP1Server
    let failures: FailedAuthentications
    let loops: MultiThreadedEventLoopGroup
    let address: HostPort
    private let certificateDirectory: String?
    private let certificates: Mutex<Certificates>
    private let logger: Logger

    /// Nil for a node without an `httpPort`.
    init?(
        _ settings: NodeSettings, core: NodeCore, keys: KeyServices, runner: CallRunner, identity: TLSCredentials,
        reporter: HealthReporter, silence: Silence, metrics: MetricsRegistry, logger: Logger
    ) throws {
        guard let port = settings.node.httpPort else { return nil }
        self.logger = logger
        address = HostPort(host: settings.node.listen ?? settings.node.host, port: Int(port))
        certificateDirectory = settings.httpCertificate
        let first = Certificates(
            identity: identity, foreign: try settings.httpCertificate.map(ServerCertificate.init(directory:)))
        failures = FailedAuthentications(core: core, metrics: metrics)
        let credentials = CredentialService(core: core, trustDomain: settings.topology.trustDomain)
        let aws = AWSEndpoint(core: core, keys: keys, credentials: credentials, runner: runner, failures: failures)
        let description = VaultEndpoint.NodeDescription(
            trustDomain: settings.topology.trustDomain, version: Node.version, serves: { reporter.serves($0) })
        let vault = VaultEndpoint(core: core, keys: keys, node: description, runner: runner, failures: failures)
        let refusals = RefusalLog(logger: logger)
        loops = MultiThreadedEventLoopGroup(numberOfThreads: settings.threads.httpLoops)
        var configuration = settings.descriptors.http
        configuration.silence = silence
        server = try HTTP1Server(
            service: HTTPPort(core: core, aws: aws, vault: vault) { reporter.serves($0) },
            configuration: configuration,
            group: loops, credentials: first.credentials, onRefusal: { refusals.tell($0) })
        certificates = Mutex(first)
    }

    func replaceIdentity(_ identity: TLSCredentials) throws {
        try certificates.withLock { certificates in
            certificates.identity = identity
            try server.replaceCredentials(certificates.credentials)
        }
    }

    /// Reads the directory of `--http-certificate` again. It blocks.
    func reloadCertificate() {
        guard let certificateDirectory else { return }
        do {
            let next = try ServerCertificate(directory: certificateDirectory)
            try certificates.withLock { certificates in
                guard certificates.foreign != next else { return }
                certificates.foreign = next
                try server.replaceCredentials(certificates.credentials)
                logger.notice("new HTTP certificate in force")
            }
        } catch {
            logger.error(
                "HTTP certificate refused; the former one stays in force", metadata: [LogKey.errorReason: "\(error)"])
        }
    }
}
