import ClientAPI
import FederationHarness
import Foundation
import LocalDeployment
import TestSupport
import Testing

/// An operator's shell in the directory of a test's federation.
struct OperatorShell {
    let federation: TestFederation
    var variables: [String: String] = [:]

    var root: String { federation.federation.layout.root }

    /// Fails the test unless the line ends with the code and says the words.
    @discardableResult
    func run(
        _ line: String, code: Int32 = 0, says words: String = "", sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> String {
        let end = try await attempt(line)
        let isRight = end.code == code && (words.isEmpty || end.text.contains(words))
        try #require(isRight, "\(line): \(end)", sourceLocation: sourceLocation)
        return end.text
    }

    /// What the line's last command prints as JSON.
    func answer<Value: Decodable>(
        to line: String, as type: Value.Type = Value.self, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> Value {
        try await run("\(line) --output json > answer.json", sourceLocation: sourceLocation)
        return try JSONDecoder().decode(type, from: Data(try bytes("answer.json")))
    }

    /// Repeats a line that is refused until nodes have noticed who is gone or back.
    func insist(_ line: String, code: Int32 = 0, says words: String = "") async throws {
        try await retrying(line) {
            let end = try await attempt(line)
            guard end.code != code || !words.isEmpty && !end.text.contains(words) else { return }
            try await Task.sleep(for: .milliseconds(300))
            throw TestFailure("\(end)")
        }
    }

    private func attempt(_ line: String) async throws -> ProgramEnd {
        try await Shell.run("set -eo pipefail; cd \(root); \(line)", variables.merging(["CLAVIGER_DIR": root]) { $1 })
    }

    func bytes(_ file: String) throws -> [UInt8] { [UInt8](try Data(contentsOf: URL(filePath: "\(root)/\(file)"))) }

    func write(_ bytes: [UInt8], to file: String) throws { try Data(bytes).write(to: URL(filePath: "\(root)/\(file)")) }

    /// The files at any depth of a folder, sorted.
    func files(in folder: String) async throws -> [String] {
        try await run("find \(folder) -type f").split(separator: "\n").map(String.init).sorted()
    }

    /// Kills nodes and removes their disks.
    func destroy(_ nodes: [String]) throws {
        for process in try nodes.map(federation.process) {
            #expect(process.crash())
            try FileManager.default.removeItem(atPath: process.files.dataPath)
        }
    }

    /// Waits until the three nodes of the EU are the voters of both groups, in the eyes of each.
    func expectVoters(_ client: FailoverClient) async throws {
        try await eventually("every holder votes again") {
            for node in TestFederation.holders {
                let groups = try await client.nodeStatus(node: node).groups
                let voters = groups.map { Set($0.replicas.filter(\.isVoter).map(\.node)) }
                guard voters == [Set(TestFederation.holders), Set(TestFederation.holders)] else { return false }
            }
            return true
        }
    }
}
