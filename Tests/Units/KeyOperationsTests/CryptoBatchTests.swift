import AccessOperations
import Audit
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Items of one batch")
    struct CryptoBatchTests {
        private let name = Federation.keyName
        private let otherName = "eu/acme/invoices"

        private func batch(at node: FederationNode) throws -> CryptoBatch {
            CryptoBatch(service: node.crypto, context: node.context(), lane: try node.crypto.makeLane())
        }

        @Test func `each item gets the key, the context and the record that it gets alone`() async throws {
            try await Federation.runWithKey { federation in
                _ = try await federation.makeKey(otherName)
                let node = federation.nodes[0]
                // Swift takes the two spellings of the letter for one text.
                let requests = [
                    EncryptRequest(key: name, plaintext: [1], context: [("a", "\u{e9}")]),
                    EncryptRequest(key: name, plaintext: [2, 2], context: [("a", "\u{e9}")]),
                    EncryptRequest(key: name, plaintext: [3], context: [("a", "e\u{301}")]),
                    EncryptRequest(key: otherName, plaintext: [4], context: [("a", "e\u{301}")]),
                    EncryptRequest(key: otherName, plaintext: [], context: [("a", "e\u{301}")]),
                    EncryptRequest(key: otherName, version: 1, plaintext: [6], context: [("a", "e\u{301}")]),
                    EncryptRequest(key: otherName, version: 9, plaintext: [7], context: [("a", "e\u{301}")]),
                    EncryptRequest(key: otherName, plaintext: [8], context: []),
                ]
                var together = try batch(at: node)
                var successes = 0
                for request in requests {
                    var alone = try batch(at: node)
                    let audited = together.encrypt(request)
                    #expect(timeless(audited.record) == timeless(alone.encrypt(request).record))
                    guard case .success(let sealed) = audited.result else { continue }
                    let opened = alone.decrypt(DecryptRequest(ciphertext: sealed.ciphertext, context: request.context))
                    #expect(try opened.result.get().plaintext == request.plaintext)
                    #expect(try opened.result.get().key == request.key)
                    successes += 1
                }
                #expect(successes == 6)
            }
        }

        @Test func `a ciphertext does not pass on the checks of the one before it`() async throws {
            try await Federation.runWithKey { federation in
                _ = try await federation.makeKey(otherName)
                let node = federation.nodes[0]
                let context = [(key: "purpose", value: "test")]
                let own = try await node.encrypt([1]).ciphertext
                let other = try await node.encrypt([2], under: otherName).ciphertext
                try await federation.follow(node.setEnabled(false, key: otherName).token)
                let good = DecryptRequest(ciphertext: own, context: context)
                let refused = [
                    DecryptRequest(ciphertext: other, context: context),
                    DecryptRequest(ciphertext: own, context: []),
                    DecryptRequest(ciphertext: own, context: context, expectedKey: otherName),
                    DecryptRequest(ciphertext: own.dropLast() + [~own[own.count - 1]], context: context),
                ]
                var together = try batch(at: node)
                for request in refused {
                    #expect(try together.decrypt(good).result.get().plaintext == [1])
                    var alone = try batch(at: node)
                    let audited = together.decrypt(request)
                    #expect(audited.result.failure != nil)
                    #expect(timeless(audited.record) == timeless(alone.decrypt(request).record))
                }
            }
        }

        @Test func `items that share their checks still count for a rate limit`() async throws {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                _ = try await node.directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
                try await eventually("the level is in force") {
                    federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
                }
                let token = try await node.limits.setLimit(
                    RateLimit(scope: .key, subject: name, rate: 1, burst: 3), placement: "eu", idempotencyKey: [],
                    in: node.context(Federation.operatorID))
                try await federation.follow(token)
                var together = try batch(at: node)
                let request = EncryptRequest(key: name, plaintext: [1], context: [])
                let failures = (0..<500).map { _ in together.encrypt(request).result.failure?.code }
                #expect(failures.prefix(3) == [nil, nil, nil])
                #expect(failures.contains(.quotaExceeded))
            }
        }

        private func timeless(_ record: AuditRecord) -> AuditRecord {
            var record = record
            record.time = 0
            record.latencyNanoseconds = 0
            record.freshnessMilliseconds = nil
            return record
        }
    }
}
