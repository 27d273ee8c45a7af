import Cluster
import KeyModel
import KeyReplication
import Raft

/// Operators who revoke names at every leader of the first placement, also at one that was given up, and I100.
///
/// A few names are revoked and lifted over and over, so that two histories disagree about them. The others are revoked
/// for good, so a loss of theirs is always a mistake.
extension SimulatedFederation {
    private var random: RandomStream { streams[.revokedNames] }

    private static let lastingPrefix = "spiffe://simulation/tenant/acme/user/gone"

    func revokeOnBothSides() {
        guard disaster.stage != .over, phase == .trouble || disaster.stage == .ahead,
            let group = plan.placements.first?.group
        else { return }
        schedule(at: now + random.milliseconds(60..<500)) { self.revokeOnBothSides() }
        for node in nodes where node.condition == .running && isFresh(group, at: node) {
            guard node.published(of: group)?.isLeader == true, let view = node.view(of: group),
                view.featureLevel >= FeatureLevel.revokedNames,
                let changes = nextRevocationEdit(in: view, date: node.clock.date(now))?.changes, !changes.isEmpty
            else { continue }
            let command = noteRequest(.resources(changes), of: group, at: node)
            let purpose = Purpose.recovery { [unowned self] applied in
                guard let applied, let write = export(command, applied, from: view, of: group, at: node) else { return }
                for case .revokeName(let name, _) in write.steps.map(\.change) where name.hasPrefix(Self.lastingPrefix)
                {
                    disaster.planned.materials[group, default: MaterialHistory()].revokedNames.insert(name)
                    if node.isGivenUp { events.note(.nameRevokedOnLostSide) }
                }
            }
            submit(KeyCommandCodec.encode(command), to: group, at: node, for: purpose)
        }
    }

    private func nextRevocationEdit(in view: KeyView, date: Int64) -> RevocationEdit? {
        let isLasting = random.draw(below: 2) == 0
        let name =
            isLasting
            ? "\(Self.lastingPrefix)\(random.draw(below: 64))"
            : "spiffe://simulation/tenant/acme/user/back\(random.draw(below: 2))"
        if !isLasting, view.revocation(of: name) != nil {
            let lifts = view.resources(.all(.liftedName), limit: .max)
            return RevocationEdit(lifting: name, now: date, lifts: lifts, read: view.resource)
        }
        let count = view.resourceCount(of: .revokedName)
        return try? RevocationEdit(revoking: name, reason: "left", now: date, count: count, read: view.resource)
    }

    /// I100, for the exports: once a plan is empty, their revocations are in force.
    func checkExportedRevocations(_ names: Set<String>, in view: KeyView) {
        for name in names.sorted() {
            checker.require(
                view.revocation(of: name) != nil, "I100", "the plan is empty, and the revocation of \(name) is lost")
        }
    }

    /// I100, for a source whose rows have all been merged.
    func checkMergedRevocations(of source: SimulatedBackup, in view: KeyView) {
        for entry in source.image.revocations where entry.subject.hasPrefix(Self.lastingPrefix) {
            checker.require(
                view.revocation(of: entry.subject) != nil, "I100",
                "the merge of \(source.source.phrase) has left out the revocation of \(entry.subject)")
        }
    }

    /// I100: neither a redo nor a merge brings back a revocation that the placement has lifted since.
    func checkLifts(in view: KeyView) {
        for lift in view.resources(.all(.liftedName), limit: .max).compactMap(Revocation.init(stored:)) {
            guard let entry = view.revocation(of: lift.subject) else { continue }
            events.note(.revocationOutlivedLift)
            checker.require(
                entry.revokedAt > lift.revokedAt, "I100", "the lifted revocation of \(lift.subject) is back")
        }
    }
}
