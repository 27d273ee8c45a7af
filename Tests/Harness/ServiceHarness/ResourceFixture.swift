import KeyCrypto
import KeyModel
import KeyReplication
package import ServiceCore
import TestSupport

/// A model for each sample kind that the tests of services use.
package protocol SampleModel: ResourceModel, Equatable {
    init(number: UInt8)
    var number: UInt8 { get }
}

extension SampleModel {
    package init?(body: [UInt8]) {
        guard body.count == 1 else { return nil }
        self.init(number: body[0])
    }

    package var body: [UInt8] { [number] }
}

/// A resource whose contents stay in the store, and that backups have.
package struct SampleSecret: SampleModel {
    package static let kindName = "secret"
    /// A stored body that needs three entries, and has no two equal parts.
    package static let largeBody = (0..<120_000).map { UInt8(truncatingIfNeeded: $0 % 251) }

    package let number: UInt8

    package init(number: UInt8) { self.number = number }
}

/// A resource that is kept in memory, and goes at its expiry.
package struct SampleToken: SampleModel {
    package static let kindName = "ticket"

    package let number: UInt8

    package init(number: UInt8) { self.number = number }
}

extension FederationNode {
    package var resources: ResourceTable {
        get throws {
            guard let runtime else { throw TestFailure("\(name) does not hold the placement") }
            return ResourceTable(of: runtime, at: core)
        }
    }

    /// A call of a service that writes resources.
    @discardableResult
    package func writeResources(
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

    /// Puts a `SampleSecret` of the tenant `acme` with its large body and a new data key, and returns that key.
    package func putSampleSecret(named name: String = "s") async throws -> [UInt8] {
        let dataKey = try resources.newDataKey()
        try await writeResources {
            try $0.put(
                SampleSecret(number: 1), tenant: TenantName("acme"), name: name,
                storedBody: .replaced(SampleSecret.largeBody), dataKey: .replaced(dataKey))
        }
        return dataKey.revealed()
    }

    /// Reads the `SampleSecret` named `s` after a quorum read: whether its body is the large one, and its data key.
    package func readSampleSecret() async throws -> (isWhole: Bool, dataKey: [UInt8]) {
        guard let runtime else { throw TestFailure("\(name) does not hold the placement") }
        try await core.quorumRead(of: runtime, in: context())
        guard let secret = try resources.read(SampleSecret.self, tenant: TenantName("acme"), name: "s") else {
            throw TestFailure("\(name) does not have the secret")
        }
        let isWhole = try await resources.storedBody(of: secret.resource) == SampleSecret.largeBody
        return (isWhole, try resources.dataKey(of: secret.resource).revealed())
    }
}
