import Addressing
import Bytes
package import ClientAPI
package import FederationOperations
package import Files
import FoundationEssentials
import HistoryMessages
package import KeyModel
import KeyReplication
package import NIOCore
import PolicyText
package import ServiceCore
package import Serving
import Sovereignty
package import UnaryGRPC

/// Serves calls about the federation: its state, its topology, and what this node holds.
package struct FederationHandler: NativeHandler {
    private enum Method: String, CaseIterable {
        case describe = "Describe"
        case applyTopology = "ApplyTopology"
        case removeNode = "RemoveNode"
        case inventory = "Inventory"
        case nodeStatus = "NodeStatus"
        case transferLeadership = "TransferLeadership"
        case drainNode = "DrainNode"
        case rejoinNode = "RejoinNode"
        case fenceNode = "FenceNode"
        case isolateNode = "IsolateNode"
        case upgradeCluster = "UpgradeCluster"
    }

    /// Returns the report for a caller whose machine is under the jurisdictions.
    package typealias Reporter =
        @Sendable (RequestContext, _ jurisdictions: [String], [GroupCondition]) -> HealthReport?

    package let methods = Method.allCases.map { "/claviger.v1.FederationService/\($0.rawValue)" }

    private let federation: FederationService

    private let version: String
    private let startedAt: Int64
    private let isDraining: @Sendable () -> Bool
    private let certificateEnds: @Sendable () -> Int64
    private let host: @Sendable () -> HostState
    private let health: Reporter
    private let remnants: @Sendable () async -> [Claviger_V1_RemnantStatus]
    private let directoryRemnants: @Sendable () async -> [Claviger_V1_DirectoryRemnantStatus]

    /// - Parameter certificateEnds: when the node's certificate runs out, in milliseconds since 1970.
    package init(
        federation: FederationService, version: String, startedAt: Int64,
        isDraining: @escaping @Sendable () -> Bool, certificateEnds: @escaping @Sendable () -> Int64 = { 0 },
        host: @escaping @Sendable () -> HostState = { HostState() },
        health: @escaping Reporter = { _, _, _ in nil },
        remnants: @escaping @Sendable () async -> [Claviger_V1_RemnantStatus] = { [] },
        directoryRemnants: @escaping @Sendable () async -> [Claviger_V1_DirectoryRemnantStatus] = { [] }
    ) {
        self.federation = federation

        self.version = version
        self.startedAt = startedAt
        self.isDraining = isDraining
        self.certificateEnds = certificateEnds
        self.host = host
        self.health = health
        self.remnants = remnants
        self.directoryRemnants = directoryRemnants
    }

    package func exemptions(of method: String) -> ServedOperation.Exemptions {
        [FederationMethod.nodeStatus, FederationMethod.inventory].contains(method) ? [.drill, .fence] : .drill
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = Method.allCases[call.methodIndex]
        switch method {
        case .describe:
            let request: Claviger_V1_DescribeFederationRequest = try decode(call)
            let context = try call.context(token: request.consistencyToken)
            try federation.authenticate(context)
            try await federation.core.waitForToken(of: context)
            try federation.core.requireDirectory()
            let whole = await describe(withGroups: federation.mayReadCluster(context))
            guard context.foreignCaller != nil else { return try encode(whole) }
            return try encode(whole.narrowed(to: federation.placements(ofPartnerIn: context)))
        case .applyTopology: return try encode(await apply(call))
        case .removeNode:
            let request: Claviger_V1_RemoveNodeRequest = try decode(call)
            let steps = try await federation.remove(
                node: request.node, successor: request.successor, isRehearsal: request.dryRun,
                abandoning: request.abandon, wording: CommandLineAdvice.planWording,
                scope: request.hasScope ? TopologyScope(prefixes: request.scope.prefixes) : nil, in: call.context())
            return try encode(steps.message)
        case .inventory:
            try federation.authorizeRead(in: call.context())
            return try encode(await inventory())
        case .nodeStatus:
            try federation.authorizeRead(in: call.context())
            let request: Claviger_V1_NodeStatusRequest = try decode(call)
            var reply = await status(under: request.jurisdictions, in: try call.context())
            if request.withLastFederation, !reply.fence.isEmpty {
                reply.lastFederation = await describe(withGroups: true)
            }
            return try encode(reply)
        case .transferLeadership:
            let request: Claviger_V1_TransferLeadershipRequest = try decode(call)
            try await federation.transferLeadership(of: request.group, to: request.targetNode, in: call.context())
            return try encode(Claviger_V1_ChangeResponse())
        case .drainNode:
            let request: Claviger_V1_DrainNodeRequest = try decode(call)
            try await federation.drain(request.node, in: call.context())
            return try encode(Claviger_V1_ChangeResponse())
        case .rejoinNode: return try encode(await rejoin(call))
        case .fenceNode:
            let request: Claviger_V1_FenceNodeRequest = try decode(call)
            try await federation.fence(request.node, in: call.context())
            return try encode(Claviger_V1_ChangeResponse())
        case .isolateNode:
            let request: Claviger_V1_IsolateNodeRequest = try decode(call)
            try await federation.isolate(request.node, seconds: request.seconds, in: call.context())
            return try encode(Claviger_V1_ChangeResponse())
        case .upgradeCluster: return try encode(await upgrade(call))
        }
    }

    private func describe(withGroups: Bool) async -> Claviger_V1_DescribeFederationResponse {
        let state = federation.directory
        let groups = await federation.groups()
        var reply = Claviger_V1_DescribeFederationResponse()
        reply.clusterID = Hexadecimal.encode(state.cluster?.cluster ?? [])
        reply.copyMark = state.cluster?.copyMark ?? 0
        reply.answeredBy = federation.core.node
        reply.lineage = state.cluster?.lineage ?? 0
        if let trail = state.cluster?.trail, trail.root != nil { reply.directoryTrail = trail.message }
        reply.regions = state.regions.map { region in
            var message = Claviger_V1_Region()
            message.name = region.name
            message.cloud = region.cloud
            message.jurisdictions = region.jurisdictions
            return message
        }
        reply.nodes = state.nodes.filter { !$0.isRemoved }.map { node in
            var message = Claviger_V1_Node()
            message.name = node.name
            message.number = UInt32(node.number)
            message.incarnation = UInt32(node.incarnation)
            message.region = node.region
            message.api = Self.endpoint(node.apiEndpoint)
            message.health = federation.isReachable(node) ? .good : .down
            message.isAwaited = !node.hasJoined && node.incarnation == 1
            return message
        }
        reply.placements = state.placements.map { placement in
            var message = Claviger_V1_Placement()
            message.name = placement.name.rawValue
            message.jurisdictions = placement.allowedJurisdictions
            message.servePlaintextAt = federation.plaintextJurisdictions(of: placement)
            message.replicas = UInt32(placement.replicas)
            message.survive = placement.survive.rawValue
            message.preferredRegion = placement.leaderPreference.first ?? ""
            message.maximumStalenessMilliseconds = UInt64(max(0, placement.maxStaleness))
            message.awaitsRestore = state.cluster?.succession.awaited.contains(placement.name) ?? false
            if let group = state.groups(of: placement.name).first {
                message.group = group.id
                message.holders = federation.holders(of: group, among: groups)
                message.nonVoters = group.nonVoterNodes.compactMap { state.node($0)?.name }
                let listed = message.holders + message.nonVoters
                let leaving = group.departures.filter { $0.state == .leaving }.map(\.node)
                let involved = (group.nodes + leaving).compactMap { state.node($0) }.filter(\.hasJoined)
                message.changing = involved.map(\.name).filter { !listed.contains($0) }
                let former = { (wanted: Departure.State) in
                    group.departures.filter { $0.state == wanted }.compactMap { state.node($0.node)?.name }
                }
                if group.regionMode != nil { message.twoRegions = Self.twoRegions(of: group, under: placement) }
                message.wiping = former(.released)
                message.wiped = former(.wiped)
                message.abandoned = former(.abandoned)
                message.leader = groups.first { $0.id == group.id }?.leader ?? federation.foreignLeader(of: group.id)
            }
            return message
        }
        if withGroups { reply.groups = groups.map(\.message) }
        return reply
    }

    private static func twoRegions(of group: DirectoryGroup, under rule: Placement) -> Claviger_V1_TwoRegions {
        var message = Claviger_V1_TwoRegions()
        message.regions = group.regions
        message.eitherMayGoOn = group.witness.mode == .both
        message.aloneIn = group.witness.mode.region ?? ""
        message.since = group.witness.since
        message.newKeysWhileAlone = rule.newKeysWhileAlone
        return message
    }

    private func rejoin(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ChangeResponse {
        let request: Claviger_V1_RejoinNodeRequest = try decode(call)
        let disk = request.keepStores && request.hasFencedDisk ? FencedDisk(request.fencedDisk) : nil
        var reply = Claviger_V1_ChangeResponse()
        reply.notes = [
            try await federation.rejoin(request.node, keepingStores: request.keepStores, on: disk, in: call.context())
        ]
        return reply
    }

    private func upgrade(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_UpgradeClusterResponse {
        let request: Claviger_V1_UpgradeClusterRequest = try decode(call)
        let found = try await federation.upgrade(isRehearsal: request.dryRun, in: call.context())
        var reply = Claviger_V1_UpgradeClusterResponse()
        reply.formerLevel = found.formerLevel
        reply.featureLevel = found.level
        reply.nodes = found.survey.programs.map { program in
            var row = Claviger_V1_NodeProgram()
            row.node = program.node
            row.highestFeatureLevel = program.highestLevel
            return row
        }
        return reply
    }

    private func apply(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ApplyTopologyResponse {
        let request: Claviger_V1_ApplyTopologyRequest = try decode(call)
        let steps = try await federation.apply(
            topology: request.topology, isRehearsal: request.dryRun, repeats: request.repeats,
            abandoning: request.abandon, wording: CommandLineAdvice.planWording,
            allowedRemovals: request.limitsRemovals ? request.allowedRemovals : nil,
            scope: request.hasScope ? TopologyScope(prefixes: request.scope.prefixes) : nil,
            in: call.context(token: request.consistencyToken),
            policyProblem: { text in
                do throws(KMSError) {
                    _ = try PolicyDocument.parse(text, name: "topology")
                    return nil
                } catch {
                    return error.message
                }
            })
        return steps.message
    }

    private func inventory() async -> Claviger_V1_InventoryResponse {
        var reply = Claviger_V1_InventoryResponse()
        reply.node = federation.core.node
        reply.certifiedRegion = federation.core.region.name
        reply.groups = await federation.groups().map(\.message)
        reply.placements = federation.core.placements.all.map(\.name.rawValue)
        reply.epochs = federation.heldEpochs().map { held in
            var message = Claviger_V1_HeldEpoch()
            message.placement = held.placement
            message.epochs = held.epochs
            message.wipedThrough = federation.wipedThrough(in: held.placement)?.rawValue ?? 0
            return message
        }
        return reply
    }

    private func status(under jurisdictions: [String], in context: RequestContext) async
        -> Claviger_V1_NodeStatusResponse
    {
        var reply = Claviger_V1_NodeStatusResponse()
        reply.node = federation.core.node
        reply.region = federation.core.region.name
        reply.version = version
        reply.isDraining = isDraining()
        reply.isolatedSeconds = federation.isolation.remainingSeconds
        reply.started = startedAt
        reply.fence = federation.fence ?? ""
        reply.highestFeatureLevel = FeatureLevel.highest
        reply.certificateEnds = certificateEnds()
        reply.host = Claviger_V1_Host(host())
        reply.incarnation = UInt32(federation.incarnation)
        if let disk = federation.fencedDisk { reply.fencedDisk = disk.message }
        async let keptOfDirectory = directoryRemnants()
        reply.remnants = await remnants()
        reply.directoryRemnants = await keptOfDirectory
        let groups = await federation.groups()
        reply.groups = groups.map { group in
            var message = group.message
            if let generation = federation.generation(of: group) { message.generation = generation }
            if let view = federation.rows(of: group) { message.rows = Claviger_V1_RowsStatus(view) }
            return message
        }
        if let report = health(context, jurisdictions, groups) { reply.health = report.message }
        return reply
    }

    private static func endpoint(_ text: String) -> Claviger_V1_Endpoint {
        var message = Claviger_V1_Endpoint()
        guard let place = try? HostPort(parsing: text) else { return message }
        message.host = place.host
        message.port = UInt32(place.port)
        return message
    }
}

extension Claviger_V1_DescribeFederationResponse {
    /// What a partner's client needs in order to reach these placements, and nothing of the others.
    fileprivate func narrowed(to names: [String]) -> Self {
        var shown = Self()
        shown.clusterID = clusterID
        shown.answeredBy = answeredBy
        shown.lineage = lineage
        shown.placements = placements.filter { names.contains($0.name) }.map { placement in
            var placement = placement
            placement.nonVoters = placement.nonVoters.filter(placement.holders.contains)
            placement.wiping = []
            placement.wiped = []
            placement.abandoned = []
            return placement
        }
        let holders = shown.placements.flatMap(\.holders)
        shown.nodes = nodes.filter { holders.contains($0.name) }
        let regionsOfHolders = shown.nodes.map(\.region)
        shown.regions = regions.filter { regionsOfHolders.contains($0.name) }
        return shown
    }
}

extension FencedDisk {
    fileprivate init(_ message: Claviger_V1_FencedDisk) {
        self.init(
            incarnation: UInt16(clamping: message.incarnation), store: Array(message.store),
            firstLineage: message.firstLineage)
    }

    fileprivate var message: Claviger_V1_FencedDisk {
        var message = Claviger_V1_FencedDisk()
        message.incarnation = UInt32(incarnation)
        message.store = Data(store)
        message.firstLineage = firstLineage
        return message
    }
}

extension TopologySteps {
    fileprivate var message: Claviger_V1_ApplyTopologyResponse {
        var message = Claviger_V1_ApplyTopologyResponse()
        message.diff = lines
        message.obstacles = obstacles
        message.removals = removals
        message.unawaitedSteps = unawaitedSteps
        message.unconfirmed = !isConfirmed
        if let scope { message.scope.prefixes = scope.prefixes }
        message.steps = steps.map { step in
            var row = Claviger_V1_TopologyStep()
            row.text = step.text
            row.waits = step.action == .wait
            return row
        }
        return message
    }
}

extension GroupCondition {
    fileprivate var message: Claviger_V1_Group {
        var message = Claviger_V1_Group()
        message.id = id
        message.placement = placement
        message.leader = leader
        message.term = term
        message.commit = commit
        message.applied = applied
        message.freshnessMilliseconds = freshnessMilliseconds ?? .max
        message.featureLevel = featureLevel
        message.stopped = stopped ?? ""
        message.isFenced = isFenced
        message.hasDiverged_p = hasDiverged
        message.leadsAlone = leadsAlone
        message.lastTerm = lastTerm
        message.lastIndex = lastIndex
        message.forgottenPlacement = forgottenPlacement
        message.replicas = members.map { member in
            var row = Claviger_V1_Replica()
            row.node = member.node
            row.isVoter = member.isVoter
            row.match = member.match
            return row
        }
        return message
    }
}
