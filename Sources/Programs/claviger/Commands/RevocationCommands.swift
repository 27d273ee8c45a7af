import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import Identity
import NIOCore
import ProgramSupport
import Topology

/// The commands of `claviger ca` that call the nodes.
extension AuthorityCommand {
    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Makes all nodes refuse a certificate, including on open connections.")

        @OptionGroup var subject: RevocationOptions
        @Option(help: "The reason. It appears in the revocation list, which every caller may read.") var reason = ""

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

        private struct Row: Encodable {
            let subject: String
            let since: String
            let reason: String
        }

        func run() async throws {
            let entries = try await federation.use { try await $0.revocations().entries }
            try federation.output.list(
                entries.map { Row(subject: $0.subject, since: Timestamp.text($0.revoked) ?? "", reason: $0.reason) },
                [Column("subject") { $0.subject }, Column("since") { $0.since }, Column("reason") { $0.reason }])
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

    private struct Result: Encodable {
        let subject: String
        let revoked: Bool
        let changed: Bool
        /// The grants that the subject made or may have made, and the placements where not all could be listed.
        let grants: [GrantRow]
        let placementsNotListed: [String]
    }

    func validate() throws {
        guard [cert, key, uri?.uri].count(where: { $0 != nil }) == 1 else {
            throw ValidationError("specify one of --cert, --key and --uri")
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
        let certificates = try cert.map { try CertificateFile.summaries(inPEMOrDER: $0) } ?? []
        let certificate = certificates.first
        Self.warnOfFurtherKeys(in: certificates)
        let subject = certificate?.key ?? key?.lowercased() ?? uri?.uri ?? ""
        let issuer = (uri ?? certificate?.identity)?.uri
        let words = isRevoked ? ("is revoked", "was already revoked") : ("is no longer revoked", "was not on the list")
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
            let lines = ["\(subject) \(isChanged ? words.0 : words.1)"] + (grants?.lines(isByKey: uri == nil) ?? [])
            try federation.output.item(result, text: lines.joined(separator: "\n"))
            grants?.warn()
            if isRevoked { await federation.warnOfOtherTrustDomains(in: subject) }
            if isRevoked, key != nil { await federation.warnIfFingerprintOfPartner(subject) }
        }
    }
}
