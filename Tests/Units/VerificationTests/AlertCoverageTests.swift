import Files
import Sovereignty
import TestSupport
import Testing
import Verification

/// A state in which an alert fires, just beyond its threshold.
private struct AlertState: Sendable {
    let alert: String
    /// The part of the rule that the state was made for, so that a new threshold needs a new state.
    let condition: String
    let check: Diagnosis.Check
    let make: @Sendable (inout SampleFederation) -> Void

    init(
        _ alert: String, _ condition: String, _ check: Diagnosis.Check,
        inFederation make: @escaping @Sendable (inout SampleFederation) -> Void
    ) {
        self.alert = "Claviger\(alert)"
        self.condition = condition
        self.check = check
        self.make = make
    }

    /// Of the last node, which does not speak for the placement.
    static func atNode(
        _ alert: String, _ condition: String, _ check: Diagnosis.Check,
        _ change: @escaping @Sendable (inout NodeFacts) -> Void
    ) -> AlertState {
        AlertState(alert, condition, check) { change(&$0.nodes[2].facts) }
    }

    static func ofEpochs(_ alert: String, _ condition: String, _ change: @escaping @Sendable (inout EpochFacts) -> Void)
        -> AlertState
    {
        atNode(alert, condition, .epoch) { facts in
            var epochs = EpochFacts()
            change(&epochs)
            facts.placements[0].epochs = epochs
        }
    }

    static let all = ofGroups + ofHosts + ofPlacements

    private static let ofGroups: [AlertState] = [
        AlertState("NodeDown", "== 0", .node) { $0.nodes[2].silence = "refused" },
        AlertState("NodeSealed", "== 1", .node) { $0.nodes[2].silence = "refused" },
        AlertState("NoNodes", "== 1)", .node) { $0 = SampleFederation(down: ["n0", "n1", "n2"]) },
        AlertState("NoLeader", "== 0", .quorum) { federation in
            for node in 0..<3 { federation.changeReplicas(of: node) { $0.leader = "" } }
        },
        AlertState("RivalLeaders", "!= min", .history) { $0.changeReplicas(of: 2) { $0.leader = "n2" } },
        AlertState("RegionAlone", "== 1", .regions) { $0.groups[1].witness = WitnessFacts(.alone("a")) },
        AlertState("NoFailover", "== 0", .regions) { $0.groups[1].witness = WitnessFacts(.noFailover) },
        AlertState("PlacementNotServing", "> 0", .serving) { federation in
            for node in 0..<3 { federation.nodes[node].facts.placements[0].service = .excluded }
        },
        // The first replica is the directory's, which has no staleness.
        atNode("ReplicaStale", "> 30", .node) { $0.replicas[0].age = 30_001 },
        atNode("ReplicaStopped", "== 1", .node) { $0.replicas[1].stopped = "halted" },
        atNode("HealthFailure", "== 3", .membership) { $0.standing = .turnedAway },
        atNode("HealthWarning", "== 2", .membership) { $0.standing = .unregistered },
    ]

    private static let ofHosts: [AlertState] = [
        atNode("AuditRefusing", "> 0", .audit) { $0.audit = .failing },
        atNode("AuditDiskFilling", "< 2 * 2^30", .disk) { $0.host?.audit = .init(free: (2 << 30) - 1, total: 4 << 30) },
        atNode("AuditUnanchored", "> 300", .audit) { $0.auditHeads = .init(wait: 300_001, fault: nil) },
        atNode("AuditRPOExceeded", "> 1", .export) { facts in
            var export = ExportFacts(placement: "eu", exporters: [.init(position: 7, silence: 0)])
            export.followerLag = 1001
            facts.exports = [export]
        },
        atNode("StoreDiskLow", "< 2 * 2^30", .disk) { $0.host?.store = .init(free: (2 << 30) - 1, total: 4 << 30) },
        // The level lasts until a quarter more is free than where it began.
        atNode("StoreDiskFull", "> 0", .disk) { $0.host?.store = .init(free: 50 << 30, total: 8000 << 30) },
        atNode("RenewalFailing", "> 0", .certificate) { $0.renewalFailures = 1 },
        atNode("CertificateEnding", "< 7", .certificate) { $0.certificateEnds = 7 * SampleFederation.day - 1 },
        atNode("AuthorityEnding", "< 90", .certificate) { $0.authorityDaysLeft = 89 },
        atNode("DescriptorsShort", "> 0.8", .limits) { facts in
            facts.host?.descriptorLimit = 1 << 20
            facts.host?.openDescriptors = 52_429
            facts.usableDescriptors = 65_536
        },
        atNode("MemoryHigh", "> 0.75 *", .limits) { $0.memory = .init(resident: (3 << 30) + 1, limit: 4 << 30) },
        atNode("SealFailing", "== 0", .seal) { $0.seals = [.init("a", proof: .failed), .init("b", proof: .passed)] },
        atNode("SealNotRewrapped", "== 0", .seal) { facts in
            var seal = NodeFacts.Seal("kms", proof: .passed)
            seal.isRewrapFailing = true
            facts.seals = [seal]
        },
    ]

