import Backup
import FederationOperations
import KeyModel
import KeyReplication
import RecoveryOperations
import ServiceCore
import ServiceHarness
import Testing

@Suite("Resources in backups and restores", .serialized, .timeLimit(.minutes(5)))
struct ResourceBackupTests {
    @Test func `a backup in steps has the chunks of one in a single call, and cannot finish before`() async throws {
        try await Federation.runAtHighestLevel { federation in
            let node = federation.nodes[0]
            let backups = try OperatorServices(node).backups
            let admin = node.context(Federation.operatorID)
            _ = try await node.putSampleSecret()
            let custodians = node.core.directory.state.nodes.prefix(2).map {
                Custodian(principal: "spiffe://claviger.local/\($0.name)", publicKey: $0.sealingKey)
            }
            _ = try await node.custodians.setCustodians(
                custodians, required: 2, of: "eu", idempotencyKey: [], in: admin)
            _ = try await node.custodians.setDestination(
                "file:///b", jurisdictions: ["EU"], of: "eu", idempotencyKey: [], in: admin)
            let single = try await backups.begin(
                "eu", to: "file:///b", shares: "file:///b", manifestFormat: 1, in: admin)
            var plan = try await backups.begin(
                "eu", to: "file:///b", shares: "file:///b", manifestFormat: 1, step: .zero, in: admin)
            let session = plan.session
            #expect(plan.manifest.isEmpty && plan.shares.isEmpty)
            let early = await refusal { try await backups.finish(session, interval: 0, in: admin) }
            #expect(early?.code == .invalidRequest)
            while plan.manifest.isEmpty {
                plan = try await backups.continueListing(session, step: .zero, in: admin)
            }
            let repeated = try await backups.continueListing(session, step: .zero, in: admin)
            #expect(repeated.manifest == plan.manifest && plan.shares.count == single.shares.count)
            #expect(plan.resources[SampleSecret.kindName] == 1)
            // The first chunk has the dates of the shares, and the last one a trail that ends with their issue.
            let chunks = try BackupManifest(file: plan.manifest).chunks
            let others = try BackupManifest(file: single.manifest).chunks
            #expect(chunks.count > 2 && chunks.dropFirst().dropLast() == others.dropFirst().dropLast())
            for (number, name) in chunks.enumerated().reversed() {
                let chunk = try await backups.chunk(number, of: session, in: admin)
                #expect(BackupCipher.name(of: chunk) == name)
            }
            try await backups.finish(session, interval: 0, in: admin)
        }
    }

    @Test func `a backup has the secrets of its start, and the restore of a tenant brings one back`() async throws {
        try await Federation.runAtHighestLevel { federation in
            let node = federation.nodes[0]
            let services = try OperatorServices(node)
            let admin = node.context(Federation.operatorID)
            let acme = try TenantName("acme")
            let dataKey = try await node.putSampleSecret()
            // These fill more than a chunk, so that the parts of one body lie in two.
            for number in 0..<5 { _ = try await node.putSampleSecret(named: "other-\(number)") }
            let custodians = federation.nodes[0].core.directory.state.nodes.prefix(2).map {
                Custodian(principal: "spiffe://claviger.local/\($0.name)", publicKey: $0.sealingKey)
            }
            _ = try await node.custodians.setCustodians(
                custodians, required: 2, of: "eu", idempotencyKey: [], in: admin)
            _ = try await node.custodians.setDestination(
                "file:///b", jurisdictions: ["EU"], of: "eu", idempotencyKey: [], in: admin)
            let plan = try await services.backups.begin(
                "eu", to: "file:///b", shares: "file:///b", manifestFormat: 1, in: admin)
            try await node.writeResources { transaction in
                for name in ["s"] + (0..<5).map({ "other-\($0)" }) {
                    try transaction.delete(SampleSecret.self, tenant: acme, name: name)
                }
            }
            let drill = RestoreOptions(.drill) { _ in
                RevocationReach(isCaller: false, isAuthority: false, nodes: { _ in [] })
            }
            let whole = try await services.restores.begin(plan.manifest, shares: [], options: drill, in: admin)
            let partial = try await services.restores.beginPartial(
                plan.manifest, shares: [], tenant: "acme", key: "", isRehearsal: false, in: admin)
            var added = 0
            for number in try BackupManifest(file: plan.manifest).chunks.indices {
                let chunk = try await services.backups.chunk(number, of: plan.session, in: admin)
                try await services.restores.take(chunk, as: number, of: whole.session, in: admin)
                let restored = try await services.restores.takePartial(
                    chunk, as: number, of: partial.session, in: admin)
                added += restored.resources.count { $0.isAdded }
            }
            _ = try await services.restores.finish(whole.session, in: admin)
            #expect(added == 6)
            for holder in federation.holders {
                let secret = try await holder.readSampleSecret()
                #expect(secret.isWhole)
                #expect(secret.dataKey == dataKey)
            }
        }
    }
}
