import Administration
import ArgumentParser
import LocalDeployment
import LocalJobs
import ProgramSupport
import Topology

/// `claviger local`
struct LocalCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "local", abstract: "Runs a whole federation on this machine, with its own certificate authority.",
        subcommands: [Up.self, Down.self, Status.self, Start.self, Kill.self])

    struct Up: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "up",
            abstract: "Creates missing files, starts the nodes, applies the topology, and waits until keys can be used."
        )

        @OptionGroup var local: LocalOptions
        @OptionGroup var daemon: DaemonOptions
        @OptionGroup var consent: RemovalConsent
        @OptionGroup var kmip: LocalKMIPOptions

        @Option(parsing: .upToNextOption, help: ArgumentHelp("Starts these nodes only.", valueName: "node"))
        var only: [String] = []

        @Flag(inversion: .prefixedNo, help: "Whether to apply the topology. With --only, it is never applied.")
        var apply = true

        func run() async throws {
            let federation = try local.federationToStart()
            try kmip.apply(to: federation, by: daemon.launcher)
            if apply, only.isEmpty {
                try await LocalApply(federation: federation, daemon: daemon.launcher, consent: consent.limit).run()
            } else {
                try daemon.launcher.start(only, of: federation)
            }
            try local.show(federation)
        }
    }

    struct Down: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "down",
            abstract: "Stops every node, and kills those that still run after 15 seconds. Files and keys are kept.")

        @OptionGroup var options: GlobalOptions
        @OptionGroup var directory: LocalDirectory

        func run() throws {
            let rows = try directory.layout().stopAll()
            try Output(options.output).list(
                rows, [Column("node") { $0.node }, Column("ending") { $0.ending.rawValue }])
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status", abstract: "Shows every node of the local federation.")

        @OptionGroup var local: LocalOptions

        func run() throws { try local.show(try local.federation()) }
    }

    struct Start: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "start", abstract: "Starts nodes that were killed or stopped, and waits until they are ready.")

        @OptionGroup var local: LocalOptions
        @OptionGroup var daemon: DaemonOptions

        @Argument(help: ArgumentHelp("The names of the nodes.", valueName: "node"))
        var names: [String]

        @Option(
            help: ArgumentHelp(
                "The data directory of a disk that has turned up, of which the node makes remnants. Repeat the option "
                    + "for further disks.", valueName: "old-data"))
        var salvage: [String] = []

        func validate() throws {
            guard salvage.isEmpty || names.count == 1 else { throw ValidationError("--salvage: name exactly one node") }
        }

        func run() throws {
            var federation = try local.federation()
            federation.salvage = salvage
            try federation.checkSalvage(at: names)
            try daemon.launcher.start(names, of: federation)
            try local.show(federation, names)
        }
    }

    struct Kill: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "kill", abstract: "Kills nodes with SIGKILL to simulate a crash.")

        @OptionGroup var local: LocalOptions

        @Argument(help: ArgumentHelp("The names of the nodes.", valueName: "node"))
        var names: [String]

        func run() throws {
            let federation = try local.federation()
            for node in try federation.nodes(named: names) {
                guard federation.process(of: node).crash() else {
                    throw CommandFailure("node \(node.name) is not running")
                }
            }
            try local.show(federation, names)
        }
    }
}

// MARK: - Options

/// Where a local federation is.
struct LocalDirectory: ParsableArguments {
    @Option(name: .customLong("dir"), help: "The directory for the federation's files. The default is .local.")
    var directory: String?

    func layout() throws -> LocalLayout { try LocalLayout(named: directory) }
}

/// Which local federation a command is about.
struct LocalOptions: ParsableArguments {
    @OptionGroup var options: GlobalOptions

    @Option(
        help: ArgumentHelp(
            "The topology file. The default is the one last used in the directory, or topology/local.yaml. Without "
                + "either, `local up` writes one with six nodes into the directory.",
            valueName: "file"))
    var topology: String?

    @OptionGroup var directory: LocalDirectory

    func federation() throws -> LocalFederation {
        let layout = try directory.layout()
        let path = try topology ?? layout.topologyPath(remedy: "specify a topology file with --topology")
        return try LocalFederation(topologyPath: path, layout: layout)
    }

    /// As `federation`, but a directory without a federation gets the standard topology if there is no other.
    func federationToStart() throws -> LocalFederation {
        let layout = try directory.layout()
        guard topology == nil, layout.needsStandardTopology else { return try federation() }
        let path = try layout.provideStandardTopology()
        Console.complain("the topology is \(path); to change the federation, edit it and run this command again")
        return try LocalFederation(topologyPath: path, layout: layout)
    }

    /// Prints the state of the nodes named, or of all.
    func show(_ federation: LocalFederation, _ names: [String] = []) throws {
        let nodes = federation.status().filter { names.isEmpty || names.contains($0.node) }
        let servesKMIP = nodes.contains { $0.kmipPorts != nil }
        try Output(options.output).list(nodes, Self.columns + (servesKMIP ? [Self.kmipColumn] : []))
    }

    private static let kmipColumn = Column<LocalNodeStatus>("kmip") { $0.kmipPorts?.joined(separator: ",") ?? "-" }
    private static let columns: [Column<LocalNodeStatus>] = [
        Column("node") { $0.node }, Column("region") { $0.region }, Column("cloud") { $0.cloud },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",") },
        Column("pid") { $0.pid.map(String.init) ?? "-" }, Column("state") { $0.state.rawValue },
        Column("peer") { "\($0.peerPort)" }, Column("api") { "\($0.apiPort)" },
        Column("metrics") { "\($0.metricsPort)" },
    ]
}

/// How nodes are started.
struct DaemonOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The path of the node program. The default is clavigerd in the directory of claviger.", valueName: "path"))
    var daemon: String?

    @Option(help: "How many seconds nodes have to become ready. (default: 60)", transform: DurationParser.seconds)
    var timeout = 60

    func validate() throws {
        guard (1...3600).contains(timeout) else {
            throw ValidationError("--timeout: \(timeout) is not in the range 1 to 3600")
        }
    }

    var launcher: NodeLauncher { NodeLauncher(daemon: daemon, timeout: timeout) }
}
