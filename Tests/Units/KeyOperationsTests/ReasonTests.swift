import AccessOperations
import Audit
import Bytes
import FederationOperations
import Identity
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("The reasons of refusals")
    struct Reasons {
        private let name = Federation.keyName

        /// Runs at the leader of a placement that has a key and the highest feature level.
        private func run(_ body: (Federation, FederationNode) async throws -> Void) async throws {
            try await Federation.runWithKey { federation in
                try await federation.raiseToHighestLevel()
                try await body(federation, try #require(federation.leader))
            }
        }

        private func change(_ change: LifecycleCommand.StateChange, at node: FederationNode) async throws {
            let written = try await node.lifecycle.changeState(
                of: name, version: nil, change, idempotencyKey: [], in: node.context())
            try await node.core.waitForToken(of: node.context(token: written.token))
        }

        @Test func `each state of a key has a reason of its own`() async throws {
            try await run { federation, node in
                let sealed = try await node.encrypt([1]).ciphertext
                try await federation.follow(try await node.setEnabled(false).token)
                #expect(await refusal { try await node.encrypt([1]) }?.reason == .keyDisabled)
                #expect(await refusal { try await node.rotateKey() }?.reason == .keyDisabled)
                try await federation.follow(try await node.setEnabled(true).token)

                let nothingToCancel = await refusal { try await change(.cancelDestruction, at: node) }
                #expect(nothingToCancel?.reason == .stateForbidsChange(.active))
                try await change(.deactivate, at: node)
                #expect(await refusal { try await node.encrypt([1]) }?.reason == .deactivated)
                try await change(.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true), at: node)
                #expect(await refusal { try await node.decrypt(sealed) }?.reason == .pendingDestruction)
            }
        }

        @Test func `a signing key does not encrypt`() async throws {
            try await run { federation, node in
                let written = try await node.keys.createKey(
                    "eu/acme/signer", algorithm: .ed25519, tags: [], idempotencyKey: [], in: node.context())
                try await federation.follow(written.token)
                let error = await refusal { try await node.encrypt([1], under: "eu/acme/signer") }
                #expect(error?.reason == .wrongPurpose && error?.code == .invalidRequest)
            }
        }

        @Test func `a missing key is told from a missing placement`() async throws {
            try await run { _, node in
                let ofKey = await refusal { try await node.encrypt([1], under: "eu/acme/none") }
                let ofPlacement = await refusal { try await node.encrypt([1], under: "mars/acme/orders") }
                #expect(ofKey?.reason == .notFound(.key))
                #expect(ofPlacement?.reason == .notFound(.placement))
            }
        }

        @Test func `a rate limit says when to retry`() async throws {
            try await run { federation, node in
                let token = try await node.limits.setLimit(
                    RateLimit(scope: .key, subject: name, rate: 1, burst: 1), placement: "eu", idempotencyKey: [],
                    in: node.context(Federation.operatorID))
                try await federation.follow(token)
                var error: KMSError?
                for _ in 0..<20 where error == nil { error = await refusal { try await node.encrypt([1]) } }
                guard case .rateLimited(.key, let wait) = error?.reason else {
                    Issue.record("no call was limited: \(String(describing: error))")
                    return
                }
                #expect((1...1000).contains(wait))
            }
        }

        @Test func `a change that waits for approval names its request, also in the audit record`() async throws {
            try await run { federation, node in
                let approver = Approver(principal: "spiffe://claviger.local/bob", publicKey: ApproverKey().publicKey)
                let token = try await node.approvals.setApprovers(
                    [approver], required: 1, placement: "eu", idempotencyKey: [],
                    in: node.context(Federation.operatorID))
                try await federation.follow(token)
                try await change(.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true), at: node)
                let error = await refusal { try await change(.destroy(evenIfUsed: true), at: node) }
                guard case .approvalPending(let requests) = error?.reason, let request = requests.first else {
                    Issue.record("no request is open: \(String(describing: error))")
                    return
                }
                #expect(request.placement == federation.eu && request.approvals == 0 && request.required == 1)
                let effect = "request \(Hexadecimal.encode(request.id)) has 0 of 1 approvals"
                try await eventually("the refusal is recorded") {
                    (try? node.records())?.contains { $0.effectText.hasPrefix(effect) } == true
                }
            }
        }
    }
}
