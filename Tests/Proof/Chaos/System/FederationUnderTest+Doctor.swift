package import FederationHarness
import FoundationEssentials
import Synchronization
import TestSupport

/// Runs `claviger doctor` while the federation is hurt.
extension FederationUnderTest {
    private struct DoctorOutput: Decodable {
        struct Finding: Decodable {
            let severity: String
            let check: String
        }

        let findings: [Finding]
    }

    package var operations: RunRecord.Operations {
        var operations = state.withLock { $0.operations }
        operations.exported = exporters.rows
        operations.doctorRuns += subscriber?.operations.doctorRuns ?? []
        return operations
    }

    package func consultDoctor(expecting checks: [String], since: Int64) async throws {
        // If no node runs, the doctor tries for its whole timeout, and the default one outlasts such faults.
        let isAllDown = try nodes.allSatisfy { try processes[$0].pid == nil }
        let timeout = isAllDown ? ["--timeout", "1"] : []
        let end = try await runCommand(["doctor", "--output", "json"] + timeout + federationOptions)
        // What the program says on standard error comes first.
        let json = end.text.split(separator: "\n").drop { $0 != "{" }.joined(separator: "\n")
        guard let output = try? JSONDecoder().decode(DoctorOutput.self, from: Data(json.utf8)) else {
            throw TestFailure("claviger doctor", "has printed no findings: \(end)")
        }
        let failures = Set(output.findings.filter { $0.severity == "failure" }.map(\.check)).sorted()
        let run = RunRecord.DoctorRun(from: since, until: now, exitCode: end.code, expected: checks, failures: failures)
        state.withLock { $0.operations.doctorRuns.append(run) }
        clock.tell(.note, "the doctor \(run.verdict)", nodes: [])
    }
}

extension RunRecord.DoctorRun {
    /// As `exits with 1, failures: node, quorum`.
    var verdict: String {
        "exits with \(exitCode), failures: \(failures.isEmpty ? "none" : failures.joined(separator: ", "))"
    }
}
