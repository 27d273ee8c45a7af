import Administration
import ArgumentParser
import ClientAPI
import ProgramSupport

/// `claviger partner`
struct PartnerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "partner", abstract: "Manages the other trust domains that a placement knows.",
        discussion: """
            A partner's authorities count for its own trust domain, at the API port, in one placement. Its principals \
            have no rights until a policy names them, and never more than use and describeKey.
            """,
        subcommands: [
            Describe.self, Add.self, List.self, Remove.self, AttestWipe.self,
        ])

    static let feature = "partners"

    struct Name: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: "The placement.")
        var placement: String

        @Argument(help: "What the placement calls the partner.")
        var name: String
    }

    struct Describe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "describe", abstract: "Prints the file with which a partner adds this placement.",
            discussion: """
                The file has no secret. Its fingerprint goes to standard error: tell it to the partner in another way.

                Example:
                  claviger partner describe eu > shop.partner
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: "The placement.")
        var placement: String

        func run() async throws {
            let reply = try await federation.use(needing: feature) { try await $0.describeAsPartner(placement) }
            try Console.show(document: TrustFile(reply.declaration).text)
            Console.complain("fingerprint: \(reply.fingerprint)")
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Adds a partner to a placement, or replaces its authorities.",
            discussion: """
                Example:
                  claviger partner add eu bank bank.partner --operated-under EU
                  claviger partner add eu supplier bundle.pem --trust-domain supplier.example
                """)

        @OptionGroup var partner: Name

        @Argument(help: "The output of 'claviger partner describe', or a bundle in PEM or in SPIFFE's JSON format.")
        var file: String

        @Option(help: ArgumentHelp("The partner's trust domain, if its bundle names none.", valueName: "domain"))
        var trustDomain: String?

        @Option(
            help: ArgumentHelp(
                "A jurisdiction that has power over the partner's operators. Repeat it for several. The output of "
                    + "'partner describe' requires it.", valueName: "code"))
        var operatedUnder: [String] = []

        @Option(help: ArgumentHelp("Refuses a file that has another fingerprint.", valueName: "sha256:hex"))
        var fingerprint: String?

        func validate() throws {
            guard fingerprint != "" else { throw ValidationError("--fingerprint is empty") }
            if let fingerprint {
                let digits = fingerprint.lowercased().trimmingPrefix("sha256:")
                guard digits.count == 64, digits.allSatisfy(\.isHexDigit) else {
                    throw ValidationError("--fingerprint has the form sha256: and 64 of 0-9 and a-f: copy it again")
                }
            }
            guard trustDomain != "" else { throw ValidationError("--trust-domain is empty") }
            guard let trustDomain, trustDomain.contains("://") else { return }
            let host = trustDomain.lowercased().split(separator: "/").dropFirst().first ?? ""
            let isDomain = !host.isEmpty && host.allSatisfy { "abcdefghijklmnopqrstuvwxyz0123456789.-_".contains($0) }
            let example = isDomain ? String(host) : "supplier.example"
            throw ValidationError(
                "--trust-domain is a URI: specify the domain without spiffe:// and without a path, as in "
                    + "--trust-domain \(example)")
        }

        func run() async throws {
            var request = Claviger_V1_AddPartnerRequest()
            request.placement = partner.placement
            request.name = partner.name
            request.declaration = try declaration()
            request.operatedUnder = operatedUnder
            request.expectedFingerprint = fingerprint ?? ""
            let addition = try await partner.federation.use(needing: feature) {
                try await PartnerAddition(request, by: $0)
            }
            let row = addition.row
            let lines =
                ["\(partner.placement): \(row.name) \(addition.isChanged ? "is" : "was already") a partner"]
                + ["trust domain: \(row.trustDomain)", "fingerprint: \(row.fingerprint)"]
                + row.authorities.map { "authority: \($0.key), until \($0.expires ?? "-")" }
                + ["Policies can give use and describeKey to names such as spiffe://\(row.trustDomain)/workload/*."]
            try partner.federation.output.item(row, text: lines.joined(separator: "\n"))
            await addition.warn(asking: partner.federation)
        }

        private func declaration() throws -> Claviger_V1_PartnerDeclaration {
            let declaration = try Claviger_V1_PartnerDeclaration(file: file, trustDomain: trustDomain)
            guard !declaration.hasFederation || !operatedUnder.isEmpty else {
                throw ValidationError(
                    "\(file) describes a placement, so --operated-under must name the jurisdictions that have power "
                        + "over the partner's operators")
            }
            return declaration
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the partners of a placement.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "The placement.")
        var placement: String

        func run() async throws {
            let rows = try await federation.use(needing: feature) { try await PartnerRow.all(in: placement, by: $0) }
            try federation.output.list(rows, PartnerRow.columns)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Removes a partner immediately. Its calls are refused, also on connections that are open.")

        @OptionGroup var partner: Name

        func run() async throws {
            let warnings = try await partner.federation.withdraw(
                .partner, of: partner.placement, partner: partner.name, needing: feature
            ) { client in
                let requests = await OpenRequests(in: partner.placement, by: client)
                try await client.removePartner(partner.name, from: partner.placement)
                await requests.reportClosed(by: client)
                return await PartnerRemoval.warnings(about: partner.name, in: partner.placement, by: client)
            }
            try partner.federation.output.item(
                ["placement": partner.placement, "removed": partner.name],
                text: "\(partner.placement): \(partner.name) is no longer a partner")
            for warning in warnings { Console.complain("WARNING: \(warning)") }
        }
    }
}
