import Addressing
import Administration
import ArgumentParser
import CPlatform
import KubernetesKeys
import KubernetesStorage
import ProgramSupport
import TextArmor
import Transport

extension KubernetesCommand {
    /// `claviger kubernetes inspect`
    struct Inspect: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "inspect",
            abstract: "Counts the objects in etcd or in a snapshot by resource, provider, key and version.",
            discussion: """
                The command only reads, needs no key, and prints no value. It shows the names of keys if it can \
                reach their federation. It exits with 1 if a value cannot be parsed.

                Examples:
                  claviger kubernetes inspect --snapshot etcd.db
                  claviger kubernetes inspect --etcd https://127.0.0.1:2379 --etcd-ca ca.crt \\
                      --etcd-cert client.crt --etcd-key client.key --record prod
                """)

        @OptionGroup var federation: FederationOptions

        @Option(
            help: ArgumentHelp(
                "The members of an etcd cluster, separated by commas. Repeat it for each cluster in the API server's "
                    + "--etcd-servers-overrides.",
                valueName: "url,..."))
        var etcd: [String] = []

        @Option(
            help: ArgumentHelp(
                "The authorities of etcd's certificates. The default is the system's.", valueName: "file"))
        var etcdCa: String?

        @Option(help: ArgumentHelp("The client certificate for etcd.", valueName: "file"))
        var etcdCert: String?

        @Option(help: ArgumentHelp("The private key of that certificate.", valueName: "file"))
        var etcdKey: String?

        @Option(
            help: ArgumentHelp(
                "A snapshot, or the db file of a stopped member. Repeat it for each etcd cluster.", valueName: "file"))
        var snapshot: [String] = []

        @Option(help: ArgumentHelp("The API server's --etcd-prefix.", valueName: "path"))
        var prefix = "/registry"

        @Option(
            help: ArgumentHelp(
                "A resource that should be encrypted, even if none of its objects is. Can be repeated.",
                valueName: "name"))
        var resource: [String] = []

        @Option(help: ArgumentHelp("How many objects are named for each resource and provider.", valueName: "count"))
        var names = 20

        @Flag(help: "Also shows the resources that have no encrypted object.")
        var all = false

        @OptionGroup var record: RecordOptions

        func validate() throws {
            guard etcd.isEmpty != snapshot.isEmpty else { throw ValidationError("specify either --etcd or --snapshot") }
            guard (etcdCert == nil) == (etcdKey == nil) else {
                throw ValidationError("--etcd-cert and --etcd-key are valid only together")
            }
            guard try clusters().joined().contains(where: \.usesTLS) || (etcdCa ?? etcdCert) == nil else {
                throw ValidationError("--etcd-ca and --etcd-cert require an --etcd that begins with https://")
            }
            guard Set(snapshot).count == snapshot.count else { throw ValidationError("--snapshot names a file twice") }
            if let odd = resource.first(where: { $0.contains { $0.isUppercase || "*,/ ".contains($0) } }) {
                throw ValidationError(
                    "--resource: '\(TerminalText.line(odd))' is not one resource; write it in the plural and in lower "
                        + "case, as in configmaps or widgets.example.com, and repeat the option for each")
            }
            guard (0...100_000).contains(names) else {
                throw ValidationError("--names: \(names) is not in the range 0 to 100000")
            }
        }

        func run() async throws {
            // A core file would put the unencrypted objects that pass through this process on a disk.
            guard claviger_forbid_dumps() == 0 else { throw CommandFailure("core dumps cannot be disabled") }
            let recorder = try await record.begin(etcd.isEmpty ? .snapshot : .live, in: federation)
            var inventory = Inventory(prefix: StoragePrefix(prefix), nameLimit: names)
            let sources = try await read(into: &inventory)
            var report = try InspectionReport(of: inventory, from: sources, expecting: resource)
            await report.lookUpKeys(of: inventory, in: federation, within: .seconds(federation.timeout))
            if let recorder { try await report.store(by: recorder, origin: inventory.origin) }
            try federation.output.item(report, text: report.text(showingAll: all))
            for warning in report.warnings { Console.complain("WARNING: \(warning)") }
            try report.record?.conclude()
            guard let gap = report.gap else { return }
            throw CommandFailure((recorder == nil ? "the inspection is incomplete: " : "nothing was recorded: ") + gap)
        }

        private func read(into inventory: inout Inventory) async throws -> [InspectedSource] {
            guard snapshot.isEmpty else { return try snapshot.map { try inventory.add(snapshotAt: $0) } }
            var identity: (certificate: PEMText, key: PEMText)?
            if let etcdCert, let etcdKey { identity = (try PEMText(file: etcdCert), try PEMText(file: etcdKey)) }
            let credentials = try TLSCredentials(authorities: etcdCa.map { try PEMText(file: $0) }, identity: identity)
            return try await inventory.add(clusters: clusters(), credentials: credentials)
        }

        private func clusters() throws -> [[WebURL]] {
            try etcd.map { members in
                try members.split(separator: ",", omittingEmptySubsequences: false).map { member in
                    guard let url = WebURL(String(member)), url.path == "/", url.query.isEmpty else {
                        throw ValidationError("--etcd: each member must be a URL such as https://10.0.0.11:2379")
                    }
                    return url
                }
            }
        }
    }
}
