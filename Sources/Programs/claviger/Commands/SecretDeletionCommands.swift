import Administration
import ArgumentParser
import Bytes
import ClientAPI
import Compliance

extension SecretsCommand {
    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Hides versions of a secret until `secret undelete`.")

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("A version. Can be repeated. The default is the current version.", valueName: "n"))
        var version: [UInt64] = []

        func validate() throws { try SecretsCommand.validate(versions: version) }

        func run() async throws {
            try await secret.use { client in
                let target = try await SecretTarget(version, of: secret.name, by: client)
                try target.requireValues()
                try await client.changeSecret(secret.name, .delete, versions: version)
                try target.report("deleted", to: secret.federation.output)
                await client.remainders(after: .secret, of: secret.name).warn()
            }
        }
    }

    struct Undelete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "undelete", abstract: "Makes deleted versions of a secret readable again.")

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("A version. Can be repeated.", valueName: "n"))
        var version: [UInt64] = []

        func validate() throws {
            guard !version.isEmpty else { throw ValidationError("specify --version; `secret history` lists them") }
            try SecretsCommand.validate(versions: version)
        }

        func run() async throws {
            try await secret.use { client in
                let target = try await SecretTarget(version, of: secret.name, by: client)
                try target.requireValues()
                try await client.changeSecret(secret.name, .undelete, versions: version)
                try target.report("undeleted", to: secret.federation.output)
            }
        }
    }

    struct Destroy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "destroy", abstract: "Destroys versions of a secret, or all of it, for good.",
            discussion:
                "The destruction takes effect at once. `claviger secret receipt` shows where the values are gone."
        )

        @OptionGroup var secret: Subject
        @OptionGroup var consent: Consent

        @Option(help: ArgumentHelp("A version. Can be repeated.", valueName: "n"))
        var version: [UInt64] = []

        @Flag(help: "Destroys all versions and the settings. The next write is version 1.")
        var all = false

        func validate() throws {
            guard all == version.isEmpty else { throw ValidationError("specify either --version or --all") }
            try SecretsCommand.validate(versions: version)
        }

        func run() async throws {
            try await secret.use { client in
                let target = try await SecretTarget(version, isWhole: all, of: secret.name, by: client)
                let consequences = "this destroys \(target.words) for good"
                guard try consent.isGiven(to: "destroy", after: consequences) else { return }
                try await client.changeSecret(secret.name, all ? .remove : .destroy, versions: version)
                try target.report("destroyed", to: secret.federation.output)
                await client.remainders(after: .secret, of: secret.name).warn()
            }
        }
    }

    struct Receipt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "receipt", abstract: "Shows since when the destroyed versions of a secret are gone.",
            discussion: "With --out or --format, a holder signs the latest of the receipts. `claviger report verify` "
                + "checks a signed receipt offline.")

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("Shows only the receipts that cover this version.", valueName: "n"))
        var version: UInt64?

        @Option(help: "Writes a signed receipt in this format.")
        var format: ReportFormat?

        @Option(help: ArgumentHelp("Writes a signed receipt to this file.", valueName: "file"))
        var out: RequiredName?

        func validate() throws { try SecretsCommand.validate(versions: version.map { [$0] } ?? []) }

        func run() async throws {
            let output = secret.federation.output
            guard format == nil, out == nil else {
                let format = format ?? (output.format == .json ? .json : .text)
                let document = try await secret.use {
                    try await $0.signedSecretReceipt(secret.name, version: version ?? 0, format: format.rawValue)
                }
                return try ReportCommand.write(document, as: format, to: out?.text)
            }
            let receipts = try await secret.use { try await $0.secretReceipts(secret.name, version: version ?? 0) }
            guard !receipts.isEmpty else {
                let subject = version.map { "version \($0) of \(secret.name)" } ?? secret.name
                throw CommandFailure("there is no receipt for \(subject): only a destruction leaves one")
            }
            let rows = receipts.map(SecretReceiptRow.init)
            try output.item(rows, text: rows.map(\.text).joined(separator: "\n\n"))
        }
    }
}

extension SecretTarget {
    fileprivate func report(_ change: String, to output: Output) throws {
        let row = row(after: change)
        let caveat = row.checked ? "" : ", as far as that existed: checking it requires describeSecret"
        try output.item(row, text: "\(change) \(words)\(caveat)")
    }
}

private struct SecretReceiptRow: Encodable {
    let name: String
    let id: String
    let versions: String
    let removed: Bool
    @Nullable var unusableSince: String?
    @Nullable var goneFromStoresSince: String?
    @Nullable var goneFromBackupsFrom: String?
    let holders: [WipeRow]
    let custodians: [CustodianWipeRow]

    init(_ receipt: Claviger_V1_SecretReceipt) {
        name = receipt.name
        id = Hexadecimal.encode(Array(receipt.secretID))
        versions = receipt.versions
        removed = receipt.removed
        holders = receipt.holders.map(WipeRow.init)
        custodians = receipt.custodians.map(CustodianWipeRow.init)
        unusableSince = Timestamp.text(receipt.unusableSince)
        goneFromStoresSince = Timestamp.text(receipt.goneFromStoresSince)
        goneFromBackupsFrom = Timestamp.text(receipt.goneFromBackupsFrom)
    }

    var text: String {
        """
        secret                            \(name)
        id                                \(id)
        versions                          \(versions.unlessEmpty ?? "none")\(removed ? " (the whole secret)" : "")
        unusable since                    \(unusableSince ?? "-")
        gone from every live store since  \(goneFromStoresSince ?? "open")
        gone from every backup from       \(goneFromBackupsFrom ?? "open")

        \(WipeRow.table("holder", holders))
        """ + CustodianWipeRow.section(custodians)
    }
}
