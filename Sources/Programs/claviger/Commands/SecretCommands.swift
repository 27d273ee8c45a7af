import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import KeyModel
import ProgramSupport
import StrictJSON

/// `claviger secret`
struct SecretsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secret", abstract: "Stores passwords and other small secrets, with versions.",
        discussion: """
            A secret's name is placement/tenant/mount/path, such as eu/acme/secret/shop/db. Every tenant has the mount \
            `secret`. Clients of the Vault API see the same secrets.
            """,
        subcommands: [
            Put.self, Get.self, List.self, History.self, Rollback.self, Configure.self, Delete.self, Undelete.self,
            Destroy.self, Receipt.self, Generate.self, Schedule.self, Rule.self,
        ])

    /// The secret that a command is about.
    struct Subject: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The secret, as placement/tenant/mount/path.", valueName: "secret"))
        var name: String

        func validate() throws { try SecretsCommand.validate(name: name) }

        func use<Value>(_ work: (FailoverClient) async throws -> Value) async throws -> Value {
            try await federation.use(needing: "secrets", work)
        }
    }

    static func validate(name: String) throws {
        do { _ = try SecretName(parsing: name) } catch { throw ValidationError(error.message) }
    }

    static func validate(versions: [UInt64]) throws {
        guard !versions.contains(0) else { throw ValidationError("versions are counted from 1") }
    }

    struct Put: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Adds a version to a secret, and creates the secret if it is new.",
            discussion: """
                Other users of this machine can see arguments, so pass passwords in a file or on standard input.

                Examples:
                  claviger secret put eu/acme/secret/shop/db user=shop password=- < password.txt
                  claviger secret put eu/acme/secret/shop/tls keystore=@shop.p12 --base64
                  claviger secret put eu/acme/secret/shop/db --file db.json --cas 3
                """)

        @OptionGroup var secret: Subject
        @OptionGroup var input: SecretInput

        @Option(
            help: ArgumentHelp("Fails unless this is the current version. With 0 there must be none.", valueName: "n"))
        var cas: UInt64?

        @Flag(help: "Keeps the other fields of the current version.")
        var patch = false

        @Option(help: ArgumentHelp("With --patch, removes this field. Can be repeated.", valueName: "field"))
        var remove: [String] = []

        func validate() throws {
            guard patch || remove.isEmpty else { throw ValidationError("--remove requires --patch") }
            guard !input.isEmpty || !remove.isEmpty else {
                throw ValidationError("specify the value as FIELD=VALUE, FIELD=@FILE, FIELD=- or --file FILE")
            }
        }

        func run() async throws {
            let value = try input.value(removing: remove)
            if remove.contains(where: { $0.contains("=") }) {
                Console.complain("warning: --remove takes only a name, so with FIELD=VALUE the field FIELD stays")
            }
            let version = try await secret.use {
                try await $0.putSecret(secret.name, value: value, cas: cas, isPatch: patch)
            }
            try secret.federation.output.item(
                SecretVersionRow(version, of: secret.name), text: "\(secret.name) is at version \(version.number)")
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Prints the fields of a secret.",
            discussion: """
                Examples:
                  claviger secret get eu/acme/secret/shop/db --field password
                  claviger secret get eu/acme/secret/shop/tls --field keystore --base64 > shop.p12
                """)

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("The version. The default is the current version.", valueName: "n"))
        var version: UInt64?

        @Option(help: ArgumentHelp("Prints only this field, exactly as it is stored.", valueName: "field"))
        var field: String?

        @Flag(help: "With --field, decodes the field from base64.")
        var base64 = false

        @Flag(help: "Prints only the fields, as the JSON object that `secret put --file` reads.")
        var raw = false

        func validate() throws {
            try SecretsCommand.validate(versions: version.map { [$0] } ?? [])
            guard !base64 || field != nil else { throw ValidationError("--base64 requires --field") }
            guard !raw || field == nil else { throw ValidationError("specify either --raw or --field") }
        }

        func run() async throws {
            let answer = try await secret.use { try await $0.getSecret(secret.name, version: version ?? 0) }
            let bytes = try answer.readableValue(of: secret.name)
            guard case .object(let members) = try JSON(parsing: bytes) else {
                throw CommandFailure("the node has answered with a value that is no JSON object")
            }
            if let field { return try show(field, among: members) }
            if raw { return try Console.say(String(decoding: bytes, as: UTF8.self)) }
            guard secret.federation.output.format == .json else {
                return try Console.say(
                    Output.table(["field", "value"], members.map { [$0.key, Self.text(of: $0.value)] }))
            }
            let metadata = answer.customMetadata.entries.map { (key: $0.name, value: JSON.string($0.value)) }
            let row = SecretVersionRow(answer.version, of: secret.name)
            let json = JSON([
                "name": .string(secret.name), "version": .integer(row.version),
                "created": row.created.map(JSON.string) ?? .null, "deletion": row.deletion.map(JSON.string) ?? .null,
                "metadata": .object(metadata), "value": .object(members),
            ])
            try Console.say(String(decoding: json.bytes, as: UTF8.self))
        }

        private func show(_ field: String, among members: [(key: String, value: JSON)]) throws {
            guard let value = members.first(where: { $0.key.utf8.elementsEqual(field.utf8) })?.value else {
                let names = members.isEmpty ? "none" : members.prefix(20).map(\.key).joined(separator: ", ")
                throw CommandFailure(TerminalText.line("\(secret.name) has no field '\(field)'; it has: \(names)"))
            }
            guard base64 else {
                let isJSON = secret.federation.output.format == .json
                if isJSON { return try Console.say(String(decoding: value.bytes, as: UTF8.self)) }
                return try Console.show(document: Self.text(of: value) + (Console.isOutputWatched ? "\n" : ""))
            }
            let encoded = value.text.map {
                Data($0.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") })
            }
            guard let decoded = encoded.flatMap({ Data(base64Encoded: $0) }) else {
                throw CommandFailure("the field '\(field)' is not base64; omit --base64")
            }
            guard !Console.isOutputWatched else {
                throw CommandFailure("the decoded bytes may be binary: redirect them to a file or a pipe")
            }
            try Console.emit(Array(decoded))
        }

        private static func text(of value: JSON) -> String {
            value.text ?? String(decoding: value.bytes, as: UTF8.self)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the secrets and folders in a mount or a folder.",
            discussion: """
                Example:
                  claviger secret list eu/acme/secret --recursive
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant/mount, or a folder in it.", valueName: "folder"))
        var folder: String

        @Flag(help: "Lists the secrets of all levels, and no folders.")
        var recursive = false

        private struct Row: Encodable {
            let name: String
            let isFolder: Bool
        }

        private var bareFolder: String { folder.hasSuffix("/") ? String(folder.dropLast()) : folder }

        func validate() throws {
            guard bareFolder.utf8.count(where: { $0 == UInt8(ascii: "/") }) >= 2 else {
                throw ValidationError("specify a mount or a folder, such as eu/acme/secret or eu/acme/secret/shop")
            }
            try SecretsCommand.validate(name: bareFolder)
        }

        func run() async throws {
            let names = try await federation.list("secrets", needing: "secrets") {
                try await $0.listSecrets(in: bareFolder, recursive: recursive)
            }
            let rows = names.map { Row(name: "\(bareFolder)/\($0)", isFolder: $0.utf8.last == UInt8(ascii: "/")) }
            try federation.output.list(rows, [Column("name") { $0.name }])
        }
    }

    struct Rollback: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rollback", abstract: "Adds a version with the value of an earlier one.",
            discussion: "The command fails if somebody else writes the secret meanwhile.")

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("The version whose value is to be current again.", valueName: "n"))
        var version: UInt64

        func validate() throws { try SecretsCommand.validate(versions: [version]) }

        func run() async throws {
            let added = try await secret.use { try await $0.rollBackSecret(secret.name, to: version) }
            try secret.federation.output.item(
                SecretVersionRow(added, of: secret.name),
                text: "\(secret.name) is at version \(added.number), which has the value of version \(version)")
        }
    }
}
