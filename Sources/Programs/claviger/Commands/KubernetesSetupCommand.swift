import Addressing
import Administration
import ArgumentParser
import ClientAPI
import Files
import FoundationEssentials
import KubernetesSetup
import ProgramSupport
import Topology

extension KubernetesCommand {
    /// `claviger kubernetes setup`
    struct Setup: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "setup",
            abstract: "Writes the files that connect a control-plane machine to its keys, and prints the next steps.",
            discussion: "Run it on each control-plane machine with the same options. It calls no node, generates the "
                + "plugin's private key where it is used, and never overwrites a file. With --enroll, run it once, "
                + "and put the same files on every machine.")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The name of the Kubernetes cluster, which no other cluster of the federation may have.")
        var cluster: String

        @Option(
            name: .customLong("key"),
            help: ArgumentHelp(
                "A key, and the resources that it encrypts. The default is secrets. Can be repeated.",
                valueName: "key[=resource,...]"),
            transform: { try KeyAssignment(parsing: $0) })
        var keys: [KeyAssignment]

        @Option(help: "The image of Claviger in your registry.")
        var image: String

        @Option(
            help: ArgumentHelp("A topology file, which provides the endpoints and the trust domain.", valueName: "file")
        )
        var topology: String?

        @Option(help: "The federation's trust domain, if there is no --topology.")
        var trustDomain: String?

        @Option(
            name: .customLong("region"),
            help: "A region whose nodes the plugin prefers. Can be repeated, nearest first.")
        var regions: [String] = []

        @Option(
            help: ArgumentHelp(
                "This machine's name in the plugin's identity. The default is the host name, or with --enroll the "
                    + "kubelet's name for each machine."))
        var machine: String?

        @Option(help: ArgumentHelp("The folder for the files. They refer to it by its path.", valueName: "dir"))
        var out = "/etc/claviger"

        @Option(help: ArgumentHelp("The folder for the plugin's sockets.", valueName: "dir"))
        var socketDir = "/run/claviger"

        @Option(help: ArgumentHelp("The folder in which the kubelet finds static pods.", valueName: "dir"))
        var manifestDir = "/etc/kubernetes/manifests"

        @Option(help: ArgumentHelp("The user that kube-apiserver runs as.", valueName: "uid"))
        var apiServerUid: UInt32 = 0

        @Option(
            help: ArgumentHelp("Where the plugin serves metrics and probes.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var metricsAddress: HostPort?

        @Option(
            help: ArgumentHelp("Where the plugin serves only probes.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var healthAddress: HostPort?

        @Option(
            help: ArgumentHelp(
                "A signer, for a timer that renews the plugin's certificate, or for --enroll.", valueName: "host:port"),
            transform: HostPort.init(option:))
        var signer: HostPort?

        @Flag(help: "Lets the static pod get and renew the plugin's certificate at --signer, without a person.")
        var enroll = false

        @Option(
            name: .customLong("ca"),
            help: ArgumentHelp("With --enroll: the ca.pem of the signer's authority.", valueName: "file"))
        var authorityFile: String?

        @Option(
            help: ArgumentHelp(
                "With --enroll: where each machine has a client certificate of etcd. The default is kubeadm's "
                    + "apiserver-etcd-client.crt.", valueName: "file"))
        var machineCertificate: String?

        @Option(help: ArgumentHelp("With --enroll: where each machine has that certificate's key.", valueName: "file"))
        var machineKey: String?

        @Flag(help: "For a cluster whose API servers already run: they learn to read before any of them encrypts.")
        var running = false

        func validate() throws {
            guard options.identity == nil else {
                throw ValidationError("setup calls no node, so it takes no --identity; the plugin's is made in --out")
            }
            guard options.trust == nil else {
                throw ValidationError(
                    "setup takes no --trust: specify your own --trust-domain and the other federation's nodes; "
                        + "then copy the file into --out, and replace 'trustDomain' in plugin.yaml by 'trust'")
            }
            // To the kernel, the largest number means that a file keeps its owner.
            guard apiServerUid < .max else { throw ValidationError("--api-server-uid: \(apiServerUid) is not a user") }
            guard !enroll || signer != nil && authorityFile != nil else {
                throw ValidationError("--enroll requires --signer and --ca")
            }
            guard enroll || [authorityFile, machineCertificate, machineKey].allSatisfy({ $0 == nil }) else {
                throw ValidationError("--ca, --machine-certificate and --machine-key require --enroll")
            }
            guard (machineCertificate == nil) == (machineKey == nil) else {
                throw ValidationError("specify both --machine-certificate and --machine-key, or neither")
            }
        }

        func run() throws {
            let settings = try settings()
            let setup: ClusterSetup
            do { setup = try ClusterSetup(settings) } catch { throw ValidationError("\(error)") }
            let report = SetupReport(setup, result: try SetupFolder(setup: setup).write())
            for warning in setup.warnings { Console.complain("warning: \(warning)") }
            try Output(options.output).item(report, text: report.text(enrolls: enroll))
        }

        private func settings() throws -> ClusterSetup.Settings {
            let federation = try topology.map { try FederationTopology.load(from: $0) }
            if let federation { try check(against: federation) }
            guard let domain = trustDomain ?? federation?.trustDomain else {
                throw ValidationError("specify --topology, or --trust-domain and an --endpoint in each cloud")
            }
            var settings = ClusterSetup.Settings()
            settings.cluster = cluster
            settings.machine = enroll ? machine : machine ?? ProcessInfo.processInfo.hostName.lowercased()
            settings.keys = keys
            settings.trustDomain = domain
            settings.endpoints = try endpoints(of: federation)
            settings.nodeHosts = federation?.nodes.map(\.host) ?? []
            settings.regions = regions
            settings.image = image
            settings.folder = try Self.absolute(out, of: "--out")
            settings.socketFolder = try Self.absolute(socketDir, of: "--socket-dir")
            settings.manifestFolder = try Self.absolute(manifestDir, of: "--manifest-dir")
            settings.apiServerUser = apiServerUid
            settings.metricsAddress = metricsAddress
            settings.healthAddress = healthAddress
            settings.signer = signer
            settings.enrollment = try enrollment(in: domain)
            settings.isRunning = running
            return settings
        }

        private func enrollment(in trustDomain: String) throws -> ClusterSetup.Enrollment? {
            guard let signer, let authorityFile else { return nil }
            let certificate = machineCertificate ?? ClusterSetup.Enrollment.standardCertificate
            let key = machineKey ?? ClusterSetup.Enrollment.standardKey
            return try ClusterSetup.Enrollment(
                signer: signer, authorityFile: authorityFile, trustDomain: trustDomain,
                machineCertificate: Self.absolute(certificate, of: "--machine-certificate"),
                machineKey: Self.absolute(key, of: "--machine-key"))
        }

        private func check(against federation: FederationTopology) throws {
            if let trustDomain, trustDomain != federation.trustDomain {
                throw ValidationError(
                    "--trust-domain: the topology has \(federation.trustDomain), not '\(trustDomain)'")
            }
            if let key = keys.first(where: { federation.placement(named: $0.placement) == nil }) {
                let known = federation.placements.map(\.name).joined(separator: ", ")
                throw ValidationError("--key: the topology has no placement '\(key.placement)'; it has \(known)")
            }
            if let region = regions.first(where: { federation.region(named: $0) == nil }) {
                let known = federation.regions.map(\.name).joined(separator: ", ")
                throw ValidationError("--region: the topology has no region '\(region)'; it has \(known)")
            }
        }

        /// All nodes of a topology, so that the plugin can start whichever cloud is lost.
        private func endpoints(of federation: FederationTopology?) throws -> [HostPort] {
            var endpoints = try options.endpoint.map { try ClientEndpoint(typed: $0, in: "--endpoint") }
            if endpoints.isEmpty { endpoints = try federation?.endpoints ?? EnvironmentVariable.endpoints() }
            guard !endpoints.isEmpty else {
                throw ValidationError("specify --topology, or an --endpoint in each cloud")
            }
            var seen: Set<HostPort> = []
            return endpoints.map { HostPort(host: $0.host, port: $0.port) }.filter { seen.insert($0).inserted }
        }

        /// A pod's mounts may not contain dots, so they are resolved here.
        private static func absolute(_ path: String, of option: String) throws -> String {
            guard !path.isEmpty else { throw ValidationError("\(option) is empty") }
            let whole = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
            var parts: [Substring] = []
            for part in whole.split(separator: "/") where part != "." {
                if part == ".." { _ = parts.popLast() } else { parts.append(part) }
            }
            return parts.map { "/\($0)" }.joined()
        }
    }
}
