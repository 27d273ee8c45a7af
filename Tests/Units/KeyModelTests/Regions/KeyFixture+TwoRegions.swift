import KeyModel
import Raft

extension KeyFixture {
    /// A group without an epoch. Nodes with odd numbers are in eu-west, and the others in eu-central.
    static func inTwoRegions(replicas: UInt16 = 2, newKeysWhileAlone: Bool = true) -> KeyFixture {
        var rule = placement(replicas: Int(replicas))
        rule.regions = ["eu-central", "eu-west"]
        rule.newKeysWhileAlone = newKeysWhileAlone
        let holders = (1...replicas).map { holder(inTwoRegions: $0) }
        var fixture = KeyFixture(initialized: false)
        _ = fixture.apply(.initialize(placement: rule, regions: regions, holders: holders))
        _ = fixture.apply(.raiseFeatureLevel(FeatureLevel.twoRegions))
        return fixture
    }

    static func holder(inTwoRegions node: UInt16, incarnation: UInt16 = 1) -> Holder {
        holder(node, incarnation: incarnation, region: node.isMultiple(of: 2) ? "eu-central" : "eu-west")
    }

    /// Applies the command, and returns why it was refused.
    mutating func reason(against body: KeyCommand.Body, idempotency: Idempotency? = nil) -> Refusal.Reason? {
        guard case .rejected(.coded(let refusal)) = apply(body, idempotency: idempotency) else { return nil }
        return refusal.reason
    }

    /// Begins a term in which eu-west is alone.
    mutating func goAlone() {
        term += 1
        _ = apply(.beginMode(.alone(region: "eu-west", term: term)))
    }

    /// Begins a term of both regions.
    mutating func goBack() {
        term += 1
        _ = apply(.beginMode(.both(term: term, WitnessLineage(origin: 1, recovery: 0))))
    }
}
