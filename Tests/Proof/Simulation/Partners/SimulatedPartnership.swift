import Cluster
import KeyModel
import KeyReplication
import Raft

/// Two whole federations in one virtual time. The first placement of one publishes keys, and that of the other
/// subscribes to them. Each side has its own faults and its own checker, and the link between them has further faults.
final class SimulatedPartnership {
    /// One federation, and the placement by which it is a partner.
    struct Side {
        let federation: SimulatedFederation
        let placement: SimulationPlan.PlacementPlan
        /// What the other side calls it.
        let name: String

        var group: GroupID { placement.group }
        var known: GroupHistory? { federation.checker.groups[group] }
        /// The newest rows that any node has shown; nil while a disaster has them in doubt.
        var view: KeyView? { known.flatMap { $0.mayLoseItsRows ? nil : $0.wraps.view } }
        /// Counts the restores and recoveries.
        var history: Int { known?.number ?? 0 }

        /// A running holder of the kept history.
        func anyHolder(by random: RandomStream) -> SimulatedHolder? {
            guard view != nil, let node = federation.anyNode(in: group, by: random), isTrusted(node) else { return nil }
            return node.holder(of: group)
        }

        func isTrusted(_ node: SimulatedNode) -> Bool {
            !node.isGivenUp && !node.isFenced && !federation.checker.groups.isAbandoned(group, on: node.replica)
        }
    }

    /// The true time by which the faults begin in any case.
    private static let longestCalm: UInt64 = 15_000_000_000
    /// How long a proposal takes at most that neither the network nor a backlog delays.
    private static let timeToCommit: UInt64 = 3_000_000_000

    let owner: Side
    let subscriber: Side
    var history = PartnershipHistory()
    /// Until then the link carries nothing.
    var cutUntil: UInt64 = 0
    /// By node of the subscriber: until when it waits for its pull.
    var pullingUntil: [Int: UInt64] = [:]
    /// Whether all that the faults have left is settled. The pulls stop then, so that both sides can come to rest.
    private(set) var isAtRest = false
    /// Whether the run has ended with a violation in the subscriber's federation.
    private(set) var hasSubscriberFailed = false
    /// By side: the end of its log when the last proposal that could unsettle the partners had arrived.
    private var backlogEnds: [String: UInt64] = [:]
    private var lastAttestedAt: UInt64 = 0
    /// Whether the rows have looked settled after the faults, whatever was still on its way to them.
    private var hasSeemedSettled = false

    /// Nil unless the plan has partners.
    init?(plan: SimulationPlan, keeping: Trace.Keeping) {
        guard plan.faults.contains(.partners) else { return nil }
        let plans = plan.partnerPlans
        let publishing = SimulatedFederation(plan: plans.owner, keeping: keeping)
        let subscribing = SimulatedFederation(plan: plans.subscriber, keeping: keeping)
        guard let published = publishing.plan.placements.first, let subscribed = subscribing.plan.placements.first
        else { return nil }
        owner = Side(federation: publishing, placement: published, name: "shop")
        subscriber = Side(federation: subscribing, placement: subscribed, name: "bank")
        publishing.partnership = self
        subscribing.partnership = self
    }

    /// The true time. The federation whose event is due first runs first, so the other one is never ahead.
    var now: UInt64 { max(owner.federation.now, subscriber.federation.now) }
    var isTroubled: Bool { owner.federation.phase != .healing || subscriber.federation.phase != .healing }
    /// What concerns both sides is drawn from the owner's streams.
    var streams: RandomStreams { owner.federation.streams }
    var hasHadDisaster: Bool { owner.history + subscriber.history > 0 }

