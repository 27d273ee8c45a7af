import Addressing
import HTTPClient
import KubernetesAPI
import TimeFormats
import YAMLGuard

/// An object that each API server is asked to write, so that its metrics show the resource's provider.
struct ProbingWrite {
    let writer: ObjectWriter
    let object: ObjectMetadata
}

/// Finds the API servers of a cluster, and asks each of them about its keys.
final class ServerSurveyor {
    private struct Leases: Decodable {
        struct Lease: Decodable {
            struct Metadata: Decodable {
                let name: String
                let labels: [String: String]?
            }

            struct Specification: Decodable { let renewTime: String? }

            let metadata: Metadata
            let spec: Specification?

            /// Seconds since 1970.
            var renewedAt: Int64? {
                let digits = spec?.renewTime?.prefix("2031-05-01T12:00:00".count).filter { $0 != "-" && $0 != ":" }
                return digits.flatMap { TimestampFormat.seconds(ofBasicText: $0 + "Z") }
            }
        }

        let items: [Lease]
    }

    private struct EndpointSlice: Decodable {
        struct Endpoint: Decodable { let addresses: [String] }
        struct Port: Decodable { let port: Int }

        let endpoints: [Endpoint]?
        let ports: [Port]?
    }

    private static let leasesTarget =
        "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
        + "?labelSelector=apiserver.kubernetes.io%2Fidentity%3Dkube-apiserver"
    private static let endpointsTarget = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"
    /// A lease that is so many seconds behind the newest one has missed three renewals.
    private static let renewalLag: Int64 = 40
    /// A load balancer may choose at random.
    private static let connectionsPerServer = 4

    private let session: APISession
    private let client: APIClient
    private let namedServers: [APIServerAddress]
    private let stoppedHosts: [String]
    /// Addresses within the cluster often have no route from outside, and each attempt then takes ten seconds.
    private var unreachable: Set<APIServerAddress> = []

    init(session: APISession, client: APIClient, namedServers: [APIServerAddress], stoppedHosts: [String]) {
        self.session = session
        self.client = client
        self.namedServers = namedServers
        self.stoppedHosts = stoppedHosts
    }

    /// - Parameter probes: an object of each of some resources, which every server is asked to patch.
    func survey(probes: [ProbingWrite]) async throws -> ServerSurvey {
        var survey = ServerSurvey(stoppedHosts: stoppedHosts, areServersNamed: !namedServers.isEmpty)
        survey.leases = try await leases()
        let endpoints = try await endpoints()
        survey.endpointCount = endpoints.count
        for address in namedServers {
            if let failure = try await observe(address, probes: probes, in: &survey) {
                survey.namedFailures.append("\(failure); start that API server, or correct --api-server")
            }
        }
        let shared = session.access.server
        let connections = Self.connectionsPerServer * max(survey.leases.count, endpoints.count)
        let others = endpoints.filter { !unreachable.contains($0) } + Array(repeating: shared, count: connections)
        // The server behind the kubeconfig's address does the rewriting, so it is always asked.
        for (attempt, address) in ([shared] + others).enumerated() where attempt == 0 || !survey.hasSeenAll {
            guard let failure = try await observe(address, probes: probes, in: &survey) else { continue }
            survey.lastFailure = failure
            unreachable.insert(address)
        }
        if !survey.hasSeenAll { unreachable = [] }
        return survey
    }

    /// Returns why there is no observation, or nil. It makes a new connection, and sends no request twice, because the
    /// answers must be those of one server.
    private func observe(
        _ address: APIServerAddress, probes: [ProbingWrite], in survey: inout ServerSurvey
    ) async throws -> String? {
        let connection = APIConnection(to: address, session: session)
        let readiness = APIRequest(target: "/readyz?verbose", accept: "*/*")
        do {
            // This makes the server ask its plugins, unless it has done so in the last 20 s.
            _ = try await connection.send(readiness)
            var probed: Set<String> = []
            for probe in probes {
                switch try await probe.writer.write(probe.object, sending: connection.send) {
                case .skipped: continue
                // A server that lacks the provider cannot read the object, and answers 500.
                case .refused(let answer) where answer.code != 500: continue
                case .written, .refused: probed.insert(probe.writer.resource.name)
                }
            }
            let answer = try await connection.send(APIRequest(target: "/metrics", accept: "text/plain"))
            if answer.code == 403 { throw Self.forbidden(answer) }
            guard answer.code == 200 else { return "\(address)/metrics: \(answer.refusal)" }
            guard let metrics = ServerMetrics(parsing: answer.body) else { return "\(address)/metrics is malformed" }
            let health = try await connection.send(readiness)
            if health.code == 403 { throw Self.forbidden(health) }
            let checks = String(decoding: health.body, as: UTF8.self).split(separator: "\n")
                .filter { $0.dropFirst("[+]".count).hasPrefix("kms-provider") }
            let isHealthy = !checks.isEmpty && checks.allSatisfy { $0.hasPrefix("[+]") }
            survey.add(
                ObservedServer(address: address.description, metrics: metrics, isHealthy: isHealthy, probed: probed))
            return nil
        } catch let failure as NoAnswer {
            return failure.description
        } catch HTTPFailure.tooLarge {
            return "\(address)/metrics has more than 128 MiB"
        }
    }

    private func leases() async throws -> [IdentityLease] {
        let answer = try await client.send(APIRequest(target: Self.leasesTarget))
        if answer.code == 403 { throw Self.forbidden(answer) }
        let leases: Leases = try answer.decoded(as: "the identity leases of the API servers")
        let newest = leases.items.compactMap(\.renewedAt).max() ?? 0
        return leases.items.map { lease in
            IdentityLease(
                name: lease.metadata.name,
                host: Excerpt.of(lease.metadata.labels?["kubernetes.io/hostname"] ?? lease.metadata.name),
                isRenewed: newest - (lease.renewedAt ?? newest) < Self.renewalLag)
        }
    }

    private func endpoints() async throws -> [APIServerAddress] {
        let answer = try await client.send(APIRequest(target: Self.endpointsTarget))
        if answer.code == 404 { return [] }
        if answer.code == 403 { throw Self.forbidden(answer) }
        let slice: EndpointSlice = try answer.decoded(as: "the endpoints of the Service kubernetes")
        guard let port = slice.ports?.first?.port else { return [] }
        return (slice.endpoints ?? []).compactMap(\.addresses.first).compactMap { host in
            var address = try? APIServerAddress(parsing: "https://\(HostPort(host: host, port: port))")
            // Every API server has a certificate for this name, because pods call it so.
            address?.certifiedName = "kubernetes.default.svc"
            return address
        }
    }

    private static func forbidden(_ answer: HTTPAnswer) -> KubernetesFailure {
        KubernetesFailure(
            "the API servers cannot be checked: \(answer.refusal). Grant the roles in "
                + "topology/kubernetes/rewrite-rbac.yaml")
    }
}
