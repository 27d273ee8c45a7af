import Raft

/// Operators who move a placement within its two regions, replace one of those, and convert it in both directions.
extension SimulatedFederation {
    func changeRegions(by random: RandomStream) {
        let work = manager.work[1]
        let permitted = staying.filter { plan.permits(work.group, region: node($0).region) }
        var regions = plan.regions(of: work.desired)
        var size = work.desired.count
        switch random.draw(below: 8) {
        case 0..<4 where size.isMultiple(of: 2): break
        case 4: size = 3
        case 5: regions = plan.regions(of: permitted)
        default: size = random.draw(below: 2) == 0 ? 2 : 6
        }
        let voters: [Int]
        if size.isMultiple(of: 2) {
            while regions.count > 2 { regions.remove(at: random.draw(below: regions.count)) }
            voters = regions.flatMap { region in
                choose(size / 2, of: permitted.filter { node($0).region == region }, beside: work.desired, by: random)
            }
        } else {
            voters = choose(size, of: permitted, beside: work.desired, by: random)
        }
        guard voters.count == size else { return }
        manager.work[1].desired = random.choose(size, of: voters)
        record(.management, nil, about: work.group, "should be on \(manager.work[1].desired)")
    }

    /// Half of the time the present voters stay as far as they can.
    private func choose(_ count: Int, of numbers: [Int], beside present: [Int], by random: RandomStream) -> [Int] {
        let kept = random.draw(below: 2) == 0 ? random.choose(count, of: numbers.filter(present.contains)) : []
        return kept + random.choose(count - kept.count, of: numbers.filter { !kept.contains($0) })
    }
}
