package import ClientAPI
package import NIOCore
import Topology
package import Verification

/// The federation as one node describes it, and what every node says of itself when asked directly.
package struct FederationSurvey: Sendable {
    /// What one node says of itself.
    package struct Answer: Sendable {
        package let status: Claviger_V1_NodeStatusResponse
        package let inventory: Claviger_V1_InventoryResponse

        package init(status: Claviger_V1_NodeStatusResponse, inventory: Claviger_V1_InventoryResponse) {
            self.status = status
            self.inventory = inventory
        }
    }

    /// The directory is the first group of every federation.
    package static let directoryGroup: UInt64 = 1

    package let federation: Claviger_V1_DescribeFederationResponse
    /// By node name, without those that `--only` excludes. Each call went to that node, whose certificate was checked.
    package let answers: [String: Result<Answer, ClientError>]
    /// This machine's clock after the last answer, in milliseconds since 1970.
    let takenAt = Diagnosis.now

    package init(federation: Claviger_V1_DescribeFederationResponse, answers: [String: Result<Answer, ClientError>]) {
        self.federation = federation
        self.answers = answers
    }

    /// Asks all nodes at the same time, so that silent ones cost no more than one `patience`.
    package static func take(_ client: FailoverClient, patience: TimeAmount = .seconds(3)) async throws
        -> FederationSurvey
    {
        await take(try await client.describeFederation(), client, patience).fromBestSource(client, patience)
    }

    /// As `take`, and also where only fenced nodes answer. Nil if no node that answers has a directory.
    package static func takeEvenIfFenced(_ client: FailoverClient) async throws -> FederationSurvey? {
        let patience = TimeAmount.seconds(3)
        guard let federation = try await describeEvenIfFenced(client, patience) else { return nil }
        return await take(federation, client, patience).fromBestSource(client, patience)
    }

    private static func describeEvenIfFenced(_ client: FailoverClient, _ patience: TimeAmount) async throws
        -> Claviger_V1_DescribeFederationResponse?
    {
        let refusal: ClientError
        do { return try await client.describeFederation(timeout: patience) } catch { refusal = error }
        guard refusal.code != .unreachable, refusal.code != .permissionDenied else { throw refusal }
        if let federation = try await client.describeAtFencedNode(timeout: patience) { return federation }
        guard refusal.code == .stale else { throw refusal }
        return nil
    }

    private func fromBestSource(_ client: FailoverClient, _ patience: TimeAmount) async -> FederationSurvey {
        guard let node = betterSource, let better = try? await client.describeFederation(node: node, timeout: patience)
        else { return self }
        return await Self.take(better, client, patience)
    }

    /// A node with a working directory, if the one that described the federation is turned away or its directory has
    /// stopped. By such a directory, healthy nodes would look fenced.
    private var betterSource: String? {
        guard let source = answer(of: federation.answeredBy)?.status else { return nil }
        let hasStopped = source.groups.contains { $0.id == Self.directoryGroup && !$0.stopped.isEmpty }
        guard hasStopped || source.health.standing == .turnedAway else { return nil }
        return federation.nodes.map(\.name).first { node in
            guard let status = answer(of: node)?.status, status.health.standing == .member else { return false }
            return status.groups.contains { $0.id == Self.directoryGroup && $0.stopped.isEmpty && !$0.leader.isEmpty }
        }
    }

    private static func take(
        _ federation: Claviger_V1_DescribeFederationResponse, _ client: FailoverClient, _ patience: TimeAmount
    ) async -> FederationSurvey {
        let answers = await withTaskGroup(of: (String, Result<Answer, ClientError>).self) { group in
            for node in federation.nodes where client.asksOthers || node.name == federation.answeredBy {
                group.addTask {
                    let answer = await ask(node.name, client, patience)
                    return (node.name, answer)
                }
            }
            var answers: [String: Result<Answer, ClientError>] = [:]
            for await (name, answer) in group { answers[name] = answer }
            return answers
        }
        return FederationSurvey(federation: federation, answers: answers)
    }

    private static func ask(
        _ node: String, _ client: FailoverClient, _ patience: TimeAmount
    ) async -> Result<Answer, ClientError> {
        do throws(ClientError) {
            let status = try await client.nodeStatus(node: node, timeout: patience)
            let inventory = try await client.inventory(node: node, timeout: patience)
            return .success(Answer(status: status, inventory: inventory))
        } catch {
            return .failure(error)
        }
    }

    /// The replicas with rows under a placement's name, also of groups that the directory has forgotten.
    package func replicas(named placement: String) -> [(node: String, status: Claviger_V1_Group)] {
        federation.nodes.flatMap { node in
            let groups = answer(of: node.name)?.status.groups ?? []
            return groups.filter { $0.storedPlacement == placement && $0.applied > 0 }.map { (node.name, $0) }
        }
    }

    /// What a node answered; nil if it did not.
    package func answer(of node: String) -> Answer? { try? answers[node]?.get() }

    /// Why a node has not answered; nil if it did.
    package func silence(of node: String) -> String? {
        switch answers[node] {
        case .success: nil
        case .failure(let error): error.description
        case nil: "not asked, because of --only"
        }
    }

    /// The highest feature level that the directory has at any node. An older program does not see it rise.
    package var featureLevel: UInt32 {
        let groups = federation.groups + federation.nodes.flatMap { answer(of: $0.name)?.status.groups ?? [] }
        let levels = groups.filter { $0.id == Self.directoryGroup }.map(\.featureLevel)
        // Nodes of 0.1 report no level.
        return max(1, levels.max() ?? 1)
    }

    /// The leader of a group according to its replicas; the newest term counts. Empty for none.
    package func leader(ofGroup group: UInt64) -> String {
        let views = federation.nodes.filter(takesPart).flatMap { node in
            let groups = answer(of: node.name)?.status.groups ?? []
            return groups.filter { $0.id == group && !$0.leader.isEmpty && $0.stopped.isEmpty }
        }
        return views.max { $0.term < $1.term }?.leader ?? ""
    }

    /// The leader of a placement according to its holders, or else to the node that described it. Empty for none.
    package func leader(of placement: Claviger_V1_Placement) -> String {
        let leader = leader(ofGroup: placement.group)
        return leader.isEmpty ? placement.leader : leader
    }

    /// The placements that cannot serve keys yet at every holder that answers, each with the reason.
    package func unready(_ names: [String]) -> [String] {
        names.compactMap { name in
            guard let placement = placement(named: name), !leader(of: placement).isEmpty else {
                return "\(name) (no leader)"
            }
            let hasKeys = placement.holders.compactMap(answer(of:)).allSatisfy { holder in
                holder.inventory.epochs.contains { $0.placement == name && !$0.epochs.isEmpty }
            }
            return hasKeys ? nil : "\(name) (no epoch key)"
        }
    }

    /// Nil if the directory has no such placement.
    package func placement(named name: String) -> Claviger_V1_Placement? {
        federation.placements.first { $0.name == name }
    }

    /// Nil if the directory has no such region.
    package func region(named name: String) -> Claviger_V1_Region? { federation.regions.first { $0.name == name } }
}

