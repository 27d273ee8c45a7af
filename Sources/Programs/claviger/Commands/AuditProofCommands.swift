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

/// The heads and keys that holders know. Every holder is asked, so that none can pass off an old head as its latest.
private struct Evidence {
    var keys: [HeadKey] = []
    var heads: [SignedHead] = []

    /// - Parameter fresh: first has each node of the sources anchor what it has written.
    init(of sources: [AuditSource], fresh: Bool, by client: FailoverClient) async throws {
        let sources = sources.filter { !$0.placement.isEmpty }
        let placements = try await client.describeFederation().placements
        let holders = placements.filter { sources.map(\.placement).contains($0.name) }.flatMap { placement in
            placement.holders.map { AuditSource(node: $0, placement: placement.name) }
        }
        for source in sources where fresh {
            do throws(ClientError) {
                _ = try await client.auditHeads(of: source.placement, node: source.node, fresh: true)
            } catch {
                Console.complain("claviger: \(source): no fresh head: \(error)")
            }
        }
        let asked = sources + (client.asksOthers ? holders.filter { !sources.contains($0) } : [])
        for name in Set(sources.map(\.placement)).sorted() {
            let agreed = try await Self.agreement(
                of: asked.filter { $0.placement == name }, holders: holders.filter { $0.placement == name }, by: client)
            keys += agreed.keys.filter { !keys.contains($0) }
            heads += agreed.heads
        }
        guard !heads.isEmpty else { throw CommandFailure("no holder has returned a signed head") }
        let signed = heads.filter(\.isHolder).compactMap { HeadStatement(text: $0.statement) }
        for holder in holders
        where !signed.contains(where: { $0.node == holder.node && $0.placement == holder.placement }) {
            Console.complain("claviger: \(holder): this holder has no signed head yet, and therefore no public key")
        }
    }

    /// Asks the nodes of one placement, and again while they differ in keys: a first head takes a moment to reach all.
    private static func agreement(
        of sources: [AuditSource], holders: [AuditSource], by client: FailoverClient
    ) async throws -> HeadAgreement {
        var sources = sources
        var agreed = HeadAgreement(answers: [], holders: [])
        for round in 0..<4 where round == 0 || !agreed.unconfirmed.isEmpty {
            if round > 0 { try await Task.sleep(for: .milliseconds(500)) }
            var answers: [[HeadAgreement.Shown]] = []
            for source in sources {
                do {
                    let found = try await client.auditHeads(of: source.placement, node: source.node)
                    answers.append(try found.map { try shown($0, by: source) })
                } catch let error as ClientError {
                    Console.complain("claviger: \(source): \(error)")
                    sources.removeAll { $0 == source }
                }
            }
            guard !answers.isEmpty else { throw CommandFailure("no holder has returned a signed head") }
            agreed = HeadAgreement(answers: answers, holders: holders.map(\.node))
        }
        for key in agreed.unconfirmed {
            let name = "replica \(key.replica) of node \(PrintableText.escaped(key.node))"
            Console.complain("claviger: a head and key of \(name) are omitted: too few holders confirm them")
        }
        return agreed
    }

    private static func shown(
        _ head: Claviger_V1_AuditHeadsResponse.Head, by source: AuditSource
    ) throws -> HeadAgreement.Shown {
        let text = String(decoding: head.statement, as: UTF8.self)
        guard let statement = HeadStatement(text: text), statement.replica == head.replica,
            statement.placement == source.placement
        else {
            throw CommandFailure(
                "\(source): the head of replica \(head.replica) does not have format 1, or names another replica")
        }
        return HeadAgreement.Shown(
            key: HeadKey(node: statement.node, replica: head.replica, publicKeys: Array(head.publicKeys)),
            head: SignedHead(statement: text, signature: Array(head.signature), isHolder: head.isHolder))
    }
}

extension AuditCommand {
    struct Keys: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "keys", abstract: "Prints the public keys that verify audit heads, as JSON that you can save.")

        @OptionGroup var scope: AuditScope

        func validate() throws { try scope.require() }

        func run() async throws {
            let found = try await scope.federation.use {
                try await Evidence(of: try await scope.sources(by: $0), fresh: false, by: $0)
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
                try await Evidence(of: try await scope.sources(by: $0), fresh: fresh, by: $0)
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
                verdicts = try await scope.federation.use { try await ask($0, heads: heads, keys: keys) }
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

        /// Keys that were saved count in the place of those that nodes show; saved heads count beside theirs.
        private func ask(_ client: FailoverClient, heads: [SignedHead], keys: [HeadKey]) async throws -> [HeadVerdict] {
            let sources = try await scope.sources(by: client).filter { !$0.placement.isEmpty }
            let found = try await Evidence(of: sources, fresh: true, by: client)
            var verdicts: [HeadVerdict] = []
            for source in sources {
                let own = (heads + found.heads).filter {
                    HeadStatement(text: $0.statement).map { $0.placement == source.placement } ?? true
                }
                do {
                    var verifier = try HeadVerifier(
                        heads: own, keys: keys.isEmpty ? found.keys : keys, node: source.node)
                    try await read(source, by: client, into: &verifier)
                    verdicts += verifier.verdicts()
                } catch  where error is ClientError || error is EvidenceError {
                    verdicts.append(HeadVerdict(node: source.node, placement: source.placement, fault: "\(error)"))
                }
            }
            return verdicts
        }

        private func read(_ source: AuditSource, by client: FailoverClient, into verifier: inout HeadVerifier)
            async throws
        {
            var probe = AuditSource.Request()
            probe.limit = 1
            // What is hidden would look removed.
            guard try await !source.page(probe, by: client).page.partial else {
                throw CommandFailure(
                    "heads prove only complete logs, so nothing was examined: verifying placement "
                        + "\(source.placement) requires readAudit for every tenant and key")
            }
            var first = AuditSource.Request()
            var kept = AuditSource.Request()
            first.limit = 1
            kept.conditions.action = HeadStatement.action
            for request in [first, kept] {
                try await source.read(request, by: client) { records in
                    for record in records { verifier.survey(record.stored, of: source.node) }
                    return request.limit == 0 || records.isEmpty
                }
            }
            verifier.endSurvey()
            try await source.read(AuditSource.Request(), by: client) { records in
                for record in records { verifier.check(record.stored, of: source.node) }
                return true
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
