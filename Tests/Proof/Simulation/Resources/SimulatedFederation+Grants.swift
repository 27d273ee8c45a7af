import KeyModel
import KeyReplication
import Raft

/// A grant as its latest accepted entry left it.
struct KnownGrant {
    let grant: Grant
    /// The dates that apply may have given it, which are a single one once rows have shown it.
    var createdAt: ClosedRange<Int64>
}

/// Services that create, replace and revoke grants with labels, and I48.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    func nextGrantChange(on key: Key, in view: KeyView) -> KeyCommand.Body? {
        let id = "g\(random.draw(below: 2))"
        if random.draw(below: 4) == 0 { return .access(.revokeGrant(key.name, id: id)) }
        guard view.approvers.isEmpty else { return nil }
        var grant = Grant(principal: "spiffe://simulation/workload/till", actions: [.decrypt], expiresAt: Grant.noEnd)
        grant.id = id
        grant.issuer = servicePrincipal
        grant.describesWithoutContext = id == "g1" && view.featureLevel >= FeatureLevel.awsSchedulesAndGrants
        if random.draw(below: 4) > 0 {
            grant.label = Grant.Label(
                name: ["", "till", "shop"][random.draw(below: 3)],
                retiringPrincipal: ["", "spiffe://simulation/workload/shop"][random.draw(below: 2)],
                listsRetiring: random.draw(below: 2) == 0)
        }
        return .access(.createGrant(key.name, grant))
    }

    /// Takes in an accepted command.
    func followGrants(_ command: AccessCommand, proposedAt: Int64, in wraps: WrapHistory) {
        switch command {
        case .createGrant(let name, let grant):
            guard let key = wraps.view.key(named: name)?.key.id else { return }
            let earlier = wraps.resources.grants[key]?[grant.id]
            if earlier != nil { events.note(.grantReplaced) }
            // The group's clock counts while it is at most a minute ahead of the proposer's.
            let dates = earlier?.createdAt ?? proposedAt...(proposedAt + Milliseconds.minute)
            wraps.resources.grants[key, default: [:]][grant.id] = KnownGrant(grant: grant, createdAt: dates)
        case .revokeGrant(let name, let id):
            guard let key = wraps.view.key(named: name)?.key.id else { return }
            wraps.resources.grants[key]?[id] = nil
        default: break
        }
    }

    /// I48: the rows have exactly the grants that entries have left, with their labels and their first dates.
    func checkGrants(in wraps: WrapHistory) {
        let shown = wraps.view.grantsByKey
        let count = wraps.resources.grants.values.reduce(0) { $0 + $1.count }
        checker.require(shown.values.joined().count == count, "I48", "a grant is lost, or a revoked one is back")
        for (key, grants) in shown {
            for grant in grants {
                let known = wraps.resources.grants[key]?[grant.id]
                var expected = known?.grant
                expected?.createdAt = grant.createdAt
                checker.require(
                    grant == expected && known?.createdAt.contains(grant.createdAt) == true, "I48",
                    "a grant has other contents or another date than its entries gave it")
                wraps.resources.grants[key]?[grant.id]?.createdAt = grant.createdAt...grant.createdAt
            }
        }
    }
}
