import Administration
import ArgumentParser
import AuditFormats
import ProgramSupport

extension AuditCommand {
    struct Keys: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "keys", abstract: "Prints the public keys that verify audit heads, as JSON that you can save.")

        @OptionGroup var scope: AuditScope

        func validate() throws { try scope.require() }

        func run() async throws {
            let found = try await scope.federation.use {
                try await HeadEvidence(of: try await scope.sources(by: $0), fresh: false, by: $0)
            }
            try Console.say(try Output.json(SavedKeys(keys: found.keys)))
        }
    }

    struct Heads: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "heads",
            abstract: "Prints the signed audit heads in the log of a placement, as JSON that you can save.")

        @OptionGroup var scope: AuditScope
        @Flag(help: "Asks the nodes to sign their latest records first. Requires readAudit.") var fresh = false

        func validate() throws { try scope.require() }

        func run() async throws {
            let found = try await scope.federation.use {
                try await HeadEvidence(of: try await scope.sources(by: $0), fresh: fresh, by: $0)
            }
            try Console.say(try Output.json(SavedHeads(heads: found.heads)))
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Verifies audit records against signed heads, either at the nodes or offline in files.")

        @OptionGroup var scope: AuditScope
        @Option(help: "Verifies this export in JSON lines, without asking a node.") var file: String?
        @Option(
            name: .customLong("directory"),
            help: "Verifies a node's audit files in this directory, without asking a node.") var files: String?
        @Option(help: ArgumentHelp("A file with the output of `audit keys`. Can be repeated.", valueName: "file"))
        var keys: [String] = []
        @Option(help: ArgumentHelp("A file with the output of `audit heads`. Can be repeated.", valueName: "file"))
        var heads: [String] = []

        func validate() throws {
            guard file != nil || files != nil else { return try scope.require() }
            guard file == nil || files == nil else {
                throw ValidationError("--file and --directory cannot be combined")
            }
            guard Set(scope.nodes).count <= 1 else {
                throw ValidationError("with --file or --directory, specify one --node, or none to verify all nodes")
            }
            guard !keys.isEmpty, !heads.isEmpty else {
                throw ValidationError("--file and --directory require --keys and --heads")
            }
        }

        func run() async throws {
            let keys = try keys.flatMap(SavedKeys.read)
            let heads = try heads.flatMap(SavedHeads.read)
            var verdicts: [HeadVerdict]
            if let file {
                verdicts = try AuditVerification.verdicts(
                    onExport: file, node: scope.node, placement: scope.placement, heads: heads, keys: keys)
            } else if let files {
                verdicts = try AuditVerification.verdicts(
                    onDirectory: files, node: scope.node, heads: heads, keys: keys)
            } else {
                verdicts = try await scope.federation.use {
                    try await AuditVerification.verdicts(
                        on: try await scope.sources(by: $0), by: $0, heads: heads, keys: keys)
                }
            }
            if let placement = scope.placement { verdicts.removeAll { $0.placement != placement } }
            guard !verdicts.isEmpty else {
                throw CommandFailure("there is neither a head nor a record of the placement")
            }
            try scope.federation.output.list(verdicts, Self.columns)
            guard verdicts.allSatisfy({ $0.fault == nil }) else {
                throw CommandFailure("the audit log could not be verified")
            }
        }

        private static let columns: [Column<HeadVerdict>] = [
            Column("node") { PrintableText.escaped($0.node) },
            Column("placement") { PrintableText.escaped($0.placement).unlessEmpty ?? "-" },
            Column("pruned through") { "\($0.prunedThrough)" }, Column("proven through") { "\($0.provenThrough)" },
            Column("proven") { "\($0.proven)" }, Column("unproven") { "\($0.unproven)" },
            Column("result") { verdict in
                let words = (verdict.fault.map { ["FAILED: \($0)"] } ?? []) + verdict.notes
                guard verdict.prunedThrough > 0 else { return words.isEmpty ? "intact" : words.joined(separator: "; ") }
                let pruned = verdict.prunedBefore.map { "PRUNED before \($0)" } ?? "PRUNED"
                return (words.isEmpty ? ["\(pruned), intact since"] : words + [pruned]).joined(separator: "; ")
            },
        ]
    }
}