extension FederationSurvey {
    /// The answers as evidence of where key material is. Wipes count as done if they do so in the `earlier` survey.
    package func evidence(withWipesOf earlier: FederationSurvey) -> PlacementEvidence {
        PlacementEvidence(
            regions: federation.regions.map {
                FederationTopology.Region(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions)
            },
            rules: federation.placements.map {
                PlacementEvidence.Rule(
                    placement: $0.name, jurisdictions: $0.jurisdictions, holders: $0.allHolders,
                    former: $0.wiping + $0.wiped + $0.abandoned, wipedThrough: earlier.wipedThrough(in: $0))
            },
            nodes: federation.nodes.map { node in
                PlacementEvidence.Node(
                    name: node.name, region: node.region,
                    answer: answer(of: node.name).map(evidence(of:)),
                    silence: silence(of: node.name) ?? "")
            })
    }

    /// Only working holders count, because an abandoned history has other epochs under the same numbers.
    private func wipedThrough(in placement: Claviger_V1_Placement) -> UInt32 {
        let holders = federation.nodes.filter { placement.holders.contains($0.name) && takesPart($0) }
        let working = holders.compactMap { answer(of: $0.name)?.inventory }.filter { inventory in
            inventory.groups.contains { $0.id == placement.group && !$0.leader.isEmpty && $0.stopped.isEmpty }
        }
        return working.flatMap(\.epochs).filter { $0.placement == placement.name }.map(\.wipedThrough).max() ?? 0
    }

    /// Takes groups, placement names, epoch keys and remnants each on their own: any of them outside is a violation.
    private func evidence(of answer: Answer) -> PlacementEvidence.Answer {
        let inventory = answer.inventory
        let remnants = answer.status.health.findings.filter { finding in
            finding.check == Diagnosis.Check.remnant.rawValue && !finding.placement.isEmpty
        }
        var names: [String] = []
        let groups = inventory.groups.compactMap { group -> (id: UInt64, placement: String)? in
            let byID = federation.placements.first { $0.group == group.id }?.name
            let name = group.placement.isEmpty ? byID ?? "" : group.placement
            return name.isEmpty ? nil : (group.id, name)
        }
        let held = groups.map(\.placement) + inventory.placements + inventory.epochs.map(\.placement)
        for name in held + remnants.map(\.placement) where !names.contains(name) { names.append(name) }
        let holdings = names.map { name in
            PlacementEvidence.Holding(
                placement: name, groups: groups.filter { $0.placement == name }.map(\.id),
                epochs: inventory.epochs.filter { $0.placement == name }.flatMap(\.epochs))
        }
        return PlacementEvidence.Answer(
            node: inventory.node, certifiedRegion: inventory.certifiedRegion, holdings: holdings)
    }
}

extension Claviger_V1_Group {
    /// The name of the replica's placement, whether or not the node's directory knows it.
    var storedPlacement: String { forgottenPlacement.isEmpty ? placement : forgottenPlacement }
}
