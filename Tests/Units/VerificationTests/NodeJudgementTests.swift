import Files
import Testing
import Verification

@Suite struct NodeJudgementTests {
    private static let minute = SampleFederation.minute
    private static let hour = SampleFederation.hour
    private static let day = SampleFederation.day

    private func complaints(at now: Int64 = 1, _ change: (inout NodeFacts) -> Void) -> [String] {
        var facts = SampleFederation().nodes[0].facts
        change(&facts)
        return Diagnosis(of: facts, now: now).findings.filter { $0.severity != .ok }.map {
            "\($0.severity) \($0.check)"
        }
    }

    private func backups(at now: Int64 = 1, _ change: (inout BackupFacts) -> Void) -> [String] {
        var backups = SampleFederation.backups
        change(&backups)
        return complaints(at: now) { $0.placements[0].backups = backups }
    }

    @Test func `an overdue schedule is a warning`() {
        let punctual = complaints { $0.placements[0].overdueSchedules = 0 }
        let late = complaints { $0.placements[0].overdueSchedules = 2 }
        #expect(punctual == [])
        #expect(late == ["warning schedule"])
    }

    @Test("No backups configured is a note, and custodians without a backup are more") func missingBackups() {
        #expect(backups { _ in } == [])
        #expect(backups { $0 = BackupFacts() } == ["note backup"])
        #expect(backups { $0.interval = 0 } == ["note backup"])
        #expect(backups { $0.lastBackupAt = 0 } == ["failure backup"])
        let unscheduled = backups {
            $0.lastBackupAt = 0
            $0.interval = 0
        }
        #expect(unscheduled == ["warning backup"])
    }

    @Test func `a backup with writes that the placement lacks is a failure`() {
        #expect(backups { $0.sources = ["20310501T120000000Z"] } == ["failure remnant"])
    }

    @Test("A backup is late after one and a half intervals, and a failure after three") func lateBackups() {
        #expect(backups(at: 89 * Self.minute) { _ in } == [])
        #expect(backups(at: 91 * Self.minute) { _ in } == ["warning backup"])
        #expect(backups(at: 181 * Self.minute) { _ in } == ["failure backup"])
    }

    @Test("A backup that is dated in the future does not count as recent") func futureBackups() {
        #expect(backups { $0.lastBackupAt = Self.minute } == [])
        #expect(backups { $0.lastBackupAt = Self.day } == ["warning backup"])
        #expect(backups(at: .min) { $0.lastBackupAt = .max } == ["warning backup"])
    }

    @Test("A missing share is a warning until too few are left") func missingShares() {
        func losing(_ count: Int) -> [String] {
            backups { backups in
                for place in 0..<count { backups.escrows[0].shares[place] = .init(custodian: "x", isMissing: true) }
            }
        }
        #expect(losing(1) == ["warning shares"])
        #expect(losing(2) == ["failure shares"])
        #expect(backups { $0.escrows[0].shares = [] } == ["failure shares"])
        #expect(backups { $0.escrows[0].hasFormerCustodians = true } == ["warning shares"])
    }

    @Test("The present custodians open a backup from the turnover after their change") func backupInTurnover() {
        let findings = backups { backups in
            backups.escrows.append(.init(epoch: .max, shares: backups.escrows[0].shares))
            backups.escrows[1].issuedAt = backups.escrows[0].issuedAt
            backups.escrows[0].hasFormerCustodians = true
        }
        #expect(findings == [])
    }

    @Test("Shares that nobody has checked are never ok") func uncheckedShares() {
        func unchecked(at now: Int64) -> [String] {
            backups(at: now) {
                $0.lastBackupAt = now
                $0.escrows[0].shares = [.init(custodian: "ann"), .init(custodian: "bob")]
            }
        }
        #expect(unchecked(at: Self.day) == ["note shares"])
        #expect(unchecked(at: 31 * Self.day) == ["warning shares"])
    }

    @Test("A wipe is overdue after a day, unless the newest backup needs the share") func wipes() {
        func due(opensNewest: Bool, at now: Int64) -> [String] {
            backups(at: now) {
                $0.lastBackupAt = now
                $0.escrows[0].wipeAfter = 1
                $0.escrows[0].opensNewest = opensNewest
            }
        }
        #expect(due(opensNewest: false, at: 23 * Self.hour) == [])
        #expect(due(opensNewest: false, at: 25 * Self.hour) == ["warning shares"])
        #expect(due(opensNewest: true, at: 25 * Self.hour) == [])
    }

