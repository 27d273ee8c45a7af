import Administration
import ArgumentParser
import BackupJobs
import NIOCore

/// `claviger placement adopt`
struct AdoptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Tells a recovered directory of a placement, or a move, that it has forgotten.",
        discussion: "The directory takes the rule and the holders from the most advanced replica. No key is changed.")

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: RequiredName

    @OptionGroup var consent: Consent

    func run() async throws {
        let adoption = PlacementAdoption(of: name.text, timeout: .seconds(Int64(federation.seconds ?? 60)))
        let result = try await federation.use { client in
            try await adoption.run(by: client) { try consent.isGiven(to: "Adopt", after: $0) }
        }
        let next = "adopted: `claviger recover` does what else the placement needs"
        try federation.output.item(result, text: result.adopted ? next : "nothing was changed")
    }
}
