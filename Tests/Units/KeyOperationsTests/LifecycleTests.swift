import AccessOperations
import Audit
import EpochOperations
import FederationOperations
import Foundation
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension OnFederation {
    @Suite struct LifecycleTests {
        private let name = Federation.keyName

        private func run(resync: Duration = .seconds(3600), _ body: (Federation, FederationNode) async throws -> Void)
            async throws
        {
            try await Federation.runWithKey { federation in
                try await federation.raiseToHighestLevel()
                for node in federation.holders { node.controlLifecycles(resync: resync) }
                try await body(federation, try #require(federation.leader))
            }
        }

        private func change(
            _ change: LifecycleCommand.StateChange, _ version: UInt32? = nil, at node: FederationNode
        ) async throws {
            _ = try await node.lifecycle.changeState(
                of: name, version: version.map { KeyVersionNumber($0) }, change, idempotencyKey: [], in: node.context())
        }

        private func key(at node: FederationNode) -> Key? {
            node.runtime?.view.keys(withPrefix: name, limit: 1).first?.key
        }

        @Test("Below its feature level nothing new reaches the log")
        func level() async throws {
            try await Federation.runWithKey { federation in
                let node = try #require(federation.leader)
                node.controlLifecycles()
                let before = node.runtime?.view.position
                _ = try await node.encrypt([1])
                #expect(await refusal { try await change(.deactivate, at: node) }?.code == .invalidKeyState)
                try await Task.sleep(for: .milliseconds(200))
                #expect(node.runtime?.view.position == before)
            }
        }

        @Test("A wall clock that jumps turns the epoch over and destroys nothing; time that passes does")
        func deadline() async throws {
            try await run(resync: .milliseconds(20)) { federation, node in
                let old = try await node.encrypt([1]).ciphertext
                _ = try await node.rotateKey()
                let new = try await node.encrypt([2]).ciphertext
                try await change(.scheduleDestruction(wait: Milliseconds.hour, evenIfUsed: true), 1, at: node)
                #expect(await refusal { try await node.decrypt(old) }?.code == .invalidKeyState)
                for each in federation.holders { each.clocks.wall.store(400 * Milliseconds.day, ordering: .relaxed) }
                try await federation.wakeControllers()
                try await federation.untilOnlyEpoch(2)
                #expect(key(at: node)?.versions[0].wrapped != nil)
                #expect(node.runtime?.view.tenants[0].keys.map(\.number.rawValue) == [1])

                for each in federation.holders { each.clocks.step.store(5 * Milliseconds.minute, ordering: .relaxed) }
                try await federation.untilOnlyEpoch(3)
                #expect(key(at: node)?.versions[0].state == .destroyed)
                #expect(node.runtime?.view.tenants[0].keys.map(\.number.rawValue) == [2])
                for each in federation.holders { #expect(try await each.decrypt(new).plaintext == [2]) }
                let effects = try federation.holders.flatMap { try $0.records() }.map(\.effectText)
                #expect(effects.contains("version 1 destroyed at the deadline"))
                #expect(effects.count { $0 == "epoch key 2 wiped" } == 3)
            }
        }

        @Test("A use at any holder, or a holder that is silent, stands in the way of destruction")
        func usedLately() async throws {
            try await run { federation, node in
                let other = federation.followers[0]
                let schedule = LifecycleCommand.StateChange.scheduleDestruction(
                    wait: KeyUsage.recent, evenIfUsed: false)
                try await change(schedule, at: node)
                try await change(.cancelDestruction, at: other)
                for _ in 0..<3 { _ = try await other.encrypt([1, 2]) }
                #expect(await refusal { try await change(schedule, at: node) }?.code == .invalidKeyState)
                node.clocks.wall.store(2 * KeyUsage.recent, ordering: .relaxed)
                #expect(await refusal { try await change(schedule, at: node) }?.code == .invalidKeyState)
                node.clocks.wall.store(0, ordering: .relaxed)
                let usage = try await node.lifecycle.usage(of: name, in: node.context()).usage
                #expect(
                    usage.callers.map { [$0.principal, $0.region] } == [[Federation.workload, other.core.region.name]])
                #expect(usage.totals == [.init(version: .first, uses: 3, bytes: 6)])

                for _ in 0..<2 { _ = try await node.rotateKey() }
                _ = try await node.rotateKey()
                try await change(schedule, 3, at: node)
                await federation.isolate(other)
                #expect(
                    await refusal { try await change(.destroy(evenIfUsed: false), 3, at: node) }?.code
                        == .invalidKeyState)
                #expect(await refusal { try await change(schedule, 2, at: node) }?.code == .invalidKeyState)
                #expect(try await node.lifecycle.usage(of: name, in: node.context()).silent == [other.name])
            }
        }

        @Test(
            "A key rotates once at a bound",
            arguments: [RotationPolicy(uses: 6), .init(bytes: 12), .init(age: 3_600_000)])
        func rotation(policy: RotationPolicy) async throws {
            try await run { federation, node in
                let subject = policy.uses > 0 ? "eu/acme" : name
                try await federation.follow(
                    node.lifecycle.setRotation(policy, of: subject, idempotencyKey: [], in: node.context()).token)
                federation.followers[1].clocks.wall.store(Int64(policy.age) * 2, ordering: .relaxed)
                for turn in 0..<5 { _ = try await federation.holders[turn % 3].encrypt([1, 2]) }
                try await Task.sleep(for: .milliseconds(300))
                #expect(key(at: node)?.versions.count == 1)
                _ = try await federation.followers[0].encrypt([1, 2])
                for each in federation.holders { each.clocks.wall.store(Int64(policy.age), ordering: .relaxed) }
                if policy.age > 0 { try await federation.wakeControllers() }
                try await eventually("version 2 protects") { key(at: node)?.primary.rawValue == 2 }
                try await Task.sleep(for: .milliseconds(100))
                #expect(key(at: node)?.versions.count == 2)
            }
        }

        @Test(
            "Keys rotate at their time without a write, those that a new default makes due at once, and all else rests")
        func scheduledRotation() async throws {
            try await run { federation, node in
                let names = (0..<600).map { "eu/\($0 < 590 ? "many" : "few")/k\($0)" }
                try await withThrowingTaskGroup { group in
                    for lane in 0..<10 {
                        group.addTask {
                            for name in names[(lane * 60)...].prefix(60) { _ = try await node.createKey(name) }
                        }
                    }
                    try await group.waitForAll()
                }
                let primaries = { (tenant: String) in
                    Set(
                        node.runtime?.view.keys(withPrefix: "eu/\(tenant)/", limit: 600).map(\.key.primary.rawValue)
                            ?? [])
                }
                func rotate(_ subject: String, hours: UInt64) async throws {
                    let policy = RotationPolicy(age: hours * UInt64(Milliseconds.hour))
                    _ = try await node.lifecycle.setRotation(
                        policy, of: subject, idempotencyKey: [], in: node.context())
                }
                try await rotate("eu/few", hours: 3)
                for each in federation.holders { each.clocks.wall.store(2 * Milliseconds.hour, ordering: .relaxed) }
                try await Task.sleep(for: .milliseconds(100))
                try await rotate("eu/many", hours: 2)
                try await eventually("a tenant's keys have rotated") { primaries("many") == [2] }
                #expect(primaries("few") == [1])

                // The clock is set to a second before the last of the others is due.
                let few = try #require(node.runtime).view.keys(withPrefix: "eu/few/", limit: 10)
                let due = try #require(few.compactMap(\.key.primaryVersion?.activatedAt).max()) + 3 * Milliseconds.hour
                let offset = due - 1000 - Int64(Date().timeIntervalSince1970 * 1000)
                for each in federation.holders { each.clocks.wall.store(offset, ordering: .relaxed) }
                try await federation.wakeControllers()
                try await eventually("the others have rotated") { primaries("few") == [2] }
                #expect(primaries("many") == [2] && primaries("acme") == [1])

                _ = try await node.encrypt([1])
                let used = try #require(key(at: node)).id
                try await eventually("the use is in the log") { node.runtime?.view.usage(of: used) != nil }
                try await eventually("all holders rest for a second") {
                    for each in federation.holders { each.clocks.wallReads.store(0, ordering: .relaxed) }
                    try await Task.sleep(for: .seconds(1))
                    let reads = federation.holders.map { $0.clocks.wallReads.load(ordering: .relaxed) }
                    guard reads.allSatisfy({ $0 < 4 }) else { throw TestFailure("reads of the clock: \(reads)") }
                    return true
                }

                #expect(node.runtime?.view.usage(of: used)?.callers.count == 1)
                _ = try await node.turnover.requestTurnover(
                    of: "eu", tenantKeys: true, idempotencyKey: [], in: node.context())
                try await federation.untilOnlyEpoch(2)
                #expect(node.runtime?.view.tenants.allSatisfy { $0.keys.map(\.number.rawValue) == [2] } == true)
            }
        }

        @Test("A forbid on one key holds against its tenant's default, and leaves a destruction to be cancelled")
        func forbids() async throws {
            try await run { _, node in
                try await change(.scheduleDestruction(wait: KeyUsage.recent, evenIfUsed: false), at: node)
                let forbid = PolicyStatement(
                    id: "no", effect: .forbid, principals: [try PrincipalPattern(parsing: Federation.workload)],
                    actions: [.group(.destroy), .action(.rotateKey)],
                    keys: KeySelector(name: try NamePattern(parsing: "orders")))
                _ = try await node.policies.putPolicy(
                    Policy(name: "no", statements: [forbid]), placement: "eu", idempotencyKey: [], in: node.context())
                #expect(
                    await refusal { try await change(.destroy(evenIfUsed: true), at: node) }?.code == .permissionDenied)
                try await change(.cancelDestruction, at: node)
                let refused = await refusal {
                    try await node.lifecycle.setRotation(
                        .init(uses: 1), of: "eu/acme", idempotencyKey: [], in: node.context())
                }
                #expect(refused?.code == .permissionDenied)
            }
        }

        @Test("The dry run of a floor names the callers and changes nothing")
        func floor() async throws {
            try await run { _, node in
                let old = try await node.encrypt([1]).ciphertext
                _ = try await node.rotateKey()
                _ = try await node.encrypt([2])
                for (floor, isDryRun, hit, opens) in [
                    (2, true, [1], true), (2, false, [1], false), (1, false, [], true),
                ] {
                    let answer = try await node.lifecycle.setFloor(
                        KeyVersionNumber(UInt32(floor)), of: name, isDryRun: isDryRun, idempotencyKey: [],
                        in: node.context())
                    #expect(answer.survey.usage.callers.map { Int($0.version.rawValue) } == hit)
                    #expect(await refusal { try await node.decrypt(old) }?.code == (opens ? nil : .invalidKeyState))
                }
            }
        }
    }
}
