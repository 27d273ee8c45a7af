import Administration
import ArgumentParser
import ClientAPI
import KeyModel
import ProgramSupport

/// `claviger publication`
struct PublicationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "publication", abstract: "Lets partners keep copies of keys.",
        discussion: """
            The material of a published key leaves this federation. If you do not trust a partner's operators, give \
            its callers a policy instead, and the key stays here.
            """,
        subcommands: [Create.self, List.self, Revoke.self])

    static let feature = "publications"

    struct Target: ParsableArguments {
        @OptionGroup var key: KeyOptions

        @Option(help: ArgumentHelp("The partner, as `claviger partner list` names it.", valueName: "name"))
        var partner: String
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Publishes an exportable key to a partner, or changes the terms. It requires approval.",
            discussion: """
                Example:
                  claviger publication create eu/acme/orders --partner bank --action decrypt --lease 24h
                """)

        @OptionGroup var target: Target

        @Option(
            name: .customLong("action"),
            help: ArgumentHelp(
                "What the partner may do with its copy, such as decrypt, or use for everything. Can be repeated.",
                valueName: "action"))
        var actions: [String]

        @Option(
            help: ArgumentHelp("How long the copy works without a link, from 1m to 90d.", valueName: "time"),
            transform: PeriodArgument.parse)
        var lease: PeriodArgument

        func validate() throws {
            guard PublicationTerms.leaseLengths.contains(lease.milliseconds) else {
                throw ValidationError("--lease: a lease lasts from 1m to 90d")
            }
        }

        func run() async throws {
            let reply: Claviger_V1_PublicationResponse
            do {
                reply = try await target.key.federation.use(needing: feature) { client in
                    let reply = try await client.publishKey(
                        target.key.name, to: target.partner, actions: actions, leaseMilliseconds: lease.milliseconds)
                    // A partner that has a lease goes by the former terms until its next pull.
                    if reply.publication.leaseEnd != 0 {
                        await client.remainders(after: .publication, of: reply.key.name, partner: target.partner).warn()
                    }
                    return reply
                }
            } catch let error as ClientError where error.code == .approvalRequired {
                warn()
                throw error
            }
            let row = PublicationRow(reply.publication)
            try target.key.federation.output.item(
                row,
                text: """
                    \(row.key) is published to \(row.partner) for \(row.actions.publishedText()), with a lease of \
                    \(lease)
                    The key leaves once the partner has subscribed with `claviger subscription create NAME --partner \
                    NAME --from \(row.key)`.
                    """)
            warn()
        }

        private func warn() {
            let lines = ["What this federation cannot enforce:"] + PublicationRow.trustWarnings
            Console.complain(lines.joined(separator: "\n  "))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists publications, with the versions that each partner was given.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "A placement, or a longer prefix of keys, such as eu/acme.")
        var prefix: String

        func run() async throws {
            let all = try await federation.list("publications", needing: feature) {
                try await $0.publications(in: prefix)
            }
            try federation.output.list(all.map(PublicationRow.init), PublicationRow.columns)
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Ends a publication, and rotates the key.",
            discussion:
                "An honest partner wipes its copy at its next pull. Without a link, the copy stops with its lease.")

        @OptionGroup var target: Target

        func run() async throws {
            let reply = try await target.key.federation.use(needing: feature) { client in
                let requests = await OpenRequests(in: target.key.name, by: client)
                let reply = try await client.revokePublication(of: target.key.name, to: target.partner)
                await requests.reportClosed(by: client)
                await client.remainders(after: .publication, of: reply.key.name, partner: target.partner).warn()
                return reply
            }
            let row = PublicationRow(reply.publication)
            let key = KeyRow(reply.key)
            var lines = ["the publication of \(row.key) to \(row.partner) is revoked"]
            if row.deliveredVersions.isEmpty {
                lines.append("The partner was never given a version.")
            } else {
                if !row.needsRotation, !row.deliveredVersions.contains(key.primaryVersion) {
                    lines.append("Version \(key.primaryVersion) is the primary version, and the partner never had it.")
                }
                lines.append("`claviger publication list \(row.key)` shows when the partner has declared its wipe.")
            }
            try target.key.federation.output.item(row, text: lines.joined(separator: "\n"))
            guard row.needsRotation else { return }
            Console.complain(
                "WARNING: the partner has version \(key.primaryVersion), which is still the primary version: "
                    + PublicationRow.remedy(for: key))
        }
    }
}

extension PartnerCommand {
    struct AttestWipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attest-wipe",
            abstract: "Attests that a partner has wiped its copies, if it cannot report that.",
            discussion: """
                It covers the versions that are destroyed here, and all versions of a revoked publication. Receipts \
                then name you instead of the partner.
                """)

        @OptionGroup var partner: Name

        @Option(help: ArgumentHelp("Attests only the wipe of this key.", valueName: "key"))
        var key: String?

        func validate() throws {
            guard key != "" else { throw ValidationError("--key is empty") }
        }

        func run() async throws {
            let reply = try await partner.federation.use(needing: PublicationCommand.feature) {
                try await $0.attestWipe(byPartner: partner.name, in: partner.placement, key: key ?? "")
            }
            try partner.federation.output.item(
                ["attestedVersions": reply.attestedVersions],
                text: "\(partner.placement): the wipe of \(reply.attestedVersions.counted("version")) by "
                    + "\(partner.name) is attested")
        }
    }
}
