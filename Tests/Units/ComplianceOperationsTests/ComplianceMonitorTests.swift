import Compliance
import ComplianceOperations
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceHarness
import Synchronization
import TestSupport
import Testing

@Suite(.serialized, .timeLimit(.minutes(5))) struct ComplianceMonitorTests {
    @Test("A departure is told once when it begins and once when it ends")
    func departures() async throws {
        try await Federation.runWithKey { federation in
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
            let node = try #require(federation.followers.first)
            try await eventually("the key has a rotation policy") {
                _ = try await node.lifecycle.setRotation(
                    RotationPolicy(age: UInt64(3 * Milliseconds.day)), of: Federation.keyName, idempotencyKey: [],
                    in: node.context())
                return true
            }
            let told = Mutex<[String]>([])
            let anomalies = AnomalyDetector(core: node.core, timing: .init()) { _ in }
            let monitor = ComplianceMonitor(core: node.core, anomalies: anomalies) { change in
                told.withLock { $0.append("\(change.check) \(change.count)") }
            }
            let running = Task { await monitor.run(every: .milliseconds(10)) }
            defer { running.cancel() }
            let steps: [(days: Int64, found: [Check: Int])] = [
                (4, [.turnoverOverdue: 1, .rotationOverdue: 1]), (2, [.turnoverOverdue: 1]), (0, [:]),
            ]
            for (days, found) in steps {
                node.clocks.wall.store(days * Milliseconds.day, ordering: .relaxed)
                try await eventually("\(found) is found") { monitor.departures(of: federation.eu) == found }
            }
            running.cancel()
            await running.value
            let expected = ["turnoverOverdue 1", "rotationOverdue 1", "rotationOverdue 0", "turnoverOverdue 0"]
            #expect(told.withLock { $0 } == expected)
        }
    }
}