    private static let ofPlacements: [AlertState] = [
        atNode("SourceUnmerged", "== 3", .remnant) { $0.placements[0].backups?.sources = ["20310501T120000000Z"] },
        ofEpochs("EpochOverdue", "+ 3600") { epochs in
            epochs.period = SampleFederation.day
            epochs.age = SampleFederation.day + SampleFederation.hour + 1
        },
        ofEpochs("OldEpochNotWiped", "> 0 for: 45m") { epochs in
            epochs.oldEpochs = 1
            epochs.oldEpochsWait = 45 * SampleFederation.minute
        },
        ofEpochs("FormerHolderNotWiped", "> 0") { $0.unwipedDisks = 1 },
        atNode("DepartsFromDeclaration", "> 0", .compliance) {
            $0.placements[0].departures = [.init(check: "tooFewHolders", meaning: "too few", count: 1)]
        },
        atNode("PrincipalFlagged", "> 0", .anomaly) { $0.placements[0].flaggedPrincipals = 1 },
        AlertState("UnsharedWrites", "> 0", .backup) { federation in
            for node in 0..<3 { federation.nodes[node].facts.placements[0].unsharedWrites = 1 }
        },
        AlertState("LeaseRunningOut", "< 0.5", .partner) { federation in
            var partner = PartnerFacts("bank")
            partner.heldLeases = [.init(end: SampleFederation.hour - 1, length: 2 * SampleFederation.hour)]
            for node in 0..<3 { federation.nodes[node].facts.placements[0].partners = [partner] }
        },
        AlertState("LeasesOverdue", "> 0", .lease) { federation in
            for node in 0..<3 { federation.nodes[node].facts.placements[0].overdueLeases = 1 }
        },
    ]
}

@Suite("The doctor knows what the alerts know")
struct AlertCoverageTests {
    private func lines(of path: String) throws -> [Substring] {
        try TextFile.read("\(SourceTree.root)/\(path)", limit: 1 << 20).split(separator: "\n")
    }

    /// The text of each rule up to its labels, in one line, by the name of its alert.
    private func rules(in file: String) throws -> [String: String] {
        let words = try lines(of: "monitoring/\(file)").flatMap { $0.split(separator: " ") }
        let rules = words.split(separator: "alert:").dropFirst().map { rule in
            (String(rule.first ?? ""), rule.dropFirst().prefix { $0 != "labels:" }.joined(separator: " "))
        }
        return Dictionary(uniqueKeysWithValues: rules)
    }

    /// The rows of a page's tables that name the alert.
    private func rows(naming alert: String, in page: String) throws -> [Substring] {
        try lines(of: "docs/reference/\(page)").filter { $0.hasPrefix("| ") && $0.contains("`\(alert)`") }
    }

