import Addressing
import Administration
import ArgumentParser
import Authority
import CertificateJobs
import Enrollment
import Files
import Identity
import ProgramSupport
import Topology
import Transport

/// The commands of `claviger ca` that change the files of an identity without moving its key.
extension AuthorityCommand {
    struct Request: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "request",
            abstract: "Generates a private key in --identity, and the file request.pem for 'claviger ca sign'.")

        @OptionGroup var options: GlobalOptions
        @Option(help: "The SPIFFE ID to request.", transform: { try SPIFFEID($0) }) var uri: SPIFFEID

        func run() throws {
            let directory = try options.identityDirectory()
            let path = "\(directory.path)/request.pem"
            let text = try directory.request(for: uri)
            try PrivateFile.write(text, to: path, mode: 0o644, replacing: true)
            let key = KeyFingerprint.of(try CertificateRequest(pem: text, for: uri, source: path).publicKey)
            try Output(options.output).item(
                ["identity": uri.uri, "file": path, "key": key], text: "request of \(uri) in \(path), key \(key)")
        }
    }

    struct Sign: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "sign",
            abstract: "Issues a certificate for a signing request. Install the result with 'claviger ca accept'.")

        @OptionGroup var options: GlobalOptions
        @Option(name: .customLong("ca"), help: "The authority's directory.") var authority: String
        @Option(help: "The file with the request (PKCS #10 in PEM).") var request: String
        @Option(help: "The SPIFFE ID that the requester receives.", transform: { try SPIFFEID($0) }) var uri: SPIFFEID
        @Option(help: "The file for the certificate and the authorities. An existing file is not overwritten.") var out:
            String
        @Option(
            help: "How long the certificate is valid, from 1 to 3650 days. (default: 365)",
            transform: DurationParser.days)
        var days = 365
        @OptionGroup var hosts: HostNameOptions

        func validate() throws { try checkDays(days) }

        func run() throws {
            let issuer = try CertificateAuthority.load(option: authority)
            let summary = try issuer.sign(requestAt: request, as: uri, hostNames: hosts.names(), days: days, to: out)
            let key = summary.key
            try Output(options.output).item(
                ["identity": uri.uri, "file": out, "key": key],
                text: "certificate of \(uri) in \(out), key \(key)\(summary.hostNames.remark)")
        }
    }

    struct Accept: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "accept", abstract: "Installs the output of 'claviger ca sign' in --identity.")

        @OptionGroup var options: GlobalOptions
        @Argument(help: "The file with the certificate, followed by the authorities to trust.") var file: String

        func run() throws {
            let directory = try options.identityDirectory()
            try directory.accept(file)
            try options.report(directory)
        }
    }

    struct Renew: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "renew",
            abstract:
                "Renews the certificate of --identity for the same name and key, and updates its trusted authorities.")

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp("The address of the signer to ask.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var signer: HostPort?

        @Option(name: .customLong("ca"), help: "The authority's directory, to renew without a signer.")
        var authority: String?

        @Option(
            help: ArgumentHelp(
                "With --ca: how many days the certificate is valid. The default is the lifetime of the current "
                    + "certificate."),
            transform: DurationParser.days) var days: Int?

        @Flag(
            help: ArgumentHelp(
                "With --signer: keeps a certificate from the signer's authority until two thirds of its lifetime have "
                    + "passed.")
        )
        var ifDue = false

        @Option(
            help: ArgumentHelp(
                "With --signer: the signer's jurisdiction, for an identity that was issued by the unrestricted "
                    + "authority.")
        )
        var jurisdiction: String?

        @OptionGroup var hosts: HostNameOptions

        func validate() throws {
            guard (signer == nil) != (authority == nil) else {
                throw ValidationError("specify one of --signer and --ca")
            }
            guard signer == nil || days == nil else { throw ValidationError("--days requires --ca") }
            guard try signer == nil || hosts.names().isEmpty else {
                throw ValidationError(
                    "--dns and --ip require --ca, because a signer keeps the names that a certificate has")
            }
            guard signer != nil || !ifDue && jurisdiction == nil else {
                throw ValidationError("--if-due and --jurisdiction require --signer")
            }
            if let days { try checkDays(days) }
        }

        func run() async throws {
            let directory = try options.identityDirectory()
            var isRenewed = true
            if let signer {
                isRenewed = try await SignerClient(signer, for: directory)
                    .renew(onlyIfDue: ifDue, jurisdictions: jurisdiction.map { [$0] } ?? [])
            } else if let authority {
                try directory.renew(byAuthorityIn: authority, hostNames: hosts.names(), days: days)
            }
            try options.report(directory, note: isRenewed ? nil : "not due yet")
        }
    }

    struct Trust: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "trust",
            abstract: "Shows or changes the authorities that --identity trusts, or that an authority distributes.")

        @OptionGroup var options: GlobalOptions
        @Option(name: .customLong("ca"), help: "The authority's directory.") var authority: String?
        @Option(help: ArgumentHelp("A file with authorities to trust. Can be repeated.", valueName: "file")) var add:
            [String] =
                []
        @Option(help: ArgumentHelp("A file with authorities to stop trusting.", valueName: "file")) var remove:
            [String] = []

        private struct Row: Encodable {
            let authority: String
            let ends: String
            let key: String
        }

        func run() throws {
            guard (authority == nil) != (options.identity == nil) else {
                throw ValidationError("specify one of --ca and --identity")
            }
            let change = try TrustChange(adding: add, removing: remove)
            let holder = try authority.map(TrustChange.Holder.authority) ?? .identity(options.identityDirectory())
            let bundle = try change.apply(to: holder)
            if authority == nil { try options.identityDirectory().warnOfDamagedTrust() }
            try Output(options.output).list(
                bundle.anchors.map { Row(authority: "\($0)", ends: $0.ends.timestampText, key: $0.key) },
                [Column("authority") { $0.authority }, Column("ends") { $0.ends }, Column("key") { $0.key }])
        }
    }

    /// The range of `--days`.
    static func checkDays(_ days: Int) throws {
        guard (1...3650).contains(days) else { throw ValidationError("--days: \(days) is not in the range 1 to 3650") }
    }
}

extension GlobalOptions {
    private struct IdentityResult: Encodable {
        let identity: String
        let hostNames: [String]
        let directory: String
        let key: String
        let daysLeft: Int
        let changed: Bool
    }

    /// The identity that a command works on.
    func identityDirectory() throws -> IdentityDirectory {
        guard let path = identity?.unlessEmpty ?? EnvironmentVariable.identity.value else {
            throw ValidationError("--identity is required")
        }
        return IdentityDirectory(path)
    }

    /// Prints what an identity is now. `note` says why it has stayed as it was.
    func report(_ directory: IdentityDirectory, note: String? = nil) throws {
        let summary = try directory.summary()
        directory.warnOfDamagedTrust()
        let result = IdentityResult(
            identity: summary.identity?.uri ?? "", hostNames: summary.hostNames.all, directory: directory.path,
            key: summary.key,
            daysLeft: summary.daysLeft(), changed: note == nil)
        let text =
            "\(result.identity) in \(directory.path), \(summary.validity)"
            + summary.hostNames.remark
        try Output(output).item(result, text: note.map { "\(text): \($0)" } ?? text)
    }
}

extension IdentityDirectory {
    /// These commands pass over a last part that is cut off, and TLS does not.
    fileprivate func warnOfDamagedTrust() {
        do {
            _ = try TLSCredentials.authorities(inFile: authorityPath)
        } catch {
            Console.complain("warning: no program can use this identity: \(error.message)")
        }
    }
}
