import Audit
import ClavigerClient
import Glibc
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology
import TraceContext

/// What programs of others see: the library, as a package gets it, at a whole federation.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct KeyClientTests {
    private func client(
        of federation: TestFederation, at names: [String] = ["eu-west"]
    ) async throws -> KeyClient {
        try await KeyClient(
            endpoints: names.map { "127.0.0.1:\(try federation.node($0).apiPort)" },
            identity: federation.federation.layout.identity(named: "admin").path)
    }

    @Test("The library does with keys what it says, and finds its way around a node that is gone")
    func library() async throws {
        try await TestFederation.run { federation, _ in
            let keys = try await client(of: federation)
            let name = "eu/acme/library"
            let made = try await keys.createKey(name, tags: ["team": "shop"])
            #expect(made.name == name && made.state == .active && made.tags == ["team": "shop"])
            #expect(made.versions.map(\.number) == [made.primaryVersion])

            let sealed = try await keys.encrypt("order 7".utf8, key: name, context: ["shop": "berlin"])
            let changed = try await keys.rotateKey(name, ifGeneration: made.generation)
            #expect(changed.versions.map(\.number) == [made.primaryVersion, made.primaryVersion + 1])
            // The answer comes before the activation if a holder is slow.
            try await eventually("the new version is primary") {
                try await keys.describeKey(name, confirmed: true).primaryVersion == made.primaryVersion + 1
            }
            await #expect(throws: ClientError(.generationConflict, "")) {
                _ = try await keys.setKeyTags(name, [:], ifGeneration: made.generation)
            }
            #expect(try await keys.setKeyTags(name, ["team": "till"]).tags == ["team": "till"])

            try #require(try federation.process("eu-west").send(SIGKILL))
            #expect(try await keys.decrypt(sealed, key: name, context: ["shop": "berlin"]) == Array("order 7".utf8))
            await #expect(throws: ClientError(.ciphertextRejected, "")) { _ = try await keys.decrypt(sealed) }
            #expect(try await keys.listKeys("eu/acme/").map(\.name).contains(name))

            #expect(try await keys.disableKey(name).state == .disabled)
            // The holder that encrypts need not be the one that took the change.
            try await eventually("the disabled key is refused") {
                do throws(ClientError) {
                    _ = try await keys.encrypt([1], key: name)
                    return false
                } catch {
                    return error.code == .invalidKeyState
                }
            }
            #expect(try await keys.enableKey(name).state == .active)
            #expect(try await keys.describeKey(name, confirmed: true).state == .active)
            await keys.close()
        }
    }

    @Test("Each item of a batch has its own end, and the trace of its call")
    func batches() async throws {
        try await TestFederation.run { federation, _ in
            let keys = try await client(of: federation)
            let items = (0..<3).map { BatchItem([UInt8($0)], context: ["row": "\($0)"]) }
            let sealed = try await KeyClient.withTraceParent(TraceParent.example) {
                try await keys.encryptBatch(items, key: TestFederation.key).map { try $0.get() }
            }
            // The last one comes with the context of another row.
            let opened = try await keys.decryptBatch(
                zip(sealed, ["0", "1", "1"]).map { BatchItem($0, context: ["row": $1]) })
            let plaintexts = try opened.prefix(2).map { try $0.get() }
            #expect(plaintexts == [[0], [1]])
            #expect(throws: ClientError(.ciphertextRejected, "")) { _ = try opened[2].get() }
            // A name could be that of a copy, but the ciphertexts' placement decides where there is none.
            let misnamed = try await keys.decryptBatch(sealed.map { BatchItem($0) }, key: "nowhere/acme/orders")
            #expect(misnamed.count == sealed.count)
            for result in misnamed { #expect(throws: ClientError(.ciphertextRejected, "")) { _ = try result.get() } }
            // Each item has the trace of its call, and the calls after the body have none.
            let records = try ["eu-west", "eu-central", "eu-north"].flatMap {
                try AuditReader.tail(directory: "\(federation.files($0).dataPath)/audit", limit: 1000).map(\.record)
            }
            let traced = records.filter { $0.traceParent?.text == TraceParent.example }.map(\.action)
            #expect(traced.count >= items.count && Set(traced) == ["encrypt"])
            await keys.close()
        }
    }

    @Test("A program of a partner's trust domain uses a key with the owner's file")
    func partner() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, _ in
            let root = federation.federation.layout.root
            let statement = "{id: till, effect: allow, principals: ['spiffe://bank.example/till'], actions: [use]}"
            let script = """
                set -e
                cd \(root)
                claviger ca init --dir bank --trust-domain bank.example
                claviger ca issue --ca bank --uri spiffe://bank.example/till --out till
                echo "statements: [\(statement)]" > bank.yaml
                claviger policy put eu bank bank.yaml --dir .
                claviger partner add eu bank bank/ca.pem --dir .
                claviger partner describe eu --dir . > shop.partner
                """
            let ending = try await Shell.run(script)
            try #require(ending.code == 0, "\(ending)")

            let keys = try await KeyClient(trust: "\(root)/shop.partner", identity: "\(root)/till")
            // The holder that answers need not have the partner yet.
            try await eventually("the partner's program opens what it has encrypted") {
                try await keys.decrypt(keys.encrypt([7], key: TestFederation.key)) == [7]
            }
            await #expect(throws: ClientError(.permissionDenied, "")) { _ = try await keys.listKeys("eu/acme/") }
            await keys.close()
        }
    }

    @Test("What cannot work is refused before any call, with the cause")
    func refusals() async throws {
        for (endpoints, cause) in [
            ([], "at least one endpoint"), (["somewhere"], "'somewhere'"), (["[::1]:7201"], "/nowhere/ca.pem"),
        ] {
            do {
                _ = try await KeyClient(endpoints: endpoints, identity: "/nowhere")
                Issue.record("\(endpoints) were taken")
            } catch {
                #expect(error.code == .invalidRequest && error.message.contains(cause), "\(error)")
            }
        }
    }
}
