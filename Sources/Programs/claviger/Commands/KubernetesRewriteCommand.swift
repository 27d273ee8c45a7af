import Administration
import ArgumentParser
import CPlatform
import FoundationEssentials
import KubernetesAPI
import KubernetesKeys
import KubernetesRewrite
import ProgramSupport

extension KubernetesCommand {
    /// `claviger kubernetes rewrite`
    struct RewriteObjects: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rewrite",
            abstract: "Has the API server encrypt every object again with the present version of its key.",
            discussion: """
                The command waits until every API server writes with that version. It changes no field of any \
                object: it skips and names those that a write would change. It can be repeated, and exits with 1 if \
                an object is left.

                Example:
                  claviger kubernetes rewrite eu/acme/kubernetes --context prod --state rewrite.json
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The keys of the cluster's plugins, as placement/tenant/key.", valueName: "key"))
        var keys: [String]

        @Option(
            help: ArgumentHelp(
                "The default is KUBECONFIG, then ~/.kube/config, then the account of the pod.", valueName: "file"))
        var kubeconfig: String?

        @Option(help: ArgumentHelp("The context in the kubeconfig. The default is the current one.", valueName: "name"))
        var context: String?

        @Option(
            help: ArgumentHelp(
                "A resource, such as secrets or widgets.example.com. Can be repeated. The default is every resource "
                    + "that the keys encrypt.",
                valueName: "name"))
        var resource: [String] = []

        @Option(
            help: ArgumentHelp(
                "The address of one API server, if they cannot all be reached otherwise. Can be repeated.",
                valueName: "url"), transform: { try APIServerAddress(parsing: $0) })
        var apiServer: [APIServerAddress] = []

        @Option(
            help: ArgumentHelp("The host of an API server that you have stopped. Can be repeated.", valueName: "host"))
        var stoppedApiServer: [String] = []

        @Option(help: ArgumentHelp("The most requests in a second.", valueName: "count"))
        var rate = 50

        @Option(
            help: ArgumentHelp("How long to wait for the API servers to use the version.", valueName: "seconds"),
            transform: DurationParser.seconds)
        var wait = 180

        @Option(help: ArgumentHelp("A file for the progress, from which a later run continues.", valueName: "file"))
        var state: String?

        func validate() throws {
            guard (1...10_000).contains(rate) else {
                throw ValidationError("--rate: \(rate) is not in the range 1 to 10000")
            }
            guard (0...86_400).contains(wait) else {
                throw ValidationError("--wait: \(wait) is not in the range 0 to 86400")
            }
        }

        func run() async throws {
            // A core file would put the credentials on a disk, and the annotations in which kubectl repeats a Secret.
            guard claviger_forbid_dumps() == 0 else { throw CommandFailure("core dumps cannot be disabled") }
            let access = try ClusterAccess.find(
                kubeconfig: kubeconfig, context: context, environment: ProcessInfo.processInfo.environment)
            var options = Rewrite.Options()
            options.resources = resource
            options.apiServers = apiServer
            options.stoppedHosts = stoppedApiServer
            options.requestsPerSecond = rate
            options.patience = .seconds(wait)
            options.statePath = state
            var progress = RewriteProgress()
            let report = try await federation.use { client in
                // A wrong name fails here, before the cluster is called.
                _ = try await TargetKey.all(named: keys, by: client)
                let rewrite = try Rewrite(
                    access: access, options: options,
                    describeKeys: { try await TargetKey.all(named: keys, by: client) },
                    tell: { progress.show($0) })
                return try await rewrite.run()
            }
            try federation.output.item(report, text: report.text)
            guard report.complete else { throw ExitCode.failure }
        }
    }
}
