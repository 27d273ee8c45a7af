import Sovereignty
import Synchronization
import TestSupport

/// Faults of the network, and what they mean for who has a quorum.
extension FaultInjector {
    func disturb(_ fault: Fault, at parties: Parties) async throws -> @Sendable () async throws -> Void {
        let system = system
        switch fault {
        case .loseRegion:
            // Its clients live on and reach the other regions: what is lost is the nodes and the ways to them.
            let nodes = parties.all.nodes
            let regions = Set(nodes.map(system.region(of:))).sorted()
            let others = FaultTargets(
                nodes: system.nodes.filter { !nodes.contains($0) },
                clients: Set(system.nodes.map(system.region(of:))).sorted())
            let number = try impose(
                .cut(FaultTargets(nodes: nodes), others, isOneWay: false), affecting: regions)
            try await takeDown(nodes) { try await system.kill(nodes) }
            return {
                self.lift(number)
                try await self.start(nodes)
            }
        case .cut(_, _, let isOneWay):
            let (one, other) = try Self.two(parties)
            let number = try impose(
                .cut(one, other, isOneWay: isOneWay), affecting: one.clients + other.clients)
            return { self.lift(number) }
        case .flap(_, _, let every):
            let (one, other) = try Self.two(parties)
            return flap(one, other, every: every)
        case .link(_, _, let delay, let loss):
            let (one, other) = try Self.two(parties)
            let number = try impose(.link(one, other, delay: delay, loss: loss))
            return { self.lift(number) }
        case .split:
            let sides = parties.sides.map(withClients)
            let number = try impose(.split(sides), affecting: minor(sides).flatMap(\.clients))
            return { self.lift(number) }
        default:
            mendNetwork()
            return {}
        }
    }

    private static func two(_ parties: Parties) throws(TestFailure) -> (FaultTargets, FaultTargets) {
        guard parties.sides.count == 2 else { throw TestFailure("network", "this fault is between two sides") }
        return (parties.sides[0], parties.sides[1])
    }

    /// Clients of a region are on the side of its nodes.
    private func withClients(_ side: FaultTargets) -> FaultTargets {
        var side = side
        for region in side.nodes.map(system.region(of:)) where !side.clients.contains(region) {
            side.clients.append(region)
        }
        return side
    }

    /// The sides of a split that have holders of some placement, and no quorum of it.
    private func minor(_ sides: [FaultTargets]) -> [FaultTargets] {
        let known = state.withLock { $0 }
        return sides.filter { side in
            zip(placements, known.holders).contains { placement, members in
                let electorate = known.witnessed[placement]?.electorate(of: members, reaching: side.nodes.contains)
                return members.contains(where: side.nodes.contains)
                    && !(electorate ?? Electorate(members)).canGoOn(with: side.nodes.contains)
            }
        }
    }

    /// Regions are affected while the line is cut, and not while it stands in between.
    private func flap(
        _ one: FaultTargets, _ other: FaultTargets, every: Duration
    ) -> @Sendable () async throws -> Void {
        let fault = NetworkFault.cut(one, other, isOneWay: false)
        let flapping = Task {
            while !Task.isCancelled {
                let number = try impose(fault, affecting: one.clients + other.clients)
                try? await Task.sleep(for: every)
                lift(number)
                if Task.isCancelled { return }
                try? await Task.sleep(for: every)
            }
        }
        return {
            flapping.cancel()
            try await flapping.value
        }
    }

    /// The clients of `regions` are affected until it is lifted.
    private func impose(_ fault: NetworkFault, affecting regions: [String] = []) throws -> Int {
        let from = system.now
        let number = try system.disturb(fault)
        let concern = recorder.affect(regions: regions, at: from)
        state.withLock { state in
            state.network[number] = fault
            state.concerns[number] = concern
        }
        judgeReach()
        return number
    }

    private func lift(_ number: Int) {
        let concern = state.withLock { state in
            state.network[number] = nil
            return state.concerns.removeValue(forKey: number)
        }
        judgeReach()
        system.mend(number)
        if let concern { recorder.relieve(concern, at: system.now) }
    }

    func mendNetwork() {
        let concerns = state.withLock { state in
            defer { state.concerns = [:] }
            state.network = [:]
            return state.concerns.values.sorted()
        }
        judgeReach()
        system.mendAll()
        for concern in concerns { recorder.relieve(concern, at: system.now) }
    }

    func judgeReach() {
        // The lock is kept, so that of two faults at once the earlier cannot have the last word.
        state.withLock { state in
            var isolated: Set<String> = []
            var still: Set<String> = []
            for (placement, holders) in zip(placements, state.holders) {
                var reach = QuorumReach(holders: holders)
                reach.down = state.down
                reach.faults = state.network.sorted { $0.key < $1.key }.map(\.value)
                reach.witnessed = state.witnessed[placement]
                isolated.formUnion(reach.isolated)
                if reach.standsStill { still.insert(placement) }
            }
            recorder.isolated(isolated, at: system.now)
            recorder.standing(still: still, at: system.now)
        }
    }
}
