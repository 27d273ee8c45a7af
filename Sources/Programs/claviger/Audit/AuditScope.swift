import Administration
import ArgumentParser
import ClientAPI

/// Whose records a command is about.
struct AuditScope: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: "The placement. Without it, the command reads all records that --node may release.")
    var placement: String?

    @Option(
        name: .customLong("node"), help: "A node to ask. Can be repeated. The default is all holders of the placement.")
    var nodes: [String] = []

    /// The node, if exactly one is named.
    var node: String? { Set(nodes).count == 1 ? nodes.first : nil }

    func require() throws {
        guard placement?.unlessEmpty != nil || placement == nil && !nodes.isEmpty else {
            throw ValidationError("a placement or --node is required")
        }
    }

    /// The logs to ask.
    func sources(by client: FailoverClient) async throws -> [AuditSource] {
        try await AuditSource.all(of: placement, at: nodes, by: client)
    }
}
