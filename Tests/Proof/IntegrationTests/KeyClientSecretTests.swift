import ClavigerClient
import ClientAPI
import Foundation
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// Secrets, as a program of others stores them.
@Suite(.enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct KeyClientSecretTests {
    private static let name = "eu/acme/secret/shop/db"
    private static let policy = """
        statements:
          - {id: secrets, effect: allow, principals: ["spiffe://claviger.local/operator/admin"], actions: [secrets]}
          - id: generating
            effect: allow
            principals: ["spiffe://claviger.local/operator/admin"]
            actions: [scheduleSecret, manageSecretRules]

        """

    @Test func `a client reads its own writes at a follower, and takes a secret through its life`() async throws {
        try await TestFederation.run { federation, client in
            _ = try await client.putPolicy(placement: "eu", name: "secrets", document: Self.policy)
            let keys = try await KeyClient(
                endpoints: ["127.0.0.1:\(try federation.node("eu-north").apiPort)"],
                identity: federation.federation.layout.identity(named: "admin").path, preferredRegions: ["eu-north"])
            try await keys.configureSecret(Self.name, deleteVersionAfter: .seconds(3600), metadata: ["owner": "shop"])
            for number in UInt64(1)...3 {
                try await keys.putSecret(Self.name, ["password": "canary-\(number)", "user": "u"], cas: number - 1)
                #expect(try await keys.secret(Self.name).version.number == number)
            }
            try await keys.patchSecret(Self.name, ["user": nil])
            let patched = try await keys.secret(Self.name)
            #expect(try patched.decode(as: [String: String].self) == ["password": "canary-3"])
            #expect(patched.metadata == ["owner": "shop"] && !String(reflecting: patched).contains("canary"))
            try await checkDeletions(keys)
            try await checkGeneration(keys)
            await keys.close()
        }
    }

    private func checkGeneration(_ keys: KeyClient) async throws {
        let rule = try await keys.putSecretRule("pin", length: 6, alphabet: "9876543210", in: "eu/acme")
        try await keys.generateSecret(Self.name, rule: "pin", field: "pin", every: .seconds(3600))
        let fields = try await keys.secret(Self.name).decode(as: [String: String].self)
        let pin = try #require(fields["pin"])
        #expect(pin.count == 6 && UInt32(pin) != nil)
        try await keys.removeSecretRule("pin", in: "eu/acme")
        #expect(try await keys.secretRules(in: "eu/acme").map(\.name) == ["default", "hex"])
        let schedule = try #require(try await keys.secretHistory(Self.name).schedule)
        #expect(schedule.rule == rule && schedule.period == .seconds(3600))
        #expect(try await keys.secretSchedules(in: "eu") == [schedule])
        try await keys.stopSecretSchedule(Self.name)
        #expect(try await keys.secretSchedules(in: "eu") == [])
    }

    private func checkDeletions(_ keys: KeyClient) async throws {
        #expect(try await keys.rollBackSecret(Self.name, to: 1).number == 5)
        try await keys.deleteSecret(Self.name)
        await #expect(throws: ClientError(.invalidKeyState, "")) { try await keys.secret(Self.name) }
        try await keys.undeleteSecret(Self.name, versions: [5])
        try await keys.destroySecret(Self.name, versions: [1, 2])
        let history = try await keys.secretHistory(Self.name)
        #expect(history.versions.map(\.isDestroyed) == [true, true, false, false, false])
        #expect(history.deleteVersionAfter == .seconds(3600))
        #expect(try await keys.listSecrets(in: "eu/acme/secret/") == ["shop/"])
        try await keys.destroyWholeSecret(Self.name)
        #expect(try await keys.secretReceipts(Self.name).map(\.versions) == ["1-2", "1-5"])
    }
}
