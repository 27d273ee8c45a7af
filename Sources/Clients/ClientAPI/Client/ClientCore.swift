import Files
import NIOCore
import NIOPosix
import SwiftProtobuf
import Transport
import UnaryGRPC

/// What a client's calls share: the map of the federation, and connections to its nodes. Confined to the client's loop.
final class ClientCore {
    /// Between two refreshes while a known node cannot be reached.
    private static let searchInterval = TimeAmount.seconds(2)
    /// How long the nodes have to describe the federation, at first and at most.
    private static let describeTimes = TimeAmount.seconds(3)...TimeAmount.seconds(24)

    let configuration: ClientConfiguration
    let eventLoop: any EventLoop
    /// Shared by all calls.
    var hedges: HedgeBudget
    private var map: FederationMap
    private var isLearned = false
    /// Why the last attempt to learn the federation failed.
    private var refreshError: ClientError?
    /// Doubles while nodes are reached and answer too late, because no call goes out before the first description.
    private var describeTime = ClientCore.describeTimes.lowerBound
    private var links: [ClientEndpoint: NodeLink] = [:]
    private var lastAnswered: [CallRoute: ClientEndpoint] = [:]
    private var waiting: [() -> Void] = []
    /// The calls that wait for a holder on this route to say where plaintext is served.
    private var awaitingRule: [CallRoute: [(ClientError?) -> Void]] = [:]
    private var isRefreshing = false
    private var isRefreshPlanned = false
    private var isClosed = false

    init(configuration: ClientConfiguration, eventLoop: any EventLoop) {
        self.configuration = configuration
        self.eventLoop = eventLoop
        hedges = HedgeBudget(reserve: configuration.hedgeReserve)
        map = FederationMap(configured: configuration.endpoints)
    }

    /// The links to ask for `route`, best first and avoided ones last. Learns the federation first if the route needs
    /// it, and again if the route's placement may be newer than the map.
    func withCandidates(_ route: CallRoute, _ body: @escaping (Result<[NodeLink], ClientError>) -> Void) {
        guard !isClosed else { return body(.failure(ClientError(.cancelled, "the client is closed"))) }
        let needsMap = if case .anywhere = route { false } else { configuration.asksOthers }
        guard needsMap, !isLearned || map.unknownPlacement(in: route) != nil else {
            return withConfirmedCandidates(route, body)
        }
        waiting.append { [weak self] in
            guard let self else { return body(.failure(ClientError(.cancelled, "the client is closed"))) }
            guard self.isLearned else { return body(.failure(self.describeError)) }
            self.withConfirmedCandidates(route, body)
        }
        // Calls with a wrong name must not cause a refresh each.
        if isLearned { refreshSoon() } else { refresh() }
    }

    /// The links to all known nodes.
    var knownLinks: [NodeLink] { map.nodes.compactMap { links[$0] } }

    /// Reports a failover. A refresh often finds a lost node before any call does, so failed attempts would miss it.
    func noteAnswer(from link: NodeLink, on route: CallRoute) {
        guard let onFailover = configuration.onFailover, case .holders = route.base else { return }
        let former = lastAnswered.updateValue(link.endpoint, forKey: route)
        guard !areInterchangeable(link.endpoint, former, on: route) else { return }
        let preferred = map.candidates(for: route, preferring: configuration.preferredRegions)?.first
        if !areInterchangeable(link.endpoint, preferred, on: route) { onFailover() }
    }

    /// Whether the calls of a route go to either node while all is well.
    private func areInterchangeable(_ one: ClientEndpoint, _ other: ClientEndpoint?, on route: CallRoute) -> Bool {
        guard route.isSpread else { return one == other }
        return configuration.balance == .all || one.region == other?.region
    }

    /// Nil until the federation has described the placement.
    func holderCount(of placement: String) -> FailoverClient.HolderCount? {
        guard let holders = map.placements[placement]?.endpoints else { return nil }
        let serving = map.candidates(for: .plaintext(.holders(placement: placement, isWrite: false)), preferring: [])
        let reachable = (serving ?? []).compactMap { links[$0] }.count { !$0.isAvoided && $0.client.failure == nil }
        return FailoverClient.HolderCount(all: holders.count, reachable: reachable)
    }

