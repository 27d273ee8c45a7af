import Administration
import ArgumentParser
import Identity
import ProgramSupport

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
        let text = try SignedApproval.request(at: request)
        Console.complain(text)
        if !yes { try Consent.ask("Approve this request?", otherwise: "nothing was signed") }
        try SignedApproval.write(approving: text, with: key, to: out)
        try Output(global.output).item(["approval": out], text: "\(out): signed")
    }
}
