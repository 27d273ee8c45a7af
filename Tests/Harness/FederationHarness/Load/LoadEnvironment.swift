package import ClientAPI
package import NIOCore
import TestSupport

/// What loads stand on: who is where, and how callers of a region reach the federation.
package protocol LoadEnvironment: Sendable {
    /// Regions of the placement's nodes, in the topology's order.
    func regions(of placement: String) -> [String]
    /// Names of the placement's holders now.
    func nodes(of placement: String) -> [String]
    /// A new client with its own connections, on an event loop of the region. It may put policies.
    func client(in region: String) async throws -> FailoverClient
    /// A new client in the node's region that asks no other node.
    func client(pinnedTo node: String) async throws -> FailoverClient
    /// Path of the socket of the region's Kubernetes plugin; throws `TestFailure` where there is none.
    func socket(in region: String, placement: String) throws -> String
    /// An event loop whose connections begin in the region.
    func eventLoop(in region: String) -> any EventLoop
    /// Nanoseconds since the beginning of the load, on a clock that no fault touches.
    var now: Int64 { get }
    /// Where etcd's members are for callers of a region; empty unless etcd is tested.
    func etcdEndpoints(in region: String) -> [(host: String, port: Int)]
    /// Of the identities of callers.
    var trustDomain: String { get }
    /// Of the keys that loads make.
    var names: LoadNames { get }
}

extension LoadEnvironment {
    package var trustDomain: String { "claviger.local" }
    package var names: LoadNames { LoadNames() }
    /// Only a system that overrides this takes the load `pinned`.
    package func client(pinnedTo node: String) async throws -> FailoverClient {
        throw TestFailure("this system", "has no clients that know only one node")
    }
    /// There is no etcd but where it is measured.
    package func etcdEndpoints(in region: String) -> [(host: String, port: Int)] { [] }
}

/// Names of what loads make.
package struct LoadNames: Sendable {
    /// Whose keys they are, by placement.
    private let tenants: [String: String]
    /// Stands before the name of each key, and tells runs on one federation apart.
    private let mark: String
    /// Whether the callers still need a policy for these keys.
    let needsPolicy: Bool

    package init(tenants: [String: String] = [:], mark: String = "", needsPolicy: Bool = true) {
        self.tenants = tenants
        self.mark = mark
        self.needsPolicy = needsPolicy
    }

    func tenant(_ placement: String) -> String { tenants[placement] ?? "chaos" }
    func prefix(_ placement: String) -> String { "\(placement)/\(tenant(placement))/\(mark)" }
    func write(_ placement: String, _ number: Int) -> String { prefix(placement) + "w-\(number)" }
    func shared(_ placement: String, _ number: Int) -> String { prefix(placement) + "k-\(number)" }
    func register(_ placement: String, _ number: Int) -> String { prefix(placement) + "r-\(number)" }
    func crypto(_ placement: String) -> String { prefix(placement) + "crypto" }
    func probe(_ placement: String) -> String { prefix(placement) + "probe" }
    func revoked(_ placement: String) -> String { prefix(placement) + "revoked" }
    /// Not a key: what the calls of plugins are about.
    func kubernetes(_ placement: String) -> String { prefix(placement) + "kubernetes" }
    /// Not a key either.
    func policy(_ placement: String, _ name: String) -> String { "\(placement)/\(name)" }
}
