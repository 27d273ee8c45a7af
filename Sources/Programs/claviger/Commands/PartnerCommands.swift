import Administration
import ArgumentParser
import ClientAPI
import Files
import FoundationEssentials
import Identity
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
            let (reply, former, revoked) = try await partner.federation.use(needing: feature) { client in
                let former = try? await client.partners(in: partner.placement).first { $0.name == partner.name }
                let reply = try await client.addPartner(request)
                let revoked = try? await client.revocations().entries.map(\.subject)
                let kept = reply.partner.authorities.map(\.keyFingerprint)
                if former?.authorities.contains(where: { !kept.contains($0.keyFingerprint) }) == true {
                    await client.remainders(after: .partner, of: partner.placement, partner: partner.name).warn()
                }
                return (reply, former, revoked)
            }
            let warnings = Self.warnings(about: request.declaration, replacing: former, revoked: revoked ?? [])
            let row = PartnerRow(reply.partner, revoked: revoked)
            let lines =
                ["\(partner.placement): \(row.name) \(reply.changed ? "is" : "was already") a partner"]
                + ["trust domain: \(row.trustDomain)", "fingerprint: \(row.fingerprint)"]
                + row.authorities.map { "authority: \($0.key), until \($0.expires ?? "-")" }
                + ["Policies can give use and describeKey to names such as spiffe://\(row.trustDomain)/workload/*."]
            try partner.federation.output.item(row, text: lines.joined(separator: "\n"))
            for warning in warnings { Console.complain("WARNING: \(warning)") }
            if revoked == nil {
                Invocation.notify("the revocation list could not be read, so an authority may be revoked")
            }
            if former == nil, reply.changed { await warnOfEarlierPublications() }
        }

        /// Publications outlast the removal of their partner.
        private func warnOfEarlierPublications() async {
            let all = await PartialNotice.lookUp("publications", of: partner.placement) {
                try await partner.federation.use { try await $0.publications(in: partner.placement) }
            }
            let resumed = all.count { $0.partner == partner.name && $0.state == "active" }
            guard resumed > 0 else { return }
            Console.complain(
                "WARNING: earlier publications let \(partner.name) pull \(resumed.counted("key")) again: see "
                    + "`claviger publication list \(partner.placement)`")
        }

        /// Names the authorities whose callers are refused. They are no error, because a file can have others that
        /// work, and a subscriber needs the owner's authorities only to recognize its nodes.
        private static func warnings(
            about declaration: Claviger_V1_PartnerDeclaration, replacing former: Claviger_V1_Partner?, revoked: [String]
        ) -> [String] {
            guard let bundle = try? TrustBundle(der: declaration.authorities.map(Array.init)) else { return [] }
            let unusable = bundle.anchors.compactMap { anchor in
                let obstacle = revoked.contains(anchor.key) ? "it is revoked" : anchor.obstacleToClients
                return obstacle.map { "the authority \(anchor.key) admits no caller: \($0); ask for another one" }
            }
            let now = Int64(Date().timeIntervalSince1970) * 1000
            let dropped = former?.authorities.filter { $0.expires > now && !bundle.contains(key: $0.keyFingerprint) }
            return unusable
                + (dropped ?? []).map {
                    "the authority \($0.keyFingerprint) no longer counts: if callers still need it, add a file that "
                        + "has it too"
                }
        }

        private func declaration() throws -> Claviger_V1_PartnerDeclaration {
            let content = try TrustFile(path: file)
            try content.checkTrustDomain(path: file)
            var declaration = content.declaration
            let named = declaration.trustDomain.unlessEmpty
            if let named, let trustDomain, named != trustDomain {
                throw LocatedError(file, "the file is for the trust domain \(named), not for \(trustDomain)")
            }
            guard let domain = named ?? trustDomain else {
                throw LocatedError(file, "the authorities do not name one trust domain: specify --trust-domain")
            }
            guard !declaration.hasFederation || !operatedUnder.isEmpty else {
                throw ValidationError(
                    "\(file) describes a placement, so --operated-under must name the jurisdictions that have power "
                        + "over the partner's operators")
            }
            declaration.trustDomain = domain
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
                return await self.warnings(by: client)
            }
            try partner.federation.output.item(
                ["placement": partner.placement, "removed": partner.name],
                text: "\(partner.placement): \(partner.name) is no longer a partner")
            for warning in warnings { Console.complain("WARNING: \(warning)") }
        }

        /// What the removal leaves unfinished, as far as the caller may list it. A removal never waits for that.
        private func warnings(by client: FailoverClient) async -> [String] {
            let name = partner.name
            let placement = partner.placement
            let publications = await PartialNotice.lookUp("publications", of: placement) {
                try await client.publications(in: placement)
            }
            let subscriptions = await PartialNotice.lookUp("subscriptions", of: placement) {
                try await client.subscriptions(in: placement)
            }
            let unwiped = publications.count {
                $0.partner == name && $0.delivered.count > $0.declaredWipes.count + $0.attestedWipes.count
            }
            let copies = subscriptions.count { $0.partner == name && !$0.versions.isEmpty }
            var warnings: [String] = []
            if unwiped > 0 {
                warnings.append(
                    "\(name) may still have \(unwiped.counted("key")), and now learns of no disabling or revocation "
                        + "before its lease ends: see `claviger publication list \(placement)`")
            }
            let suspended = publications.count { $0.partner == name && $0.state == "partner removed" }
            if suspended > 0 {
                warnings.append(
                    "if you add \(name) again, it can pull \(suspended.counted("key")) without a new approval: end "
                        + "each publication with `claviger publication revoke`")
            }
            if copies > 0 {
                warnings.append(
                    "the copies of \(copies.counted("key")) from \(name) stop with their lease, and are wiped seven "
                        + "days later, unless you add it again: see `claviger subscription list \(placement)`")
            }
            return warnings
        }
    }
}
