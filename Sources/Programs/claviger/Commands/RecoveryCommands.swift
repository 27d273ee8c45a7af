import ArgumentParser
import Bytes
import ClientAPI
import Files
import FoundationEssentials
import Identity
import NIOCore
import ProgramSupport
import SwiftProtobuf

/// `claviger placement recover`
struct RecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Goes on with a placement whose majority is lost for good.",
        discussion: "Voters that do not answer are fenced: they can come back with an empty disk only.")

    private struct Result: Encodable {
        struct Survivor: Encodable {
            let node: String
            let lastTerm, lastIndex, commit: UInt64
        }

        let survivors: [Survivor]
        let lost: [String]
        @Nullable var confirmed: String?
        let later: [LostChange]
        var recovered = false
    }

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The placement.", valueName: "placement"))
    var name: RequiredName?

    @Flag(help: "Recovers the directory, which comes first if it has lost its majority too.")
    var directory = false

    @OptionGroup var evidence: AuditFiles

    @Option(help: ArgumentHelp("Where the request for approvers goes.", valueName: "file"))
    var request: String?

    @Option(help: ArgumentHelp("A file of `approval sign`, repeated for each approver.", valueName: "file"))
    var approval: [String] = []

    @OptionGroup var consent: Consent

    func validate() throws {
        guard directory == (name == nil) else { throw ValidationError("give a placement, or --directory") }
    }

    func run() async throws {
        var call = Claviger_V1_RecoverRequest()
        (call.placement, call.approvals) = (name?.text ?? "", try approval.map(SignedApproval.read))
        let result = try await federation.use { client in
            let plan = try await plan(call, client)
            guard let best = plan.survivors.first else { throw CommandFailure("the node named no survivor") }
            var result = Result(
                survivors: plan.survivors.map {
                    .init(node: $0.node, lastTerm: $0.lastTerm, lastIndex: $0.lastIndex, commit: $0.commit)
                }, lost: plan.lost, confirmed: Timestamp.text(plan.confirmed),
                later: try evidence.changes(of: plan.group, afterTerm: best.lastTerm, index: best.lastIndex))
            if let request, !plan.request.isEmpty {
                try PrivateFile.write(plan.request, to: request, mode: 0o644, replacing: true)
            }
            guard consent.dryRun || plan.approvedBy.count >= plan.threshold else {
                Console.complain(consequences(result))
                throw CommandFailure(
                    "the recovery has \(plan.approvedBy.count) of \(plan.threshold) valid approvals: approvers run "
                        + "`claviger approval sign` on the file of --request; give theirs with --approval")
            }
            guard try consent.isGiven(to: "Recover", after: consequences(result)) else { return result }
            call.fromIndex = best.lastIndex
            result.recovered = try await send(call, to: best.node, client).done
            return result
        }
        let lost = result.lost.joined(separator: ", ")
        try federation.output.item(
            result,
            text: result.recovered
                ? "recovered, with one copy until the others are back: start \(lost) with empty disks"
                : "nothing was changed")
    }

    /// The plan of the survivor with the most advanced log. Any one tells who that is.
    private func plan(
        _ call: Claviger_V1_RecoverRequest, _ client: FailoverClient
    ) async throws -> Claviger_V1_RecoverResponse {
        let survey = try await FederationSurvey.take(client)
        let group = directory ? 1 : survey.placement(named: call.placement)?.group
        guard let group else { throw CommandFailure("there is no placement '\(call.placement)'") }
        let holders = survey.federation.nodes.map(\.name).filter { node in
            survey.answer(of: node)?.status.groups.contains { $0.id == group && $0.applied > 0 } == true
        }
        guard let first = holders.first else {
            throw CommandFailure("no node that answers has anything left of it: see `claviger restore`")
        }
        let seen = try await send(call, to: first, client)
        let plan =
            seen.survivors.first?.node == first ? seen : try await send(call, to: seen.survivors.first?.node, client)
        // The survivor may be the one that is cut off.
        if let alive = plan.lost.first(where: holders.contains) {
            throw CommandFailure("node \(alive) is not lost: it answers here, and the survivors do not reach it")
        }
        return plan
    }

    private func send(
        _ call: Claviger_V1_RecoverRequest, to node: String?, _ client: FailoverClient
    ) async throws -> Claviger_V1_RecoverResponse {
        try await client.call(
            .recover, call, node: node, placement: call.placement, timeout: .seconds(Int64(federation.seconds ?? 60)))
    }

    private func consequences(_ result: Result) -> String {
        let rows = result.survivors.map { [$0.node, "\($0.lastTerm)", "\($0.lastIndex)", "\($0.commit)"] }
        let since = result.confirmed.map { "were acknowledged after \($0)" } ?? "it did not hear of"
        return """
            \(Output.table(["survivor", "last term", "last entry", "known as committed"], rows))

            the whole log of \(rows[0][0]) is kept; \(result.lost.joined(separator: ", ")) are given up for good
            lost are the writes behind entry \(rows[0][2]), if any: those that \(since)
            \(LostChange.text(result.later, areKnown: !evidence.audit.isEmpty))
            """
    }
}

/// `claviger approval sign`
struct SignApproval: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sign", abstract: "Shows the request of `placement recover` and signs it. Asks no node.")

    @OptionGroup var global: GlobalOptions

    @Argument(help: ArgumentHelp("The request.", valueName: "file"))
    var request: String

    @Option(help: ArgumentHelp("The approver's private key.", valueName: "file"))
    var key: String

    @Option(help: ArgumentHelp("Where the signature goes. Nothing is overwritten.", valueName: "file"))
    var out: String

    @Flag(help: "Signs without asking.")
    var yes = false

    func run() throws {
        let key = try ApproverKey(path: key)
        // Mail changes the ends of lines, and the signature is over the text that the node makes.
        let lines = try TextFile.read(request, limit: 64 << 10, droppingMark: true).split(whereSeparator: \.isNewline)
            .map { String($0.reversed().drop(while: \.isWhitespace).reversed()) }.filter { !$0.isEmpty }
        let text = lines.joined(separator: "\n") + "\n"
        guard lines.first == "claviger approval request v1",
            lines.contains(where: { $0.hasPrefix("change: recover ") }),
            text.utf8.allSatisfy({ $0 == 0x0a || (0x20...0x7e).contains($0) })
        else { throw CommandFailure("\(request) is not a request of `claviger placement recover`") }
        Console.complain(text)
        if !yes { try Consent.ask("Approve this request?", otherwise: "nothing is signed") }
        let words = [key.publicKey, try key.sign(text, approving: true)].map(Hexadecimal.encode)
        try PrivateFile.write(([SignedApproval.mark] + words).joined(separator: "\n") + "\n", to: out, mode: 0o644)
        try Output(global.output).item(["approval": out], text: "\(out): signed")
    }
}

/// The file of an approval: a mark, the public key and the signature.
private enum SignedApproval {
    static let mark = "claviger-signed-approval-v1"

    static func read(_ path: String) throws -> Claviger_V1_RecoverRequest.Approval {
        let words = try TextFile.read(path, limit: 4096, droppingMark: true).split(whereSeparator: \.isWhitespace)
        let parts = words.dropFirst().compactMap { Hexadecimal.decode($0.lowercased()) }
        guard words.count == 3, words[0].lowercased() == mark, parts.count == 2 else {
            throw CommandFailure("\(path) is not a file of `claviger approval sign`")
        }
        return .with { ($0.publicKey, $0.signature) = (Data(parts[0]), Data(parts[1])) }
    }
}
