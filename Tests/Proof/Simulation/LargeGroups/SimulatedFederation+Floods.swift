import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// How far the callers of a flood have come.
struct Flood {
    var isQuietWriteAcknowledged = false
    var writes = 0
}

extension SimulationPlan {
    /// Other operators count on their feature level or on old records. Narrow limits would take minutes for a flood.
    var admitsFloods: Bool {
        let others: Faults = [
            .reconfigurations, .disasters, .lifecycle, .auditRecords, .approvals, .resources, .partners, .mixedPrograms,
            .forgetfulDisks,
        ]
        return faults.isDisjoint(with: others) && limits == Limits()
    }

    var hasFloods: Bool { faults.contains(.floods) && admitsFloods }

    /// A flood fills the records within a run, while all writes of the clients together do not.
    var idempotencyLimit: Int { hasFloods ? 256 : KeyStateMachine.maximumIdempotencyRecords }
}

/// A quiet caller writes once to the first placement. Another one then writes more than the placement can remember.
extension SimulatedFederation {
    private var random: RandomStream { streams[.floods] }

    private static let quietCaller = "spiffe://simulation/workload/quiet"
    private static let floodingCaller = "spiffe://simulation/workload/flood"
    private static let writesAtOnce = 20

    func operateFlood() {
        guard phase == .trouble, flood.writes < 4 * plan.idempotencyLimit, let placement = plan.placements.first,
            let missing = try? KeyName(parsing: "\(placement.name)/acme/missing")
        else { return }
        schedule(at: now + 50_000_000) { self.operateFlood() }
        guard let node = anyNode(in: placement.group, by: random) else { return }
        guard flood.isQuietWriteAcknowledged else {
            let payload = Self.write(.raiseFeatureLevel(FeatureLevel.sharedIdempotency), 0, by: Self.quietCaller)
            let purpose = Purpose.maintenance { if $0 { self.flood.isQuietWriteAcknowledged = true } }
            return submit(payload, to: placement.group, at: node, for: purpose)
        }
        for _ in 0..<Self.writesAtOnce where node.condition == .running {
            flood.writes += 1
            // A refusal has a record too, and changes nothing that the clients see.
            let payload = Self.write(.enableKey(missing), flood.writes, by: Self.floodingCaller)
            submit(payload, to: placement.group, at: node, for: .maintenance { _ in })
        }
    }

    private static func write(_ body: KeyCommand.Body, _ number: Int, by principal: String) -> [UInt8] {
        let idempotency = Idempotency(key: Array("\(number)".utf8), requestDigest: [1])
        let header = CommandHeader(proposedAt: 1, principal: principal, idempotency: idempotency)
        return KeyCommandCodec.encode(KeyCommand(body, header: header))
    }

    /// I84, at the leader. I18 makes it true of the other replicas.
    func checkRecordsAfterFlood() {
        guard flood.isQuietWriteAcknowledged, let group = plan.placements.first?.group,
            let leader = nodes.first(where: { $0.published(of: group)?.isLeader == true }),
            let table = try? leader.disk.store.table(of: group),
            let rows = try? table.rows(withPrefix: [RowKey.Kind.idempotency.rawValue], after: nil, limit: .max)
        else { return }
        let principals: [String] = rows.compactMap { try? IdempotencyRecord(bytes: $0.value).principal }
        let capacity = 2 * plan.idempotencyLimit
        checker.require(principals.contains(Self.quietCaller), "I84", "a flood has pushed another caller's record out")
        checker.require(rows.count <= capacity, "I84", "group \(group.rawValue) has \(rows.count) idempotency records")
        if rows.count == capacity { events.note(.floodOutlived) }
    }
}