    private var describeError: ClientError {
        guard let refreshError, refreshError.failures.isEmpty else {
            return refreshError ?? ClientError(.unreachable, "no node returned a description of the federation")
        }
        return ClientError(
            unreachable: "no node returned a description of the federation: \(refreshError)", after: refreshError)
    }

    private func found(_ route: CallRoute) -> Result<[NodeLink], ClientError> {
        if let objection = map.objection(to: route, from: configuration.jurisdictions) {
            refreshSoon()
            return .failure(objection)
        }
        let candidates =
            configuration.asksOthers
            ? map.candidates(for: route, preferring: configuration.preferredRegions) : configuration.endpoints
        guard let endpoints = candidates else {
            refreshSoon()
            if case .commonHolders(let first, let second) = route.base {
                let cause = map.unknownPlacement(in: route).map { ": \($0)" } ?? ""
                return .failure(
                    ClientError(.sovereigntyViolation, "no node holds both \(first) and \(second)\(cause)"))
            }
            return .failure(map.refusal(ofUnknownPlacementIn: route))
        }
        guard !endpoints.isEmpty else {
            refreshSoon()
            let unserved = ClientError(.unreachable, "no known node may serve this request")
            return .failure(map.exclusion(ofAllOn: route) ?? unserved)
        }
        do {
            var links = try endpoints.map { try link(to: $0) }
            if route.isSpread { links = balanced(links) }
            return .success(links.filter { !$0.isAvoided } + links.filter(\.isAvoided))
        } catch {
            return .failure(ClientError(.internalError, "cannot set up a connection: \(error)"))
        }
    }

    /// The links in the order for one call. Those that are not ready remain its last resort.
    private func balanced(_ links: [NodeLink]) -> [NodeLink] {
        let ready = configuration.balance.order(of: links.map(\.load))
        let others = links.indices.filter { !ready.contains($0) }
        return (ready + others).map { links[$0] }
    }

    private func link(to endpoint: ClientEndpoint) throws(TransportError) -> NodeLink {
        if let known = links[endpoint] { return known }
        let new = try NodeLink(endpoint: endpoint, configuration: configuration, eventLoop: eventLoop)
        links[endpoint] = new
        new.client.warmUp()
        return new
    }

    // MARK: - Plaintext

    /// Whether a holder on the route may refuse a call because of its region.
    func mayExcludeHolders(on route: CallRoute) -> Bool { map.mayExcludeHolders(on: route) }

    /// Keeps plaintext from a holder that has refused it, and has the rule asked for again.
    func notePlaintextRefusal(by link: NodeLink, on route: CallRoute) {
        map.noteRefusal(by: link.endpoint.node, on: route)
    }

    /// Asks a holder where plaintext is served first, if only other nodes have said so.
    private func withConfirmedCandidates(
        _ route: CallRoute, _ body: @escaping (Result<[NodeLink], ClientError>) -> Void
    ) {
        guard map.needsConfirmation(route), case .success = found(route.base) else { return body(found(route)) }
        let isAsking = awaitingRule[route.base] != nil
        awaitingRule[route.base, default: []].append { [weak self] failure in
            guard let self, !self.isClosed else {
                return body(.failure(ClientError(.cancelled, "the client is closed")))
            }
            guard self.map.needsConfirmation(route) else { return body(self.found(route)) }
            if let failure, !failure.failures.isEmpty { return body(.failure(failure)) }
            let cause = failure.map { ": \($0)" } ?? ""
            let message = "no holder said which regions may see the plaintext\(cause)"
            body(.failure(ClientError(unreachable: message, after: failure)))
        }
        guard !isAsking else { return }
        describe(at: route.base) { [weak self] failure in
            for resume in self?.awaitingRule.removeValue(forKey: route.base) ?? [] { resume(failure) }
        }
    }

    // MARK: - Learning

