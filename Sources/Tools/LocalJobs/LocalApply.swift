import Administration
import ClientAPI
import Files
import Identity
package import LocalDeployment
import ProgramSupport
import Topology
package import TopologyJobs

/// Makes a local federation what its topology says, and waits until every placement can serve keys.
package struct LocalApply {
    private let federation: LocalFederation
    private let daemon: NodeLauncher
    private let consent: (FederationChange) throws -> [String]?
    private var patience: Duration { .seconds(max(60, daemon.timeout)) }

    /// - Parameter consent: throws to change nothing. It returns the only removals that may be made, or nil for any.
    package init(
        federation: LocalFederation, daemon: NodeLauncher, consent: @escaping (FederationChange) throws -> [String]?
    ) {
        self.federation = federation
        self.daemon = daemon
        self.consent = consent
    }

    /// Throws when a part takes longer than `patience`, and says what is missing.
    package func run() async throws {
        let topology = federation.topology
        let text = try TextFile.read(federation.topologyPath, limit: FederationTopology.fileLimit)
        let former = try formerFederation()
        if let former { try resume(former) } else { try daemon.start([], of: federation) }
        let client = try await FailoverClient.connect(
            to: federation.layout.endpoints(of: topology), as: federation.layout.identity(named: "admin"),
            attemptTimeout: FederationChange.attemptTimeout, warnsOfUnconfirmed: false)
        try await client.use { client in
            let change = try await plan(text, client)
            let limit = try consent(change)
            if let former { try startNewNodes(after: former) }
            try await apply(change, text, within: limit, client)
            if let former { try finish(after: former) }
            try PrivateFile.write(text, to: federation.layout.appliedTopologyPath, replacing: true)
            try await wait(client)
            let policies = InitialPolicies(client: client, topology: topology)
            try await policies.store()
            for difference in try await policies.plan().notInForce { Console.complain("warning: \(difference)") }
            try await addLoopbackNames(client)
        }
    }

    // MARK: Nodes that come, move and go

    /// The federation as it was last applied, if it had other nodes.
    private func formerFederation() throws -> LocalFederation? {
        let path = federation.layout.appliedTopologyPath
        guard TextFile.exists(path) else { return nil }
        let former = try LocalFederation(topologyPath: path, layout: federation.layout)
        let isChanged =
            former.topology.clusterID == federation.topology.clusterID
            && former.topology.nodes != federation.topology.nodes
        return isChanged ? former : nil
    }

    /// Starts the former nodes that do not run. Those that leave are needed too: for the quorum, and for their wipes.
    private func resume(_ former: LocalFederation) throws {
        let stopped = former.topology.nodes.filter { former.process(of: $0).pid() == nil }
        let staying = stopped.compactMap { federation.topology.node(named: $0.name) }
        try daemon.launch(stopped.filter { federation.topology.node(named: $0.name) == nil }, of: former)
        // A change that was interrupted may have given votes to new nodes already.
        let begun = federation.topology.nodes.filter {
            former.topology.node(named: $0.name) == nil && TextFile.exists(federation.layout.node($0.name).logPath)
        }
        try daemon.launch(staying + begun, of: federation)
    }

    /// Starts new nodes, and one after the other restarts those whose settings are read at the start only.
    private func startNewNodes(after former: LocalFederation) throws {
        try FileLock.hold(federation.layout.lockPath, federation.prepare)
        for node in federation.topology.nodes {
            guard let old = former.topology.node(named: node.name) else {
                try daemon.launch([node], of: federation)
                continue
            }
            let listensAsBefore =
                old.host == node.host && old.listen == node.listen && old.listenPorts == node.listenPorts
                && old.metricsPort == node.metricsPort && old.httpPort == node.httpPort
            if listensAsBefore { continue }
            _ = LocalProcess.stop([federation.process(of: node)])
            try daemon.start([node.name], of: federation)
        }
    }

    private func finish(after former: LocalFederation) throws {
        let removed = former.topology.nodes.filter { federation.topology.node(named: $0.name) == nil }
        _ = LocalProcess.stop(removed.map(former.process(of:)))
        try daemon.start([], of: federation)
    }

    // MARK: The directory

    private func plan(_ text: String, _ client: FailoverClient) async throws -> FederationChange {
        var plan = FederationChange.Answer()
        let began = ContinuousClock.now
        try await until("the directory accepts the topology") {
            plan = try await client.applyTopology(text, dryRun: true, repeats: true)
            guard !plan.obstacles.isEmpty else { return nil }
            // Nodes that have just started may still have to say where they listen; what stays will not go.
            let reasons = plan.obstacles.joined(separator: "; ")
            guard ContinuousClock.now < began + .seconds(5) else {
                throw CommandFailure("\(federation.topologyPath) cannot be applied: \(reasons)")
            }
            return reasons
        }
        return FederationChange(plan)
    }

    private func apply(_ change: FederationChange, _ text: String, within limit: [String]?, _ client: FailoverClient)
        async throws
    {
        try await until("the directory accepts the topology") {
            let notDone = try await change.follow(
                within: patience, call: { try await client.advance(to: text, within: limit) },
                progress: Console.progress)
            for step in notDone { Console.complain("warning: \(FederationChange.line(ofNotDone: step))") }
            return nil
        }
        Console.progress("topology applied: \(change.diff.count.counted("change"))")
    }

    private func wait(_ client: FailoverClient) async throws {
        try await until("every placement is ready") {
            do {
                let waiting = try await FederationSurvey.take(client).unready(
                    federation.topology.placements.map(\.name))
                return waiting.isEmpty ? nil : "waiting for \(waiting.joined(separator: ", "))"
            } catch let error as ClientError {
                return error.description
            }
        }
        Console.progress("placements ready: \(federation.topology.placements.map(\.name).joined(separator: ", "))")
    }

    /// Lets other TLS clients verify the nodes. At feature level 1 a node may still go back to 0.1, which would refuse
    /// its certificate.
    private func addLoopbackNames(_ client: FailoverClient) async throws {
        let survey = try await FederationSurvey.take(client)
        guard survey.featureLevel > 1 else { return }
        let renewed = try FileLock.hold(federation.layout.lockPath) { () throws(LocatedError) in
            var renewed: [FederationTopology.Node] = []
            for node in federation.topology.nodes where try federation.addLoopbackNames(to: node) {
                renewed.append(node)
            }
            return renewed
        }
        for node in renewed where survey.answer(of: node.name) != nil {
            try await until("\(node.name) shows its new certificate") {
                let shown = try await client.certificateStatus(node: node.name).certificate
                let missing = HostNames.loopback.subtracting(
                    try CertificateSummary(pem: shown, path: node.name).hostNames)
                return missing.isEmpty ? nil : "the certificate lacks \(missing); see the node's log for the reason"
            }
        }
    }

    /// Errors that waiting does not cure.
    private static func isFinal(_ code: ClientError.Code) -> Bool {
        switch code {
        case .invalidRequest, .unauthenticated, .permissionDenied, .sovereigntyViolation, .unsupported: true
        default: false
        }
    }

    /// Repeats the body, which says what is missing, until nothing is.
    private func until(_ goal: String, _ body: () async throws -> String?) async throws {
        let deadline = ContinuousClock.now + patience
        var missing: String? = ""
        repeat {
            do {
                missing = try await body()
            } catch let error as ClientError where !Self.isFinal(error.code) {
                missing = error.description
            }
            guard missing != nil else { return }
            try await Task.sleep(for: .milliseconds(200))
        } while ContinuousClock.now < deadline
        throw CommandFailure(
            "timed out after \(patience.components.seconds) s while waiting until \(goal); \(missing ?? "")")
    }
}
