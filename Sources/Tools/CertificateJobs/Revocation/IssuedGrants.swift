import Administration
import ClientAPI
import KeyModel
import NIOCore
import ProgramSupport

/// The grants that a change of the list of revocations bears on, in all placements.
struct IssuedGrants {
    /// The most grants that a text names. JSON has all.
    private static let maximumNamed = 20

    /// Nil where only the fingerprint of a key is known.
    private let issuer: String?
    /// Those that have not ended, by key.
    private(set) var rows: [GrantRow] = []
    /// The placements whose grants were not listed, or not all of them.
    private(set) var unlisted: [String] = []
    private var warnings: [String] = []

    /// Never fails, because the revocation is in force by now: what cannot be listed becomes a warning.
    /// Without `only`, all placements are asked.
    init(by issuer: String?, only placement: String? = nil, client: FailoverClient) async {
        self.issuer = issuer
        let placements: [String]
        do {
            if let placement {
                placements = [placement]
            } else {
                placements = try await client.describeFederation().placements.map(\.name)
            }
        } catch {
            warnings = ["no grants were listed: \(error)"]
            return
        }
        // The name of a tenant goes only to the placement that the operator has named for it.
        let filter = placement == nil && issuer.map(PrincipalPattern.namesTenant) == true ? nil : issuer
        let answers = await withTaskGroup(of: Answer.self) { group in
            for name in placements { group.addTask { await Self.ask(name, issuer: filter, client: client) } }
            return await group.reduce(into: [Answer]()) { $0.append($1) }
        }
        for answer in answers.sorted(by: { $0.placement < $1.placement }) {
            let issued = answer.grants.filter { grant in issuer == nil || grant.issuer == issuer }
            rows += issued.filter { $0.cause != "ended" }.map(GrantRow.init)
            guard let problem = answer.problem else { continue }
            unlisted.append(answer.placement)
            warnings.append(
                "grants of placement \(answer.placement) \(problem); have somebody with listGrants run "
                    + "`claviger grant list \(answer.placement)\(issuer.map { " --issuer \($0)" } ?? "")`")
        }
    }

    private struct Answer: Sendable {
        let placement: String
        var grants: [Claviger_V1_Grant] = []
        var problem: String?
    }

    private static func ask(_ placement: String, issuer: String?, client: FailoverClient) async -> Answer {
        do {
            // A placement without a quorum must not hold up the answer to an urgent command.
            let list = try await client.listGrants(in: placement, issuer: issuer ?? "", timeout: .seconds(5))
            return Answer(
                placement: placement, grants: list.grants, problem: list.partial ? "were only partly listed" : nil)
        } catch {
            let cause = error.code == .permissionDenied ? "you lack the permission" : "\(error)"
            return Answer(placement: placement, problem: "were not listed (\(cause))")
        }
    }

    /// The lines to show after the change; none if there are no grants. `isByKey` says that a key was revoked.
    func lines(isByKey: Bool) -> [String] {
        guard !rows.isEmpty else { return [] }
        var lines = [
            issuer.map { "grants made by \($0):" }
                ?? "grants do not record which certificate key created them; the revoked key may have created any of "
                + "these:",
            Output.table(GrantRow.columns(withKey: true), of: Array(rows.prefix(Self.maximumNamed))),
        ]
        if rows.count > Self.maximumNamed {
            lines.append("and \(rows.count - Self.maximumNamed) more, which `claviger grant list PLACEMENT` shows")
        }
        if isByKey {
            lines.append(
                "Revoking a certificate's key stops no grant. Revoking its SPIFFE ID with --uri stops delegated grants."
            )
        }
        if rows.contains(where: { $0.status != "inactive" }) {
            lines.append("Use `claviger grant revoke KEY ID` to revoke a grant that still works.")
        }
        return lines
    }

    /// Says on standard error what could not be listed.
    func warn() {
        for warning in warnings { Console.complain("warning: \(warning)") }
    }
}
