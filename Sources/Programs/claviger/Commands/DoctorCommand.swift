import ArgumentParser
import ClientAPI
import Files
import FoundationEssentials
import Identity
import NIOCore
import Topology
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
        var diagnosis = Diagnosis()
        if host { examineHost(&diagnosis) } else { try await examineFederation(&diagnosis) }
        try options.output.item(["findings": diagnosis.findings], text: Self.text(diagnosis))
        if diagnosis.count(.failure) > 0 || strict && diagnosis.count(.warning) > 0 { throw ExitCode(1) }
    }

    private func examineHost(_ diagnosis: inout Diagnosis) {
        let data = data ?? "/var/lib/claviger"
        if !TextFile.exists(data) {
            diagnosis.add(
                .warning, .disk, data, "there is no such directory",
                advice: "specify the node's data directory with --data")
        }
        diagnosis.examine(HostState(storePath: "\(data)/store", auditPath: "\(data)/audit"), of: "this host")
        examine(IdentityDirectory(options.global.identity ?? "\(data)/identity"), &diagnosis)
    }

    private func examineFederation(_ diagnosis: inout Diagnosis) async throws {
        examine(try options.identity(), &diagnosis)
        let health: FederationHealth
        do {
            health = try await options.use { try await ask($0) }
        } catch  where error is ClientError || error is CommandFailure || error is LocatedError {
            let isRefused = (error as? ClientError)?.code == .stale
            return diagnosis.add(
                .failure, .node, "federation", "\(error)",
                advice: isRefused
                    ? "the nodes that answer do not take part in the federation: keep their disks, and start the other "
                        + "nodes or specify one with --endpoint. Only if all other nodes are permanently lost, run "
                        + "'claviger placement recover --directory --from-fenced NODE'"
                    : "specify a running node and an operator's identity, or run 'claviger doctor --host' on a node's "
                        + "machine")
        }
        diagnosis.examine(health, without: without, now: Date().milliseconds)
    }

    private func ask(_ client: FailoverClient) async throws -> FederationHealth {
        let survey = try await FederationSurvey.take(client)
        // A caller without the right to ask learns nothing, which must not read as an outage of every node.
        if survey.federation.groups.isEmpty { _ = try survey.answers[survey.federation.answeredBy]?.get() }
        guard !survey.federation.nodes.isEmpty else {
            throw CommandFailure("the directory has no nodes yet: start its voters, and apply the topology")
        }
        if let unknown = without.first(where: { survey.region(named: $0) == nil }) {
            let known = survey.federation.regions.map(\.name).joined(separator: ", ")
            throw ValidationError("--without: there is no region '\(unknown)'; the regions are \(known)")
        }
        var health = survey.health
        // Clocks are read by calls of their own, on connections that are open by now.
        for (index, node) in survey.federation.nodes.enumerated() where health.nodes[index].facts.host != nil {
            let asked = Date().milliseconds
            let status = try? await client.nodeStatus(node: node.name, timeout: .seconds(3))
            guard let status, status.hasHost else { continue }
            health.nodes[index].clock = .init(status.host.clock, asked: asked, answered: Date().milliseconds)
        }
        // Older nodes do not judge their authorities.
        for (index, node) in health.nodes.enumerated() where node.silence == nil && node.report == nil {
            health.nodes[index].facts.foreignAuthorities = await foreignAuthorities(of: node.name, client)
        }
        return health
    }

    private func foreignAuthorities(of node: String, _ client: FailoverClient) async -> [String] {
        guard let status = try? await client.certificateStatus(node: node, timeout: .seconds(3)),
            let identity = try? CertificateSummary(pem: status.certificate, path: node).identity,
            let bundle = try? TrustBundle(pem: status.authorities, path: node)
        else { return [] }
        return bundle.foreignAuthorities(to: identity.trustDomain)
    }

    private func examine(_ identity: IdentityDirectory, _ diagnosis: inout Diagnosis) {
        let now = Date().milliseconds
        do throws(LocatedError) {
            let material = try IdentityMaterial(reading: identity)
            guard let name = try identity.summary().identity else {
                throw LocatedError(identity.certificatePath, "the certificate has no SPIFFE ID")
            }
            let end = try material.check(expecting: name).notAfter.milliseconds
            diagnosis.examine(certificateEnd: end, of: "own identity", now: now)
            let authorities =
                try CertificateFile.all(material.authorities, path: identity.authorityPath)
                + CertificateFile.all(material.certificates, path: identity.certificatePath).dropFirst()
            if let first = authorities.map({ CertificateSummary($0).notAfter.milliseconds }).min() {
                diagnosis.examine(certificateEnd: first, isAuthority: true, of: "own identity", now: now)
            }
            let foreign = try material.bundle().foreignAuthorities(to: name.trustDomain)
            diagnosis.examine(foreignAuthorities: foreign, of: "own identity")
        } catch {
            diagnosis.add(
                .failure, .certificate, "own identity", "\(error)",
                advice:
                    "check --identity and this host's clock; 'claviger ca issue' or 'node join' creates a new identity")
        }
        if let mode = PrivateFile.permissions(of: identity.keyPath), mode & 0o007 != 0 {
            diagnosis.add(
                .warning, .certificate, "own identity", "every user has access to the private key's file",
                advice: "chmod o= \(identity.keyPath)")
        }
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

extension Date {
    fileprivate var milliseconds: Int64 { Int64(timeIntervalSince1970 * 1000) }
}
