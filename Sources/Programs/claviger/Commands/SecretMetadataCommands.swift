import Administration
import ArgumentParser
import ClientAPI
import ProgramSupport

extension SecretsCommand {
    struct History: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "history", abstract: "Shows the settings and the versions of a secret, without values.")

        @OptionGroup var secret: Subject

        func run() async throws {
            let (found, note) = try await secret.use { client in
                let found = try await client.describeSecret(secret.name)
                let note = await client.noteOnSettingsInForce(for: found)
                return (found, note)
            }
            let entries = found.customMetadata.entries
            let row = SecretHistoryRow(found)
            var parts = ["secret                \(row.name)\n\(row.settings.text)"]
            if let schedule = row.schedule { parts[0] += "\n\(schedule.text)" }
            if !entries.isEmpty {
                parts.append(Output.table(["metadata", "value"], entries.map { [$0.name, $0.value] }))
            }
            let cells = row.versions.map { ["\($0.version)", $0.state, $0.created ?? "-", $0.deletion ?? "-"] }
            parts.append(Output.table(["version", "state", "created", "deletion"], cells))
            try secret.federation.output.item(row, text: parts.joined(separator: "\n\n"))
            if let note { Console.complain("note: \(note)") }
        }
    }

    struct Configure: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "configure", abstract: "Changes the settings of a secret, or the defaults of a mount.",
            discussion: """
                Of a secret's and its mount's setting, the larger number and the shorter time count.

                Examples:
                  claviger secret configure eu/acme/secret/shop/db --max-versions 50 --metadata owner=shop
                  claviger secret configure eu/acme/secret --mount --cas-required true
                """)

        @OptionGroup var secret: Subject

        @Flag(help: "The name is that of a mount. Without a setting, the command shows the mount's defaults.")
        var mount = false

        @Option(help: ArgumentHelp("How many versions are kept, up to 1000. 0 means not set.", valueName: "n"))
        var maxVersions: UInt32?

        @Option(help: ArgumentHelp("Whether every write requires --cas.", valueName: "true|false"))
        var casRequired: Bool?

        @Option(
            help: ArgumentHelp("Deletes new versions after this time. `never` means not set.", valueName: "duration"),
            transform: { $0 == "never" ? PeriodArgument(0) : try PeriodArgument.parse($0) })
        var deleteVersionAfter: PeriodArgument?

        @Option(help: ArgumentHelp("Sets one entry of the custom metadata. Can be repeated.", valueName: "name=value"))
        var metadata: [NamedValue] = []

        @Flag(help: "Removes all custom metadata that --metadata does not set.")
        var clearMetadata = false

        private var changesSettings: Bool { maxVersions != nil || casRequired != nil || deleteVersionAfter != nil }
        private var changesMetadata: Bool { !metadata.isEmpty || clearMetadata }

        func validate() throws {
            _ = try NamedValue.dictionary(metadata)
            guard !mount || !changesMetadata else { throw ValidationError("a mount has no custom metadata") }
            guard mount || changesSettings || changesMetadata else {
                throw ValidationError("specify a setting to change; `claviger secret history` shows the present ones")
            }
        }

        func run() async throws {
            var settings = Claviger_V1_SecretSettings()
            if let maxVersions { settings.maxVersions = maxVersions }
            if let casRequired { settings.casRequired = casRequired }
            if let deleteVersionAfter { settings.deleteVersionAfter = deleteVersionAfter.milliseconds }
            let output = secret.federation.output
            guard !mount || changesSettings else {
                let row = SecretSettingsRow(try await secret.use { try await $0.secretDefaults(ofMount: secret.name) })
                return try output.item(row, text: row.text)
            }
            let entries = changesMetadata ? Claviger_V1_SecretMetadata(try NamedValue.dictionary(metadata)) : nil
            try await secret.use { client in
                if mount { return try await client.setSecretDefaults(settings, ofMount: secret.name) }
                try await client.configureSecret(
                    secret.name, settings: settings, metadata: entries, keepingOtherMetadata: !clearMetadata)
            }
            try output.item(["name": secret.name], text: "\(secret.name) has the new settings")
        }
    }
}
