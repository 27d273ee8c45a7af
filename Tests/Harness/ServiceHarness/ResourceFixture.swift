import AccessOperations
import FederationOperations
import KeyModel
import KeyReplication
import ServiceCore
import TestSupport
import Testing

/// A model for each sample kind that the tests of services use.
protocol SampleModel: ResourceModel, Equatable {
    init(number: UInt8)
    var number: UInt8 { get }
}

extension SampleModel {
    init?(body: [UInt8]) {
        guard body.count == 1 else { return nil }
        self.init(number: body[0])
    }

    var body: [UInt8] { [number] }
}

struct SampleSecret: SampleModel {
    static let kindName = "secret"
    let number: UInt8
}

struct SampleToken: SampleModel {
    static let kindName = "ticket"
    let number: UInt8
}

extension Federation {
    /// As `run` at the highest feature level, where `workload` may do everything.
    static func runAtHighestLevel(_ body: (Federation) async throws -> Void) async throws {
        try await run(carriesRecords: true) { federation in
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
            try await eventually("the level is in force") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
            }
            try await federation.allow(ActionGroup.allCases.map { .group($0) })
            try await body(federation)
        }
    }
}

extension FederationNode {
    var resources: ResourceTable {
        get throws { ResourceTable(of: try #require(runtime), at: core) }
    }

    /// A call of a service that writes resources.
    @discardableResult
    func writeResources(
        idempotencyKey: [UInt8] = [], _ decide: (inout ResourceTransaction) async throws -> Void
    ) async throws -> Written<UInt64> {
        try await core.serve(.putPolicy, in: context()) { call in
            _ = try await core.admit(to: .placement(PlacementName("eu")), call: &call)
            return try await resources.write(request: "test", idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                try await decide(&transaction)
            }
        }
    }
}
