package import KubernetesAPI

/// Brings the objects of a cluster to the present versions of its keys, once every API server writes with those.
package final class Rewrite {
    /// What the operator can choose.
    package struct Options {
        /// Empty for all resources that the keys encrypt.
        package var resources: [String] = []
        package var apiServers: [APIServerAddress] = []
        package var stoppedHosts: [String] = []
        package var requestsPerSecond = 50
        /// How long to wait until all API servers use the versions.
        package var patience = Duration.seconds(180)
        package var statePath: String?

        package init() {}
    }

    /// A moment at which all API servers were shown to write with these versions.
    private struct Agreement {
        let keys: [TargetKey]
        let survey: ServerSurvey
    }

    /// A key was rotated since the pass began.
    private struct Rotation: Error { let agreement: Agreement }

    private static let maximumPasses = 3
    private static let pollInterval = Duration.seconds(3)

    private let options: Options
    private let cluster: String
    private let client: APIClient
    private let planner: WritePlanner
    private let surveyor: ServerSurveyor
    private let describeKeys: () async throws -> [TargetKey]
    private let tell: (RewriteEvent) -> Void
    private var report = RewriteReport()

    /// - Parameter describeKeys: asks the federation for the present versions.
    package init(
        access: ClusterAccess, options: Options, describeKeys: @escaping () async throws -> [TargetKey],
        tell: @escaping (RewriteEvent) -> Void
    ) throws {
        try Checkpoint.check(options.statePath, cluster: access.fingerprint)
        let session = try APISession(access)
        self.options = options
        self.describeKeys = describeKeys
        self.tell = tell
        cluster = access.fingerprint
        client = APIClient(session: session, requestsPerSecond: options.requestsPerSecond)
        planner = WritePlanner(client: client) { tell(.notice($0)) }
        surveyor = ServerSurveyor(
            session: session, client: client, namedServers: options.apiServers, stoppedHosts: options.stoppedHosts)
    }

    /// Begins again if a key is rotated meanwhile.
    package func run() async throws -> RewriteReport {
        let all = try await APIResource.discover(with: client)
        planner.discovered = all
        var named: [APIResource] = []
        for name in options.resources {
            let resource = try APIResource.named(name, among: all)
            if !named.contains(resource) { named.append(resource) }
        }
        let unserved = named.isEmpty ? try await unservedResources(beside: all) : []
        var start = try await agreement(orElse: "nothing was rewritten")
        for _ in 0..<Self.maximumPasses {
            do {
                report = RewriteReport(problems: unserved)
                try await pass(over: named.isEmpty ? encrypted(among: all, since: start) : named, since: start)
                return report
            } catch let rotation as Rotation {
                tell(.notice("a key was rotated meanwhile, so the rewrite begins again"))
                start = rotation.agreement
            }
        }
        throw KubernetesFailure("a key was rotated during each of \(Self.maximumPasses) passes; run the command again")
    }

    /// Custom resources that serve no version are not discovered, but their objects stay in etcd.
    private func unservedResources(beside all: [APIResource]) async throws -> [RewriteReport.Finding] {
        guard let definitions = all.first(where: { $0.name == "customresourcedefinitions.apiextensions.k8s.io" }) else {
            return []
        }
        var lister = ResourceRewriter(definitions, client: client, planner: planner)
        let message =
            "it serves no version, so its objects cannot be read. Serve one, or name the encrypted resources with "
            + "--resource"
        do {
            let names = Set(try await lister.names()).subtracting(all.map(\.name))
            return names.sorted().map { RewriteReport.Finding(resource: $0, message: message) }
        } catch let refusal as ResourceRefusal {
            return [RewriteReport.Finding(resource: definitions.name, message: refusal.message)]
        }
    }

    // MARK: - One pass

    private func pass(over resources: [APIResource], since start: Agreement) async throws {
        var checkpoint = try Checkpoint(path: options.statePath, cluster: cluster, keys: start.keys)
        if checkpoint.isResumed { tell(.notice("continuing where the earlier run has stopped")) }
        var finished: [ResourceRewriter] = []
        for var rewriter in try await probed(resources, since: start) {
            do {
                try await rewriter.rewriteAll(checkpoint: &checkpoint, tell: tell)
            } catch let refusal as ResourceRefusal {
                addProblem(refusal.message, of: rewriter.resource)
            }
            finished.append(rewriter)
        }
        let end = try await agreement(still: start)
        let activity = StorageActivity(from: start.survey, to: end.survey, keys: start.keys)
        guard !activity.hasOtherVersionWritten else {
            try checkpoint.remove()
            throw KubernetesFailure("an API server wrote with an earlier version meanwhile; run the command again")
        }
        var isCheckpointValid = true
        for rewriter in finished {
            report.resources.append(rewriter.counts)
            report.problems += rewriter.problems
            guard rewriter.hasPatched, let objection = activity.verdict(on: rewriter.resource).objection else {
                continue
            }
            addProblem("the key does not encrypt it: \(objection)", of: rewriter.resource)
            isCheckpointValid = false
        }
        report.keys = start.keys.map { RewriteReport.Key(name: $0.name, version: $0.version) }
        report.apiServers = end.survey.names
        report.providersChecked = activity.countsByResource
        report.complete = report.problems.isEmpty && !report.resources.isEmpty
        if report.complete || !isCheckpointValid { try checkpoint.remove() }
    }

    /// Finds the resources that the EncryptionConfiguration lists. An API server counts the reads of only those.
    private func encrypted(among all: [APIResource], since start: Agreement) async throws -> [APIResource] {
        var empty: Set<APIResource> = []
        var listed: [APIResource] = []
        for resource in all {
            do {
                var reader = ResourceRewriter(resource, client: client, planner: planner)
                if try await !reader.readFirst() { empty.insert(resource) }
                listed.append(resource)
            } catch let refusal as ResourceRefusal {
                guard refusal.isForbidden else {
                    addProblem(refusal.message, of: resource)
                    continue
                }
                throw KubernetesFailure(
                    "finding the encrypted resources requires get and list on all resources, and \(resource.name) is "
                        + "forbidden; name the resources of the EncryptionConfiguration with --resource")
            }
        }
        let activity = StorageActivity(
            from: start.survey, to: try await agreement(still: start).survey, keys: start.keys)
        guard activity.countsByResource else {
            throw KubernetesFailure(
                "API servers before Kubernetes 1.32 do not tell which resources they encrypt; name the resources of "
                    + "the EncryptionConfiguration with --resource")
        }
        // A new cluster may have nothing to rewrite, which is no failure.
        return listed.filter { activity.hasTransformed($0) || $0.name == "secrets" && empty.contains($0) }
    }

    /// Has every API server patch one object of each resource, and drops the resources that the keys do not encrypt.
    private func probed(_ resources: [APIResource], since start: Agreement) async throws -> [ResourceRewriter] {
        var rewriters: [ResourceRewriter] = []
        for resource in resources {
            var rewriter = ResourceRewriter(resource, client: client, planner: planner)
            do {
                try await rewriter.patchFirst()
                rewriters.append(rewriter)
            } catch let refusal as ResourceRefusal {
                addProblem(refusal.message, of: resource)
            }
        }
        let present = try await agreement(still: start, probes: rewriters.compactMap(\.probe?.write))
        let activity = StorageActivity(from: start.survey, to: present.survey, keys: start.keys)
        return rewriters.filter { rewriter in
            if let disagreement = activity.disagreement(about: rewriter.resource) {
                addProblem("\(disagreement); give all of them the same providers", of: rewriter.resource)
                return false
            }
            guard rewriter.hasPatched, let objection = activity.verdict(on: rewriter.resource).objection else {
                return true
            }
            if options.resources.isEmpty {
                report.skipped.append(RewriteReport.Finding(resource: rewriter.resource.name, message: objection))
            } else {
                addProblem("the key does not encrypt it: \(objection)", of: rewriter.resource)
            }
            return false
        }
    }

    private func addProblem(_ message: String, of resource: APIResource) {
        report.problems.append(RewriteReport.Finding(resource: resource.name, message: message))
    }

    // MARK: - The API servers

    private func agreement(still start: Agreement, probes: [ProbingWrite] = []) async throws -> Agreement {
        let present = try await agreement(orElse: "the rewrite is not confirmed", probes: probes)
        guard present.keys == start.keys else { throw Rotation(agreement: present) }
        return present
    }

    private func agreement(orElse consequence: String, probes: [ProbingWrite] = []) async throws -> Agreement {
        let deadline = ContinuousClock.now + options.patience
        var told: [String] = []
        while true {
            let survey = try await surveyor.survey(probes: probes)
            if survey.servers.contains(where: \.metrics.hasUnlistedMutations) { planner.hasUnlistedMutations = true }
            // The keys come second, so that no server can know a later version than they do.
            let keys = try await describeKeys()
            let obstacles = survey.obstacles(to: keys)
            if obstacles.isEmpty { return Agreement(keys: keys, survey: survey) }
            guard ContinuousClock.now < deadline else {
                let heading = "\(consequence), because not every API server is known to use the present version:"
                throw KubernetesFailure(([heading] + obstacles).joined(separator: "\n  "))
            }
            if obstacles != told { tell(.waiting(obstacles)) }
            told = obstacles
            try await Task.sleep(for: Self.pollInterval)
        }
    }
}
