package import Administration
package import ClientAPI
import Compliance
import KeyModel
import ProgramSupport
import Topology

extension FederationTopology {
    /// No call lists the operators. The plan has them in a line whose form is released: `~ operators: [A, B] -> [A]`.
    fileprivate func droppedOperators(in diff: [String]) -> [String] {
        let words = diff.first { $0.hasPrefix("~ operators: ") }?.split { "[], ".contains($0) } ?? []
        let names = Set(words.map(String.init).filter { $0.hasPrefix("spiffe://") })
        return names.subtracting(operators.map { "\($0)" }).sorted()
    }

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
    /// What may still serve after nodes have left. An abandoned node is no longer among those that are asked, so it is
    /// named by itself.
    package func remainders(afterRemovingNodes hasRemoved: Bool, abandoning nodes: [String]) async -> [RemainderRow] {
        await remaindersInFederation(mayHitNode: hasRemoved) + .after(.abandonment(nodes))
    }

    /// What former operators keep, and the nodes that may go on with them or with a former rule. `before` is the
    /// federation as it was, and `diff` has the lines of the plan.
    func remainders(
        afterApplying topology: FederationTopology, to before: Claviger_V1_DescribeFederationResponse,
        diff: [String], abandoning nodes: [String]
    ) async -> [RemainderRow] {
        let placements = before.placements.filter { $0.group != 0 }
        guard !placements.isEmpty else { return [] }
        let hasRemoved = !Set(before.nodes.map(\.name)).isSubset(of: topology.nodes.map(\.name))
        var remainders = await remainders(afterRemovingNodes: hasRemoved, abandoning: nodes)
        for former in placements {
            guard let wanted = topology.placements.first(where: { $0.name == former.name }) else { continue }
            let isStricter =
                wanted.maxStaleness < .milliseconds(former.maximumStalenessMilliseconds)
                || !former.servePlaintextAt.allSatisfy(wanted.servePlaintextAt.contains)
            if isStricter { remainders += await self.remainders(after: .setting, of: former.name) }
        }
        let kept = placements.map(\.name).filter(topology.placements.map(\.name).contains)
        return await remainders + self.remainders(afterDroppingOperators: topology.droppedOperators(in: diff), in: kept)
    }
}
