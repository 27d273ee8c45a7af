import Addressing
import ClientAPI
package import KeyModel
package import KeyOperations
import NIOCore
import ServiceCore
import Synchronization
package import Transport
import UnaryGRPC

/// The connections on which this node pulls from partners. It shows the node's certificate, trusts only the partner's
/// authorities, and dials only the endpoints in the partner's row, which approvers have seen.
package final class PartnerLinks: PullTransport {
    /// The time for one pull, and for one of the owner's nodes.
    private static let pullTimeout = TimeAmount.seconds(8)
    private static let attemptTimeout = TimeAmount.seconds(4)
    /// The time after which a second node is asked as well.
    private static let hedgeDelay = TimeAmount.milliseconds(1500)
    /// The time after which a link that is not used is closed.
    private static let idleTime = Duration.seconds(30)

    /// All that a link depends on. A changed row or a renewed identity gets a new link, and the old one becomes idle.
    private struct Route: Hashable {
        let subscriber: PlacementName
        let partner: Partner
        let identityNumber: UInt64
    }

    private struct Link {
        /// The pages of one pull share a client, so they wait for the first one to make it.
        var client: Task<Result<FailoverClient, KMSError>, Never>
        /// The place of the endpoint that is asked first.
        let firstEndpoint: Int
        var usedAt = ContinuousClock.now
    }

    private struct State {
        var credentials: TLSCredentials
        var identityNumber: UInt64 = 0
        var links: [Route: Link] = [:]
    }

    private let state: Mutex<State>

    package init(credentials: TLSCredentials) { state = Mutex(State(credentials: credentials)) }

    /// Makes the next pulls show a renewed certificate.
    package func replaceIdentity(_ credentials: TLSCredentials) {
        state.withLock { state in
            state.credentials = credentials
            state.identityNumber += 1
        }
    }

    /// Closes idle links until cancelled, and then all.
    package func run() async {
        await repeatUntilCancelled(every: Self.idleTime) { await close { .now - $0.usedAt >= Self.idleTime } }
        await close { _ in true }
    }

    package func deliver(_ pull: SealedPull, to partner: Partner, of subscriber: PlacementName)
        async throws(KMSError) -> [Result<SealedAnswer, KMSError>]
    {
        let (route, link) = link(to: partner, of: subscriber)
        let client = try await link.client.value.get()
        do throws(ClientError) {
            return try await client.pull(pull.message, timeout: Self.pullTimeout).answers.map { answer in
                Result { () throws(KMSError) in try SealedAnswer(answer) }
            }
        } catch {
            // A node that does not hold the placement refuses for good, although the next one may hold it.
            if error.code == .permissionDenied || error.code == .sovereigntyViolation {
                await skipFirst(of: link, on: route)
            }
            throw KMSError(.overloaded, "the pull from \(partner.name) failed: \(error)")
        }
    }

    private func link(to partner: Partner, of subscriber: PlacementName) -> (route: Route, link: Link) {
        state.withLock { state in
            let route = Route(subscriber: subscriber, partner: partner, identityNumber: state.identityNumber)
            var link = state.links[route] ?? Self.open(to: partner, as: state.credentials, firstEndpoint: 0)
            link.usedAt = .now
            state.links[route] = link
            return (route, link)
        }
    }

    private func skipFirst(of link: Link, on route: Route) async {
        let isReplaced = state.withLock { state in
            guard state.links[route]?.firstEndpoint == link.firstEndpoint else { return false }
            state.links[route] = Self.open(
                to: route.partner, as: state.credentials, firstEndpoint: link.firstEndpoint + 1)
            return true
        }
        if isReplaced { await Self.close(link) }
    }

    private func close(where isOver: (Link) -> Bool) async {
        let ended = state.withLock { state in
            let ended = state.links.filter { isOver($0.value) }
            for route in ended.keys { state.links[route] = nil }
            return Array(ended.values)
        }
        for link in ended { await Self.close(link) }
    }

    private static func close(_ link: Link) async {
        if case .success(let client) = await link.client.value { await client.close() }
    }

    private static func open(to partner: Partner, as credentials: TLSCredentials, firstEndpoint: Int) -> Link {
        let settings = Result { try configuration(for: partner, credentials, firstEndpoint) }
        let client = Task { await connect(to: partner, with: settings) }
        return Link(client: client, firstEndpoint: firstEndpoint)
    }

    /// The optimizer of Swift 6.3 crashes if one `do` here covers both the settings' error and the client's.
    private static func connect(to partner: Partner, with settings: Result<ClientConfiguration, any Error>) async
        -> Result<FailoverClient, KMSError>
    {
        let cause: String
        switch settings {
        case .failure(let error): cause = "\(error)"
        case .success(let configuration):
            do {
                let client = try await FailoverClient(configuration)
                return .success(client)
            } catch {
                cause = "\(error)"
            }
        }
        return .failure(KMSError(.invalidRequest, "no connection to \(partner.name) can be set up: \(cause)"))
    }

    private static func configuration(for partner: Partner, _ own: TLSCredentials, _ firstEndpoint: Int)
        throws -> ClientConfiguration
    {
        var credentials = own
        credentials.admission = nil
        try credentials.trust(only: partner.authorities.map(\.certificate), from: "partner \(partner.name)")
        let endpoints = try (partner.federation?.endpoints ?? []).map { text in
            let address = try HostPort(parsing: text)
            return ClientEndpoint(host: address.host, port: address.port)
        }
        let first = firstEndpoint % max(1, endpoints.count)
        var configuration = ClientConfiguration(
            endpoints: Array(endpoints[first...] + endpoints[..<first]), credentials: credentials)
        configuration.asksOthers = false
        configuration.trustDomain = partner.trustDomain
        configuration.attemptTimeout = attemptTimeout
        configuration.hedgeDelay = hedgeDelay
        configuration.connection.connectTimeout = .seconds(2)
        configuration.connection.staysWarm = false
        // Probes of a node that has failed come at most as often as pulls.
        configuration.avoidance = .milliseconds(PullRequest.interval)
        return configuration
    }
}
