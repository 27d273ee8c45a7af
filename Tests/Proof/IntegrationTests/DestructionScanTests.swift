import ClientAPI
import FederationHarness
import Foundation
import KeyCrypto
import LocalDeployment
import NIOCore
import TestSupport
import Testing

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(5)))
struct DestructionScanTests {
    private let key = TestFederation.key
    private let absent = "eu-north"
    private var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }

    @Test("No key on any disk opens a destroyed version once its receipt says so, though old files keep its wraps")
    func nothingOpens() async throws {
        try await TestFederation.run { federation, client in
            let (id, ciphertexts) = try await prepare(client)
            let wraps = try await keepOldStores(of: federation, id)

            try await federation.begin(without: [absent])
            try await destroy(client)
            try await federation.stop()
            #expect(try !WrapScan(federation, keysOf: [absent]).opening(version: 1, of: id).isEmpty)

            let returned = now
            try await federation.begin()
            try await eventually("the receipt is complete") {
                try await client.receipt(for: key, version: 1).goneFromStoresSince > 0
            }
            let receipt = try await client.receipt(for: key, version: 1)
            // No node gets the time to tidy up.
            for node in TestFederation.allNodes { #expect(try federation.process(node).crash()) }
            try expectTrueDates(of: receipt, after: returned, federation)

            let scan = try WrapScan(federation)
            #expect(try scan.opening(version: 1, of: id).isEmpty)
            #expect(try scan.opening(version: 2, of: id).count > 0)
            let files = scan.files(with: wraps)
            #expect(files.contains { $0.hasSuffix(".sst") } && files.contains { $0.hasSuffix(".log") }, "\(files)")

            try await federation.begin()
            for node in TestFederation.holders {
                try await federation.expectDecrypt(at: node, of: ciphertexts[1], giving: [2])
            }
            let refusal = await #expect(throws: ClientError.self) {
                try await client.decrypt(ciphertext: ciphertexts[0])
            }
            #expect(refusal?.code == .invalidKeyState)
        }
    }

    /// Makes two versions, which have been under two tenant keys and three epochs.
    private func prepare(_ client: FailoverClient) async throws -> (id: [UInt8], ciphertexts: [[UInt8]]) {
        let policy = """
            statements:
              - id: destroy
                effect: allow
                principals: ["spiffe://claviger.local/operator/admin"]
                actions: [destroy]
                keys: {tenant: acme}
            """
        _ = try await retrying("no policy") {
            try await client.putPolicy(placement: "eu", name: "end", document: policy)
        }
        let first = try await client.encrypt(key: key, plaintext: [1])
        let rotated = try await client.rotateKey(key)
        let second = try await retrying("no version 2") {
            try await client.encrypt(key: key, plaintext: [2], version: 2)
        }
        for tenantKeys in [true, false] {
            _ = try await client.requestTurnover(of: "eu", tenantKeys: tenantKeys)
            try await eventually("the turnover is complete") { try await client.epochs(of: "eu").complete }
        }
        return (Array(rotated.key.id), [first, second].map { Array($0.ciphertext) })
    }

    /// Stops the nodes and copies their stores to where later scans look. Returns the wraps of version 1 that open.
    private func keepOldStores(of federation: TestFederation, _ id: [UInt8]) async throws -> [[UInt8]] {
        for node in TestFederation.allNodes { #expect(try federation.process(node).crash()) }
        let scan = try WrapScan(federation)
        let wraps = try scan.opening(version: 1, of: id)
        for files in TestFederation.holders.map(federation.files) {
            #expect(scan.files(with: wraps).contains { $0.hasPrefix(files.dataPath) })
            try FileManager.default.copyItem(atPath: "\(files.dataPath)/store", toPath: "\(files.path)/old-store")
        }
        return wraps
    }

    /// Destroys version 1, and lets the turnover get as far as it can without the absent holder.
    private func destroy(_ client: FailoverClient) async throws {
        var times = [now]
        for method in [LifecycleMethod.scheduleDestruction, .destroyKey] {
            _ = try await client.changeState(method, of: key, version: 1, evenIfUsed: true, timeout: .seconds(30))
            times.append(now)
        }
        try await eventually("only the absent holder has not confirmed the rewrap") {
            try await client.epochs(of: "eu").epochs.contains { $0.phase == "confirming" && $0.waitsFor == [absent] }
        }
        let receipt = try await client.receipt(for: key, version: 1)
        #expect(
            (times[0]...times[1]).contains(receipt.unusableSince) && (times[1]...times[2]).contains(receipt.destroyed))
        #expect(receipt.goneFromStoresSince == 0 && receipt.goneFromBackupsFrom == 0)
        #expect(receipt.holders.contains { $0.node == absent && $0.confirmed == 0 })
    }

    /// The scan speaks for the receipt's date only if no epoch store was written after its holder's confirmation.
    private func expectTrueDates(of receipt: Claviger_V1_Receipt, after start: Int64, _ federation: TestFederation)
        throws
    {
        #expect(receipt.holders.map(\.node).sorted() == TestFederation.holders.sorted())
        #expect(receipt.goneFromStoresSince == receipt.holders.map(\.confirmed).max())
        #expect((start...now).contains(receipt.goneFromStoresSince))
        #expect(receipt.goneFromBackupsFrom == receipt.goneFromStoresSince + 30 * 86_400_000)
        for holder in receipt.holders {
            for name in EpochStore.fileNames {
                let path = "\(federation.files(holder.node).dataPath)/secrets/\(name)"
                let written = try #require(
                    FileManager.default.attributesOfItem(atPath: path)[.modificationDate] as? Date)
                #expect(Int64(written.timeIntervalSince1970 * 1000) <= holder.confirmed, "\(path)")
            }
        }
    }
}
