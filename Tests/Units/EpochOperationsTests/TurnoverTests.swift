import EpochOperations
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import Testing

extension OnFederation {
    @Suite("Turnovers of epochs")
    struct TurnoverTests {
        private func run(_ body: (Federation, FederationNode) async throws -> Void) async throws {
            try await Federation.runWithKey { federation in
                try await federation.raiseToHighestLevel()
                for node in federation.holders { node.controlLifecycles() }
                try await body(federation, try #require(federation.leader))
            }
        }

        @Test("Keys that are made and rotated during turnovers all open afterwards")
        func writesDuringTurnover() async throws {
            try await run { federation, node in
                let writer = federation.followers[0]
                let writes = Task {
                    var made: [[UInt8]] = []
                    while !Task.isCancelled {
                        let key = "eu/t\(made.count % 3)/k\(made.count)"
                        made.append(
                            try await Task {
                                _ = try await writer.createKey(key, idempotencyKey: Array(key.utf8))
                                _ = try await writer.rotations.rotateKey(
                                    key, expected: 1, idempotencyKey: [], in: writer.context())
                                return try await writer.encrypt([7], under: key).ciphertext
                            }.value)
                    }
                    return made
                }
                defer { writes.cancel() }
                for epoch in 2...3 as ClosedRange<UInt32> {
                    _ = try await node.turnover.requestTurnover(
                        of: "eu", tenantKeys: true, idempotencyKey: [], in: node.context())
                    try await federation.untilOnlyEpoch(epoch)
                }
                writes.cancel()
                for ciphertext in try await writes.value {
                    #expect(try await node.decrypt(ciphertext).plaintext == [7])
                }
                #expect(node.runtime?.view.tenants[0].keys.map(\.number.rawValue) == [3])
            }
        }

        @Test("A key that was made for an epoch which another leader announced gives way to the right one")
        func strayKey() async throws {
            try await run { federation, node in
                let ciphertext = try await node.encrypt([1]).ciphertext
                for each in federation.holders {
                    _ = try each.epochs.put(try each.core.materials.hierarchy.generateKey(), placement: "eu", epoch: 2)
                }
                _ = try await node.turnover.requestTurnover(
                    of: "eu", tenantKeys: false, idempotencyKey: [], in: node.context())
                try await federation.untilOnlyEpoch(2)
                for each in federation.holders { #expect(try await each.decrypt(ciphertext).plaintext == [1]) }
            }
        }
    }
}
