import Administration
import ArgumentParser
import ClientAPI
import Verification

/// `claviger placement`
struct PlacementCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "placement",
        abstract: "Shows where keys may be stored, verifies where they are, and replaces epoch keys.",
        subcommands: [
            List.self, Show.self, Verify.self, PlacementRecoverCommand.self, AdoptCommand.self,
            PlacementOpenCommand.self,
        ]
            + TurnoverCommands.all)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "list", abstract: "Lists the placements.")

        @OptionGroup var federation: FederationOptions

        func run() async throws {
            let survey = try await federation.survey()
            try federation.output.list(
                survey.federation.placements.map { PlacementRow($0, survey) }, PlacementRow.columns)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "show", abstract: "Shows one placement.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The name of the placement.", valueName: "name"))
        var name: String

        func run() async throws {
            let survey = try await federation.survey()
            guard let placement = survey.placement(named: name) else {
                let known = survey.federation.placements.map(\.name).joined(separator: ", ")
                throw CommandFailure(
                    "there is no placement '\(name)'; the placements are: \(known.isEmpty ? "none" : known)")
            }
            let row = PlacementRow(placement, survey)
            try federation.output.item(row, text: row.details)
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Asks every node what it holds. Fails if key material is outside its placement, if a wiped "
                + "epoch key is back, or if a node does not answer.")

        @OptionGroup var federation: FederationOptions

        @Flag(help: "Lists nodes that do not answer, but does not fail because of them.")
        var allowUnreachable = false

        private struct Result: Encodable {
            let verdict: PlacementVerdict
            let isClean: Bool
            let formerHolders: [FormerHolder]
        }

        func run() async throws {
            let found = try await PlacementVerification(allowingGaps: allowUnreachable) {
                try await federation.survey()
            }
            try federation.output.item(
                Result(
                    verdict: found.verdict, isClean: found.isClean, formerHolders: FormerHolder.all(in: found.survey)),
                text: found.verdict.text(found.survey))
            guard found.isClean else { throw ExitCode(1) }
        }
    }
}

/// A placement as commands show it.
struct PlacementRow: Encodable {
    let name: String
    let jurisdictions: [String]
    let replicas: UInt32
    /// Nil if the answering node is older than 0.3.
    @Nullable var survive: String?
    /// The voters, and the non-voters that can serve.
    let holders: [String]
    let nonVoters: [String]
    @Nullable var leader: String?
    @Nullable var preferredRegion: String?
    let group: UInt64
    let maximumStalenessMilliseconds: UInt64
    /// Absent unless the placement is in two regions.
    let twoRegions: TwoRegionsRow?

    init(_ placement: Claviger_V1_Placement, _ survey: FederationSurvey) {
        name = placement.name
        jurisdictions = placement.jurisdictions
        replicas = placement.replicas
        survive = placement.survive.unlessEmpty
        holders = placement.holders
        nonVoters = placement.nonVoters
        leader = survey.leader(of: placement).unlessEmpty
        preferredRegion = placement.preferredRegion.unlessEmpty
        group = placement.group
        maximumStalenessMilliseconds = placement.maximumStalenessMilliseconds
        let directory = survey.federation.groups.first { $0.placement.isEmpty }
        twoRegions = TwoRegionsRow(placement, directoryAge: directory?.freshnessMilliseconds ?? .max)
    }

    static let columns: [Column<PlacementRow>] = [
        Column("placement") { $0.name }, Column("jurisdictions") { $0.jurisdictions.joined(separator: ",") },
        Column("replicas") { "\($0.replicas)" }, Column("holders") { $0.labelledHolders.joined(separator: ",") },
        Column("leader") { $0.leader ?? "-" }, Column("group") { "\($0.group)" },
        Column("staleness") { "\($0.maximumStalenessMilliseconds) ms" }, Column("survives") { $0.survival },
    ]

    /// The text for one placement.
    var details: String {
        """
        placement      \(name)
        jurisdictions  \(jurisdictions.joined(separator: ", "))
        replicas       \(replicas)
        holders        \(labelledHolders.joined(separator: ", "))
        leader         \(leader ?? "-")
        preferred      \(preferredRegion ?? "-")
        group          \(group)
        max staleness  \(maximumStalenessMilliseconds) ms
        survives       \(survival)
        """ + (twoRegions?.details ?? "")
    }

    private var voters: [String] { holders.filter { !nonVoters.contains($0) } }

    private var labelledHolders: [String] {
        voters + nonVoters.map { "\($0) (\(role(ofNonVoter: $0)))" }
    }

    /// A non-voter leads after it has recovered the placement, and before it has handed a former vote on.
    private func role(ofNonVoter node: String) -> String {
        if node == leader { return "non-voter that votes for now" }
        return holders.contains(node) ? "non-voter" : "non-voter without keys"
    }

