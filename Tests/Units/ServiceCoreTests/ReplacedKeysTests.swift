import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import ServiceHarness
import Testing

extension OnFederation {
    @Suite("Opened keys after a restore was replaced")
    struct ReplacedKeysTests {
        /// Restores a tenant key and a version with new material, always under the same numbers, and holds them.
        private func restore(
            into group: ScratchGroup, at runtime: PlacementRuntime, by materials: KeyUnwrapper
        ) throws -> (key: Key, secret: SharedSecret) {
            let name = try KeyName(parsing: Federation.keyName)
            let id = KeyID(high: 0, low: 1)
            let wrapper = KeyWrapper(materials, at: runtime)
            let position = HistoryPosition(generation: 0, term: 1, index: 1)
            let origin = Restoration.Origin(backup: "x", group: 2, position: position, time: 1)
            try group.apply(.backup(.restoration(.begin(origin, generation: 0, after: 0))))
            let attempt = try #require(group.view.placement?.restoration).attempt
            let wrap = try wrapper.makeTenantKey(.first, of: name.tenant, under: .first)
            let tenant = Tenant(
                name: name.tenant, keys: [.init(number: .first, wrapped: wrap, checkValue: [], createdAt: 1)])
            try group.apply(.backup(.restoration(.load([.tenant(tenant)], attempt: attempt))))
            let secret = SharedSecret(try materials.hierarchy.generateKey())
            let wrapped = try wrapper.wrap(secret, as: .first, of: id, tenant: name.tenant, under: .first)
            let version = KeyVersion(number: .first, state: .active, wrapped: wrapped, createdAt: 1)
            let key = Key(id: id, name: name, algorithm: .aes256, createdAt: 1, versions: [version])
            try group.apply(.backup(.restoration(.load([.key(key)], attempt: attempt))))
            try group.apply(.backup(.restoration(.finish(.init(holds: true), attempt: attempt))))
            return (key, secret)
        }

        @Test("No cache serves or wraps with material that was discarded")
        func caches() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                let region = Federation.regions[0]
                let holder = Holder(
                    replica: node.replica.rawValue, node: node.name, region: region.name,
                    jurisdictions: region.jurisdictions, sealingKey: [0])
                let placement = Placement(name: federation.eu, allowedJurisdictions: ["EU"])
                let group = try ScratchGroup(placement, in: region, holder: holder)
                let runtime = PlacementRuntime(
                    name: federation.eu, group: GroupID(2), view: group.view,
                    status: PublishedGroupStatus(group: GroupID(2)))
                let warm = node.core.materials
                for _ in 0..<2 {
                    let (key, secret) = try restore(into: group, at: runtime, by: warm)
                    for materials in [warm, try KeyUnwrapper(cluster: Federation.cluster, epochs: node.epochs)] {
                        let opened = try materials.secret(of: key.versions[0], in: key, at: runtime, now: 1)
                        let isRight = opened.bytes.constantTimeEquals(secret.bytes)
                        #expect(isRight)
                    }
                    let attempt = try #require(group.view.placement?.restoration).attempt
                    try group.apply(.backup(.restoration(.abandon(attempt: attempt, replacement: nil))))
                }
            }
        }
    }
}
