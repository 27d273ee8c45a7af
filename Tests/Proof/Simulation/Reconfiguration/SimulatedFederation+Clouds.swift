import Cluster
import KeyModel
import Raft
import Sovereignty

/// Operators who raise and lower survival goals and change the clouds of regions, and clouds that fail. The operators
/// ask nobody first and do not wait for moves, so the directory alone has to keep the goals true.
extension SimulatedFederation {
    private var random: RandomStream { streams[.clouds] }

    func operateClouds() {
        schedule(at: now + UInt64(100 + random.draw(below: 600)) * 1_000_000) { self.operateClouds() }
        guard target.directory.cluster?.featureLevel ?? 0 >= FeatureLevel.cloudSurvival else { return }
        for place in manager.work.indices.dropFirst() { giveWayToGoal(of: place) }
        guard phase == .trouble, now >= quietUntil else { return }
        let place = 1 + random.draw(below: 2) * random.draw(below: plan.placements.count)
        switch random.draw(below: 10) {
        case 0: setGoal(.region, of: place)
        case 1: loseCloud()
        case 2...4: changeCloud()
        default:
            spread(place)
            setGoal(.cloud, of: place)
        }
    }

    /// The rule of a placement, as the newest directory has it.
    func rule(of group: GroupID) -> Placement? {
        target.directory.group(group.rawValue).flatMap { target.directory.placement($0.placement) }
    }

    /// The cloud of a machine, as the newest directory has it.
    func cloud(of number: Int) -> String { target.directory.region(named: node(number).region)?.cloud ?? "" }

    /// Whether a majority of the nodes is left after the loss of any one cloud.
    func survivesAnyCloud(_ numbers: [Int]) -> Bool {
        numbers.allSatisfy { lost in numbers.count { cloud(of: $0) != cloud(of: lost) } > numbers.count / 2 }
    }

    // MARK: Goals

    private func setGoal(_ goal: FailureDomain, of place: Int) {
        let work = manager.work[place]
        guard var rule = rule(of: work.group), !work.desired.isEmpty, rule.survive != goal else { return }
        rule.survive = goal
        rule.replicas = work.desired.count
        record(.management, nil, about: work.group, "should survive a \(goal.rawValue)")
        tellDirectory(.putPlacement(rule)) { [unowned self] refusal in
            guard goal == .cloud else { return }
            events.note(refusal == nil ? .cloudGoalRaised : .cloudGoalRefused)
        }
    }

    /// Operators who want replicas where the goal forbids them choose other nodes, or else give up the goal.
    private func giveWayToGoal(of place: Int) {
        let work = manager.work[place]
        guard rule(of: work.group)?.survive == .cloud, !survivesAnyCloud(work.desired) else { return }
        if !spread(place) { setGoal(.region, of: place) }
    }

    /// Chooses holders that survive any cloud, beginning with those that are wanted now. Returns whether it could.
    @discardableResult
    private func spread(_ place: Int) -> Bool {
        let work = manager.work[place]
        guard manager.wiped == nil, !nodes.contains(where: \.mustBeWiped) else { return false }
        var chosen: [Int] = []
        for number in work.desired + candidates(for: work.group, among: staying) where chosen.count < work.desired.count
        {
            let neighbours = chosen.count { cloud(of: $0) == cloud(of: number) }
            if neighbours < work.desired.count / 2 { chosen.append(number) }
        }
        guard chosen.count == work.desired.count else { return false }
        if chosen != work.desired { record(.management, nil, about: work.group, "should be on \(chosen)") }
        manager.work[place].desired = chosen
        return true
    }

    // MARK: Clouds

    private func changeCloud() {
        let number = staying[random.draw(below: staying.count)]
        // There is one more cloud than at the start, so that some changes break nothing.
        let cloud = "c\(1 + random.draw(below: SimulationPlan.clouds + 1))"
        guard let region = target.directory.region(named: node(number).region), region.cloud != cloud else { return }
        record(.management, nil, "\(region.name) should be in cloud \(cloud)")
        let changed = Region(name: region.name, cloud: cloud, jurisdictions: region.jurisdictions)
        tellDirectory(.putRegion(changed)) { [unowned self] refusal in
            if refusal != nil, isOnlyDemotedVoter(number) { events.note(.cloudKeptForDemotedVoter) }
            events.note(refusal == nil ? .cloudChanged : .cloudChangeRefused)
        }
    }

    /// All machines of a cloud lose power at once, and nobody is told.
    private func loseCloud() {
        let lost = cloud(of: staying[random.draw(below: staying.count)])
        let victims = nodes.filter { cloud(of: $0.number) == lost }
        let outage = UInt64(2000 + random.draw(below: 2000)) * 1_000_000
        record(.fault, nil, "cloud \(lost) is lost")
        events.note(.cloudLost)
        for node in victims { crash(node, drawCrashMode(), isSeen: false, restartAfter: outage) }
        let hit = manager.work.filter { work in
            rule(of: work.group)?.survive == .cloud && victims.contains { work.desired.contains($0.number) }
        }
        schedule(at: now + outage - 1) { [self, since = now + outage / 2] in
            for work in hit where checker.groups[work.group]?.acknowledged.last?.at ?? 0 > since {
                events.note(.writtenWithoutCloud)
            }
        }
    }

    private func tellDirectory(_ body: DirectoryCommand.Body, then note: @escaping (Refusal?) -> Void) {
        guard let leader = leader(of: SimulationPlan.directory) else { return }
        let purpose = Purpose.recovery { applied in
            guard let outcome = applied?.outcome as? DirectoryOutcome else { return }
            if case .rejected(let refusal) = outcome { note(refusal) } else { note(nil) }
        }
        submit(SimulatedManager.payload(body), to: SimulationPlan.directory, at: leader, for: purpose)
    }
}
