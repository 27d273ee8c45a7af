import Administration
import ArgumentParser
import ClientAPI
import ConsoleServer
import Dispatch
import Glibc
import Identity
import Sovereignty
import Topology

/// `claviger console`
struct ConsoleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "console", abstract: "Serves the web console to a browser on this machine.",
        discussion: """
            The console listens on 127.0.0.1, and calls the federation with your identity, as every command does. It \
            prints a link that logs one browser tab in. The link works once, and for one minute. Press Enter for \
            another link, and Ctrl-C to stop the console.
            """)

    @OptionGroup var federation: FederationOptions

    @Option(help: ArgumentHelp("The port on 127.0.0.1. The default is a free one.", valueName: "number"))
    var port: Int?

    @Option(
        help: ArgumentHelp(
            "A jurisdiction that this machine is under. Repeat it for each. The console then opens only the "
                + "placements that allow all of them.", valueName: "name"))
    var jurisdiction: [String] = []

    @Option(help: ArgumentHelp("An approver's private key, with which the console can sign.", valueName: "file"))
    var key: String?

    func validate() throws {
        guard !federation.only else {
            throw ValidationError("--only is not supported here, because the console asks all nodes")
        }
        if let port, !(1...65_535).contains(port) {
            throw ValidationError("--port: \(port) is not in the range 1 to 65535")
        }
        guard jurisdiction.allSatisfy(NameRules.isJurisdiction) else {
            throw ValidationError("--jurisdiction takes one name as the topology writes it, such as EU")
        }
    }

    func run() async throws {
        let (settings, client) = try await settings()
        let console = try await WebConsole(settings, port: port ?? 0)
        do {
            try await Interruption.guarding {
                try printLink(of: console)
                ServerOutput.complain(
                    "Open the link within a minute. Enter prints another, and Ctrl-C stops the console.")
                for warning in await client.warnings(aboutJurisdictions: jurisdiction) {
                    ServerOutput.complain("warning: \(warning)")
                }
                for await _ in Self.typedLines() { try printLink(of: console) }
                // The console also serves without a terminal.
                while true { try await Task.sleep(for: .seconds(3600)) }
            }
        } catch {
            await console.shutdown()
            guard error is CommandFailure else { throw error }
        }
    }

    private func settings() async throws -> (ConsoleSettings, FailoverClient) {
        let approver = try key.map { try ConsoleSettings.Approver(path: $0) }
        let connect: ConsoleSettings.Connect = { [federation, jurisdiction] regions in
            try await federation.client(preferredRegions: regions, jurisdictions: jurisdiction)
        }
        // The client comes first, because it explains a missing federation or identity best.
        let client = try await connect([])
        let identity = try federation.identity()
        let settings = ConsoleSettings(
            client: client, connect: connect, identity: identity, jurisdictions: jurisdiction,
            approver: approver, connectionArguments: try federation.connectionArguments())
        return (settings, client)
    }

    private func printLink(of console: WebConsole) throws {
        let link = console.newLink()
        try ServerOutput.print { [federation] in try federation.output.item(["link": link], text: link) }
    }

    /// One element for each line of standard input, until its end.
    private static func typedLines() -> AsyncStream<Void> {
        // A console in the background of a shell would otherwise be stopped when it reads.
        signal(SIGTTIN, SIG_IGN)
        return AsyncStream(bufferingPolicy: .bufferingNewest(1)) { lines in
            DispatchQueue(label: "console input").async {
                var byte: UInt8 = 0
                while true {
                    let count = read(STDIN_FILENO, &byte, 1)
                    guard count > 0 || count < 0 && errno == EINTR else { return lines.finish() }
                    if count > 0, byte == UInt8(ascii: "\n") { lines.yield() }
                }
            }
        }
    }
}
