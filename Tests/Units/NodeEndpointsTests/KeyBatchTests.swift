import Audit
import ClientAPI
import FoundationEssentials
import KeyModel
import KeyOperations
import KeyReplication
import NodeEndpoints
import ServiceCore
import SwiftProtobuf
import Testing
import UnaryGRPC

/// CreateKeys, and the replies that are written without generated code.
@Suite(.serialized, .timeLimit(.minutes(3))) struct KeyBatchTests {
    private let node: TestNode
    private let client: UnaryClient

    init() async throws {
        node = try await TestNode.started()
        client = try node.client()
    }

    private func item(_ name: String, algorithm: String = "") -> Claviger_V1_CreateKeyRequest {
        Claviger_V1_CreateKeyRequest(name, algorithm: algorithm, purpose: "", exportable: false, tags: ["a": "b"])
    }

    private func create(
        _ items: [Claviger_V1_CreateKeyRequest], by other: UnaryClient? = nil
    ) async throws -> Claviger_V1_CreateKeysResponse {
        try await (other ?? client).call("CreateKeys", Claviger_V1_CreateKeysRequest.with { $0.items = items })
    }

    private func describe(_ name: String) async throws -> Claviger_V1_Key {
        let request = Claviger_V1_DescribeKeyRequest.with { $0.name = name }
        let reader = try node.client(as: TestNode.operatorID)
        return try await reader.call("DescribeKey", request, as: Claviger_V1_KeyResponse.self).key
    }

    @Test func `each item has its own end, in the order of the request`() async throws {
        try await node.raiseFeatureLevel()
        let reply = try await create([
            item("no name"), item("eu/acme/a"), item("eu/acme/x", algorithm: "rot13"), item("us/acme/b"),
            item("eu/acme/orders"), item("eu/new/c", algorithm: "ed25519"), item("eu/acme/a", algorithm: "ed25519"),
        ])
        #expect(
            reply.results.map(\.status.reason) == [
                "invalidRequest", "", "invalidRequest", "invalidRequest", "alreadyExists", "", "alreadyExists",
            ])
        #expect(reply.results.map(\.differs) == [false, false, false, false, false, false, true])
        #expect(try await describe("eu/acme/a") == reply.results[1].key)
        #expect(try await describe("eu/new/c") == reply.results[5].key && reply.results[5].key.algorithm == "ed25519")
        #expect(try ConsistencyToken.decode(Array(reply.consistencyToken)) != nil)
        let records = try AuditReader.tail(directory: node.auditDirectory, limit: 100).map(\.record)
        #expect(
            records.filter { $0.action == "createKey" }.dropFirst().map(\.keyName) == [
                "", "a", "x", "", "orders", "c", "a",
            ])
    }

    @Test func `a repeated item has its first outcome, also as a single call`() async throws {
        var asked = item("eu/acme/once")
        asked.idempotencyKey = Data([1, 2, 3])
        let first = try await create([asked]).results[0]
        #expect(try await create([asked]).results == [first] && first.key.name == asked.name)
        #expect(try await client.call("CreateKey", asked, as: Claviger_V1_KeyResponse.self).key == first.key)
    }

    @Test func `a batch that nobody may make, that is too long or that is not audited makes no answer of success`()
        async throws
    {
        let stranger = try node.client(as: "spiffe://claviger.local/workload/stranger")
        #expect(try await create([item("eu/acme/a")], by: stranger).results[0].status.reason == "permissionDenied")
        for count in [0, 1001] {
            let status = await failure { try await create((0..<count).map { item("eu/acme/k\($0)") }) }
            #expect(status?.code == .invalidArgument)
        }
        node.disk.fill(true)
        let status = await failure { try await create((0..<600).map { item("eu/acme/k\($0)") }) }
        #expect(status?.metadata[ErrorMetadata.code] == "auditUnavailable")
        #expect(node.core.placements.all.first?.view.key(named: try KeyName(parsing: "eu/acme/k599")) == nil)
    }

    @Test func `a key is written as its generated message says it`() async throws {
        try await node.raiseFeatureLevel()
        let (name, context) = ("eu/acme/orders", node.context(TestNode.workload))
        for _ in 0..<2 { _ = try await node.rotations.rotateKey(name, expected: 0, idempotencyKey: [], in: context) }
        _ = try await node.lifecycle.setRotation(
            RotationPolicy(age: 90 * 86_400_000, uses: 1 << 40, bytes: .max), of: name, idempotencyKey: [], in: context)
        // Lengths of one, two and three bytes; the last request is too long for the event loop.
        for (count, length) in [(1, 0), (2, 200), (50, 256)] {
            var request = Claviger_V1_SetKeyTagsRequest()
            request.name = name
            for tag in 0..<count {
                request.tags[String(repeating: "t", count: 100) + "\(tag)"] = String(repeating: "v", count: length)
            }
            let written = try await client.call("SetKeyTags", request, as: Claviger_V1_KeyResponse.self).key
            #expect(written.tags == request.tags && written.versions.count == 3 && written.hasRotation)
            #expect(try await describe(name) == written)
        }
    }
}
