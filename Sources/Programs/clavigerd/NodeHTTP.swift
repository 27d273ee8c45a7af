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
import Telemetry
import Topology
import Transport
import VaultAPI

/// The HTTP port of a node. Anybody can keep it busy, so it has event loops and descriptors of its own.
final class NodeHTTP: Sendable {
    let server: HTTP1Server
    let failures: FailedAuthentications
    let loops: MultiThreadedEventLoopGroup
    let address: HostPort
    let certificate: ShownCertificate

    /// Nil for a node without an `httpPort`.
    init?(
        _ settings: NodeSettings, core: NodeCore, keys: KeyServices, runner: CallRunner, identity: TLSCredentials,
        reporter: HealthReporter, silence: Silence, metrics: MetricsRegistry, logger: Logger
    ) throws {
        guard let port = settings.node.httpPort else { return nil }
        address = HostPort(host: settings.node.listen ?? settings.node.host, port: Int(port))
        certificate = try ShownCertificate(of: "HTTP", in: settings.httpCertificate, identity: identity, logger: logger)
        let counter = metrics.counter(
            MetricName.failedAuthentications, help: "Requests at the HTTP port whose credentials were refused.")
        failures = FailedAuthentications(core: core, counter: counter)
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
            group: loops, credentials: certificate.credentials, onRefusal: { refusals.tell($0) })
    }

    func replaceIdentity(_ identity: TLSCredentials) throws {
        try certificate.replaceIdentity(identity, by: server.replaceCredentials)
    }

    /// Reads the directory of `--http-certificate` again. It blocks.
    func lookAtCertificate(isAsked: Bool) { certificate.look(isAsked: isAsked, by: server.replaceCredentials) }
}
