import Addressing
import Administration
import ArgumentParser
import CertificateJobs
import ClientAPI
import Enrollment
import FoundationEssentials
import Identity
import KubernetesAPI
import KubernetesRelease
import ProgramSupport
import Signer
import Topology

extension KubernetesCommand {
    /// `claviger kubernetes release`
    struct Release: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "release", abstract: "Does the work of the Helm chart's hooks.",
            subcommands: [Check.self, CheckSigner.self, Departures.self, Passphrases.self, Restart.self])
    }
}

extension KubernetesCommand.Release {
    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Checks that nodes could start with a topology file and their seals.",
            discussion: "It calls no node and no cluster, and exits with 1 if it finds a problem.")

        @Option(help: ArgumentHelp("The new topology file.", valueName: "file"))
        var topology: String

        @Option(help: ArgumentHelp("The topology file that the nodes have now, if it exists.", valueName: "file"))
        var formerTopology: String?

        @Option(help: ArgumentHelp("A node of the release. Can be repeated.", valueName: "name"))
        var node: [String]

        @Option(help: ArgumentHelp("A folder with a file NODE.seals.yaml for each node.", valueName: "dir"))
        var seals: String?

        @Option(help: ArgumentHelp("A name that a node asks the signer for. Can be repeated.", valueName: "uri"))
        var enrolls: [String] = []

        @Option(help: ArgumentHelp("The peer port at which the nodes must listen.", valueName: "port"))
        var peerPort: UInt16?

        @Option(help: ArgumentHelp("The API port at which the nodes must listen.", valueName: "port"))
        var apiPort: UInt16?

        @Option(help: ArgumentHelp("The metrics port at which the nodes must listen.", valueName: "port"))
        var metricsPort: UInt16?

        @Option(help: ArgumentHelp("The HTTP port at which the nodes must listen.", valueName: "port"))
        var httpPort: UInt16?

        func run() throws {
            let ports = ReleaseCheck.Ports(peer: peerPort, api: apiPort, metrics: metricsPort, http: httpPort)
            let check = ReleaseCheck(nodes: node, ports: ports, enrolledNames: enrolls)
            try check.run(topologyPath: topology, formerPath: formerTopology, sealsFolder: seals)
            try Console.say("the files fit \(node.joined(separator: ", "))")
        }
    }

    struct CheckSigner: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check-signer",
            abstract: "Checks that a signer could start with these files.",
            discussion: "It calls no node and no cluster, and exits with 1 if it finds a problem.")

        @Option(name: .customLong("ca"), help: ArgumentHelp("The authority's directory.", valueName: "dir"))
        var authority: String

        @Option(help: ArgumentHelp("The new file of callers.", valueName: "file"))
        var callers: String

        @Option(help: ArgumentHelp("A node that the signer is to ask. Can be repeated.", valueName: "host:port"))
        var endpoint: [String] = []

        func run() throws {
            for text in endpoint { _ = try ClientEndpoint(typed: text, in: "--endpoint") }
            try SignerServer.check(authority: authority, callers: callers)
            try Console.say("a signer can start with these files")
        }
    }

    struct Departures: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "departures", abstract: "Checks that a release keeps every member of the federation.",
            discussion: "It asks the federation only if the release has a node that no --node names. It exits with 1 "
                + "if that node is a member, or if the federation does not answer.")

        @OptionGroup var options: ReleaseOptions
        @OptionGroup var federation: HookFederationOptions

        @Option(
            help: ArgumentHelp(
                "With --signer: first gets a token of RELEASE-upgrade into --token-file.", valueName: "audience"))
        var requestToken: String?

        func validate() throws {
            guard requestToken == nil || federation.signer != nil else {
                throw ValidationError("--request-token is valid only with --signer")
            }
        }

        func run() async throws {
            let access = try options.access()
            try await KubernetesRelease.Departures(from: options.nodes, access: access).check {
                try federation.doctor { tokenFile in
                    guard let requestToken else { return }
                    try await AccountToken(of: options.nodes, access: access).write(for: requestToken, to: tokenFile)
                }
            }
            try Console.say("the release drops no member of the federation")
        }
    }

    struct Passphrases: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "passphrases",
            abstract: "Creates a Secret with a passphrase for each node that has neither a Secret nor a volume.",
            discussion: "It never changes a Secret, and exits with 1 if a node has a volume but no Secret.")

        @OptionGroup var options: ReleaseOptions

        func run() async throws {
            try await PassphraseSecrets(of: options.nodes, access: options.access()).create { try Console.say($0) }
        }
    }

    struct Restart: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restart",
            abstract: "Restarts the pods of nodes that are out of date, one at a time, and waits until all run.",
            discussion: "A node restarts only while the doctor finds that the federation can spare it. The command "
                + "exits with 1 and the cause if a pod does not start. It is safe to interrupt and to repeat."
        )

        @OptionGroup var options: ReleaseOptions
        @OptionGroup var federation: HookFederationOptions

        @Option(
            help: ArgumentHelp(
                "How long a pod may take to start, and the federation to spare a node.", valueName: "seconds"),
            transform: DurationParser.seconds)
        var wait = 240

        @Flag(help: "Also restarts the pods that are older than the data of the ConfigMap RELEASE-topology.")
        var followConfigMap = false

        @Flag(help: "Deletes pods without asking their disruption budget.")
        var ignoreBudget = false

        @Flag(help: "Also restarts a node without which a group never has a majority.")
        var allowOutage = false

        func validate() throws {
            guard (1...86_400).contains(wait) else {
                throw ValidationError("--wait: \(wait) is not in the range 1 to 86400")
            }
        }

        func run() async throws {
            var rules = Rollout.Rules(patience: .seconds(wait))
            rules.allowsOutage = allowOutage
            rules.ignoresBudget = ignoreBudget
            let doctor = try federation.doctor()
            var restart = try RollingRestart(
                of: options.nodes, rules: rules, followsConfigMap: followConfigMap, access: options.access(),
                doctor: doctor)
            try await restart.run { try Console.say($0) }
        }
    }
}

