import Administration
import ClientAPI
import Verification

/// The calls of the page about health.
enum HealthRoutes {
    private struct Seal: Encodable {
        let name: String
        let service: String?
        let keyVersion: String?
    }

    private struct Node: Encodable {
        let name: String
        let silence: String?
        /// Nil if the node has not reported them.
        let seals: [Seal]?
    }

    private struct Report: Encodable {
        var findings: [Diagnosis.Finding] = []
        var nodes: [Node] = []
        /// The placements that `--jurisdiction` closes.
        var closed: [String] = []
    }

    /// What one placement has answered, or why it has not.
    private struct Answer<Value: Encodable>: Encodable {
        let placement: String
        var value: Value?
        var error: Route.Refusal?
    }

    private static let placementsPerCall = 256

    static let all = [
        Route("health/doctor") { try await examine($0) },
        Route("health/backups", fields: ["placements"]) { call in
            try await askEach(call) { BackupStatusRow(try await call.client.backupSettings(of: $0)) }
        },
        Route("health/turnover", fields: ["placements"]) { call in
            try await askEach(call) { EpochsRow(try await call.client.epochs(of: $0)) }
        },
    ]

    private static func examine(_ call: RouteCall) async throws -> Report {
        let jurisdictions = call.settings.jurisdictions
        var report = Report()
        var open: Set<String> = []
        let diagnosis = try await Examination().diagnosis(as: call.settings.identity) { ask in
            let placements = try await call.client.describeFederation().placements
            open = Set(placements.filter { $0.isOpen(under: jurisdictions) }.map(\.name))
            report.closed = placements.map(\.name).filter { !open.contains($0) }
            let health = try await ask(call.client)
            report.nodes = health.nodes.map(row(of:))
            return health
        }
        // Nodes say nothing about the backups of a closed placement, which the doctor would report as unknown.
        report.findings = diagnosis.findings.filter { $0.isShown(ifOpen: jurisdictions.isEmpty ? nil : open) }
        return report
    }

    private static func row(of node: FederationHealth.Node) -> Node {
        let seals = node.seals.map {
            Seal(name: $0.name, service: $0.service.unlessEmpty, keyVersion: $0.keyVersion.unlessEmpty)
        }
        return Node(name: node.name, silence: node.silence, seals: node.report == nil ? nil : seals)
    }

    private static func askEach<Value: Encodable & Sendable>(
        _ call: RouteCall, _ ask: @escaping @Sendable (String) async throws -> Value
    ) async throws(ClientError) -> [Answer<Value>] {
        let placements = try call.texts("placements")
        guard placements.count <= placementsPerCall else {
            throw ClientError(.invalidRequest, "one call may name at most \(placementsPerCall) placements")
        }
        return zip(placements, await placements.concurrentResults(ask)).map { placement, result in
            switch result {
            case .success(let value): Answer(placement: placement, value: value)
            case .failure(let error): Answer(placement: placement, error: Route.Refusal(error))
            }
        }
    }
}
