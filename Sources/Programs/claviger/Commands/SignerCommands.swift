import Addressing
import Administration
import ArgumentParser
import Authority
import CertificateJobs
import ClientAPI
import Files
import Identity
import Logging
import ProgramSupport
import Signer
import Sovereignty
import Telemetry
import Topology

extension AuthorityCommand {
    struct Serve: AsyncParsableCommand, ServerCommand {
        static let configuration = CommandConfiguration(
            commandName: "serve", abstract: "Runs a signer, which lets nodes join and renews certificates.",
            discussion: "Before a renewal, the signer asks the nodes at --endpoint for the revocation list. Run the "
                + "signer on a machine without a node.")

        @OptionGroup var options: GlobalOptions

        @Option(name: .customLong("ca"), help: "The authority's directory.")
        var authority: String

        @Option(
            help: ArgumentHelp("The address to listen on.", valueName: "host:port"), transform: HostPort.init(option:))
        var listen: HostPort

        @Option(
            help: ArgumentHelp(
                "How many days a first certificate is valid, which is also the maximum for a renewed one. (default: "
                    + "365)"),
            transform: DurationParser.days)
        var days = 365

        @Option(help: ArgumentHelp("The file that says which pods and machines may enroll.", valueName: "file"))
        var callers: String?

        @Option(
            help: ArgumentHelp("The only directory that the signer writes to. The default is --ca.", valueName: "dir"))
        var state: String?

        func validate() throws { try checkDays(days) }

        func run() async throws {
            LogBootstrap.start(level: .notice)
            let logger = Logger(label: "signer")
            let variable = EnvironmentVariable.endpoint.value?.split(separator: ",").map(String.init) ?? []
            let nodes = try (options.endpoint.isEmpty ? variable : options.endpoint).map {
                try ClientEndpoint(typed: $0, in: "--endpoint")
            }
            guard callers == nil || !nodes.isEmpty else {
                throw ValidationError("--callers requires --endpoint, at which the signer learns what is revoked")
            }
            let settings = SignerSettings(
                authority: authority, nodes: nodes, days: days, callers: callers, state: state)
            let server = try SignerServer(settings, logger: logger)
            if nodes.isEmpty { logger.warning("without --endpoint, nodes can join, but no certificate is renewed") }
            do {
                try await Interruption.guarding { [listen] in
                    _ = try await server.listen(on: listen)
                    logger.notice("signer started", metadata: [LogKey.programVersion: "\(ProgramVersion.reported)"])
                    ServerOutput.announce("signer of \(server.trustDomain) listens on \(listen)")
                    ServiceManager.notify(.ready)
                    await server.run()
                }
            } catch is CommandFailure {
                logger.notice("signer stopped")
            }
        }
    }
}

extension NodeCommand {
    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Creates a join token, with which a new node gets its certificate. The token works once, within "
                + "one hour.",
            discussion:
                "Run this command on the signer's machine. 'claviger topology apply' then makes the node a member.")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The name of the new node.") var name: String
        @Option(help: "The region of the new node.") var region: String

        @Option(name: .customLong("ca"), help: "The directory of the signer's authority.")
        var authority: String

        @Option(
            help: ArgumentHelp("The address at which the node reaches the signer.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var signer: HostPort

        @Option(help: "A topology file against which the name, the region and the authority are checked.") var topology:
            String?
        @Option(help: "The file for the token. The default is standard output.") var out: String?
        @Option(help: ArgumentHelp("The signer's --state, if it has one.", valueName: "dir")) var state: String?
        @OptionGroup var hosts: HostNameOptions

        func validate() throws {
            for text in [name, region] where !NameRules.isName(text) {
                throw ValidationError("'\(text)' is not a valid name: use 1 to 63 characters of a-z, 0-9 and -")
            }
        }

        func run() throws {
            let issuer = try CertificateAuthority.load(option: authority)
            let invitation = try JoinInvitation(
                for: name, in: region, by: issuer, at: state ?? authority, signer: signer, hostNames: hosts.names(),
                topology: topology)
            let identity = invitation.identity
            let token = invitation.token
            let ends = invitation.ends.timestampText
            if let out { try PrivateFile.write(token + "\n", to: out, replacing: true) }
            try Output(options.output).item(
                ["identity": identity.uri, "ends": ends, out == nil ? "token" : "file": out ?? token],
                text: out.map { "token of \(identity) in \($0), for one 'claviger node join' until \(ends)" } ?? token)
        }
    }

    struct Join: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "join",
            abstract: "Generates a new node's key in --identity, and exchanges a join token for its certificate.",
            discussion: "A node that has joined keeps its identity, and no longer needs the token file.")

        @OptionGroup var options: GlobalOptions

        @Option(help: "The file with the token from 'claviger node add', or - for standard input.") var tokenFile:
            String

        @Option(
            help: ArgumentHelp(
                "The address of the signer. The default is the address in the token.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var signer: HostPort?

        @Flag(help: "Generates a new key even if the node already has an identity.") var replace = false

        func run() async throws {
            let directory = try options.identityDirectory()
            let join = NodeJoin(into: directory, tokenFile: tokenFile, signer: signer, replaces: replace)
            let note = try await join.run()
            try options.report(directory, note: note)
        }
    }
}

extension HostPort {
    /// The value of an option.
    @Sendable init(option text: String) throws {
        try self.init(parsing: text)
        guard Self.isHost(host) else { throw ValidationError("'\(text)' is not host:port") }
    }
}
