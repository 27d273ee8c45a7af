import ClientAPI
import FederationHarness
import LocalDeployment
import NIOPosix
import TestSupport
import Topology

/// The demo from the first node's start to the last one's stop.
struct DemoRun: Sendable {
    let demo: DemoFederation
    let report: DemoReport
    let measure: Duration

    /// Tells all chapters. A chapter that cannot go on fails as a claim and ends the story; everything is stopped in
    /// any case.
    func tell() async {
        let plugins = DemoPlugins(demo: demo)
        let interruption = DemoInterruption()
        var canaries: DemoCanaries?
        do {
            canaries = try await interruption.guardRun { try await play(plugins) }
        } catch {
            report.check(false, "the story goes on to its end", "\(error)")
        }
        await stop(plugins)
        if let canaries { search(canaries) }
    }

    private func play(_ plugins: DemoPlugins) async throws -> DemoCanaries {
        try await FederationChapter(demo: demo, report: report).run()
        let admin = try await demo.running.client(preferring: ["eu-central", "eu-north", "us-central"])
        do {
            let canaries = try await play(plugins, admin)
            await admin.close()
            return canaries
        } catch {
            await admin.close()
            throw error
        }
    }

    private func play(_ plugins: DemoPlugins, _ admin: FailoverClient) async throws -> DemoCanaries {
        try await KeysChapter(demo: demo, report: report, admin: admin).run()
        try await KubernetesChapter(demo: demo, report: report, plugins: plugins).run()
        try await SovereigntyChapter(demo: demo, report: report).run()
        let load = try await DemoLoad.measure(through: plugins.sockets)
        let session = try FailureChapter.session(demo, plugins, load: load)
        let keys = try await FailureChapter(
            demo: demo, report: report, admin: admin, load: load, session: session, measure: measure
        ).run()
        let plaintexts = session.loads.plaintexts.filter { $0.placement == "eu" }.map(\.bytes)
        return try await VerificationChapter(demo: demo, report: report, admin: admin)
            .run(plugins, keys: keys, plaintexts: plaintexts)
    }

    private func stop(_ plugins: DemoPlugins) async {
        report.chapter("Everything is stopped")
        await plugins.closeSockets()
        let processes = demo.running.topology.nodes.map { demo.running.local.process(of: $0) }
        let isCalm = try? await blocking {
            plugins.stop()
            _ = LocalProcess.stop(processes, grace: .seconds(10))
            return processes.allSatisfy { $0.pid() == nil } && plugins.areStopped
        }
        report.check(isCalm == true, "no process of the demo runs on")
    }

    /// After the stop, so that what was in memory only is on the disks, too.
    private func search(_ canaries: DemoCanaries) {
        report.chapter("No byte of EU material is in the US")
        do {
            try CanaryChapter(demo: demo, report: report).run(canaries)
        } catch {
            report.check(false, "the disks can be searched", "\(error)")
        }
    }
}
