import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Testing

/// Node 1 is left, and node 2 with the other region is silent. The log of node 1 ends in term 3.
@Suite("What a node decides about the recovery of a placement in two regions")
struct RegionRecoveryTests {
    private static let otherAlone = WitnessRecord(mode: .alone(RegionScene.other), term: 4, bothTerm: 3, since: 7_000)

    private func scene(witness: WitnessRecord) throws -> Scene {
        let scene = try Scene(level: FeatureLevel.twoRegions)
        try scene.accept(.removeHolder(replica: ReplicaID(node: 3).rawValue))
        scene.evidence.directory = RegionScene.directory
        scene.evidence.directory.cluster?.recoveries = []
        scene.evidence.directory.groups[0].witness = witness
        scene.evidence.own = .init(members: RegionScene.members, log: Scene.log(50))
        scene.evidence.own?.sinceQuorum = .seconds(60)
        return scene
    }

    private func step(in scene: Scene) throws(KMSError) -> RecoveryStep {
        try scene.decide { evidence throws(KMSError) in
            try RecoveryStep.next(for: scene.request, by: Scene.operatorName, given: evidence)
        }
    }

    /// Nil if the recovery is refused as needless.
    private func plan(in scene: Scene) throws -> RecoveryPlan? {
        do throws(KMSError) {
            return try step(in: scene).plan
        } catch {
            guard error.label == "recoveryNotNeeded" else { throw error }
            return nil
        }
    }

    @Test func `a region that can get a grant is not recovered`() throws {
        let rows: [(mode: RegionMode, bothTerm: UInt64, isNeeded: Bool)] = [
            (.both, 3, false), (.alone(RegionScene.own), 3, false), (.alone(RegionScene.other), 3, true),
            (.noFailover, 3, true), (.both, 4, true),
        ]
        for (mode, bothTerm, isNeeded) in rows {
            let witness = WitnessRecord(mode: mode, term: 4, bothTerm: bothTerm, since: 1)
            let lost = try plan(in: scene(witness: witness))?.lost
            #expect(lost == (isNeeded ? ["n2"] : nil), "\(witness)")
        }
    }

    @Test func `two regions that both answer are not recovered, whatever is on record`() throws {
        let both = try scene(witness: Self.otherAlone)
        both.answer(2, with: Scene.log(60))
        let found = try plan(in: both)
        #expect(found == nil)
    }

    /// A recovery of the directory and an interrupted claim both end the failover before the plan is made.
    @Test func `the plan names a lost region that has worked alone, or may have`() throws {
        let rows: [(witness: WitnessRecord, warning: String)] = [
            (Self.otherAlone, "region eu-central has worked alone since 1970-01-01T00:00:07Z"),
            (Self.otherAlone.withoutFailover(at: 9_000), "a region may have worked alone"),
        ]
        for (witness, warning) in rows {
            let found = try #require(try plan(in: scene(witness: witness)))
            #expect(found.mustHold)
            #expect(found.warnings.first?.hasPrefix(warning) == true, "\(found.warnings)")
        }
    }

    @Test func `the placement ends held whatever is on record, since even its own region may be ahead`() throws {
        for mode in [RegionMode.alone(RegionScene.other), .alone(RegionScene.own), .noFailover, .both] {
            #expect(try holds(scene(witness: WitnessRecord(mode: mode, term: 5, bothTerm: 4, since: 1))), "\(mode)")
        }
    }

    /// Whether the first entry of the new history holds the placement, although the caller has not asked for that.
    private func holds(_ scene: Scene) throws -> Bool {
        scene.request.shownIndex = 50
        guard case .goOn(_, let history) = try step(in: scene) else { throw KMSError(.internalError, "it is refused") }
        let header = CommandHeader(proposedAt: scene.evidence.date, principal: Scene.operatorName)
        let actions = try history.actions(header: header, ownEntry: Scene.node(1)) { [UInt8](repeating: 1, count: 16) }
        guard case .goOnAlone(let start)? = actions.last,
            case .backup(.restoration(.close(_, let opening, _))) = try KeyCommandCodec.decode(start.command).body
        else { throw KMSError(.internalError, "\(actions)") }
        return opening.holds && opening.mayLackRevocations
    }

    @Test(arguments: [false, true])
    func `the hold outlasts a backup that replaces the survivor, until an operator ends it`(redoes: Bool) throws {
        let group = try RestoreFixture(level: FeatureLevel.twoRegions)
        var opening = Restoration.Opening(holds: true)
        opening.mayLackRevocations = true
        let backup = Restoration.Replacement(backup: "x", position: RestoreFixture.origin("x").position)
        try group.take(.close(RestoreFixture.origin(""), opening))
        try group.take(.abandon(attempt: group.attempt, replacement: backup))

        try group.restore([.key(RestoreFixture.key())], then: .init(redoes: redoes))
        if redoes { try group.decide(.awaitSources(attempt: group.attempt), .conclude(attempt: group.attempt)) }
        #expect(group.stage == .held)

        try group.take(.open(attempt: group.attempt))
        #expect(group.stage == nil && group.view.placement?.mode == ModeRecord())
    }

    @Test func `a held recovery that is closed again for a redo keeps its mode`() throws {
        let group = try RestoreFixture(level: FeatureLevel.twoRegions)
        try group.take(.close(RestoreFixture.origin(""), .init(holds: true)))
        try group.accept([.beginMode(.both(term: 1, RegionScene.lineage))])
        try group.take(.close(RestoreFixture.origin(""), .init(redoes: true, holds: true)))
        #expect(group.view.placement?.mode.lineage == RegionScene.lineage)
    }
}
