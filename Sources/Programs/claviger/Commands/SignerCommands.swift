import Addressing
import Administration
import ArgumentParser
import Authority
import ClientAPI
import Enrollment
import Files
import FoundationEssentials
import Identity
import Logging
import ProgramSupport
import Signer
import Sovereignty
import Telemetry
import Topology

extension AuthorityCommand {
    struct Serve: AsyncParsableCommand {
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

        func validate() throws { try checkDays(days) }

        func run() async throws {
            LogBootstrap.start(level: .notice)
            let logger = Logger(label: "signer")
            let variable = EnvironmentVariable.endpoint.value?.split(separator: ",").map(String.init) ?? []
            let nodes = try (options.endpoint.isEmpty ? variable : options.endpoint).map {
                try ClientEndpoint(typed: $0, in: "--endpoint")
            }
            let server = try SignerServer(directory: authority, nodes: nodes, days: days, logger: logger)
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
        @OptionGroup var hosts: HostNameOptions

        func validate() throws {
            for text in [name, region] where !NameRules.isName(text) {
                throw ValidationError("'\(text)' is not a valid name: use 1 to 63 characters of a-z, 0-9 and -")
            }
        }

        func run() throws {
            let issuer = try CertificateAuthority.load(option: authority)
            let identity = SPIFFEID.node(trustDomain: issuer.trustDomain, region: region, name: name)
            try issuer.checkMayIssue(identity)
            if let topology { try check(identity, by: issuer.scope, against: topology) }
            let now = Date()
            let store = JoinTokenStore(authority: authority)
            let secret = try store.create(for: identity, hostNames: hosts.names(), now: now)
            let token = try JoinToken(secret: secret, identity: identity, signer: signer, authority: issuer.certificate)
                .text()
            let ends = (now + JoinTokenStore.lifetime).timestampText
            if let out { try PrivateFile.write(token + "\n", to: out, replacing: true) }
            try Output(options.output).item(
                ["identity": identity.uri, "ends": ends, out == nil ? "token" : "file": out ?? token],
                text: out.map { "token of \(identity) in \($0), for one 'claviger node join' until \(ends)" } ?? token)
        }

        private func check(_ identity: SPIFFEID, by scope: AuthorityScope, against path: String) throws {
            let topology = try FederationTopology.load(from: path)
            guard let known = topology.node(named: name).map(topology.identity) else {
                throw LocatedError(path, "there is no node \(name)")
            }
            guard known == identity else { throw LocatedError(path, "node \(name) is \(known), not \(identity)") }
            let problem = scope.problem(vouchingFor: identity.uri) { topology.region(named: $0)?.jurisdictions }
            if let problem { throw LocatedError(path, problem) }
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
            let token: JoinToken
            do {
                token = try readToken()
            } catch let problem as LocatedError where !replace && tokenFile != "-" {
                return try keep(directory, despite: problem)
            }
            if let present = try? directory.summary().identity, present != token.identity {
                throw LocatedError(
                    directory.path, "contains the identity \(present), but the token is for \(token.identity)")
            }
            let isJoined = (try? IdentityMaterial(reading: directory).check(expecting: token.identity)) != nil
            guard replace || !isJoined else {
                return try options.report(
                    directory, note: "the node has already joined; use --replace to generate a new key")
            }
            guard replace || !TextFile.exists(directory.keyPath) || TextFile.exists(directory.pendingKeyPath) else {
                throw LocatedError(directory.keyPath, "the file exists and is not overwritten without --replace")
            }
            try await SignerClient(signer ?? token.signer, for: directory).join(with: token)
            try options.report(directory)
        }

        private func readToken() throws -> JoinToken {
            if tokenFile != "-" { try SecretFileOption.require(tokenFile, of: "--token-file") }
            let path = tokenFile == "-" ? "standard input" : tokenFile
            let text =
                tokenFile == "-"
                ? try TextFile.decode(Input.read(), source: path, droppingMark: true)
                : try TextFile.read(path, limit: CertificateFile.limit, droppingMark: true)
            return try JoinToken(parsing: text, source: path)
        }

        /// Succeeds without a token if the directory holds a node's valid identity. A pod runs this command before each
        /// start, long after its spent token was removed or blanked.
        private func keep(_ directory: IdentityDirectory, despite problem: LocatedError) throws {
            let advice = "get a token with 'claviger node add'"
            guard TextFile.exists(directory.certificatePath) else {
                throw CommandFailure("\(problem); \(directory.path) has not joined yet, so \(advice)")
            }
            guard let identity = try directory.summary().identity, identity.nodeName != nil else {
                throw CommandFailure(
                    "\(problem); \(directory.path) contains no node identity, so specify another directory")
            }
            do {
                _ = try IdentityMaterial(reading: directory).check(expecting: identity)
            } catch {
                throw CommandFailure("\(error); \(advice) and join with --replace (\(problem))")
            }
            if TextFile.exists(tokenFile) { Console.complain("warning: \(problem)") }
            try options.report(directory, note: "the node has already joined, and requires no token")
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
