import Administration
import ArgumentParser
import Compliance
import SealControl

/// `claviger seal`
struct SealCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "seal",
        abstract: "Shows and changes the seals that protect the secrets of the node on this machine.",
        discussion: "Run these commands as root or as the node's user.",
        subcommands: [List.self, Add.self, Prove.self, Remove.self, Rotate.self, Rewrap.self, Keygen.self, Unlock.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Lists the seals, with the last result of each.")

        @OptionGroup var node: SealOptions

        func run() async throws { try node.show(await node.seals().call(.list)) }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Adds a seal that the seals file defines, after checking that the seal returns the root key.")

        @OptionGroup var node: SealOptions
        @Argument(help: "The seal's name in the seals file.") var name: RequiredName

        func run() async throws { try node.show(await node.seals().call(.add, [name.text])) }
    }

    struct Prove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Tests that seals return the root key, as they must when the node starts. Exits with 1 if a seal "
                + "does not.")

        @OptionGroup var node: SealOptions
        @Argument(help: "The seals to test. The default is all seals.") var names: [String] = []
        @Option(
            help: ArgumentHelp(
                "The private key of the escrow to test. Name exactly one escrow with it.", valueName: "file"))
        var key: String?

        func validate() throws {
            guard key == nil || names.count == 1 else {
                throw ValidationError("--key requires the name of exactly one escrow")
            }
        }

        func run() async throws {
            if let key { return try node.show(await node.seals().unlock(names[0], with: key)) }
            let answer = try await node.seals().call(.prove, names)
            try answer.refuseEscrows(among: names)
            try node.show(answer)
            try answer.requireProof(of: names)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Removes seals, by creating a new root key under the remaining seals. Each remaining seal must respond."
        )

        @OptionGroup var node: SealOptions
        @Argument(help: "The seals to remove.") var names: [String]

        func run() async throws {
            try node.show(await node.seals().call(.remove, names))
            [RemainderRow].after(.seals).warn()
        }
    }

    struct Rotate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Creates a new root key under all seals, using the passphrases and keys that are now configured.")

        @OptionGroup var node: SealOptions

        func run() async throws {
            try node.show(await node.seals().call(.rotate))
            [RemainderRow].after(.seals).warn()
        }
    }

    struct Rewrap: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Puts the root key under the present key version of key services now, as the node does every "
                + "hour. Exits with 1 if that fails.")

        @OptionGroup var node: SealOptions
        @Argument(help: "The seals to rewrap. The default is all key services.") var names: [String] = []

        func run() async throws {
            let answer = try await node.seals().call(.rewrap, names)
            try node.show(answer)
            try answer.requireRewrap(of: names)
        }
    }

    struct Keygen: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Generates an X-Wing key pair for an escrow.")

        @OptionGroup var key: KeyPairFile

        func run() throws { try key.generate() }
    }

    struct Unlock: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Unseals a sealed node with an escrow's private key.")

        @OptionGroup var node: SealOptions
        @Argument(help: "The name of the escrow.") var name: RequiredName
        @Option(help: ArgumentHelp("The escrow's private key, in PEM or DER.", valueName: "file")) var key: String

        func run() async throws { try node.show(await node.seals().unlock(name.text, with: key)) }
    }
}

/// Which node of this machine is meant.
struct SealOptions: ParsableArguments {
    @OptionGroup var global: GlobalOptions
    @Option(help: ArgumentHelp("The node's data directory.", valueName: "dir")) var data = "/var/lib/claviger"

    /// Says once that `--endpoint` does not choose the node.
    func seals() -> NodeSeals {
        if !global.endpoint.isEmpty {
            Invocation.notify(
                "--endpoint has no effect: this command acts on the node of this machine whose data is in \(data)",
                once: true)
        }
        return NodeSeals(data: data)
    }

    func show(_ answer: Claviger_V1_SealResponse) throws {
        let report = SealReport(sealed: answer.sealed, seals: answer.seals.map(SealReport.Row.init))
        let table = Output.table(report.columns, of: report.seals)
        try Output(global.output).item(report, text: answer.sealed ? "the node is sealed\n\n\(table)" : table)
        for warning in answer.seals.flatMap(\.warnings) { Invocation.notify("warning: \(warning)") }
    }
}

/// A node's seals as commands show them.
private struct SealReport: Encodable {
    struct Row: Encodable {
        let name: String
        let kind: String
        let state: String
        @Nullable var proved: String?
        @Nullable var problem: String?
        @Nullable var keyVersion: String?
        @Nullable var rewrapped: String?
        @Nullable var rewrapProblem: String?
        let warnings: [String]

        init(_ seal: Claviger_V1_NodeSeal) {
            name = seal.name
            kind = seal.kind
            state = seal.stateText
            proved = Timestamp.text(seal.provedAt)
            problem = seal.problem.unlessEmpty
            keyVersion = seal.keyVersion.unlessEmpty
            rewrapped = Timestamp.text(seal.rewrappedAt)
            rewrapProblem = seal.rewrapProblem.unlessEmpty
            warnings = seal.warnings
        }
    }

    let sealed: Bool
    let seals: [Row]

    /// The column of versions appears only where a seal has one.
    var columns: [Column<Row>] {
        let first: [Column<Row>] = [
            Column("seal") { $0.name }, Column("kind") { $0.kind }, Column("state") { $0.state },
            Column("proved") { $0.proved ?? "-" },
        ]
        let version = Column<Row>("key version") { $0.keyVersion ?? "-" }
        let problem = Column<Row>("problem") { $0.problem ?? $0.rewrapProblem.map { "cannot rewrap: \($0)" } ?? "" }
        return first + (seals.contains { $0.keyVersion != nil } ? [version] : []) + [problem]
    }
}
