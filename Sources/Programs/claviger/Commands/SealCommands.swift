import Administration
import ArgumentParser
import Compliance
import Files
import FoundationEssentials
import Glibc
import KeyCrypto
import KeyFormats
import SealControl
import UnaryGRPC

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

        func run() async throws { try node.show(await node.call(.list)) }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Adds a seal that the seals file defines, after checking that the seal returns the root key.")

        @OptionGroup var node: SealOptions
        @Argument(help: "The seal's name in the seals file.") var name: RequiredName

        func run() async throws { try node.show(await node.call(.add, [name.text])) }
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
            if let key { return try node.show(await node.unlock(names[0], with: key)) }
            let answer = try await node.call(.prove, names)
            if let escrow = answer.seals.first(where: { $0.kind == "escrow" && names.contains($0.name) }) {
                throw CommandFailure(
                    "\(escrow.name) is an escrow, which can only be tested with its private key: specify --key")
            }
            try node.show(answer)
            let failing = answer.seals.filter { !$0.problem.isEmpty && (names.isEmpty || names.contains($0.name)) }
            guard failing.isEmpty else {
                throw CommandFailure("not proved: \(failing.map(\.name).joined(separator: ", "))")
            }
            // A new node that waits for its seals has none to prove yet.
            guard !answer.sealed else {
                throw CommandFailure("not proved: the node is sealed; see its log for the reason")
            }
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
            try node.show(await node.call(.remove, names))
            [RemainderRow].after(.seals).warn()
        }
    }

    struct Rotate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Creates a new root key under all seals, using the passphrases and keys that are now configured.")

        @OptionGroup var node: SealOptions

        func run() async throws {
            try node.show(await node.call(.rotate))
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
            let answer = try await node.call(.rewrap, names)
            try node.show(answer)
            // Only key services have a result of a rewrap.
            let failing = answer.seals.filter { seal in
                let hasFailed = !seal.rewrapProblem.isEmpty || (seal.rewrappedAt > 0 && !seal.problem.isEmpty)
                return hasFailed && (names.isEmpty || names.contains(seal.name))
            }
            guard failing.isEmpty else {
                throw CommandFailure(
                    "not rewrapped: \(failing.map(\.name).joined(separator: ", ")); destroy no version of the key yet")
            }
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

        func run() async throws { try node.show(await node.unlock(name.text, with: key)) }
    }
}

/// Which node of this machine is meant.
struct SealOptions: ParsableArguments {
    @OptionGroup var global: GlobalOptions
    @Option(help: ArgumentHelp("The node's data directory.", valueName: "dir")) var data = "/var/lib/claviger"

    func call(
        _ method: SealMethod, _ names: [String] = [], rootKey: [UInt8] = []
    ) async throws -> Claviger_V1_SealResponse {
        if !global.endpoint.isEmpty {
            Invocation.notify(
                "--endpoint has no effect: this command acts on the node of this machine whose data is in \(data)",
                once: true)
        }
        let client = SealClient(data: data)
        guard access(client.socketPath, W_OK) == 0 else {
            let code = errno
            let absence =
                "no node is running there, or the node has version 0.2 or older and runs without --seals; check --data"
            let advice = code == EACCES ? "run this command as root or as the node's user" : absence
            throw CommandFailure("\(client.socketPath): \(SystemError.phrase(for: code)); \(advice)")
        }
        var request = Claviger_V1_SealRequest()
        request.names = names
        request.rootKey = Data(rootKey)
        do {
            return try await client.call(method, request)
        } catch let status as GRPCStatus {
            throw CommandFailure(status.message)
        }
    }

    /// Unwraps the root key here, so that the private key reaches no node.
    func unlock(_ name: String, with path: String) async throws -> Claviger_V1_SealResponse {
        guard let seal = try await call(.list).seals.first(where: { $0.name == name && !$0.publicKey.isEmpty }) else {
            throw CommandFailure("the node has no escrow \(name)")
        }
        let key = try Input.keyFile(path).privateKey().material
        let type = try KeyType.publicKey(parsing: Array(seal.publicKey)).type
        guard let root = try? KeyTransport.unwrap(Array(seal.wrappedRootKey), with: key, of: type) else {
            throw CommandFailure("\(path) is not the private key of the escrow \(name)")
        }
        return try await call(.unseal, [name], rootKey: root.revealed())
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
            state =
                !seal.added ? "not added" : !seal.problem.isEmpty ? "failing" : seal.provedAt > 0 ? "ok" : "not proved"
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
