import AccessOperations
import Audit
import ClientAPI
import FoundationEssentials
import KeyModel
import KeyOperations
import NIOCore
import ServiceCore
import SwiftProtobuf
import Telemetry
import TestSupport
import Testing
import UnaryGRPC

/// Rate limits and fair queueing as callers see them. With a second tenant, a test node's windows are 256 items.
@Suite(.serialized, .timeLimit(.minutes(3))) struct LimitTests {
    private static let (busy, quiet) = ("eu/acme/orders", "eu/quiet/orders")
    private let node: TestNode
    private let client: UnaryClient
    private let stranger: UnaryClient

    init() async throws {
        node = try await TestNode.started()
        (client, stranger) = (try node.client(), try node.client(as: "spiffe://claviger.local/workload/eve"))
        _ = try await node.keys.createKey(
            Self.quiet, algorithm: .aes256, tags: [], idempotencyKey: [], in: node.context(TestNode.workload))
        for key in [Self.quiet, Self.quiet, Self.busy] { try await client.encrypt(request(key)) }
    }

    private func request(_ key: String = busy, _ number: Int = 0) -> Claviger_V1_EncryptRequest {
        .with { ($0.key, $0.plaintext) = (key, Data("\(number)".utf8)) }
    }

    private func batch(_ count: Int, by caller: UnaryClient? = nil, key: (Int) -> String = { _ in busy }) async throws
        -> [Claviger_V1_EncryptBatchResponse.Item]
    {
        let batch = Claviger_V1_EncryptBatchRequest.with { $0.items = (0..<count).map { request(key($0), $0) } }
        return try await (caller ?? client).call("EncryptBatch", batch, as: Claviger_V1_EncryptBatchResponse.self).items
    }

    private func call(_ method: CryptoMethod, _ request: some Message) async -> GRPCStatus? {
        await failure {
            let body = ByteBuffer(bytes: try request.serializedBytes() as [UInt8])
            return try await client.call(method.path, body, deadline: .now() + .seconds(20))
        }
    }

    private func dataKey() async -> GRPCStatus? {
        await call(.generateDataKey, Claviger_V1_DataKeyRequest.with { $0.key.name = Self.busy })
    }

    private func random() async -> GRPCStatus? {
        await call(.generateRandom, Claviger_V1_RandomRequest.with { ($0.scope, $0.length) = ("eu/acme", 8) })
    }

    private func expect(_ metric: String, _ value: Int) async throws {
        try await eventually("\(metric) is \(value)") { node.metric(metric) == value }
    }

    private let encrypts = MetricName.operations + "{operation=\"Encrypt\"}"

    @Test func `a limit counts the items of authorized callers once, and its refusals are audited`() async throws {
        try await node.raiseFeatureLevel()
        _ = try await node.limits.setLimit(
            RateLimit(scope: .tenant, subject: "acme", rate: 1, burst: 30), placement: "eu", idempotencyKey: [],
            in: node.context(TestNode.operatorID))
        #expect(try await batch(50, by: stranger).allSatisfy { $0.status.reason == "permissionDenied" })
        let reasons = try await batch(60) { $0 == 5 ? "eu/acme/missing" : Self.busy }.map(\.status.reason)
        #expect(reasons.prefix(31).filter { !$0.isEmpty } == ["keyNotFound"])
        let refused = reasons.count { $0 == "quotaExceeded" }
        #expect(refused > 20)
        let records = try AuditReader.tail(directory: node.auditDirectory, limit: 100).map(\.record)
        #expect(records.count { $0.effectText == "refused by the tenant's limit of 1 calls a second" } == refused)
        #expect(node.core.placements.all.first?.throttled == [.tenant: UInt64(refused)])
        for use in [dataKey, random, { await failure { try await client.encrypt(request()) } }] {
            // A token may have come in the meantime.
            let status = try #require(await [use(), use(), use()].compactMap { $0 }.first)
            #expect(status.code == .resourceExhausted && ClientError(status).code == .quotaExceeded)
            #expect((1...1000).contains(status.metadata[ErrorMetadata.retryAfter].flatMap { Int($0) } ?? 0))
        }
        #expect(try await batch(60) { _ in Self.quiet }.allSatisfy(\.hasResult))
    }

    @Test func `a batch that runs in slices keeps its order and leaves one record for each item`() async throws {
        let before = try node.recordCount()
        let sealed = try await batch(1000) { $0 % 2 == 1 ? "eu/acme/missing" : Self.busy }
        #expect(try node.recordCount() == before + 1000)
        #expect(sealed.map(\.status.reason) == (0..<1000).map { $0 % 2 == 1 ? "keyNotFound" : "" })
        var opening = Claviger_V1_DecryptBatchRequest()
        opening.items = sealed.filter(\.hasResult).map { item in .with { $0.ciphertext = item.result.ciphertext } }
        let opened = try await client.call("DecryptBatch", opening, as: Claviger_V1_DecryptBatchResponse.self)
        #expect(opened.items.map(\.result.plaintext) == (0..<500).map { Data("\(2 * $0)".utf8) })
        #expect(node.metric(MetricName.heldCalls) == 3)
    }

    @Test func `a full window holds all operations of its tenant, for a while, and no other's`() async throws {
        let sealed = try await client.encrypt(request())
        node.disk.stall(true)
        defer { node.disk.stall(false) }
        async let flood = batch(300)
        try await expect(MetricName.heldCalls, 1)
        async let opened = failure { try await client.decrypt(.with { $0.ciphertext = sealed.ciphertext }) }
        async let key = dataKey()
        async let bytes = random()
        async let other = client.encrypt(request(Self.quiet))
        try await expect(MetricName.heldCalls, 4)
        try await expect(encrypts, 5)
        try await Task.sleep(for: .milliseconds(600))
        node.disk.stall(false)
        for status in await [opened, key, bytes] { #expect(status.map { ClientError($0).code } == .overloaded) }
        #expect(try await flood.count(where: \.hasResult) == 300)
        #expect(try await other.keyVersion == 1)
        #expect(node.metric(MetricName.shedCalls) == 3)
        for _ in 0..<300 { try #require(await dataKey() == nil) }
    }

    @Test func `a connection that floods the node with writes shuts no other one out`() async throws {
        let (flooding, other) = (client, try node.client())
        let request = Claviger_V1_CreateKeyRequest.with { $0.name = Self.quiet }
        let body = ByteBuffer(bytes: try request.serializedBytes() as [UInt8])
        for client in [flooding, other] {
            #expect(await failure { try await client.raw("CreateKey", body) }?.code == .alreadyExists)
        }
        // Each refusal now waits for its audit record.
        node.disk.stall(true)
        defer { node.disk.stall(false) }
        await withTaskGroup(of: GRPCStatus?.self) { group in
            for _ in 0..<300 { group.addTask { await failure { try await flooding.raw("CreateKey", body) } } }
            #expect(await group.next()??.code == .resourceExhausted)
            let held = await failure {
                try await other.call("/claviger.v1.KeyService/CreateKey", body, deadline: .now() + .seconds(1))
            }
            #expect(held?.code == .deadlineExceeded)
            node.disk.stall(false)
        }
    }

    @Test func `a ciphertext counts for the tenant of its key, from the cache too`() async throws {
        let lane = try node.crypto.makeLane()
        for key in [Self.busy, Self.quiet, Self.busy, Self.quiet] {
            let sealed = try await client.encrypt(request(key)).ciphertext
            let flows = [0, 8, 20, sealed.count].map { count in
                sealed.prefix(count).withUnsafeBytes { node.crypto.flow(ofCiphertext: $0, on: lane) }
            }
            #expect(flows == [nil, nil, nil, Flow(ofKey: key)])
        }
    }

    @Test func `a stranger does not fill the window of the tenant it names`() async throws {
        _ = try await batch(1, by: stranger)
        node.disk.stall(true)
        defer { node.disk.stall(false) }
        async let flood = batch(300, by: stranger)
        try await expect(MetricName.heldCalls, 1)
        async let own = client.encrypt(request())
        try await expect(encrypts, 4)
        node.disk.stall(false)
        _ = try await (flood, own)
    }

    @Test func `a held call ends at its deadline without running, and a shutdown serves the rest`() async throws {
        node.disk.stall(true)
        defer { node.disk.stall(false) }
        async let flood = batch(600)
        try await expect(MetricName.heldCalls, 1)
        let body = ByteBuffer(bytes: try request().serializedBytes() as [UInt8])
        let late = await failure { try await client.call(KeyMethod.encrypt, body, deadline: .now() + .seconds(1)) }
        #expect(late?.code == .deadlineExceeded)
        async let stopped: Void = node.server.shutdown()
        try await Task.sleep(for: .milliseconds(100))
        node.disk.stall(false)
        #expect(try await flood.count(where: \.hasResult) == 600)
        await stopped
        #expect(node.metric(encrypts) == 3)
    }

    @Test func `a failed commit fails a sliced batch and gives its window back`() async throws {
        node.disk.fill(true)
        #expect(await failure { try await batch(600) }.map { ClientError($0).code } == .auditUnavailable)
        node.disk.fill(false)
        try await eventually("batches are served again") { try await batch(300).allSatisfy(\.hasResult) }
    }
}
