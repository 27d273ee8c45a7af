import Addressing
import HTTPEndpoints
import Identity
import KMIP
import KeyModel
import KeyOperations
import Logging
import NIOPosix
import ProgramSupport
import ServiceCore
import Serving
import Telemetry
import Topology
import Transport
import Verification

extension MetricName {
    /// Days until the certificate of the KMIP ports expires.
    static let kmipCertificateDays = "claviger_kmip_certificate_days_left"
}

/// The KMIP ports of a node. Anybody can complete a handshake there, so they have event loops and descriptors of their
/// own.
final class NodeKMIP: Sendable {
    let server: KMIPServer
    let loops: MultiThreadedEventLoopGroup
    private let ports: [KMIPOptions.Port]
    private let failures: FailedAuthentications
    let certificate: ShownCertificate
    private let admission: CertificateAdmission

    /// Nil for a node without `--kmip`.
    init?(
        _ settings: NodeSettings, on resources: NodeResources, core: NodeCore, keys: KeyServices, runner: CallRunner,
        identity: TLSCredentials, metrics: MetricsRegistry, logger: Logger
    ) throws {
        guard !settings.kmip.ports.isEmpty else { return nil }
        ports = settings.kmip.ports
        admission = resources.admission
        certificate = try ShownCertificate(of: "KMIP", in: settings.kmip.identity, identity: identity, logger: logger)
        failures = FailedAuthentications(core: core, counter: nil)
        loops = MultiThreadedEventLoopGroup(numberOfThreads: settings.threads.httpLoops)
        let host = KMIPServer.Host(
            core: core, runner: runner, certificates: admission, silence: resources.silence,
            trustDomain: settings.topology.trustDomain, noteFailedAuthentication: failures.note)
        let refusals = RefusalLog(logger: logger)
        let endpoint = KMIPEndpoint(
            core: core, keys: keys, runner: runner, trustDomain: settings.topology.trustDomain, version: Node.version)
        server = try KMIPServer(
            endpoint, at: host, credentials: certificate.credentials, limits: settings.descriptors.kmip, group: loops,
            metrics: metrics, onRefusal: { refusals.tell($0) })
        metrics.observe(MetricName.kmipCertificateDays, help: "Days until the KMIP ports' certificate expires.") {
            [certificate] in
            [MetricSample((Double(certificate.credentials.term.ends - CertificateTerm.now) / 86_400).rounded(.down))]
        }
    }

    func listen() async throws {
        for port in ports {
            do {
                try await server.listen(at: port.address, for: port.placement)
            } catch {
                throw NodeFailure("--kmip for placement \(port.placement): \(error)")
            }
        }
    }

    /// Works until cancelled.
    func run() async {
        async let records: Void = failures.run()
        await server.run()
        await records
    }

    func replaceIdentity(_ identity: TLSCredentials) throws {
        try certificate.replaceIdentity(identity, by: server.replaceCredentials)
        server.review()
    }

    /// Reads the directory of `--kmip-identity` again. It blocks.
    func lookAtCertificate(isAsked: Bool) { certificate.look(isAsked: isAsked, by: server.replaceCredentials) }

    /// What the node's health is judged by.
    var facts: KMIPFacts {
        var facts = KMIPFacts()
        for port in ports {
            let service: NodeFacts.Service =
                switch server.refusal(ofPortFor: port.placement) {
                case nil: .serves
                case let refusal? where refusal.code == .sovereigntyViolation: .excluded
                case let refusal?: .refuses(refusal.message)
                }
            facts.ports.append(KMIPFacts.Port(port.address.port, of: port.placement.rawValue, service: service))
        }
        if certificate.directory != nil {
            facts.certificateEnds = min(certificate.credentials.term.ends, .max / 1000) * 1000
        } else {
            let own = try? CertificateSummary(pem: admission.inForce.certificate, path: "")
            facts.lacksHostNames = own?.hostNames.isEmpty ?? false
        }
        return facts
    }
}
