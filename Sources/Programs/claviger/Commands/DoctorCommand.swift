import Administration
import ArgumentParser
import Verification

/// `claviger doctor`
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Checks a federation or this machine, and recommends what to do.",
        discussion: """
            The command asks every node about its clock, disks, certificate, limits, seals, exporters, replicas, \
            restores and backups. It also computes what the loss of each region would cause now. It changes nothing, \
            and exits with 1 if a finding is a failure.
            """)

    @OptionGroup var options: FederationOptions

    @Flag(
        help: "Checks this machine's disks, this shell's limits and the node's --identity, without contacting a node.")
    var host = false

    @Option(
        help: ArgumentHelp(
            "With --host: the node's data directory. The default is /var/lib/claviger.", valueName: "dir"))
    var data: String?

    @Option(
        help: ArgumentHelp(
            "Fails unless the federation can lose this region now. Can be repeated.", valueName: "region"))
    var without: [String] = []

    @Flag(help: "Also exits with 1 if a finding is a warning.")
    var strict = false

    func validate() throws {
        guard host || data == nil else { throw ValidationError("--data requires --host") }
        guard !host || without.isEmpty else {
            throw ValidationError("--without cannot be combined with --host, which contacts no node")
        }
        guard !options.only else {
            throw ValidationError(
                "--only is not supported here, because the doctor needs the answers of all nodes to judge majorities")
        }
    }

    func run() async throws {
        let diagnosis: Diagnosis
        if host {
            diagnosis = Examination.ofHost(data: data ?? "/var/lib/claviger", identity: options.global.identity)
        } else {
            diagnosis = try await Examination(without: without).diagnosis(as: try options.identity()) { examine in
                try await options.use(examine)
            }
        }
        try options.output.item(["findings": diagnosis.findings], text: Self.text(diagnosis))
        if diagnosis.count(.failure) > 0 || strict && diagnosis.count(.warning) > 0 { throw ExitCode(1) }
    }

    /// All findings by check, then each advice once, the most urgent first.
    private static func text(_ diagnosis: Diagnosis) -> String {
        let findings = Diagnosis.Check.allCases.flatMap { check in diagnosis.findings.filter { $0.check == check } }
        let rows = findings.map { [$0.severity.rawValue, $0.check.rawValue, $0.subject, $0.text] }
        var steps: [String] = []
        for severity in Diagnosis.Severity.allCases.reversed() {
            let alike = findings.filter { $0.severity == severity }
            for advice in alike.compactMap(\.advice) {
                var subjects: [String] = []
                for finding in alike where finding.advice == advice && !subjects.contains(finding.subject) {
                    subjects.append(finding.subject)
                }
                let step = "  \(severity.rawValue) (\(subjects.joined(separator: ", "))): \(advice)"
                if !steps.contains(step) { steps.append(step) }
            }
        }
        let table = Output.table(["result", "check", "of", "finding"], rows)
        return ([table, "", steps.isEmpty ? "Nothing to do." : "What to do:"] + steps).joined(separator: "\n")
    }
}
