import ClientAPI
import FederationHarness
import FoundationEssentials
import LocalDeployment
import NIOCore
import SwiftProtobuf
import TestSupport
import Topology
import UnaryGRPC

/// Takes a holder that does not lead away, and times its return.
struct HolderReturn {
    let node: String
    private let bench: BenchFederation
    private let running: RunningFederation
    private let request: ByteBuffer

    /// - Parameter key: the holder serves when it encrypts with this one.
    init(in bench: BenchFederation, key: String) async throws {
        let leader = try await bench.leader()
        guard let follower = try await bench.holders().last(where: { $0.name != leader }) else {
            throw BenchFailure("\(bench.placement) needs more than one holder")
        }
        (node, self.bench, running) = (follower.name, bench, try bench.running())
        request = try KeyWorkloads.bytes(Claviger_V1_EncryptRequest.with { ($0.key, $0.plaintext) = (key, Data([1])) })
    }

    /// The time from the start of its process, after an orderly stop, to its first Encrypt.
    func restart() async throws -> Duration {
        try await running.stop([node], grace: .seconds(120))
        let start = ContinuousClock.now
        _ = try running.local.launch(running.node(node), daemon: LocalLayout.absolute(running.daemon))
        try await waitUntilServing()
        return .now - start
    }

    /// The time from its readmission with an empty store until it has applied what the leader had, and encrypts.
    func refill() async throws -> Duration {
        let goal = try await bench.leadersProgress()
        try await running.stop([node], grace: .seconds(120))
        try FileManager.default.removeItem(atPath: "\(running.process(node).files.dataPath)/store")
        try await running.start(node, untilReady: false)
        var start = ContinuousClock.now
        // It is refused until the peers have noticed the new disk.
        try await retrying("\(node) is not readmitted") {
            start = .now
            _ = try await bench.client.rejoinNode(node, timeout: .seconds(30))
        }
        try await bench.wait(for: node, toApply: goal)
        try await waitUntilServing()
        let time = ContinuousClock.now - start
        try await eventually("\(node) votes again", within: .seconds(300)) {
            let groups = try await bench.client.nodeStatus(node: bench.leader(), timeout: .seconds(5)).groups
            let replicas = groups.first { $0.placement == bench.placement }?.replicas ?? []
            return replicas.contains { $0.node == node && $0.isVoter }
        }
        return time
    }

    /// Waits for a second in which the node takes less than a quarter of a core, five minutes at most: a node may
    /// answer before it has read all its rows. Returns its pid.
    func waitUntilQuiet() async throws -> Int32 {
        let pid = try pid()
        for _ in 0..<300 {
            let before = ProcessTime.used(by: [pid])
            try await Task.sleep(for: .seconds(1))
            if ProcessTime.used(by: [pid]) - before < 0.25 { break }
        }
        return pid
    }

    private func pid() throws -> Int32 {
        let process = try running.process(node)
        guard let pid = process.pid() else { throw BenchFailure("\(node) has ended; see \(process.files.logPath)") }
        return pid
    }

    /// Asks the node itself, often enough that the time is right to 50 ms.
    private func waitUntilServing() async throws {
        var configuration = UnaryClientConfiguration()
        (configuration.initialBackoff, configuration.maximumBackoff) = (.milliseconds(20), .milliseconds(20))
        let client = try running.topology.connection(to: running.node(node), identity: bench.identity, configuration)
        while (try? await client.call(KeyMethod.encrypt, request, deadline: .now() + .seconds(10))) == nil {
            _ = try pid()
            try await Task.sleep(for: .milliseconds(25))
        }
        await client.close()
    }
}
