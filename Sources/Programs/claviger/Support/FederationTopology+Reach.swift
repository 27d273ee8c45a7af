import Administration
import ClientAPI
import KeyModel
import ProgramSupport
import Topology

extension FederationTopology {
    /// Every node has the topology file, so a tenant's name in it is in every jurisdiction.
    func warnOfTenants() {
        for placement in placements where placement.policy.map(PolicyRow.namesTenant) == true {
            Console.complain(
                "warning: the policy of placement \(placement.name) names a tenant, and every node has the topology "
                    + "file, in every jurisdiction: store such statements with `claviger policy put`")
        }
        for name in operators.map({ "\($0)" }) where PrincipalPattern.namesTenant(name) {
            Console.complain(
                "warning: the operator \(name) has a tenant in its name, and every node stores that, in every "
                    + "jurisdiction")
        }
    }
}

extension FailoverClient {
    /// The nodes that may go on with former operators or a former rule. `before` are the placements as they were.
    func remainders(afterApplying topology: FederationTopology, to before: [Claviger_V1_Placement]) async
        -> [RemainderRow]
    {
        guard !before.isEmpty else { return [] }
        var remainders = await remaindersInFederation()
        for former in before {
            guard let wanted = topology.placements.first(where: { $0.name == former.name }) else { continue }
            let isStricter =
                wanted.maxStaleness < .milliseconds(former.maximumStalenessMilliseconds)
                || !former.servePlaintextAt.allSatisfy(wanted.servePlaintextAt.contains)
            if isStricter { remainders += await self.remainders(after: .setting, of: former.name) }
        }
        return remainders
    }
}
