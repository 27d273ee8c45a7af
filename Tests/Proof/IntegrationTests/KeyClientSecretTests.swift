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
            await keys.close()
        }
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
