import Administration
import ArgumentParser
import AuditFormats
import Bytes
import ClientAPI
import ProgramSupport

/// `claviger audit policy`.
struct AuditPolicyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy", abstract: "Prints the text of a policy as the audit log recorded it.",
        discussion: "Without a placement and --node, the command searches the federation's own policies at all nodes.")

    @OptionGroup var scope: AuditScope

    @Option(
        name: .customLong("sha256"),
        help: ArgumentHelp("The SHA-256 of the policy, as the audit record of putPolicy shows it.", valueName: "digest")
    )
    var digest: String

    @Option(help: ArgumentHelp("Reads this JSON export instead of asking a node.", valueName: "file"))
    var file: String?

    func validate() throws {
        guard Hexadecimal.decode(digest.lowercased())?.count == 32 else {
            throw ValidationError(
                "--sha256 must have 64 hexadecimal digits: see `claviger audit search --action putPolicy`")
        }
        guard file == nil || scope.placement == nil && scope.nodes.isEmpty else {
            throw ValidationError("--file is always searched as a whole: omit the placement and --node")
        }
    }

    func run() async throws {
        var search = PolicyTextSearch(digest: digest.lowercased())
        if let file {
            try ExportFile.read(file) { search.add($0) }
        } else {
            try await scope.federation.use { try await search.read(try await sources(by: $0), by: $0) }
        }
        guard let text = search.text else {
            throw CommandFailure(
                "these records contain no complete policy text with that SHA-256. A text is recorded only when a "
                    + "policy is put at version 0.3 or later, and a restore does not restore audit records. Search an "
                    + "export with --file, or use 'claviger policy get' for a policy that is in force")
        }
        try Console.emit(text)
    }

    private func sources(by client: FailoverClient) async throws -> [AuditSource] {
        let isOfWholeFederation = scope.placement == nil && scope.nodes.isEmpty && !scope.federation.only
        guard isOfWholeFederation else { return try await scope.sources(by: client) }
        return try await client.describeFederation().nodes.map { AuditSource(node: $0.name, placement: "") }
    }
}
