import FederationHarness
import Topology
import YAMLGuard

extension ScenarioReader {
    /// Reads the field `caches`.
    func caches(_ value: YAMLValue, length: Duration) throws(DocumentError) -> CacheChurn {
        guard subject == .claviger else { throw value.error("etcd has no caches") }
        let fields = try value.fields("placement", "sidecars", "maxAge", "destroyAt")
        let churn = CacheChurn(
            placement: try placement(fields.required("placement")),
            sidecars: try fields.required("sidecars").integer(in: CacheChurn.fewest...200),
            maxAge: try fields.required("maxAge").time(), destroyAt: try fields.required("destroyAt").time())
        guard churn.maxAge >= .seconds(1) else { throw try fields.required("maxAge").error("the shortest age is 1s") }
        let staleness = topology.placement(named: churn.placement)?.maxStaleness ?? .zero
        guard churn.destroyAt + staleness + churn.maxAge + .seconds(2) <= length else {
            throw value.error("the load must last 2s longer than destroyAt, maxStaleness and maxAge together")
        }
        return churn
    }
}
