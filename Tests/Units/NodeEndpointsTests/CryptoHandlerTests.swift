import Audit
import ClientAPI
import Cluster
import Foundation
import FoundationEssentials
import KeyModel
import KeyOperations
import KeyReplication
import NIOCore
import NodeEndpoints
import Raft
import ServiceCore
import Storage
import SwiftProtobuf
import Telemetry
import TestSupport
import Testing
import UnaryGRPC

#if canImport(FoundationEssentials)
#else
#endif

@Suite(.serialized, .timeLimit(.minutes(3))) struct CryptoHandlerTests {
    private let node: TestNode
    private let client: UnaryClient

    init() async throws {
        node = try await TestNode.started()
        client = try node.client()
    }

    private func encryption(_ plaintext: [UInt8], key: String = "eu/acme/orders", context: [String] = ["a"])
        -> Claviger_V1_EncryptRequest
    {
        var request = Claviger_V1_EncryptRequest()
        request.key = key
        request.plaintext = Data(plaintext)
        request.context = context.map { name in
            var entry = Claviger_V1_ContextEntry()
            entry.name = name
            entry.value = "1"
            return entry
        }
        return request
    }

    private func decryption(_ ciphertext: Data, context: [Claviger_V1_ContextEntry], key: String = "")
        -> Claviger_V1_DecryptRequest
    {
        var request = Claviger_V1_DecryptRequest()
        request.ciphertext = ciphertext
        request.context = context
        request.key = key
        return request
    }

    @Test func `what was encrypted is decrypted under the same context and for that key only`() async throws {
        let asked = encryption([1, 2, 3])
        let sealed = try await client.encrypt(asked)
        #expect(sealed.keyVersion == 1 && sealed.keyID.count == 16)
        let opened = try await client.decrypt(
            decryption(sealed.ciphertext, context: asked.context, key: "eu/acme/orders"))
        #expect(opened.plaintext == Data([1, 2, 3]) && opened.key == "eu/acme/orders" && opened.keyVersion == 1)
        var flipped = sealed.ciphertext
        flipped[flipped.count - 1] ^= 1
        // Every reason to refuse a ciphertext looks the same.
        for request in [
            decryption(flipped, context: asked.context), decryption(sealed.ciphertext, context: []),
            decryption(sealed.ciphertext, context: asked.context, key: "eu/acme/other"),
            decryption(Data([1]), context: []),
        ] {
            let status = await failure { try await client.decrypt(request) }
            #expect(status?.code == .invalidArgument && status?.message == "the ciphertext is refused")
            #expect(status.map { ClientError($0).code } == .ciphertextRejected)
        }
    }

    @Test func `a batch answers item by item and leaves one record for each; its size is bounded`() async throws {
        let before = try node.recordCount()
        var batch = Claviger_V1_EncryptBatchRequest()
        batch.items = [
            encryption([1]), encryption([2], key: "eu/acme/missing"), encryption([3]),
            encryption([4], key: "not a name"),
        ]
        let sealed = try await client.call("EncryptBatch", batch, as: Claviger_V1_EncryptBatchResponse.self)
        #expect(sealed.items.map(\.status.reason) == ["", "keyNotFound", "", "invalidRequest"])
        #expect(try node.recordCount() == before + 4)
        var opening = Claviger_V1_DecryptBatchRequest()
        opening.items = [
            decryption(sealed.items[2].result.ciphertext, context: batch.items[2].context),
            decryption(Data([9]), context: []),
            decryption(sealed.items[0].result.ciphertext, context: batch.items[0].context),
        ]
        let opened = try await client.call("DecryptBatch", opening, as: Claviger_V1_DecryptBatchResponse.self)
        #expect(opened.items.map(\.result.plaintext) == [Data([3]), Data(), Data([1])])
        #expect(opened.items[1].status.reason == "ciphertextRejected")
        #expect(opened.items[1].status.code == UInt32(GRPCCode.invalidArgument.rawValue))
        for count in [0, 1001] {
            batch.items = Array(repeating: encryption([1]), count: count)
            let status = await failure {
                try await client.call("EncryptBatch", batch, as: Claviger_V1_EncryptBatchResponse.self)
            }
            #expect(status?.code == .invalidArgument && status?.message == "a batch has 1 to 1000 items")
        }
        batch.items = Array(repeating: encryption([1]), count: 1000)
        let whole = try await client.call("EncryptBatch", batch, as: Claviger_V1_EncryptBatchResponse.self)
        #expect(whole.items.allSatisfy { $0.hasResult })
    }

    @Test func `malformed and oversized messages and strangers are refused, and the node goes on`() async throws {
        for method in TestNode.methods {
            let status = await failure { try await client.raw(method, ByteBuffer(bytes: [0xFF, 0xFF, 0xFF])) }
            #expect(status?.code == .invalidArgument && status?.message == "the request cannot be decoded")
        }
        var torn = encryption([1])
        torn.consistencyToken = Data([1, 2])
        let token = await failure { try await client.encrypt(torn) }
        #expect(token?.message == "the consistency token is malformed")
        let oversized = await failure { try await client.raw("Encrypt", ByteBuffer(repeating: 0, count: 2 << 20)) }
        #expect(oversized?.code == .resourceExhausted)
        let empty = await failure { try await client.encrypt(encryption([])) }
        #expect(empty?.code == .invalidArgument && empty?.message == "the plaintext is empty")
        let stranger = try node.client(as: "spiffe://claviger.local/workload/eve")
        let denied = await failure { try await stranger.encrypt(encryption([1])) }
        #expect(denied?.code == .permissionDenied && denied.map { ClientError($0).code } == .permissionDenied)
        #expect(try await !client.encrypt(encryption([1])).ciphertext.isEmpty)
        let text = node.registry.exposition()
        #expect(text.contains("operation=\"Encrypt\"") && !text.contains("acme"))
    }

    @Test func `what is not found is looked for again once a quorum was asked, and leaves one record`() async throws {
        let eu = try PlacementName("eu")
        let present = try #require(node.core.placements[eu])
        // The rows before the key was made, behind a group in which no quorum answers.
        let behind = await node.core.cluster.inspect(GroupID(2)) { store in
            let view = KeyView()
            if let table = try? store.table(of: GroupID(2)) { view.load(table, at: .zero) }
            return view
        }
        let silent = GroupSpecification(
            group: GroupID(3), membership: Membership(voters: [node.core.cluster.replica, ReplicaID(node: 9)]))
        _ = try await node.core.cluster.createGroup(silent, machine: KeyReplica(view: KeyView()))
        _ = try await node.keys.createKey(
            "eu/acme/late", algorithm: .aes256, tags: [], idempotencyKey: [], in: node.context(TestNode.workload))
        let lagging = PlacementRuntime(name: eu, group: GroupID(3), view: behind, status: present.status)
        var before = 0
        // The node waits a second for the quorum. A round in which the rows come back later shows nothing.
        try await eventually("the rows are back while the node waits") {
            before = try node.recordCount()
            node.core.placements.insert(lagging)
            let start = ContinuousClock.now
            async let sealed = client.encrypt(encryption([1], key: "eu/acme/late"))
            try await Task.sleep(for: .milliseconds(300))
            node.core.placements.insert(present)
            let isInTime = ContinuousClock.now - start < .milliseconds(900)
            let answer = try? await sealed
            if isInTime { #expect(answer?.keyVersion == 1) }
            return isInTime
        }
        #expect(try node.recordCount() == before + 1)
        let missing = await failure { try await client.encrypt(encryption([1], key: "eu/acme/never")) }
        #expect(missing?.code == .notFound)
        #expect(try node.recordCount() == before + 2)
    }

    @Test func `no reply leaves while the audit log cannot be written`() async throws {
        node.disk.fill(true)
        let one = await failure { try await client.encrypt(encryption([1])) }
        #expect(one?.code == .unavailable && one.map { ClientError($0).code } == .auditUnavailable)
        var batch = Claviger_V1_EncryptBatchRequest()
        batch.items = [encryption([1]), encryption([2])]
        let many = await failure {
            try await client.call("EncryptBatch", batch, as: Claviger_V1_EncryptBatchResponse.self)
        }
        #expect(many.map { ClientError($0).code } == .auditUnavailable)
        node.disk.fill(false)
        try await eventually("the record is there") {
            await failure { try await client.encrypt(encryption([1])) } == nil
        }
    }

    @Test func `the record of a call bears the caller's name for it, or else an id of the node's`() async throws {
        let message = ByteBuffer(bytes: try encryption([1]).serializedBytes() as [UInt8])
        for id in ["c12.1", nil, "not a name"] {
            _ = try await client.call(KeyMethod.encrypt, message, deadline: .now() + .seconds(20), requestID: id)
        }
        let ids = try AuditReader.tail(directory: node.auditDirectory, limit: 100).map(\.record)
            .filter { $0.door == "native" }.map(\.requestID)
        #expect(ids.first == "c12.1")
        #expect(ids.count == 3 && Set(ids).count == 3)
        for id in ids.dropFirst() { #expect(id.first == RequestContext.ownMark && id.contains("-")) }
        // No caller can give a call a name that looks as if the node had chosen it.
        #expect(RequestContext.ownID("7-1z") == "#7-1z")
        #expect(!RequestID.isValid("\(RequestContext.ownMark)"))
        #expect(!RequestID.isValid(RequestContext.ownID("7-1z")))
    }
}