    /// Runs both federations to their end. The owner's trace has the steps of the link.
    func run() -> Violation? {
        var running = [owner.federation, subscriber.federation]
        defer { for side in [owner, subscriber] { side.federation.end() } }
        for federation in running { federation.begin() }
        keepCalm()
        if owner.federation.plan.faults.contains(.staleBackups) { putDisasterOffUntilWipe() }
        repeatUntilRest(every: 20..<120, by: streams[.partners]) { $0.operateOwner() }
        repeatUntilRest(every: 50..<250, by: streams[.partners]) { $0.operateSubscriber() }
        repeatUntilRest(every: 40..<100, by: streams[.partnerLink]) { $0.pull() }
        repeatUntilRest(every: 500..<3000, by: streams[.partnerLink]) { $0.cutLink() }
        if owner.federation.plan.skipsDays {
            repeatUntilRest(every: 1000..<4000, by: streams[.partnerDays]) { $0.skipDays() }
        }
        repeatUntilRest(every: 50..<51, by: streams[.partners]) { $0.look() }
        while let next = running.min(by: { $0.nextEventAt < $1.nextEventAt }) {
            guard case .ended(let violation) = next.step() else { continue }
            running.removeAll { $0 === next }
            guard var violation else { continue }
            hasSubscriberFailed = next === subscriber.federation
            if hasSubscriberFailed { violation.text = "at the subscriber: \(violation.text)" }
            return violation
        }
        return nil
    }

    /// Puts all faults off until the first copy exists. A publication takes so many entries that it seldom comes about
    /// among them. An upgrade is no such fault, because the publication waits for it.
    private func keepCalm() {
        guard history.appliedLeases.isEmpty, !history.hasHadBacklog, now < Self.longestCalm else { return }
        let pause: UInt64 = 50_000_000
        for federation in [owner.federation, subscriber.federation] {
            if !federation.target.isUpgrading { federation.quietUntil = max(federation.quietUntil, now + 2 * pause) }
            federation.disaster.dueAt += pause
        }
        prolongTrouble(by: pause)
        after(pause) { [unowned self] in keepCalm() }
    }

    func prolongTrouble(by time: UInt64) {
        for side in [owner, subscriber] { side.federation.troubleEnds += time }
    }

    /// Puts the rest off. A pull that still reports the version reopens the receipt, and only a later one closes it.
    func followAttestation() {
        note(.partnerWipeAttested)
        lastAttestedAt = now
        backlogEnds = [:]
    }

    private func look() {
        checkBothSides()
        if !isTroubled, !hasSeemedSettled, now > healingSince + Self.timeToCommit {
            hasSeemedSettled = unsettled == nil
        }
        // What operators have proposed during the faults may still be committed for a while.
        guard !isTroubled, now > max(healingSince + longestDelay, lastAttestedAt) + Self.timeToCommit else { return }
        guard [owner, subscriber].allSatisfy(hasAppliedBacklog), unsettled == nil else { return }
        record("the partners are at rest")
        isAtRest = true
    }

    private var healingSince: UInt64 { max(owner.federation.healingSince, subscriber.federation.healingSince) }
    private var longestDelay: UInt64 { owner.federation.plan.faults.contains(.longDelays) ? 10_000_000_000 : 0 }

    /// Counts the owner's entries that the partners would have missed if they had come to rest sooner.
    func noteIfLate(_ body: KeyCommand.Body) {
        guard hasSeemedSettled, !isAtRest else { return }
        let isPastDelays = now > healingSince + longestDelay + Self.timeToCommit
        switch body {
        // With narrow limits the entry may have been late in the log, and not on the network.
        case _ where body.isDestruction && !isPastDelays && owner.federation.plan.limits == SimulationPlan.Limits():
            note(.destructionDelayedByNetwork)
        case .access(.setApprovers(let approvers)) where isPastDelays && !approvers.isEmpty:
            note(.approversLeftInBacklog)
        default: break
        }
    }

    /// A group that commits one entry per round trip can take half a minute for what it has already appended.
    private func hasAppliedBacklog(_ side: Side) -> Bool {
        guard let leader = side.federation.leader(of: side.group), let status = leader.published(of: side.group) else {
            return false
        }
        let end = min(backlogEnds[side.name] ?? .max, leader.lastPosition(of: side.group).index.rawValue)
        backlogEnds[side.name] = end
        return status.applied.rawValue >= end
    }

