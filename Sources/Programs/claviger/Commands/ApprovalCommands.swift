import Administration
import ArgumentParser
import Bytes
import ClientAPI
import Identity
import ProgramSupport

/// `claviger approval`
struct ApprovalCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "approval", abstract: "Shows and signs changes that require the approval of several people.",
        subcommands: [
            List.self, Show.self, Approve.self, Reject.self, SignApproval.self, Keygen.self, Configure.self,
            Approvers.self,
            AdoptRule.self,
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the open approval requests of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        func run() async throws {
            let answer = try await federation.use { try await $0.listApprovals(placement: placement.name.text) }
            answer.warn(about: placement.name.text)
            try federation.output.list(answer.rows, ApprovalRow.columns)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Prints the text that approvers sign for a request, and who has signed it.")

        @OptionGroup var request: RequestArguments

        func run() async throws {
            let found = try await request.fetch()
            try request.federation.output.item(found.row, text: "\(found.text)\n\(found.row.status)")
        }
    }

    struct Approve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "approve", abstract: "Shows a request and signs its approval.")

        @OptionGroup var vote: VoteArguments

        func run() async throws { try await vote.cast(approving: true) }
    }

    struct Reject: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "reject", abstract: "Shows a request and signs its rejection.")

        @OptionGroup var vote: VoteArguments

        func run() async throws { try await vote.cast(approving: false) }
    }

    struct Keygen: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "keygen", abstract: "Generates an approver's key on this machine.")

        @OptionGroup var global: GlobalOptions

        @Argument(
            help: ArgumentHelp(
                "The file for the private key. The public key is written to <file>.pub.", valueName: "file"))
        var file: RequiredName

        func run() throws {
            let key = ApproverKey()
            try key.write(to: file.text)
            let fingerprint = ApproverKey.fingerprint(of: key.publicKey)
            try Output(global.output).item(
                ["key": file.text, "publicKey": "\(file.text).pub", "fingerprint": fingerprint],
                text: "\(file.text).pub: fingerprint \(fingerprint)")
        }
    }

    struct Configure: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "configure",
            abstract: "Replaces the approvers of a placement. The current approvers must approve the change.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        @Option(help: ArgumentHelp("An approver's SPIFFE ID and public key. Can be repeated.", valueName: "uri=file"))
        var approver: [NamedValue] = []

        @Option(help: ArgumentHelp("How many approvers must approve a request.", valueName: "m"))
        var required: UInt32?

        @Flag(help: "Removes all approvers.")
        var off = false

        func validate() throws {
            guard off == approver.isEmpty, off == (required == nil) else {
                throw ValidationError("specify --approver and --required, or only --off")
            }
        }

        func run() async throws {
            let name = placement.name.text
            let required = required ?? 0
            let members = try approver.map { ($0.name, try ApproverKey.publicKey(path: $0.value)) }
            await federation.warnOfOutsiders(
                among: approver.map(\.name), in: name,
                consequence: "it cannot list or approve requests itself, but a signature of its key counts")
            _ = try await federation.use { try await $0.setApprovers(placement: name, members, required: required) }
            if !off, required == members.count {
                Console.complain("warning: every approver is required: if one key is lost, no request can be approved")
            }
            try federation.output.item(
                ["required": Int(required), "approvers": members.count],
                text: off ? "\(name): no approvers" : "\(name): \(required) of \(members.count.counted("approver"))")
        }
    }

    struct Approvers: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "approvers", abstract: "Lists the approvers of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        private struct Result: Encodable {
            let required: UInt32
            let version: UInt64
            let approvers: [[String: String]]
        }

        func run() async throws {
            let name = placement.name.text
            let answer = try await federation.use { try await $0.listApprovals(placement: name) }
            let rows = answer.approvers.map { [$0.principal, ApproverKey.fingerprint(of: Array($0.publicKey))] }
            let result = Result(
                required: answer.threshold, version: answer.version,
                approvers: rows.map { ["principal": $0[0], "fingerprint": $0[1]] })
            let text =
                "\(name): \(answer.threshold) of \(rows.count.counted("approver")), version \(answer.version)\n"
                + Output.table(["approver", "fingerprint"], rows)
            try federation.output.item(result, text: rows.isEmpty ? "\(name): no approvers" : text)
        }
    }

    struct AdoptRule: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "adopt-rule",
            abstract: "Requests that a placement adopts a looser maxStaleness or servePlaintextAt from the topology.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        func run() async throws {
            let name = placement.name.text
            _ = try await federation.use { try await $0.adoptRule(placement: name) }
            try federation.output.item(["placement": name], text: "\(name): the topology's rule is in force")
        }
    }
}

/// The request that a command is about.
struct RequestArguments: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: PlacementArgument

    @Argument(help: ArgumentHelp("The ID of the request.", valueName: "id"))
    var id: String

    var digest: [UInt8] { Hexadecimal.decode(id) ?? [] }

    func validate() throws {
        guard digest.count == 32 else { throw ValidationError("the ID of a request must have 64 hexadecimal digits") }
    }

    fileprivate func fetch() async throws -> CheckedRequest {
        try await federation.use { try await CheckedRequest(id: digest, in: placement.name.text, by: $0) }
    }
}

/// What `approve` and `reject` share.
struct VoteArguments: ParsableArguments {
    @OptionGroup var request: RequestArguments

    @Option(help: ArgumentHelp("The approver's private key.", valueName: "file"))
    var key: String

    @Flag(help: "Signs without asking for confirmation.")
    var yes = false

    func cast(approving: Bool) async throws {
        let key = try ApproverKey(path: key)
        let found = try await request.fetch()
        Console.complain(found.text)
        if !yes {
            try Consent.ask("\(approving ? "Approve" : "Reject") this request?", otherwise: "nothing was signed")
        }
        let row = try await request.federation.use { try await found.vote(approving: approving, with: key, by: $0) }
        try request.federation.output.item(row, text: row?.status ?? "signed; the request is no longer open")
    }
}
