import ClientAPI
import FederationHarness
import LocalDeployment
import NIOCore
import NIOPosix
import TestSupport

/// The credentials for the attacked node's HTTP port: a healthy client has one, and the volleys have theirs.
struct AWSAccess: Sendable {
    let client: AWSClient
    let volleys: AWSVolleys

    /// Returns when the node serves the client.
    init(_ setup: HostileSetup, by admin: FailoverClient) async throws {
        func user(_ name: String) async throws -> AWSUser {
            try await AWSUser(
                name, placement: setup.plugin.placement, tenant: setup.tenant, actions: ["use"], by: admin)
        }
        let attacker = try await user("attacker")
        let victim = try await user("victim")
        let key = try await admin.keyDetails(setup.key, confirmed: true).arn
        let client = AWSClient(
            try await user("healthy"), at: try HTTP1Target(setup.target, trusting: setup.operatorCredentials()),
            on: MultiThreadedEventLoopGroup.singleton.any())
        let ciphertext = try await retrying("the HTTP port does not serve") { try await client.encrypt([1], key: key) }
        self.client = client
        volleys = AWSVolleys(user: attacker, victim: victim, key: key, ciphertext: ciphertext)
    }
}
