import Administration
import ArgumentParser
import Authority
import CertificateJobs
import FoundationEssentials
import Identity
import KeyModel
import ProgramSupport
import Sovereignty
import Topology

/// `claviger ca`
struct AuthorityCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ca", abstract: "Creates certificate authorities, and issues, renews and revokes certificates.",
        subcommands: [
            Init.self, Issue.self, Serve.self, Request.self, Sign.self, Accept.self, Renew.self, Trust.self,
            Status.self, Revoke.self, Unrevoke.self, Revoked.self, Enroll.self, Unpin.self,
        ])

    struct Init: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "init", abstract: "Creates a certificate authority for one trust domain, valid for ten years.")

        @OptionGroup var options: GlobalOptions

        @Option(
            name: .customLong("dir"),
            help: "The directory for ca.pem and ca-key.pem. Existing files are not overwritten.")
        var directory: String

        @Option(help: "The SPIFFE trust domain, such as claviger.local.")
        var trustDomain: String

        @Option(help: "Restricts the authority to the nodes and placements of one jurisdiction, such as EU.")
        var jurisdiction: String?

        @Flag(help: "Restricts the authority to operators and workloads, in all jurisdictions.")
        var callersOnly = false

        private struct Result: Encodable {
            let directory: String
            let trustDomain: String
            let daysLeft: Int
        }

        func validate() throws {
            guard let jurisdiction else { return }
            guard !callersOnly else {
                throw ValidationError("specify at most one of --jurisdiction and --callers-only")
            }
            if let problem = Jurisdictions.problem([jurisdiction]) {
                throw ValidationError("--jurisdiction: \(problem.message)")
            }
        }

        func run() throws {
            let scope = jurisdiction.map(AuthorityScope.jurisdiction) ?? (callersOnly ? .callers : .federation)
            try CertificateAuthority.create(trustDomain: trustDomain, scope: scope).save(to: directory)
            let summary = try CertificateSummary(path: "\(directory)/ca.pem")
            try Output(options.output).item(
                Result(directory: directory, trustDomain: trustDomain, daysLeft: summary.daysLeft()),
                text: "authority of \(trustDomain) in \(directory), \(summary.validity); keep ca-key.pem offline"
            )
        }
    }

    struct Issue: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "issue", abstract: "Issues a key and a certificate with one SPIFFE ID.")

        @OptionGroup var options: GlobalOptions

        @Option(name: .customLong("ca"), help: "The authority's directory.")
        var authority: String

        @Option(help: "The identity: spiffe://DOMAIN/region/REGION/node/NAME, spiffe://DOMAIN/operator/NAME, …")
        var uri: String

        @Option(help: "The directory for ca.pem, cert.pem and key.pem. Existing files are not overwritten.")
        var out: String

        @Option(
            help: "How long the certificate is valid, from 1 to 3650 days. (default: 365)",
            transform: DurationParser.days)
        var days = 365

        @OptionGroup var hosts: HostNameOptions

        private struct Result: Encodable {
            let identity: String
            let hostNames: [String]
            let directory: String
            let daysLeft: Int
        }

        func validate() throws {
            do { _ = try SPIFFEID(uri) } catch { throw ValidationError("--uri: \(error)") }
            try checkDays(days)
        }

        func run() throws {
            let directory = IdentityDirectory(out)
            let issuer = try CertificateAuthority.load(option: authority)
            try issuer.issue(SPIFFEID(uri), hostNames: hosts.names(), days: days).save(to: directory)
            let summary = try directory.summary()
            let names = summary.hostNames
            try Output(options.output).item(
                Result(identity: uri, hostNames: names.all, directory: out, daysLeft: summary.daysLeft()),
                text: "\(uri) in \(out), \(summary.validity)\(names.remark)")
        }
    }
}

extension CertificateSummary {
    /// As `valid for 365 days`. The minute since the certificate was issued does not cost it a whole day.
    var validity: String { "valid for \(daysLeft(at: Date() - 60).counted("day"))" }
}