    /// A placement that lacks voters, as after a recovery, does not meet its goal.
    private var survival: String {
        guard let survive else { return "-" }
        if let twoRegions, !twoRegions.eitherMayGoOn, voters.count >= replicas {
            return "not now: \(twoRegions.state) (goal: \(survive))"
        }
        return voters.count < replicas
            ? "not now: \(voters.count) of \(replicas) holders (goal: \(survive))" : survive
    }
}

/// What the directory has on record for a placement in two regions.
struct TwoRegionsRow: Encodable {
    let regions: [String]
    let eitherMayGoOn: Bool
    @Nullable var aloneIn: String?
    @Nullable var since: String?
    let newKeysWhileAlone: Bool
    /// The mode in words.
    let state: String

    /// `directoryAge` is the time since a quorum has confirmed the record, in milliseconds.
    init?(_ placement: Claviger_V1_Placement, directoryAge: UInt64) {
        guard let witness = placement.witness else { return nil }
        let described = placement.twoRegions
        let isConfirmed = .milliseconds(directoryAge) <= QuorumStanding.usualPatience
        regions = described.regions
        eitherMayGoOn = described.eitherMayGoOn && isConfirmed
        aloneIn = described.aloneIn.unlessEmpty
        since = Timestamp.text(described.since)
        newKeysWhileAlone = described.newKeysWhileAlone
        state = isConfirmed ? witness.text : "the directory has no majority; its last record was '\(witness.text)'"
    }

    /// Further lines for one placement.
    var details: String {
        """

        two regions    \(regions.joined(separator: ", ")): \(state)
        while alone    \(newKeysWhileAlone ? "new keys and secrets are made" : "new keys and secrets are refused")
        """
    }
}

/// A node that held a placement, and what became of its replica.
private struct FormerHolder: Encodable {
    enum State: String, Encodable { case wiping, wiped, abandoned }

    let placement: String
    let node: String
    let state: State

    static func all(in survey: FederationSurvey) -> [FormerHolder] {
        survey.federation.placements.flatMap { placement in
            [(State.wiping, placement.wiping), (.wiped, placement.wiped), (.abandoned, placement.abandoned)]
                .flatMap { state, nodes in nodes.map { FormerHolder(placement: placement.name, node: $0, state: state) }
                }
        }
    }

    /// A node confirms the wipe of its present disk only.
    func text(in survey: FederationSurvey) -> String {
        switch state {
        case .wiped where survey.federation.nodes.contains { $0.name == node && $0.incarnation > 1 }:
            "\(placement): \(node) has left, and confirmed its wipe; for its earlier disks, see `claviger placement "
                + "epochs \(placement)`"
        case .wiping: "\(placement): \(node) has left, and has not confirmed its wipe yet"
        case .wiped: "\(placement): \(node) has left, and confirmed its wipe"
        case .abandoned: "\(placement): \(node) was abandoned without a wipe: its disk may still hold keys"
        }
    }
}

extension PlacementVerdict {
    private static let columns: [Column<Row>] = [
        Column("placement") { $0.placement }, Column("node") { $0.node }, Column("region") { $0.region },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",") },
        Column("groups") { $0.groups.map { "\($0)" }.joined(separator: ",") },
        Column("epoch keys") { $0.epochs.map { "\($0)" }.joined(separator: ",") },
        Column("standing") { $0.standing.rawValue },
    ]

    /// For a person: who holds what, what is wrong, and who has nothing of each placement.
    fileprivate func text(_ survey: FederationSurvey) -> String {
        let nodes = survey.federation.nodes
        var lines = [Output.table(Self.columns, of: rows), ""]
        lines += violations.map { "VIOLATION  \($0)" }
        lines += gaps.map { "GAP        \($0)" }
        for placement in survey.federation.placements {
            let holding = Set(rows.filter { $0.placement == placement.name }.map(\.node))
            let others = nodes.map(\.name).filter { !holding.contains($0) && survey.answer(of: $0) != nil }
            let place = placement.jurisdictions.joined(separator: ", ")
            lines.append(
                "\(placement.name) [\(place)]: nothing at \(others.isEmpty ? "-" : others.joined(separator: ", "))")
        }
        lines += FormerHolder.all(in: survey).map { $0.text(in: survey) }
        let clean = gaps.count < nodes.count ? "all key material found is inside its placement" : "nothing was verified"
        let finding = violations.isEmpty ? clean : violations.count.counted("violation")
        lines.append("\(nodes.count - gaps.count) of \(nodes.count.counted("node")) answered; \(finding)")
        return lines.joined(separator: "\n")
    }
}
