import KeyModel
import KeyReplication
import Raft

/// Tells a version from one that got its number after a restore or a recovery.
struct VersionIdentity: Hashable {
    let key: KeyID
    let number: KeyVersionNumber
    let createdAt: Int64

    init(_ version: KeyVersion, of key: Key) {
        self.key = key.id
        number = version.number
        createdAt = version.createdAt
    }
}

/// An operator who exports versions while a placement has approvers, and what the rows must say of it.
extension SimulatedFederation {
    private var random: RandomStream { streams[.approvals] }

    /// The placement with approvers, if operators make keys there. One that is to be removed must stay empty.
    var exportingPlacement: SimulationPlan.PlacementPlan? {
        let hasExports = plan.faults.contains([.turnover, .approvals]) && !plan.faults.contains(.placementRemovals)
        return hasExports ? plan.placements.last : nil
    }

    func exportKeys() {
        guard phase == .trouble, let group = exportingPlacement?.group else { return }
        schedule(at: now + UInt64(20 + random.draw(below: 100)) * 1_000_000) { self.exportKeys() }
        guard !target.isUpgrading, let node = anyNode(in: group, by: random), let view = node.view(of: group),
            !view.approvers.isEmpty
        else { return }
        // An approval is for one command, so the choice changes only with the rows.
        let keys = view.image().keys.filter(\.isExportable)
        let usable = keys.flatMap { key in
            key.versions.filter { key.permits(.process, version: $0.number) }.map { (name: key.name, version: $0) }
        }
        guard let chosen = usable.min(by: { $0.version.exports?.count ?? 0 < $1.version.exports?.count ?? 0 }) else {
            return
        }
        let export = AccessCommand.export(chosen.name, chosen.version.number, recipient: .init(repeating: 1, count: 32))
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: "spiffe://simulation/requester/export")
        record(.management, node, about: group, "export version \(chosen.version.number) of \(chosen.name)")
        let payload = KeyCommandCodec.encode(KeyCommand(.access(export), header: header))
        submit(payload, to: group, at: node, for: .maintenance { _ in })
    }

    /// Counts the export of an accepted entry. The count outlives the rows, as the exported copy does.
    func followExport(entryAt index: LogIndex, of known: GroupHistory) {
        guard let entry = known.applied[index], let command = try? KeyCommandCodec.decode(entry.payload),
            case .access(.export(let name, let number, _)) = command.body,
            let key = known.wraps.view.key(named: name)?.key, let version = key.version(number)
        else { return }
        known.wraps.exportCounts[VersionIdentity(version, of: key), default: 0] += 1
        events.note(.versionExported)
    }

    /// I42: a version's record has no export that did not happen, and lacks one only if it says that it may.
    func checkExports(of key: Key, in history: WrapHistory) {
        for version in key.versions {
            let made = history.exportCounts[VersionIdentity(version, of: key)] ?? 0
            let evidence = ExportEvidence(of: version, in: key, lifecycle: history.view.lifecycle)
            let recorded = evidence.history.count
            checker.require(
                recorded == made || recorded < made && !evidence.isComplete, "I42",
                "version \(version.number) of \(key.name) was exported \(made) times, and its record has \(recorded)")
        }
    }
}