    @Test func `each alert about nodes has a state, or compares times and is a known limit`() throws {
        let all = try rules(in: "alerts.yaml")
        let covered = Set(AlertState.all.map(\.alert))
        #expect(covered.subtracting(all.keys) == [])
        for (alert, rule) in all where !covered.contains(alert) {
            let comparesTimes = ["rate(", "increase(", "delta(", "changes("].contains { rule.contains($0) }
            let limits = try rows(naming: alert, in: "known-limits.md")
            #expect(comparesTimes, "\(alert) is about a state: give the doctor a check, and this file the state")
            #expect(!limits.isEmpty, "known-limits.md must say why the doctor misses \(alert)")
        }
    }

    @Test(arguments: ["database.yaml", "jobs.yaml", "plugin.yaml"])
    func `the other files of rules are about other programs`(file: String) throws {
        for (alert, rule) in try rules(in: file) {
            #expect(!rule.contains("job=\"claviger\""), "\(alert) is about nodes, and belongs into alerts.yaml")
        }
        let isListed = try lines(of: "docs/reference/known-limits.md").contains { $0.contains("monitoring/\(file)") }
        #expect(isListed)
    }

    @Test func `the doctor warns in each state, says what to do, and the reference names its check`() throws {
        let all = try rules(in: "alerts.yaml")
        let healthy = SampleFederation(withDirectory: true)
        #expect(healthy.complaints() == [])
        for state in AlertState.all {
            var federation = healthy
            state.make(&federation)
            let found = federation.findings().filter { $0.check == state.check && $0.severity >= .warning }
            let isAdvised = found.contains { $0.advice?.isEmpty == false }
            let check = state.alert.hasPrefix("ClavigerHealth") ? "Any" : "`\(state.check.rawValue)`"
            let isListed = try rows(naming: state.alert, in: "health.md").contains { $0.hasPrefix("| \(check) |") }
            let hasCondition = "\(all[state.alert] ?? "") ".contains(state.condition + " ")
            #expect(isAdvised, "the doctor passes while \(state.alert) fires")
            #expect(isListed, "health.md must list \(state.alert) under \(check)")
            #expect(hasCondition, "the rule of \(state.alert) has changed: change its check and its state too")
        }
    }

    @Test func `just within the thresholds, the findings are those of an earlier release`() {
        var federation = SampleFederation()
        let before = federation.findings()
        var epochs = EpochFacts()
        epochs.period = SampleFederation.day
        epochs.age = SampleFederation.day + SampleFederation.hour
        epochs.oldEpochs = 1
        epochs.oldEpochsWait = SampleFederation.minute
        federation.nodes[0].facts.placements[0].epochs = epochs
        federation.nodes[0].facts.replicas[0].age = 30_000
        federation.nodes[0].facts.auditHeads = .init(wait: 300_000, fault: nil)
        federation.nodes[0].facts.authorityDaysLeft = 90
        federation.nodes[0].facts.memory = .init(resident: 3 << 30, limit: 4 << 30)
        #expect(federation.findings() == before)
    }

    @Test func `a lost audit log is a warning at once, with the step that ends it`() {
        var federation = SampleFederation()
        federation.nodes[2].facts.auditHeads = .init(wait: 0, fault: "record 9 is missing")
        #expect(federation.complaints(without: ["c"]) == ["warning audit n2"])
        #expect(federation.advice(.audit, "n2").hasSuffix("run 'claviger node rejoin n2'"))
    }

    @Test func `what all holders find about a placement is shown once`() {
        var federation = SampleFederation()
        var epochs = EpochFacts()
        epochs.unwipedDisks = 1
        for node in 0..<3 { federation.nodes[node].facts.placements[0].epochs = epochs }
        #expect(federation.complaints() == ["warning epoch eu"])
    }

    @Test func `a node of the previous release gets notes, and is judged by the age in its status`() {
        var federation = SampleFederation()
        federation.nodes[2].report = Diagnosis(of: federation.nodes[2].facts, now: 0).findings
        federation.nodes[2].namesPartialExporters = false
        #expect(federation.complaints() == ["note version n2", "note version n2"])
        federation.changeReplicas(of: 2) { $0.age = 30_001 }
        let ofNode = federation.findings().filter { $0.check == .node && $0.subject == "n2" }
        #expect(ofNode.map(\.severity) == [.warning])
    }
}
