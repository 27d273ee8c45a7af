import Administration
import ArgumentParser
import CertificateJobs
import ClientAPI
import Topology

/// The commands of `claviger ca` that call the nodes.
extension AuthorityCommand {
    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Makes all nodes refuse a certificate, including on open connections.",
            discussion: """
                Every node stores the revocation, and every caller may list it. With --placement, only that placement \
                stores it and refuses the name. Use that for the users and roles of a tenant.

                Example:
                  claviger ca revoke --uri spiffe://example.org/tenant/acme/user/ann --placement eu
                """)

        @OptionGroup var subject: RevocationOptions
        @Option(help: "The reason. It appears in the revocation list. Without --placement, every caller may read that.")
        var reason = ""

        func run() async throws { try await subject.setRevoked(true, reason: reason) }
    }

    struct Unrevoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unrevoke", abstract: "Removes an entry from the revocation list.")

        @OptionGroup var subject: RevocationOptions

        func run() async throws { try await subject.setRevoked(false) }
    }

    struct Revoked: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "revoked", abstract: "Prints the revocation list.")

        @OptionGroup var federation: FederationOptions

        @Option(help: ArgumentHelp("Prints the names that only this placement refuses.", valueName: "name"))
        var placement: RequiredName?

        private struct Row: Encodable {
            let subject: String
            let since: String
            let reason: String
        }

        func run() async throws {
            try federation.output.list(
                try await rows(),
                [Column("subject") { $0.subject }, Column("since") { $0.since }, Column("reason") { $0.reason }])
        }

        private func rows() async throws -> [Row] {
            guard let placement else {
                let entries = try await federation.use { try await $0.revocations().entries }
                return entries.map {
                    Row(subject: $0.subject, since: Timestamp.text($0.revoked) ?? "", reason: $0.reason)
                }
            }
            let entries = try await federation.use(needing: RevocationOptions.feature) {
                try await $0.revokedNames(in: placement.text)
            }
            return entries.map { Row(subject: $0.subject, since: Timestamp.text($0.revoked) ?? "", reason: $0.reason) }
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Shows each node's certificate and trusted authorities. Fails if a node does not answer.")

        @OptionGroup var federation: FederationOptions

        func run() async throws {
            let rows = try await federation.use { try await NodeCertificateRow.all(by: $0) }
            try federation.output.list(
                rows,
                [
                    Column("node") { $0.node }, Column("ends") { $0.ends ?? "-" },
                    Column("issuer") { $0.issuer ?? "-" },
                    Column("trusts") { $0.trusts.joined(separator: ",").unlessEmpty ?? "-" },
                    Column("key") { $0.key ?? $0.problem ?? "-" },
                ])
            if rows.contains(where: { $0.problem != nil }) { throw ExitCode.failure }
        }
    }
}

/// The certificates that a command is about.
struct RevocationOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Option(
        help: ArgumentHelp("Selects this certificate, and all other certificates with the same key.", valueName: "file")
    ) var cert: String?
    @Option(help: ArgumentHelp("Selects all certificates with this key.", valueName: "sha256:hex")) var key: String?
    @Option(
        help: "Selects all certificates with this SPIFFE ID, including future ones.", transform: { try SPIFFEID($0) })
    var uri: SPIFFEID?
    @Option(
        help: ArgumentHelp(
            "Changes the list of this placement, which no other node stores. It requires --uri.", valueName: "name"))
    var placement: RequiredName?

    fileprivate static let feature = "revocations in a placement"

    func validate() throws {
        guard [cert, key, uri?.uri].count(where: { $0 != nil }) == 1 else {
            throw ValidationError("specify one of --cert, --key and --uri")
        }
        guard placement == nil || uri != nil else {
            throw ValidationError(
                "--placement requires --uri. The fingerprint of a key names nobody, so revoke it without --placement")
        }
    }

    /// Changes the list, and prints what it says now and what that means for the subject's grants.
    func setRevoked(_ isRevoked: Bool, reason: String = "") async throws {
        if let uri, let placement {
            let change = PlacementRevocation(isRevoked, name: uri, in: placement.text, reason: reason)
            return try await federation.use(needing: Self.feature) { client in
                let outcome = try await change.run(by: client)
                try federation.output.item(outcome.row, text: outcome.text)
                await change.warn(after: outcome, by: client, asking: federation)
            }
        }
        let change = try FederationRevocation(isRevoked, certificatePath: cert, key: key, name: uri, reason: reason)
        try await federation.use { client in
            let outcome = try await change.run(by: client)
            try federation.output.item(outcome.row, text: outcome.text)
            await change.warn(after: outcome, by: client, asking: federation)
        }
    }
}
