import Audit
import KeyModel
import KeyOperations
import ServiceCore
import ServiceHarness
import Testing

extension OnFederation {
    @Suite("The frame of a call")
    struct CallFrameTests {
        @Test func `a service that leaves out the authorization can neither reply nor write`() async throws {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                let core = node.core
                let name = try KeyName(parsing: Federation.keyName)
                await #expect(throws: KMSError(.internalError, "")) {
                    try await core.serve(.describeKey, in: node.context()) { _ in "a secret" }
                }
                await #expect(throws: KMSError(.internalError, "")) {
                    try await core.serve(.disableKey, in: node.context()) { call in
                        _ = try await core.enter(.key(.name(name)), call: &call)
                        let idempotency = try core.proposer.idempotency([], request: "disable")
                        _ = try await core.proposer.propose(.disableKey(name), idempotency: idempotency, call: &call)
                    }
                }
                let key = try await node.keys.describeKey(Federation.keyName, confirmed: true, in: node.context())
                #expect(key.isEnabled)
            }
        }

        @Test func `Sign and CreateKey find the placement, wait for the token and authorize, in this order`()
            async throws
        {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                let request = try SignatureRequest([1], isDigest: false, hash: "", padding: "")
                let stranger = "spiffe://claviger.local/workload/stranger"
                let unreached = ConsistencyToken(group: 2, index: 1_000_000)
                let cases: [(key: String, token: ConsistencyToken?, code: KMSError.Code)] = [
                    ("nowhere/acme/new", unreached, .keyNotFound), ("eu/acme/new", unreached, .stale),
                    ("eu/acme/new", nil, .permissionDenied),
                ]
                for (key, token, code) in cases {
                    let context = { node.context(stranger, token: token, within: .milliseconds(200)) }
                    await #expect(throws: KMSError(code, "")) {
                        try await node.crypto.sign(request, key: KeyReference(key), in: context())
                    }
                    await #expect(throws: KMSError(code, "")) { try await node.createKey(key, in: context()) }
                }
                let waited = try node.records().filter { $0.outcome == AuditOutcome(.stale) }
                #expect(waited.map { "\($0.action) \($0.keyName)" }.sorted() == ["createKey new", "sign new"])
            }
        }

        @Test func `Encrypt and Decrypt in a task agree with those on an event loop, and leave their records`()
            async throws
        {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                let request = EncryptRequest(key: Federation.keyName, plaintext: [1, 2, 3], context: [("a", "b")])
                let sealed = try await node.crypto.encrypt(request, in: node.context())
                let opening = DecryptRequest(ciphertext: sealed.ciphertext, context: request.context)
                #expect(try await node.crypto.decrypt(opening, in: node.context()).plaintext == [1, 2, 3])
                var batch = CryptoBatch(service: node.crypto, context: node.context(), lane: try node.crypto.makeLane())
                let onLoop = batch.decrypt(opening)
                #expect(try onLoop.result.get().plaintext == [1, 2, 3])
                await #expect(throws: KMSError(.permissionDenied, "")) {
                    try await node.crypto.decrypt(opening, in: node.context("spiffe://claviger.local/workload/other"))
                }
                let records = try node.records()
                let uses = records.filter { $0.action.hasSuffix("crypt") }.map { "\($0.action) \($0.decision)" }
                #expect(uses.sorted() == ["decrypt allow", "decrypt deny", "encrypt allow"])
            }
        }
    }
}
