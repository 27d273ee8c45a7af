import AccessOperations
import Audit
import FederationOperations
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension FederationNode {
    fileprivate func register(_ name: String, isActive: Bool = true) async throws -> String {
        let template = ObjectTemplate(
            usageMask: [.encrypt, .decrypt], attributes: [KeyAttribute(objectName: name)], isActive: isActive)
        return try await objects.registerKey(SharedSecret(copying: Array(0..<32)), template, for: caller()).id.uuid
    }

    fileprivate func fetch(_ id: String, as caller: ObjectCaller? = nil) async throws -> [UInt8]? {
        let contents = try await objects.get(id, for: caller ?? self.caller()).contents
        return if case .material(let bytes) = contents { bytes } else { nil }
    }
}

extension OnFederation {
    @Suite("The service of KMIP objects")
    struct Objects {
        private static let groups = ActionGroup.allCases.map(ActionSelector.group)

        private func run(_ body: (Federation, FederationNode) async throws -> Void) async throws {
            try await Federation.runWithKey { federation in
                _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
                try await eventually("the level is in force") {
                    federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
                }
                try await federation.allow(Self.groups + [.action(.releaseKey)])
                try await body(federation, try #require(federation.leader))
            }
        }

        @Test func `a release needs the action, the flag, the binding and a durable record`() async throws {
            try await run { federation, node in
                let id = try await node.register("a")
                let material = try await node.fetch(id)
                #expect(material == Array(0..<32))
                let unbound = await refusal { try await node.fetch(id, as: node.caller(receivesMaterial: false)) }
                let stranger = await refusal { try await node.fetch(id, as: node.caller("bank")) }
                let native = try #require(node.runtime?.view.key(named: KeyName(parsing: Federation.keyName))).key.id
                let ordinary = await refusal { try await node.fetch(native.uuid) }
                #expect(
                    unbound?.code == .permissionDenied && stranger?.code == .keyNotFound
                        && ordinary?.code == .keyNotFound)
                let releases = try node.records().filter { $0.action == "releaseKey" }
                #expect(releases.count == 4 && releases.map(\.bytesOut).reduce(0, +) == 32)
                #expect(releases.filter { $0.tenant == "bank" }.map(\.keyName) == [""])

                try await federation.allow(Self.groups + [.action(.exportKey)])
                let withGroups = await refusal { try await node.fetch(id) }
                #expect(withGroups?.code == .permissionDenied)
                try await federation.allow([.action(.releaseKey)])
                node.auditBreaks.set(true)
                let unrecorded = await refusal { try await node.fetch(id) }
                #expect(unrecorded?.code == .auditUnavailable)
            }
        }

        @Test func `a key has the digest of its material, and a secret has none`() async throws {
            try await run { _, node in
                let key = try await node.objects.describe(node.register("a"), withDigest: true, for: node.caller())
                #expect(try key.digest == SHA256Digest.hash(Array(0..<32)))
                let stored = try await node.objects.registerSecret(
                    SharedSecret(copying: [1]), format: SecretFormat(type: 1, keyFormat: 2),
                    ObjectTemplate(usageMask: []), for: node.caller())
                let secret = try await node.objects.describe(stored.id.uuid, withDigest: true, for: node.caller())
                #expect(secret.digest == nil)
            }
        }

        @Test func `a holder that lags refuses nothing before it has caught up`() async throws {
            try await run { federation, leader in
                let follower = federation.followers[0]
                await federation.slow(follower, by: .milliseconds(60))
                let id = try await leader.register("a", isActive: false)
                let material = try await follower.fetch(id)
                #expect(material == Array(0..<32))
                _ = try await leader.objects.activate(id, for: leader.caller())
                _ = try await follower.objects.encrypt(with: id, for: follower.caller()) { _ in
                    ObjectCipherInput(.cbc(iv: nil), data: [1])
                }
                let second = try await leader.register("b")
                let found = try await follower.objects.locate(ObjectQuery(), for: follower.caller())
                #expect(found.ids.map(\.uuid) == [id, second])
            }
        }

        @Test func `without a quorum a holder serves what it has, and calls nothing absent`() async throws {
            try await run { federation, leader in
                let follower = federation.followers[0]
                let id = try await leader.register("a")
                _ = try await follower.fetch(id)
                await federation.isolate(follower)
                let later = try await leader.register("b")
                let hurried = { try follower.caller(in: follower.context(within: .milliseconds(200))) }
                let material = try await follower.fetch(id, as: hurried())
                let found = try await follower.objects.locate(ObjectQuery(name: Array("a".utf8)), for: hurried())
                #expect(material == Array(0..<32) && found.ids.map(\.uuid) == [id])
                var failures = [await refusal { try await follower.fetch(later, as: hurried()) }]
                for query in [ObjectQuery(name: Array("b".utf8)), ObjectQuery()] {
                    failures.append(await refusal { try await follower.objects.locate(query, for: hurried()) })
                }
                let codes = failures.map { $0?.code }
                #expect(codes == [.noLeader, .noLeader, .noLeader])
            }
        }

        @Test func `concurrent writers of attributes lose nothing`() async throws {
            try await run { federation, leader in
                let id = try await leader.register("a")
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for (number, node) in (federation.holders + federation.holders).enumerated() {
                        group.addTask {
                            _ = try await node.objects.changeAttributes(of: id, for: node.caller()) {
                                $1.add(KeyAttribute(name: "x-mark", type: 8, value: [UInt8(number)]))
                            }
                        }
                    }
                    try await group.waitForAll()
                }
                let marks = try await leader.objects.changeAttributes(of: id, for: leader.caller()) { $1.dropFirst() }
                    .value
                #expect(marks.map(\.index) == Array(0..<6) && Set(marks.flatMap(\.value)) == Set(0..<6))
            }
        }
    }
}
