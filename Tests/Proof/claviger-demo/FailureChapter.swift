import ClientAPI
import FederationHarness
import LocalDeployment
import TestSupport

/// The region that leads `eu` dies under load, and comes back.
struct FailureChapter: Sendable {
    let demo: DemoFederation
    let report: DemoReport
    let admin: FailoverClient
    let load: DemoLoad
    let session: ScenarioSession
    let measure: Duration

    /// The promises: no failed call, none slower, writes again within, nothing acknowledged lost.
    private static let longestCall = Duration.seconds(1)
    private static let writeOutage = Duration.seconds(3)

    static func session(_ demo: DemoFederation, _ plugins: DemoPlugins, load: DemoLoad) throws -> ScenarioSession {
        let scenario = Scenario(
            name: "demo", title: "A region dies under load", topology: demo.running.local.topologyPath,
            loads: load.parts, length: .zero)
        let system = try LocalSystem(
            demo.running, names: LoadNames(tenants: ["eu": demo.euTenant, "us": demo.usTenant]),
            sockets: plugins.socketPaths)
        return ScenarioSession(scenario, on: system)
    }

    /// Returns the names of the keys that were made.
    func run() async throws -> [String] {
        report.chapter("A region dies under load")
        report.note(load.description)
        let record = try await session.play { try await fail() }
        judge(record)
        return record.finalReads.map(\.key)
    }

    private func fail() async throws {
        try await Task.sleep(for: .seconds(3))
        let name = try await admin.leader(of: "eu")
        let calls = session.calls
        report.progress(
            "\(calls.of(.kubernetes).count) KMS calls and \(calls.of(.writes).answered.count) writes so far; "
                + "kill -9 \(name)")
        let killed = session.system.now
        let death = try await session.injector.begin(.kill([.node(name)]))
        report.check(true, "kill -9 of \(name), which leads 'eu'")
        try await Task.sleep(for: measure)
        let outage = session.calls.of(.writes).answered.longestGap(from: killed, to: session.system.now)
        report.check(
            outage < Self.writeOutage, "writes are acknowledged again within \(DemoTime.text(Self.writeOutage)) (RTO)",
            DemoTime.text(outage))
        let leader = try await admin.leader(of: "eu")
        report.check(leader != name, "another region leads 'eu'", leader)
        try await comeBack(name, leader, after: death)
    }

    private func comeBack(_ name: String, _ leader: String, after death: FaultInjector.Begun) async throws {
        let began = ContinuousClock.now
        try await session.injector.end(death)
        let ready = ContinuousClock.now
        let goal = await admin.applied(at: leader, of: "eu") ?? 0
        var reached: UInt64 = 0
        let isThere = await eventually(within: .seconds(20)) {
            reached = await admin.applied(at: name, of: "eu") ?? 0
            return goal > 0 && reached >= goal
        }
        report.check(
            isThere, "\(name) returns and catches up",
            "ready after \(DemoTime.text(ready - began)), "
                + "applied \(reached) of \(goal) \(DemoTime.text(.now - ready)) later"
        )
    }

    private func judge(_ record: RunRecord) {
        let calls = record.calls.of(.kubernetes)
        let failures = calls.failed.map { "; \(Self.words($0)): \($0.failure ?? "")" }
        report.check(
            !calls.isEmpty && failures.isEmpty,
            "no KMS call failed, neither while the region died nor when it came back",
            "\(failures.count) of \(calls.count)" + failures.prefix(3).joined())
        let longest = calls.longest
        report.check(
            longest.map { $0.duration < Self.longestCall } ?? false,
            "no KMS call took \(DemoTime.text(Self.longestCall))",
            "the longest was \(longest.map(Self.words) ?? "-"), \(DemoTime.text(longest?.duration ?? .zero))")
        let writes = record.calls.of(.writes)
        let lost =
            record.finalReads.filter { $0.exists != true }.map { read in
                "; \(read.key)\(read.exists == nil ? ": nobody could say" : "")"
            } + record.fallenBack.map { "; \($0) fell back" }
        report.check(
            lost.isEmpty && !writes.answered.isEmpty, "every acknowledged write is there (RPO 0)",
            "\(lost.count) lost of \(writes.answered.count)" + lost.prefix(3).joined())
        if let first = writes.failed.first?.failure {
            report.progress("\(writes.failed.count) writes were refused, not acknowledged: \(first)")
        }
    }

    private static func words(_ call: RecordedCall) -> String {
        let name =
            switch call.request {
            case .encrypt: "Encrypt"
            case .decrypt: "Decrypt"
            default: "Status"
            }
        return "\(name) at \(call.subject.prefix { $0 != "/" })"
    }
}