/// How a hook reaches the federation, and gets its identity.
struct HookFederationOptions: ParsableArguments {
    @OptionGroup var global: GlobalOptions

    @Option(help: ArgumentHelp("A topology file, which provides further endpoints.", valueName: "file"))
    var topology: String?

    @Option(
        help: ArgumentHelp("A signer at which to enroll when the identity is needed.", valueName: "host:port"),
        transform: HostPort.init(option:))
    var signer: HostPort?

    @Option(name: .customLong("ca"), help: ArgumentHelp("With --signer: its authorities.", valueName: "file"))
    var authorities: String?

    @Option(
        help: ArgumentHelp("With --signer: the name to ask for.", valueName: "uri"), transform: { try SPIFFEID($0) })
    var name: SPIFFEID?

    @Option(help: ArgumentHelp("With --signer: the token of the hooks' service account.", valueName: "file"))
    var tokenFile: String?

    func validate() throws {
        guard [authorities, name?.uri, tokenFile].allSatisfy({ ($0 == nil) == (signer == nil) }) else {
            throw ValidationError("--signer, --ca, --name and --token-file are valid only together")
        }
        guard global.trust == nil else {
            throw ValidationError("--trust is not supported here, because a partner cannot ask for the nodes' health")
        }
    }

    /// - Parameter provideToken: is called with the token's file before each enrollment.
    func doctor(provideToken: @escaping (String) async throws -> Void = { _ in }) throws -> ReleaseDoctor {
        let identity = try global.identityDirectory()
        var endpoints = try global.endpoint.map { try ClientEndpoint(typed: $0, in: "--endpoint") }
        if endpoints.isEmpty { endpoints = try EnvironmentVariable.endpoints() }
        guard !endpoints.isEmpty || topology != nil else { throw ValidationError("specify --endpoint or --topology") }
        guard let signer, let authorities, let name, let tokenFile else {
            return try ReleaseDoctor(identity: identity, endpoints: endpoints, topologyPath: topology, enroll: nil)
        }
        let enrollment = try IdentityEnrollment(
            of: name, into: identity, signer: signer, authorityFile: authorities, credential: .token(file: tokenFile))
        return try ReleaseDoctor(identity: identity, endpoints: endpoints, topologyPath: topology) {
            try await provideToken(tokenFile)
            _ = try await enrollment.run(waiting: .zero) { _ in }
        }
    }
}

/// The release that a hook is about, and its cluster.
struct ReleaseOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The namespace of the release.", valueName: "name"))
    var namespace: String

    @Option(help: ArgumentHelp("The name of the release.", valueName: "name"))
    var release: String

    @Option(help: ArgumentHelp("A node of the release. Can be repeated.", valueName: "name"))
    var node: [String] = []

    @Option(
        help: ArgumentHelp(
            "The default is KUBECONFIG, then ~/.kube/config, then the account of the pod.", valueName: "file"))
    var kubeconfig: String?

    @Option(help: ArgumentHelp("The context in the kubeconfig. The default is the current one.", valueName: "name"))
    var context: String?

    var nodes: HelmRelease { HelmRelease(namespace: namespace, name: release, nodes: node) }

    func access() throws -> ClusterAccess {
        try ClusterAccess.find(
            kubeconfig: kubeconfig, context: context, environment: ProcessInfo.processInfo.environment)
    }
}
