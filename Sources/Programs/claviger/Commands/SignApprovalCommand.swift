import Administration
import ArgumentParser
import Bytes
import ClientAPI
import Files
import FoundationEssentials
import Identity
import ProgramSupport
import SwiftProtobuf

/// `claviger approval sign`
struct SignApproval: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sign", abstract: "Shows the request of a recovery and signs it. Contacts no node.")

    @OptionGroup var global: GlobalOptions

    @Argument(help: ArgumentHelp("The file with the request.", valueName: "file"))
    var request: String

    @Option(help: ArgumentHelp("The approver's private key.", valueName: "file"))
    var key: String

    @Option(help: ArgumentHelp("The file for the signature. An existing file is not overwritten.", valueName: "file"))
    var out: String

    @Flag(help: "Signs without asking for confirmation.")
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
        if !yes { try Consent.ask("Approve this request?", otherwise: "nothing was signed") }
        let words = [key.publicKey, try key.sign(text, approving: true)].map(Hexadecimal.encode)
        try PrivateFile.write(([SignedApproval.mark] + words).joined(separator: "\n") + "\n", to: out, mode: 0o644)
        try Output(global.output).item(["approval": out], text: "\(out): signed")
    }
}

/// The file of an approval: a mark, the public key and the signature.
enum SignedApproval {
    static let mark = "claviger-signed-approval-v1"

    static func read(_ path: String) throws -> Claviger_V1_RecoverRequest.Approval {
        let words = try TextFile.read(path, limit: 4096, droppingMark: true).split(whereSeparator: \.isWhitespace)
        let parts = words.dropFirst().compactMap { Hexadecimal.decode($0.lowercased()) }
        guard words.count == 3, words[0].lowercased() == mark, parts.count == 2 else {
            throw CommandFailure("\(path) was not written by `claviger approval sign`")
        }
        return .with {
            $0.publicKey = Data(parts[0])
            $0.signature = Data(parts[1])
        }
    }
}
