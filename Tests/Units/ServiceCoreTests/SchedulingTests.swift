import AccessOperations
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import Raft
import ServiceCore
import Synchronization
import TestSupport
import Testing

extension Operations {
    @Suite struct SchedulingTests {
        private final class Loop: Sendable {
            let trigger = Trigger()
            let state = Mutex((passes: 0, written: 0, seen: 0))
            var passes: Int { state.withLock { $0.passes } }

            func start(_ next: @escaping @Sendable (Int) -> NextPass) -> Task<Void, Never> {
                Task {
                    await trigger.run(pause: .milliseconds(20), resync: .seconds(1_000_000)) { _ in
                        next(
                            state.withLock { state in
                                (state.passes, state.seen) = (state.passes + 1, state.written)
                                return state.passes
                            })
                    }
                }
            }
        }

        @Test("A loop misses no change, runs at most once in its pause, and not at all without a change")
        func changes() async throws {
            let (loop, began) = (Loop(), ContinuousClock.now)
            let task = loop.start { _ in .settled }
            while .now < began + .milliseconds(300) {
                loop.state.withLock { $0.written += 1 }
                loop.trigger.fire()
                await Task.yield()
            }
            try await eventually("the last change is seen") { loop.state.withLock { $0.seen == $0.written } }
            let passes = loop.passes
            #expect(Double(passes) <= (.now - began) / .milliseconds(20) + 2)
            try await Task.sleep(for: .milliseconds(200))
            #expect(loop.passes <= passes + 1)
            task.cancel()
            await task.value
        }

        @Test("A loop comes again while it is unfinished, and when something is due, but not before")
        func deadlines() async throws {
            let (loop, began) = (Loop(), ContinuousClock.now)
            let task = loop.start { $0 < 3 ? .soon : $0 == 3 ? .after(.milliseconds(300)) : .settled }
            defer { task.cancel() }
            try await eventually("the time has come") { loop.passes == 4 }
            #expect(.now - began >= .milliseconds(300))
        }

        @Test("Each key of a schedule comes up in time, and only a few times before")
        func schedule() {
            var (schedule, now, looks) = (RotationSchedule(), Int64(1_800_000_000_123), 0)
            let times = (0..<2000).map { now + Int64($0 * $0) * 77_777 + 1 }
            for (place, due) in times.enumerated() {
                schedule.add(KeyID(high: 0, low: UInt64(place)), due: due, now: now)
            }
            var lateness: [Int64] = []
            while let earliest = schedule.earliest {
                #expect(earliest > now && schedule.takeDue(now: earliest - 1).isEmpty)
                now = earliest
                for key in schedule.takeDue(now: now) {
                    looks += 1
                    let due = times[Int(key.low)]
                    if due <= now { lateness.append(now - due) } else { schedule.add(key, due: due, now: now) }
                }
            }
            #expect(lateness.count == times.count && lateness.allSatisfy { $0 < RotationSchedule.precision })
            #expect(looks < 6 * times.count && schedule.count == 0)
        }

        @Test("Many placements that are founded at once all get their epoch keys")
        func manyPlacements() async throws {
            try await Federation.run { federation in
                let (directory, count) = (federation.nodes[0].directoryController, 20)
                for number in 1..<count {
                    let name = try PlacementName("p\(count - number)")
                    _ = try await directory.propose(.putPlacement(Placement(name: name, allowedJurisdictions: ["EU"])))
                    let replicas = federation.holders.map { $0.replica.rawValue }
                    _ = try await directory.propose(
                        .putGroup(DirectoryGroup(id: UInt64(number + 2), placement: name, replicas: replicas)))
                }
                try await eventually("all are founded", within: .seconds(25)) {
                    federation.holders.allSatisfy {
                        $0.placements.all.count { $0.view.epochStatus.current != nil } == count
                    }
                }
            }
        }
    }
}

extension Federation {
    /// A write that changes no key. It makes the controllers look at what no event tells of, before their resync would.
    func wakeControllers() async throws {
        let policy = Policy(
            name: "other",
            statements: [
                PolicyStatement(
                    id: "read", effect: .allow, principals: [try PrincipalPattern(parsing: Self.operatorID)],
                    actions: [.group(.read)])
            ])
        _ = try await nodes[0].policies.putPolicy(
            policy, placement: "eu", idempotencyKey: [], in: nodes[0].context(Self.operatorID))
    }
}