    /// At most one refresh in a fifth of a second.
    func refreshSoon() {
        guard !isRefreshPlanned, !isClosed else { return }
        isRefreshPlanned = true
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(200)) { [weak self] in
            self?.isRefreshPlanned = false
            self?.refresh()
        }
    }

    func startRefreshing() {
        refreshRegularly()
        searchMissingNodes()
        if configuration.credentials.files != nil { followFiles() }
    }

    private func followFiles() {
        eventLoop.assumeIsolated().scheduleTask(in: configuration.lookInterval) { [weak self] in
            guard let self, !self.isClosed else { return }
            self.lookAtFiles(isAsked: false).assumeIsolated().whenComplete { [weak self] _ in self?.followFiles() }
        }
    }

    /// Takes changed files into use, and begins to move the open connections to them.
    func lookAtFiles(isAsked: Bool) -> EventLoopFuture<Void> {
        let files = configuration.credentials.files
        let look = NIOThreadPool.singleton.runIfActive(eventLoop: eventLoop) { _ = files?.look(isAsked: isAsked) }
        return look.assumeIsolated().map { [weak self] in
            guard let self else { return }
            for link in self.links.values { link.client.renewConnection() }
        }.nonisolated()
    }

    private func refreshRegularly() {
        refresh()
        eventLoop.assumeIsolated().scheduleTask(in: configuration.refreshInterval) { [weak self] in
            if let self, !self.isClosed { self.refreshRegularly() }
        }
    }

    /// A node that cannot be reached may have moved. No call shows that while other nodes answer, and once they have
    /// moved too, nobody is left to tell the new addresses.
    private func searchMissingNodes() {
        if knownLinks.contains(where: { $0.client.failure != nil }) { refresh() }
        eventLoop.assumeIsolated().scheduleTask(in: Self.searchInterval) { [weak self] in
            if let self, !self.isClosed { self.searchMissingNodes() }
        }
    }

    private func refresh() {
        guard !isRefreshing, !isClosed, configuration.asksOthers else { return }
        isRefreshing = true
        describe(at: .anywhere) { [weak self] in self?.refreshed(failure: $0) }
    }

    /// Adopts the description of a node on the route. `completion` gets the error if no node has answered.
    private func describe(at route: CallRoute, completion: @escaping (ClientError?) -> Void) {
        let request = CallRace.Request(
            method: FederationMethod.describe, message: ByteBuffer(), route: route, mayHedge: true,
            deadline: .now() + describeTime)
        let race = CallRace(core: self, request: request) { [weak self] result in
            switch result {
            case .success(let message):
                self?.adopt(description: message)
                completion(nil)
            case .failure(let error):
                completion(error)
            }
        }
        race.start()
    }

    private func adopt(description message: ByteBuffer) {
        let answer = try? Claviger_V1_DescribeFederationResponse(serializedBytes: Array(message.readableBytesView))
        if let answer { adopt(answer) }
    }

    func adopt(_ answer: Claviger_V1_DescribeFederationResponse) {
        guard !answer.nodes.isEmpty else { return }
        adopt(FederationMap(answer, configured: configuration.endpoints, after: map))
    }

    private func refreshed(failure: ClientError?) {
        isRefreshing = false
        if let failure { refreshError = failure }
        let wasLate = !isLearned && failure?.code == .deadlineExceeded
        describeTime = wasLate ? min(describeTime * 2, Self.describeTimes.upperBound) : Self.describeTimes.lowerBound
        let resumed = waiting
        waiting = []
        for body in resumed { body() }
    }

    private func adopt(_ new: FederationMap) {
        map = new
        isLearned = true
        let kept = Set(new.nodes).union(configuration.endpoints)
        for (endpoint, link) in links where !kept.contains(endpoint) {
            links[endpoint] = nil
            // Attempts that are under way there get their answer first.
            eventLoop.assumeIsolated().scheduleTask(in: configuration.attemptTimeout * 2) { link.close() }
        }
        for endpoint in new.nodes { _ = try? link(to: endpoint) }
        for (endpoint, link) in links { link.client.knownIncarnation = new.incarnation(of: endpoint.node) }
    }

    func close() {
        isClosed = true
        for link in links.values { link.close() }
        links = [:]
        let resumed = waiting
        waiting = []
        for body in resumed { body() }
    }
}