    @Test("A node fails when no seal is left that opens by itself") func seals() {
        let failed = NodeFacts.Seal("hsm", proof: .failed)
        #expect(complaints { $0.seals = [.init("hsm", proof: .passed)] } == [])
        #expect(complaints { $0.seals = [.init("hsm", proof: .notTried)] } == ["note seal"])
        #expect(complaints { $0.seals = [failed] } == ["failure seal"])
        #expect(complaints { $0.seals = [failed, .init("words", proof: .passed)] } == ["warning seal"])
        #expect(complaints { $0.seals = [failed, .init("safe", proof: .passed, isEscrow: true)] } == ["failure seal"])
    }

    @Test(
        "A flaw of a seal that opens is no failure",
        arguments: [
            (NodeFacts.Seal.Flaw.serviceIgnoresBinding, "warning seal"), (.tokenIgnoresBinding, "warning seal"),
            (.bindingUntested, "note seal"), (.globalEndpoint, "warning jurisdiction"),
        ])
    func flaws(flaw: NodeFacts.Seal.Flaw, complaint: String) {
        var seal = NodeFacts.Seal("kms", proof: .passed)
        seal.flaws = [flaw]
        let found = complaints { $0.seals = [seal] }
        #expect(found == [complaint])
    }

    @Test("Every stage of an unfinished restore is a failure") func restores() {
        for stage in [NodeFacts.RestoreStage.loading, .redoing, .held, .discarding] {
            #expect(complaints { $0.placements[0].restore = stage } == ["failure restore"])
        }
    }

    @Test("A node that runs outside the federation fails") func standing() {
        for standing in [NodeFacts.Standing.notJoined, .unknown, .turnedAway, .fenced("replaced")] {
            #expect(complaints { $0.standing = standing } == ["failure membership"])
        }
    }

    @Test("An exporter is missed when it is stuck, or away for longer than it ever was") func exporters() {
        func judged(silence: Int64, span: Int64 = 0, pause: Int64 = 0, stall: Int64 = 0) -> [String] {
            var exporter = ExportFacts.Exporter(position: 7, silence: silence)
            exporter.span = span
            exporter.longestPause = pause
            exporter.stall = stall
            return complaints { $0.exports = [ExportFacts(placement: "eu", exporters: [exporter])] }
        }
        #expect(complaints { $0.exports = [ExportFacts(placement: "eu", exporters: [])] } == ["note export"])
        #expect(judged(silence: 1000, span: Self.day) == [])
        #expect(judged(silence: 1000, span: Self.day, stall: Self.hour) == ["warning export"])
        #expect(judged(silence: Self.hour, span: Self.day, pause: 1000) == ["warning export"])
        #expect(judged(silence: Self.day, span: Self.day, pause: Self.day) == [])
        #expect(judged(silence: Self.day) == ["note export"])
    }

    @Test("An exporter of a part is named, and warned of while it may lose records unawares") func partialExporters() {
        func judged(_ outcome: PartialExporter.Outcome, silence: Duration = .zero, pause: Duration = .zero) -> [String]
        {
            let exporter = PartialExporter("job", outcome: outcome, silence: silence, longestPause: pause)
            var facts = SampleFederation().nodes[0].facts
            facts.exports = [ExportFacts(placement: "eu", exporters: [], partialExporters: [exporter])]
            let findings = Diagnosis(of: facts, now: 1).findings.filter { $0.check == .export }
            return findings.map { "\($0.severity) \($0.exporter ?? "-")" }
        }
        let hour = Duration.seconds(3600)
        #expect(judged(.noticed) == ["note -", "note job"])
        #expect(judged(.unnoticed) == ["note -", "warning job"])
        #expect(judged(.refused) == ["note -", "warning job"])
        #expect(judged(.unnoticed, silence: hour) == ["note -", "note job"])
        #expect(judged(.unnoticed, silence: hour, pause: hour) == ["note -", "warning job"])
    }

    @Test("The metric has the worst finding of each check once") func worst() {
        var facts = SampleFederation().nodes[0].facts
        facts.host?.audit?.free = 0
        let disks = Diagnosis(of: facts, now: 1).worstFindings.filter { $0.check == .disk }
        #expect(disks.map(\.severity.rank) == [3])
    }

    @Test("Control characters of a node's text reach no terminal") func text() {
        let finding = Diagnosis.Finding(.warning, .node, "n\r", "a\u{1b}[2J\u{9b}\u{202e}é", advice: "b\n")
        #expect([finding.subject, finding.text, finding.advice] == ["n?", "a?[2J??é", "b?"])
    }
}
