import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import Identity
import KeyModel
import NIOCore
import ProgramSupport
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

        private struct Row: Encodable {
            let node: String
            @Nullable var key: String? = nil
            @Nullable var ends: String? = nil
            @Nullable var issuer: String? = nil
            var trusts: [String] = []
            @Nullable var problem: String? = nil
        }

        func run() async throws {
            let rows = try await federation.use { client in
                let described = try await client.describeFederation()
                let names = client.asksOthers ? described.nodes.map(\.name) : [described.answeredBy]
                return await withTaskGroup(of: Row.self) { group in
                    for name in names { group.addTask { await Self.row(of: name, client) } }
                    return await group.reduce(into: [Row]()) { $0.append($1) }
                }
            }
            try federation.output.list(
                rows.sorted { $0.node < $1.node },
                [
                    Column("node") { $0.node }, Column("ends") { $0.ends ?? "-" },
                    Column("issuer") { $0.issuer ?? "-" },
                    Column("trusts") { $0.trusts.joined(separator: ",").unlessEmpty ?? "-" },
                    Column("key") { $0.key ?? $0.problem ?? "-" },
                ])
            if rows.contains(where: { $0.problem != nil }) { throw ExitCode.failure }
        }

        private static func row(of node: String, _ client: FailoverClient) async -> Row {
            do {
                let status = try await client.certificateStatus(node: node, timeout: .seconds(3))
                let leaf = try CertificateFile.all(status.certificate, path: node)[0]
                let bundle = try TrustBundle(pem: status.authorities, path: node)
                let summary = CertificateSummary(leaf)
                return Row(
                    node: node, key: summary.key, ends: summary.notAfter.timestampText,
                    issuer: bundle.issuer(of: leaf)?.description, trusts: bundle.anchors.map(\.description).sorted())
            } catch let error as ClientError where error.code == .unsupported {
                return Row(node: node, problem: "the node's release is too old to report this")
            } catch {
                return Row(node: node, problem: "\(error)")
            }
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

    private struct Result: Encodable {
        let subject: String
        let revoked: Bool
        let changed: Bool
        /// The grants that the subject made or may have made, and the placements where not all could be listed.
        let grants: [GrantRow]
        let placementsNotListed: [String]
        /// Nil for the list of the federation.
        var placement: String?
    }

    func validate() throws {
        guard [cert, key, uri?.uri].count(where: { $0 != nil }) == 1 else {
            throw ValidationError("specify one of --cert, --key and --uri")
        }
        guard placement == nil || uri != nil else {
            throw ValidationError(
                "--placement requires --uri. The fingerprint of a key names nobody, so revoke it without --placement")
        }
    }

    /// A caller's certificate is followed by its chain. After an authority come others, which may be meant as well.
    private static func warnOfFurtherKeys(in certificates: [CertificateSummary]) {
        guard let first = certificates.first, first.isAuthority else { return }
        let others = Set(certificates.map(\.key)).subtracting([first.key]).sorted()
        guard !others.isEmpty else { return }
        Console.complain(
            "WARNING: --cert selects only the file's first certificate. Repeat the command with --key for each of "
                + "the others: \(others.joined(separator: ", "))")
    }

    /// Changes the list, and prints what it says now and what that means for the subject's grants.
    func setRevoked(_ isRevoked: Bool, reason: String = "") async throws {
        if let uri, let placement { return try await setRevoked(isRevoked, uri, in: placement.text, reason: reason) }
        let certificates = try cert.map { try CertificateFile.summaries(inPEMOrDER: $0) } ?? []
        let certificate = certificates.first
        Self.warnOfFurtherKeys(in: certificates)
        let subject = certificate?.key ?? key?.lowercased() ?? uri?.uri ?? ""
        let issuer = (uri ?? certificate?.identity)?.uri
        if let uri { FederationOptions.warnUnlessCaller(uri.uri) }
        try await federation.use { client in
            let isChanged: Bool
            do throws(ClientError) {
                isChanged = try await client.setRevoked(isRevoked, subject: subject, reason: reason)
            } catch {
                guard error.code == .unsupported else { throw error }
                throw CommandFailure(
                    "a node runs an older release: upgrade all nodes, then run 'claviger federation upgrade'")
            }
            // Taking a key off the list changes nothing about grants.
            let concernsGrants = isRevoked || uri != nil
            let grants = concernsGrants ? await IssuedGrants(by: issuer, client: client) : nil
            let result = Result(
                subject: subject, revoked: isRevoked, changed: isChanged, grants: grants?.rows ?? [],
                placementsNotListed: grants?.unlisted ?? [])
            let lines =
                ["\(subject) \(Self.outcome(isRevoked, isChanged))"] + (grants?.lines(isByKey: uri == nil) ?? [])
            try federation.output.item(result, text: lines.joined(separator: "\n"))
            grants?.warn()
            Self.warnOfTenant(in: subject, isRevoked: isRevoked)
            if !PrincipalPattern.namesTenant(subject) { Self.warnOfTenant(inReason: reason, of: issuer) }
            guard isRevoked else { return }
            let identity = uri ?? certificate?.identity
            let caller: Concerned = identity.map { .named($0.uri) } ?? .unnamed
            let remainders = await client.remaindersInFederation(
                ending: identity?.nodeName == nil ? caller : nil,
                mayHitNode: identity.map { $0.nodeName != nil } ?? true)
            Self.warn(of: remainders)
            await federation.warnOfCopies(afterRevoking: subject, named: identity, by: client)
            await federation.warnOfOtherTrustDomains(in: subject)
            if key != nil { await federation.warnIfFingerprintOfPartner(subject) }
        }
    }

    /// As above for the list of one placement. No call takes the name to a node outside it.
    private func setRevoked(_ isRevoked: Bool, _ name: SPIFFEID, in placement: String, reason: String) async throws {
        let subject = name.uri
        FederationOptions.warnUnlessCaller(subject)
        try await federation.use(needing: Self.feature) { client in
            let reply = try await client.setRevoked(isRevoked, name: subject, reason: reason, in: placement)
            let isChanged = reply.changed
            for warning in reply.warnings { Console.complain("warning: \(warning)") }
            let grants = await IssuedGrants(by: subject, only: placement, client: client)
            let result = Result(
                subject: subject, revoked: isRevoked, changed: isChanged, grants: grants.rows,
                placementsNotListed: grants.unlisted, placement: placement)
            let title = "\(subject) \(Self.outcome(isRevoked, isChanged)) in placement \(placement)"
            try federation.output.item(result, text: ([title] + grants.lines(isByKey: false)).joined(separator: "\n"))
            grants.warn()
            guard isRevoked else { return await Self.warnIfRevokedEverywhere(subject, by: client) }
            Self.warn(of: await client.remainders(after: .caller, of: placement, about: .named(subject)))
            await federation.warnOfCopies(afterRevoking: subject, named: name, in: [placement], by: client)
            await federation.warnOfOtherTrustDomains(in: subject, placements: [placement])
        }
    }

    /// The output has already listed the caller's grants one by one.
    private static func warn(of remainders: [RemainderRow]) { remainders.filter { !$0.isOfIssuedGrants }.warn() }

    private static func outcome(_ isRevoked: Bool, _ isChanged: Bool) -> String {
        switch (isRevoked, isChanged) {
        case (true, true): "is revoked"
        case (true, false): "was already revoked"
        case (false, true): "is no longer revoked"
        case (false, false): "was not on the list"
        }
    }

    private static func warnOfTenant(in subject: String, isRevoked: Bool) {
        guard PrincipalPattern.namesTenant(subject) else { return }
        let fact =
            isRevoked
            ? "every node now stores it, in every jurisdiction, and every caller may list it"
            : "the directory's log and audit records now have it, and a revocation in a placement still holds"
        Console.complain("warning: this name has a tenant, and \(fact): use --placement for such names")
    }

    /// A revocation by key names nobody, unless its reason does.
    private static func warnOfTenant(inReason reason: String, of name: String?) {
        let words = reason.split(separator: " ").map(String.init)
        guard !reason.isEmpty, (words + [name ?? ""]).contains(where: PrincipalPattern.namesTenant) else { return }
        Console.complain(
            "warning: every node stores the reason, in every jurisdiction, and every caller may list it: keep the "
                + "names of tenants and their people out of reasons")
    }

    /// The list of the federation is fetched whole, so that the question does not carry the name.
    private static func warnIfRevokedEverywhere(_ subject: String, by client: FailoverClient) async {
        let entries = try? await client.revocations(timeout: .seconds(3)).entries
        guard entries?.contains(where: { $0.subject == subject }) == true else { return }
        Console.complain("warning: all nodes still refuse this name: repeat the command without --placement")
    }
}
