import Administration
import ArgumentParser
import AuditFormats
import ClientAPI
import FoundationEssentials
import ProgramSupport

/// What `audit keys` prints.
private struct SavedKeys: Codable {
    var keys: [HeadKey] = []
}

/// What `audit heads` prints.
private struct SavedHeads: Codable {
    var heads: [SignedHead] = []
}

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
            let keys = try keys.flatMap {
                (try EvidenceFile.read($0, as: "the output of `audit keys`") as SavedKeys).keys
            }
            let heads = try heads.flatMap {
                (try EvidenceFile.read($0, as: "the output of `audit heads`") as SavedHeads).heads
            }
            var verdicts: [HeadVerdict]
            if let file {
                var verifier = try HeadVerifier(heads: heads, keys: keys, node: scope.node, placement: scope.placement)
                try verifier.read(export: file)
                if verifier.leftOut > 0 {
                    Console.complain("claviger: lines of other nodes or placements, not examined: \(verifier.leftOut)")
                }
                verdicts = verifier.verdicts()
            } else if let files {
                let directory = try LogDirectory(files)
                guard scope.node ?? directory.node == directory.node else {
                    throw CommandFailure("\(files) contains the log of node \(PrintableText.escaped(directory.node))")
                }
                var verifier = try HeadVerifier(heads: heads, keys: keys, node: directory.node, isWholeLog: true)
                try verifier.read(directory)
                verdicts = verifier.verdicts()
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
