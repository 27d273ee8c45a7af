import Audit
import ClientAPI
import Foundation
import Glibc
import LocalDeployment
import TestSupport
import Testing
import Topology

/// What an upgrade does to clients that know nothing of Claviger: grpc-go and grpcio as they come.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(5)))
struct RollingRestartTests {
    @Test(
        "Nodes and a plugin restart under calls of grpc-go: none fails, none runs twice",
        .enabled(if: ForeignClient.go.isPresent, ForeignClient.goAbsence))
    func underGo() async throws { try await restart(under: .go) }

    @Test(
        "Nodes and a plugin restart under calls of grpcio: none fails, none runs twice",
        .enabled(if: ForeignClient.python.isPresent, ForeignClient.pythonAbsence))
    func underPython() async throws { try await restart(under: .python) }

    private func restart(under client: ForeignClient) async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, operatorClient in
            try await federation.allowPlugins(operatorClient)
            var plugin = try await startPlugin(federation)
            defer { plugin.stop() }
            let load = try await client.start(
                federation, key: TestFederation.key, socket: plugin.files.socketPath)
            defer { load.kill() }
            try await goOn(load)
            for name in TestFederation.holders {
                let process = try federation.process(name)
                try #require(process.send(SIGTERM))
                try await eventually("node \(name) ends") { process.pid() == nil }
                try await federation.start(name)
                try await goOn(load)
            }
            for _ in 0..<3 {
                let former = plugin
                try #require(try kill(#require(former.pid), SIGTERM) == 0)
                try await eventually("the plugin ends") { former.pid == nil }
                plugin = try await startPlugin(federation)
                try await goOn(load)
            }

            let calls = try await load.end()
            try await federation.stop()
            expectNoFailure(calls)
            try expectOneRun(calls, federation)
        }
    }

    private func startPlugin(_ federation: TestFederation) async throws -> LocalPlugin {
        let nodes = federation.federation.topology.nodes
        let plugin = try LocalPlugin(
            "eu", key: TestFederation.key, endpoints: nodes.map(\.apiEndpoint), regions: nodes.map(\.region),
            program: Programs.plugin, layout: federation.federation.layout)
        do {
            try await blocking { try plugin.waitUntilServing() }
        } catch {
            plugin.stop()
            throw error
        }
        return plugin
    }

    /// Waits until a hundred more calls of each method have ended.
    private func goOn(_ load: ForeignClient.Running) async throws {
        let before = Self.counts(try load.calls())
        try await eventually("calls of every method go on", within: .seconds(60)) {
            let now = Self.counts(try load.calls())
            return now.count == 5 && now.allSatisfy { $0.value >= before[$0.key, default: 0] + 100 }
        }
    }

    private static func counts(_ calls: [ForeignClient.Call]) -> [String: Int] {
        Dictionary(grouping: calls, by: \.method).mapValues(\.count)
    }

    // MARK: What must hold

    private func expectNoFailure(_ calls: [ForeignClient.Call]) {
        let failures = calls.compactMap { call in call.failure.map { "\(call.method): \($0)" } }
        let kinds = Dictionary(grouping: failures, by: \.self).map { "\($0.value.count) x \($0.key)" }.sorted()
        #expect(failures.isEmpty, "\(failures.count) of \(calls.count) calls failed:\n\(kinds.joined(separator: "\n"))")
    }

    /// The nodes' records tell which calls ran. Every id was sent once, so no record's comes again; that a client
    /// repeats a call by itself shows here alone.
    private func expectOneRun(_ calls: [ForeignClient.Call], _ federation: TestFederation) throws {
        var runs: [String: [String]] = [:]
        for name in TestFederation.holders {
            let directory = "\(federation.files(name).dataPath)/audit"
            var (last, attempts) = (Int64(0), Set<AuditRecord>())
            while true {
                let entries = try AuditReader.entries(directory: directory, after: last, limit: 5000)
                guard let end = entries.last?.sequence else { break }
                last = end
                // Every holder has the row of a change, once for each entry that one attempt of the call proposed.
                for var record in entries.map(\.record) where !record.requestID.hasPrefix("#") && record.node == name {
                    record.change = nil
                    record.mark = nil
                    guard record.action != AuditDetail.action, attempts.insert(record).inserted else { continue }
                    runs[record.requestID, default: []].append(
                        "\(record.action) at \(name): \(record.outcome.rawValue)")
                }
            }
        }
        let repeated = runs.filter { $0.value.count > 1 }.map { "\($0.key): \($0.value)" }.sorted()
        #expect(repeated.isEmpty, "\(repeated.count) calls ran twice:\n\(repeated.prefix(10).joined(separator: "\n"))")
        // A plugin numbers its attempts for one call: `ID.1`, and `ID.2` at another node where the first was refused.
        let seen = Set(runs.keys.map { $0.split(separator: ".").first.map(String.init) ?? $0 })
        let unseen = calls.filter { $0.failure == nil && !seen.contains($0.id) }
        #expect(unseen.isEmpty, "\(unseen.count) answered calls have no record: \(unseen.prefix(3))")
    }
}
