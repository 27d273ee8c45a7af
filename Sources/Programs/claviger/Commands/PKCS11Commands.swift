import Administration
import ArgumentParser
import ClientAPI
import FileFollowing
import Files
import Glibc
import KeyModel
import Logging
import NIOPosix
import PKCS11Daemon
import ProgramSupport
import Sovereignty
import Telemetry
import Transport

/// `claviger pkcs11`
struct PKCS11Command: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pkcs11", abstract: "Lets programs such as OpenSSL, OpenSSH, Java and nginx use key pairs.",
        subcommands: [Serve.self])

    /// `claviger pkcs11 serve`
    struct Serve: AsyncParsableCommand, ServerCommand {
        static let configuration = CommandConfiguration(
            commandName: "serve", abstract: "Shows the key pairs of a tenant as a token of libclaviger-pkcs11.so.",
            discussion: """
                The daemon calls the federation with your identity, and fails over between nodes. Programs need the \
                socket's group and the PIN. The library finds another socket by CLAVIGER_PKCS11_SOCKET.

                Example:
                  claviger pkcs11 serve eu/acme --pin-file pin --keys 'web-*'
                """)

        /// Descriptors for the connections to nodes, and for files.
        private static let reservedDescriptors = 128

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The tenant whose keys the token shows.", valueName: "placement/tenant"))
        var tenant: String

        @Option(help: ArgumentHelp("The socket to listen on. It gets the mode 0660.", valueName: "path"))
        var socket = "/run/claviger/pkcs11.sock"

        @Option(help: ArgumentHelp("The file with the PIN: one line of 4 to 255 bytes.", valueName: "file"))
        var pinFile: String

        @Option(help: ArgumentHelp("The token's label. The default is placement.tenant.", valueName: "text"))
        var label: String?

        @Option(
            help: ArgumentHelp("Shows only keys with such a name, as 'web-*'. Can be repeated.", valueName: "pattern"))
        var keys: [String] = []

        @Flag(
            name: .customLong("with-ed25519"),
            help: "Shows Ed25519 keys too. One such key hides all keys from libp11 0.4.12, which nginx uses.")
        var showsEd25519 = false

        @Option(help: ArgumentHelp("A region to ask first. Repeat it, the nearest first.", valueName: "name"))
        var region: [String] = []

        @Option(
            help: ArgumentHelp(
                "A jurisdiction that this machine is under. Repeat it for each. The placement must allow all of them.",
                valueName: "name"))
        var jurisdiction: [String] = []

        func validate() throws {
            _ = try settings()
            guard federation.seconds == nil else {
                throw ValidationError("--timeout is not supported here, because the library sets the time of a call")
            }
            guard region.allSatisfy(NameRules.isName) else {
                throw ValidationError("--region takes the name of one region, such as eu-west")
            }
            guard jurisdiction.allSatisfy(NameRules.isJurisdiction) else {
                throw ValidationError("--jurisdiction takes one name as the topology writes it, such as EU")
            }
        }

        func run() async throws {
            LogBootstrap.start(level: .notice)
            let logger = Logger(label: "pkcs11")
            let settings = try settings()
            let pin = try FollowedFiles(
                "PIN", at: { [pinFile] }, report: FileNews.tell, load: { try readPIN() })
            warnOfOpenPINFile()
            let place = try UnixSocketOptions(option: socket)
            try await federation.client(preferredRegions: region, jurisdictions: jurisdiction).use { client in
                try await checkAccess(to: settings, by: client, logger: logger)
                await client.warnOfUnknownRegions(among: region)
                let server = TokenServer(
                    settings, pin: pin, socket: place, client: client,
                    sockets: DescriptorLimit.raise() - Self.reservedDescriptors,
                    group: MultiThreadedEventLoopGroup.singleton, logger: logger)
                try await serve(server, saying: "token \(settings.label) listens on \(place.path)")
            }
        }

        private func serve(_ server: TokenServer, saying line: String) async throws {
            do {
                try await Interruption.guarding {
                    try await server.listen()
                    ServerOutput.announce(line)
                    ServiceManager.notify(.ready)
                    async let looks: Void = server.followFiles()
                    await server.keepListening()
                    await looks
                }
            } catch is CommandFailure {
                ServiceManager.notify(.stopping)
            } catch {
                await server.shutdown()
                throw error
            }
            await server.shutdown()
        }

        private func checkAccess(to settings: TokenSettings, by client: FailoverClient, logger: Logger) async throws {
            do throws(ClientError) {
                try await settings.checkAccess(by: client, logger: logger)
            } catch {
                guard error.code == .unsupported else { throw error }
                throw CommandFailure("the node runs a release without PKCS #11: upgrade every node first")
            }
        }

        private func warnOfOpenPINFile() {
            guard let mode = PrivateFile.permissions(of: pinFile), mode & S_IROTH != 0 else { return }
            ServerOutput.complain("warning: the mode of \(pinFile) lets everybody read the PIN: use `chmod o-r`")
        }

        private func readPIN() throws -> TokenPIN {
            try SecretFileOption.require(pinFile, of: "--pin-file")
            guard let pin = TokenPIN(try TextFile.read(pinFile, limit: 4096, droppingMark: true)) else {
                let lengths = TokenPIN.lengths
                throw CommandFailure(
                    "\(pinFile): a PIN is one line of \(lengths.lowerBound) to \(lengths.upperBound) bytes; make one "
                        + "with `openssl rand -hex 15`")
            }
            return pin
        }

        private func settings() throws -> TokenSettings {
            let parts = tenant.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, let placement = try? PlacementName(parts[0]), let name = try? TenantName(parts[1])
            else { throw ValidationError("the argument is a placement and a tenant, such as eu/acme") }
            let label = label ?? "\(placement).\(name)"
            guard TokenSettings.isLabel(label) else {
                throw ValidationError(
                    "a token's label has 1 to \(TokenSettings.maximumLabelBytes) bytes of text and no blank at its "
                        + "end: choose such a one with --label")
            }
            let patterns = try keys.map { text in
                do throws(KMSError) {
                    return try NamePattern(parsing: text)
                } catch {
                    throw ValidationError("--keys: \(error.message), without its placement and tenant")
                }
            }
            return TokenSettings(
                placement: placement, tenant: name, label: label, patterns: patterns, showsEd25519: showsEd25519)
        }
    }
}