    /// What keeps the partners from rest.
    var unrest: String {
        if isTroubled { return "the partner is troubled" }
        if let unsettled { return unsettled }
        let isAttesting = now <= lastAttestedAt + Self.timeToCommit
        return isAttesting ? "the owner attests wipes again and again" : "a side has not applied its backlog"
    }

    private func cutLink() {
        let random = streams[.partnerLink]
        guard isTroubled, !history.appliedLeases.isEmpty, now >= cutUntil, random.draw(below: 2) == 0 else { return }
        cutUntil = now + random.milliseconds(200..<5000)
        record("the link is cut")
    }

    private func repeatUntilRest(
        every pause: Range<Int>, by random: RandomStream, _ body: @escaping (SimulatedPartnership) -> Void
    ) {
        after(random.milliseconds(pause)) { [unowned self] in
            if owner.federation.phase != .setup, subscriber.federation.phase != .setup { body(self) }
            repeatUntilRest(every: pause, by: random, body)
        }
    }

    /// Runs `body` after so many nanoseconds, unless the partners are at rest by then.
    func after(_ delay: UInt64, _ body: @escaping () -> Void) {
        owner.federation.schedule(at: now + delay) { [unowned self] in
            guard !isAtRest else { return }
            // Both sides are acted on at the same time.
            subscriber.federation.now = now
            body()
        }
    }

    func strikes(oneIn count: Int, by random: RandomStream) -> Bool { isTroubled && random.draw(below: count) == 0 }
    func note(_ event: RareEvent) { owner.federation.events.note(event) }
    func record(_ words: @autoclosure () -> String) { owner.federation.record(.management, nil, words()) }

    func require(_ condition: Bool, _ invariant: String, _ text: @autoclosure () -> String) {
        owner.federation.checker.require(condition, invariant, text())
    }
}

extension SimulationPlan {
    /// Whether days pass at the subscriber.
    fileprivate var skipsDays: Bool { choice("partners/skips-days").draw(below: 5) == 0 }

    /// The plans of both federations. A disaster strikes the owner, the subscriber, or both.
    fileprivate var partnerPlans: (owner: SimulationPlan, subscriber: SimulationPlan) {
        var owner = self
        owner.faults.subtract(.notWithPartners)
        // The operators of `approvals` work in the last placement, and would reject the requests for publications.
        if placements.count == 1 { owner.faults.remove(.approvals) }
        var subscriber = SimulationPlan(
            seed: seed ^ 1 << 62, faults: owner.faults.subtracting([.approvals, .upgrades]))
        subscriber.placements = Array(subscriber.placements.prefix(1))
        if skipsDays {
            // These faults give the subscriber keys of its own, whose waiting periods are judged in true time.
            subscriber.faults.subtract([.turnover, .lostEpochKeys])
            subscriber.limits = Limits()
        }
        // A run about lineages changes the rule of its placement.
        if let allowed = owner.completed.placements.first?.jurisdictions,
            subscriber.completed.placements.first?.jurisdictions.allSatisfy(allowed.contains) == false
        {
            // The owner withholds every key from a placement that serves plaintext in more places than its own.
            subscriber.placements[0].jurisdictions = allowed
            for place in subscriber.regions.indices { subscriber.regions[place].jurisdiction = allowed[0] }
        }
        subscriber.clients = 0
        subscriber.trouble = owner.trouble
        subscriber.stores = stores
        subscriber.luck = luck
        if faults.contains(.backlogs) { owner.slowDownForBacklog() }
        let spared = faults.contains(.staleBackups) ? 2 : choice("partners/spared-side").draw(below: 3)
        if spared == 1 { subscriber.faults.subtract(.disasters) }
        if spared == 2 { owner.faults.subtract(.disasters) }
        return (owner, subscriber)
    }
}
