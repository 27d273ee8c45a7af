import Administration
package import ClientAPI
import Verification

/// The latest answers of the nodes, and the map that follows from them. It has no clock, and makes no calls.
package struct MapModel {
    /// What was last heard of one node.
    struct Report {
        var status: (message: Claviger_V1_NodeStatusResponse, time: Int64)?
        var inventory: (message: Claviger_V1_InventoryResponse, time: Int64)?
        /// The latest failure, and since when all questions have failed.
        var failure: (error: ClientError, since: Int64)?
    }

    /// An older answer says nothing about the present.
    package static let maximumAge: Int64 = 3000
    /// Nodes record each denial in their audit logs, so a denied question is repeated only after so long.
    package static let pauseAfterDenial: Int64 = 600_000

    /// Those of this machine.
    let jurisdictions: [String]
    private var description: (message: Claviger_V1_DescribeFederationResponse, time: Int64)?
    private var problem: String?
    private var reports: [String: Report] = [:]
    private var deniedUntil: [String: Int64] = [:]

    package init(jurisdictions: [String]) { self.jurisdictions = jurisdictions }

    /// Takes a node's description of the federation.
    package mutating func record(_ message: Claviger_V1_DescribeFederationResponse, at now: Int64) {
        description = (message, now)
        problem = nil
        let names = Set(message.nodes.map(\.name))
        reports = reports.filter { names.contains($0.key) }
    }

    /// Notes why no node has described the federation.
    package mutating func recordMissingDescription(_ error: ClientError, at now: Int64) {
        let isRecent = description.map { now - $0.time <= Self.maximumAge } ?? false
        if !isRecent { problem = error.message }
    }

    /// Takes a node's report on its replicas.
    package mutating func record(_ status: Claviger_V1_NodeStatusResponse, of node: String, at now: Int64) {
        reports[node, default: Report()].status = (status, now)
        reports[node]?.failure = nil
    }

    /// Takes a node's report on what it holds.
    package mutating func record(_ inventory: Claviger_V1_InventoryResponse, of node: String, at now: Int64) {
        reports[node, default: Report()].inventory = (inventory, now)
    }

    /// Notes that a node has not answered, or has refused.
    package mutating func record(_ error: ClientError, of node: String, at now: Int64) {
        let since = reports[node]?.failure?.since ?? now
        reports[node, default: Report()].failure = (error, since)
        if error.code == .permissionDenied { deniedUntil[node] = now + Self.pauseAfterDenial }
    }

    /// A description has no groups if the caller may not ask nodes for their state.
    package func nodesToAsk(at now: Int64) -> [String] {
        guard let federation = description?.message, !federation.groups.isEmpty else { return [] }
        return federation.nodes.map(\.name).filter { (deniedUntil[$0] ?? now) <= now }
    }

    /// What the map shows at this moment.
    package func picture(at now: Int64) -> MapPicture {
        var picture = MapPicture(time: now, problem: problem)
        guard let (federation, time) = description else { return picture }
        let survey = FederationSurvey(federation: federation, answers: answers(at: now))
        let health = survey.health
        picture.describedBy = federation.answeredBy
        picture.describedAge = now - time
        picture.isLimited = federation.groups.isEmpty
        picture.regions = regions(of: survey, health, at: now)
        let facts = MapFacts(
            survey: survey, health: health, regions: picture.regions, reports: reports, now: now,
            isDescriptionCurrent: now - time <= Self.maximumAge, jurisdictions: jurisdictions)
        let placements = federation.placements.sorted {
            ($0.jurisdictions.sorted().joined(separator: ","), $0.name)
                < ($1.jurisdictions.sorted().joined(separator: ","), $1.name)
        }
        picture.rows = (placements + [nil]).compactMap { GroupView(of: $0, facts)?.row }
        addAdvice(to: &picture, health)
        return picture
    }

    /// Nodes that were not asked, that deny the question or whose answer is old have no entry.
    private func answers(at now: Int64) -> [String: Result<FederationSurvey.Answer, ClientError>] {
        reports.compactMapValues { report in
            if let error = report.failure?.error { return error.code == .permissionDenied ? nil : .failure(error) }
            guard let status = report.status, now - status.time <= Self.maximumAge else { return nil }
            return .success(.init(status: status.message, inventory: report.inventory?.message ?? .init()))
        }
    }

    /// By jurisdiction, and within one in the order of the nodes.
    private func regions(of survey: FederationSurvey, _ health: FederationHealth, at now: Int64) -> [MapPicture.Region]
    {
        var nodes: [String: [MapPicture.Node]] = [:]
        for (entry, node) in zip(survey.federation.nodes, health.nodes) {
            let status = survey.answer(of: entry.name)?.status
            let complaints = status == nil ? [] : NodeHealth.complaints(among: node.findings(now: now))
            let report = reports[entry.name]
            nodes[entry.region, default: []].append(
                MapPicture.Node(
                    name: entry.name,
                    health: NodeHealth(status, wasAsked: survey.answers[entry.name] != nil, complaints: complaints),
                    age: report?.status.map { now - $0.time },
                    problem: report?.failure?.error.message ?? complaints.joined(separator: "; ").unlessEmpty))
        }
        let rank = { (region: Claviger_V1_Region) in
            let first = survey.federation.nodes.filter { $0.region == region.name }.map(\.number).min()
            return (region.jurisdictions.sorted().joined(separator: ","), first ?? .max, region.name)
        }
        return survey.federation.regions.sorted { rank($0) < rank($1) }.map {
            MapPicture.Region(
                name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions.sorted(), nodes: nodes[$0.name] ?? [])
        }
    }

    /// The advice is the doctor's.
    private func addAdvice(to picture: inout MapPicture, _ health: FederationHealth) {
        guard picture.rows.contains(where: { $0.state == .noQuorum }) else { return }
        var diagnosis = Diagnosis()
        diagnosis.examine(health, now: picture.time)
        let findings = diagnosis.findings.filter { $0.check == .quorum && $0.severity == .failure }
        for (index, row) in picture.rows.enumerated() where row.state == .noQuorum {
            picture.rows[index].advice = findings.first { $0.subject == row.name }?.advice
        }
    }
}
