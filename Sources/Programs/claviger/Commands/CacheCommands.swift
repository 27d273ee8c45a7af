import Addressing
import Administration
import ArgumentParser
import CPlatform
import CacheSidecar
import ClientAPI
import FileFollowing
import Logging
import ProgramSupport
import Sovereignty
import Telemetry
import Transport

/// `claviger cache`
struct CacheCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cache", abstract: "Seals and opens messages beside an application, under cached data keys.",
        subcommands: [Serve.self])

    /// `claviger cache serve`
    struct Serve: AsyncParsableCommand, ServerCommand {
        static let configuration = CommandConfiguration(
            commandName: "serve", abstract: "Offers the gRPC methods Seal and Open on a Unix socket.",
            discussion: """
                The sidecar calls the federation with your identity, and keeps each data key as long as 'claviger key \
                cache' allows. Whoever can open the socket uses that identity. The sidecar stores nothing on disk.

                Example:
                  claviger cache serve --socket /run/claviger/cache.sock
                """)

        @OptionGroup var federation: FederationOptions

        @Option(help: ArgumentHelp("The socket to listen on. It gets the mode 0660.", valueName: "path"))
        var socket = "/run/claviger/cache.sock"

        @Option(help: ArgumentHelp("Serves only callers with this user ID. Can be repeated.", valueName: "uid"))
        var allowUser: [UInt32] = []

        @Option(help: ArgumentHelp("The most data keys that are kept.", valueName: "n"))
        var maxEntries = CacheServer.Settings.defaultCapacity

        @Option(
            help: ArgumentHelp("Serves /metrics, /livez and /readyz at this address.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var metricsAddress: HostPort?

        @Option(help: ArgumentHelp("A region to ask first. Repeat it, the nearest first.", valueName: "name"))
        var region: [String] = []

        @Option(
            help: ArgumentHelp(
                "A jurisdiction that this machine is under. Repeat it for each. The placement must allow all of them.",
                valueName: "name"))
        var jurisdiction: [String] = []

        @Option(
            help: ArgumentHelp(
                "Which holders share the calls. Each node counts rate limits by itself.", valueName: "nodes"))
        var balance = Balance.region

        func validate() throws {
            let capacities = CacheServer.Settings.capacities
            guard capacities.contains(maxEntries) else {
                throw ValidationError("--max-entries is from \(capacities.lowerBound) to \(capacities.upperBound)")
            }
            guard region.allSatisfy(NameRules.isName) else {
                throw ValidationError("--region takes the name of one region, such as eu-west")
            }
            guard jurisdiction.allSatisfy(NameRules.isJurisdiction) else {
                throw ValidationError("--jurisdiction takes one name as the topology writes it, such as EU")
            }
        }

        func run() async throws {
            guard claviger_forbid_dumps() == 0 else { throw CommandFailure("core dumps cannot be disabled") }
            LogBootstrap.start(level: .notice)
            var settings = CacheServer.Settings(socket: try UnixSocketOptions(option: socket))
            settings.allowedUsers = allowUser.isEmpty ? nil : Set(allowUser)
            settings.capacity = maxEntries
            settings.metricsAddress = metricsAddress
            let client = try await federation.client(
                preferredRegions: region, jurisdictions: jurisdiction, balance: balance)
            let server = CacheServer(
                settings, client: client, descriptors: DescriptorLimit.raise(), logger: Logger(label: "cache"))
            let line = "the cache listens on \(settings.socket.path)"
            let check = Task { [region] in await client.warnOfUnknownRegions(among: region) }
            defer { check.cancel() }
            let looks = Task { await FileLooks.run { await client.lookAtFiles(isAsked: $0) } }
            defer { looks.cancel() }
            try await client.use { _ in try await Self.serve(server, saying: line) }
        }

        /// The sidecar starts during an outage too, because a pod that cannot start would not end one sooner.
        private static func serve(_ server: CacheServer, saying line: String) async throws {
            do {
                try await Interruption.guarding {
                    try await server.run {
                        ServerOutput.announce(line)
                        ServiceManager.notify(.ready)
                    }
                }
            } catch is CommandFailure {
                ServiceManager.notify(.stopping)
            }
        }
    }
}
