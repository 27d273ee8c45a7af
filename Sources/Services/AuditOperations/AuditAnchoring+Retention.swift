import Audit
import Cluster
import FederationOperations
package import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// A placement whose minimum audit retention keeps a node from pruning.
package struct AuditKeeper: Hashable, Sendable {
    package let placement: PlacementName
    /// The minimum retention, in milliseconds.
    package let minimum: Int64
    /// The time of the oldest record that must stay, in milliseconds since 1970.
    package let keptFrom: Int64
    /// Whether this node still holds the placement.
    let isHeld: Bool

    init(_ placement: PlacementName, _ retention: AuditRetention, at now: Int64, isHeld: Bool) {
        self.placement = placement
        self.isHeld = isHeld
        minimum = retention.minimum
        keptFrom = retention.keptFrom(at: now)
    }
}

/// The placements that a closed file has records of.
struct AuditFileContents: Sendable {
    let file: AuditArchive.File
    var placements: Set<String> = []
    /// The placements with a head in the file. The node must have held them.
    var anchored: Set<String> = []
}

extension AuditAnchoring {
    /// A placement that keeps the file, whose last record has the time `end`; nil if the file may go. Throws where a
    /// placement cannot say.
    mutating func keeper(
        of file: AuditArchive.File, endingAt end: Int64, in context: RequestContext
    ) async throws(KMSError) -> AuditKeeper? {
        // A node's own rows are reason enough to keep a file, and only a quorum is reason to remove one.
        if let keeper = AuditKeeper.strictest(at: core), keeper.keptFrom <= end { return keeper }
        for runtime in runtimes {
            try await core.quorumRead(of: runtime, in: context)
            // A backup's approvers are the last rows to come.
            if let refusal = runtime.view.placement?.restoreRefusal {
                throw KMSError(
                    reason: .placementNotOpen(refusal), "audit files cannot be pruned now: \(refusal.message)")
            }
        }
        if let keeper = AuditKeeper.strictest(at: core), keeper.keptFrom <= end { return keeper }
        for group in try await formerGroups(in: file) {
            guard let report = await GroupReport.ask(about: group, from: core) else {
                throw KMSError(
                    reason: .auditRetentionUnknown,
                    "the oldest audit file of node \(core.node) has records of placement \(group.placement), "
                        + "which has no majority, so its minimum audit retention is unknown: start its holders, and "
                        + "retry")
            }
            // A holder of 0.2 does not say whether there are approvers.
            let retention = report.auditRetention ?? AuditRetention(minimum: AuditRetention.withApprovers)
            let keeper = AuditKeeper(group.placement, retention, at: core.wallClock(), isHeld: false)
            if keeper.keptFrom <= end { return keeper }
        }
        return nil
    }

    /// The groups that this node has left, and whose records the file has. A node that never held a placement has
    /// only refusals under its name, and any caller can cause those.
    private mutating func formerGroups(in file: AuditArchive.File) async throws(KMSError) -> [DirectoryGroup] {
        let others = core.directory.state.groups.filter {
            core.placements[$0.placement] == nil && !$0.replicas.isEmpty
        }
        guard !others.isEmpty else { return [] }
        let found = try await contents(of: file)
        let node = core.cluster.replica.node
        return others.filter { group in
            let name = group.placement.rawValue
            let wasHeld =
                found.anchored.contains(name) || group.holderNodes.contains(node) || group.departure(of: node) != nil
            return wasHeld && found.placements.contains(name)
        }
    }

    private mutating func contents(of file: AuditArchive.File) async throws(KMSError) -> AuditFileContents {
        if let known = oldestContents, known.file == file { return known }
        var contents = AuditFileContents(file: file)
        let last = file.last ?? 0
        for after in stride(from: file.start.sequence, to: last, by: 8000) {
            guard !Task.isCancelled else { throw KMSError(.deadlineExceeded, "the audit log was not read in time") }
            contents = try await archive.perform { [contents] in
                try contents.adding(after: after, through: min(last, after + 8000), in: $0)
            }
        }
        oldestContents = contents
        return contents
    }
}

extension AuditFileContents {
    fileprivate func adding(after: Int64, through: Int64, in archive: AuditArchive) throws -> AuditFileContents {
        var contents = self
        let headAction = Array(HeadStatement.action.utf8)
        try archive.visitRows(after: after, through: through) { row in
            guard let (action, placement) = RecordLayout.subject(of: row.record) else { return }
            let name = String(decoding: row.record[placement], as: UTF8.self)
            contents.placements.insert(name)
            if row.record[action].elementsEqual(headAction) { contents.anchored.insert(name) }
        }
        return contents
    }
}

extension AuditArchive {
    /// The time of a closed file's last record, in milliseconds since 1970; nil for an open or empty file.
    func end(of file: File) async throws(KMSError) -> Int64? {
        guard let last = file.last, last > file.start.sequence else { return nil }
        return try await perform { try $0.row(last)?.record?.time }.map { $0 / 1_000_000 }
    }
}

extension AuditKeeper {
    /// Of the placements that this node holds, the one that keeps the oldest records.
    static func strictest(at core: NodeCore) -> AuditKeeper? {
        let now = core.wallClock()
        let keepers = core.placements.all.map { AuditKeeper($0.name, $0.view.auditRetention, at: now, isHeld: true) }
        return keepers.min { $0.keptFrom < $1.keptFrom }
    }
}
