import ClientAPI
import FederationHarness
import NIOCore
import Synchronization
import TestSupport
import Topology

/// Writes names that exist nowhere else, so that the search for leaks covers tenants and policies too.
extension FederationUnderTest {
    /// Stores a policy for a new tenant, and a key of that tenant. Only the leader is asked, because a holder that is
    /// cut off would not know the policy.
    func plantCanaries(in placement: String, at leader: String) async throws {
        var configuration = try self.configuration()
        configuration.endpoints.removeAll { $0.node != leader }
        configuration.asksOthers = false
        let client = try await FailoverClient(configuration, eventLoop: callers.harnessLoop)
        do {
            try await plantCanaries(in: placement, by: client)
        } catch {
            await client.close()
            throw error
        }
        await client.close()
    }

    private func plantCanaries(in placement: String, by client: FailoverClient) async throws {
        let tenant = Self.canary()
        let policy = Self.canary()
        let statement = Self.canary()
        let key = Self.canary()
        let document = """
            statements:
              - id: \(statement)
                effect: allow
                principals: ["spiffe://\(trustDomain)/operator/admin"]
                actions: [use, manage, read, describeKey]
                keys: {tenant: \(tenant)}
            """
        var planted = [("tenant", tenant), ("policy", policy), ("statement", statement)]
        _ = try await client.putPolicy(placement: placement, name: policy, document: document, timeout: .seconds(5))
        if topology.placement(named: placement)?.newKeysWhileAlone != false {
            _ = try await client.createKey("\(placement)/\(tenant)/\(key)", timeout: .seconds(5))
            planted.append(("key", key))
        }
        let canaries = planted.map { kind, name in
            LeakSearch.Wanted(label: "\(kind) \(name)", bytes: Array(name.utf8), placement: placement)
        }
        state.withLock { $0.canaries += canaries }
    }

    /// Canaries share no prefix, which a store's compression would replace.
    private static func canary() -> String { "c\(String(UInt64.random(in: 1 << 63 ... .max), radix: 36))" }
}
