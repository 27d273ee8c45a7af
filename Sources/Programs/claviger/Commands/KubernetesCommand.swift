import ArgumentParser

/// `claviger kubernetes`
struct KubernetesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubernetes", abstract: "Sets up Kubernetes clusters, and tracks the key versions that they need.",
        subcommands: [
            Setup.self, Inspect.self, RewriteObjects.self, ClusterRecordCommands.List.self,
            ClusterRecordCommands.Forget.self, Release.self,
        ])
}
