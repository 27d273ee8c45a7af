import ClientAPI
import FederationHarness
import Foundation
import LocalDeployment
import NIOCore
import TestSupport
import Testing

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct RecoveryTests {
    private let recover = "claviger placement recover eu --yes"
    private let lost = ["eu-west", "eu-north"]

    @Test("With two approvals a placement goes on from its last holder, and the lost disks stay out")
    func majorityLost() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            let shell = OperatorShell(federation: federation)
            try await federation.completeUpgrade(client)
            let approvers = ["ann", "bob", "cleo"].map { " --approver spiffe://claviger.local/\($0)=\($0).pub" }
            try await shell.run("for name in ann bob cleo eve; do claviger approval keygen $name; done")
            try await shell.run("claviger approval configure eu --required 2\(approvers.joined())")

            try await shell.run(recover, code: 1, says: "has its majority")
            #expect(try federation.process("eu-north").crash())
            try await shell.run(recover, code: 1, says: "has its majority")
            // From here on the survivor is in every quorum.
            try await shell.run("claviger key create eu/acme/last; claviger encrypt eu/acme/last <<< kept > sealed")
            #expect(try federation.process("eu-west").crash())

            try await shell.insist("claviger placement recover --directory --yes")
            try await shell.insist("\(recover) --request request", code: 1, says: "approv")
            try await expectRefusals(shell)
            try await shell.run("\(recover) --approval ann.signed --approval bob.signed")
            try await shell.insist("claviger key create eu/acme/first")
            try await shell.run("claviger decrypt < sealed", says: "kept")
            try await shell.run("claviger approval approvers eu", says: "2 of 3 approvers")

            try await expectFenced(shell, client)
            try shell.destroy(["eu-north"])
            try FileManager.default.removeItem(atPath: federation.files("eu-west").dataPath)
            try await federation.begin()
            try await shell.expectVoters(client)
            for node in lost {
                try await federation.expectDecrypt(
                    at: node, of: try shell.bytes("sealed"), giving: Array("kept\n".utf8))
            }
            try await federation.expectGood()
        }
    }

    @Test("A client that knows a recovery is refused by old disks that have not heard of it")
    func informedClient() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            let shell = OperatorShell(federation: federation)
            try await federation.completeUpgrade(client)
            for node in lost { #expect(try federation.process(node).crash()) }
            try await shell.insist("claviger placement recover --directory --yes")
            try await shell.insist(recover)
            // The client asks for the federation every two seconds while a node cannot be reached.
            try await Task.sleep(for: .seconds(10))
            #expect(try federation.process("eu-central").crash())
            for node in lost { try await federation.start(node, untilReady: false) }
            try await shell.insist("claviger encrypt \(TestFederation.key) <<< uninformed")

            for node in lost {
                // One node answered the command. The other may still be starting, and the client has to reconnect.
                var refusal: ClientError?
                try await eventually("the client reaches \(node)") {
                    refusal = await #expect(throws: ClientError.self) {
                        try await client.encrypt(
                            key: TestFederation.key, plaintext: [1], at: node, timeout: .seconds(5))
                    }
                    return refusal?.code != .unreachable
                }
                #expect(refusal?.code == .stale)
            }
        }
    }

    /// Leaves good signatures of ann and bob.
    private func expectRefusals(_ shell: OperatorShell) async throws {
        try await shell.run(
            """
            for name in ann bob eve; do claviger approval sign request --key $name --out $name.signed --yes; done
            sed 's/eu-central/eu-north/' request > other
            claviger approval sign other --key bob --out other.signed --yes
            """)
        // One that is good, and beside it the same again, one by no approver, and one for another recovery.
        let approvals = ["ann", "ann", "eve", "other"].map { " --approval \($0).signed" }
        try await shell.run(recover + approvals.joined(), code: 1, says: "1 of 2")
    }

    /// A disk that was only away knows nothing of the recovery, and must not become a member again.
    private func expectFenced(_ shell: OperatorShell, _ client: FailoverClient) async throws {
        try await shell.federation.start("eu-north", untilReady: false)
        try await shell.insist("grep -i -E 'turned away|rejoin' nodes/eu-north/log")
        try await shell.run("claviger key create eu/acme/second")
        await #expect(throws: ClientError.self) {
            try await client.encrypt(key: TestFederation.key, plaintext: [1], at: "eu-north", timeout: .seconds(2))
        }
    }
}
