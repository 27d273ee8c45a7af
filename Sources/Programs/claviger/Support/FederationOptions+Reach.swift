import Administration
import ClientAPI
import Identity
import Topology

extension FederationOptions {
    /// Makes a change that takes access away, and names on standard error what may serve all the same. `name` is the
    /// placement, tenant, key or secret that the change is about.
    @discardableResult
    func withdraw<Outcome>(
        _ change: Claviger_V1_DescribeReachRequest.Change, of name: String, partner: String = "",
        about concerned: Concerned = .nobody, needing feature: String, _ work: (FailoverClient) async throws -> Outcome
    ) async throws -> Outcome {
        try await use(needing: feature) { client in
            let outcome = try await work(client)
            await client.remainders(after: change, of: name, partner: partner, about: concerned).warn()
            return outcome
        }
    }

    /// A user of `placement/tenant`, whose trust domain is that of the identity that calls.
    func user(_ name: String, of scope: String) -> Concerned {
        guard let domain = try? identity().summary().identity?.trustDomain else { return .unnamed }
        return .named("spiffe://\(domain)/tenant/\(scope.split(separator: "/").last ?? "")/user/\(name)")
    }

    /// The `placement/tenant` with which the name of a key or an alias begins.
    static func tenant(of name: String) -> String { name.split(separator: "/").prefix(2).joined(separator: "/") }
}
