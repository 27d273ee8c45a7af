import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a replica for the head of its trail.
    package static let trailHead = PeerService(rawValue: 35)
    /// Asks a holder whether its placement ever had the last write of the caller's replica.
    package static let trailEnd = PeerService(rawValue: 36)
}

/// Finds the replicas that consensus takes for followers although they have another history. Disks that went back in
/// time use a term again, and their entries then pass for the earlier ones. Layout: `docs/reference/formats.md`.
struct DivergenceWatch: Sendable {
    /// What a follower has compared. Both answer from memory, so a group at rest stays so.
    private struct Comparison: Equatable {
        let leader: ReplicaID
        let term: Term
        let mark: MarkID
    }

    private static let pause = Duration.milliseconds(100)
    private static let timeout = Duration.seconds(3)

    private let core: NodeCore

    init(core: NodeCore) {
        self.core = core
        core.cluster.network.serve(.trailHead) { [weak core] _, body in try Self.answerHead(body, at: core) }
        core.cluster.network.serve(.trailEnd) { [weak core] _, body in try await Self.answerEnd(body, at: core) }
    }

    // MARK: Following

    /// Compares each replica with its leader once for each leader, term and mark, until cancelled.
    func run() async {
        async let placements: Void = core.controlEach(pause: Self.pause) { runtime, _ in
            var done: Comparison?
            return { await compare(runtime.status, head: runtime.view.trailHead, done: &done) }
        }
        var done: Comparison?
        await core.cluster.watchDirectory().run(pause: Self.pause) { _ in
            guard let status = core.cluster.publishedStatus(of: GroupID.directory) else { return .settled }
            return await compare(status, head: Self.head(of: GroupID.directory, at: core), done: &done)
        }
        await placements
    }

    private func compare(_ status: PublishedGroupStatus, head: TrailHead?, done: inout Comparison?) async -> NextPass {
        guard let head, !status.isStopped else { return .settled }
        let due = Comparison(leader: status.leader, term: status.term, mark: head.mark)
        guard due != done, due.leader != .none, due.leader != core.cluster.replica else { return .settled }
        let question = PeerBodyWriter(numbers: [status.group.rawValue]).bytes
        let answer = try? await core.cluster.network.call(
            .trailHead, on: due.leader, body: question, timeout: Self.timeout)
        guard let answer, var reader = try? PeerBodyReader(answer), let term = try? reader.number(),
            let mark = (try? reader.field(limit: 16)).flatMap(MarkID.init), term >= head.term
        else { return .after(.seconds(1)) }
        if head.contradicts(TrailHead(term: term, mark: mark)) {
            core.cluster.noteDivergence(of: status.group, fromLeaderOf: due.term)
        }
        // If the leader is further, this replica gets another mark when it has caught up.
        done = due
        return .settled
    }

    private static func head(of group: GroupID, at core: NodeCore) -> TrailHead? {
        guard group != GroupID.directory else { return core.directory.state.cluster?.trailHead }
        return core.placements.all.first { $0.group == group }?.view.trailHead
    }

    private static func answerHead(_ question: [UInt8], at core: NodeCore?) throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let group = GroupID(try reader.number())
        try reader.finish()
        guard let core, core.cluster.publishedStatus(of: group)?.isStopped == false,
            let head = head(of: group, at: core)
        else { throw KMSError(.stale, "this node has no working replica of the group with a mark") }
        var writer = PeerBodyWriter(numbers: [head.term])
        writer.field(head.mark.bytes)
        return writer.bytes
    }

    // MARK: Leaving

    /// Whether the replica has writes that its group never had. Throws unless a holder with a quorum tells.
    func isExcluded(_ runtime: PlacementRuntime, from group: DirectoryGroup) async throws(KMSError) -> Bool {
        guard let end = runtime.view.endAsSource else { return false }
        var question = PeerBodyWriter(group.placement, numbers: [group.id])
        question.field(end.text.utf8)
        let allowed = runtime.view.placement?.placement.allowedJurisdictions ?? []
        for holder in core.directory.state.judges(ofRemnantOf: group.placement, under: allowed)
        where core.cluster.network.isConnected(to: holder) {
            let answer = try? await core.cluster.network.call(
                .trailEnd, on: holder, body: question.bytes, timeout: Self.timeout)
            guard let answer, var reader = try? PeerBodyReader(answer), let flag = try? reader.number() else {
                continue
            }
            return flag != 0
        }
        throw KMSError(
            reason: .replicaStillNeeded, "no holder of \(runtime.name) has compared this replica with the placement")
    }

    private static func answerEnd(_ question: [UInt8], at core: NodeCore?) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let name = try PlacementName(try reader.text(limit: 64))
        let group = GroupID(try reader.number())
        guard let end = TrailPlace(text: try reader.text(limit: 80)) else { throw PeerBodyReader.malformed }
        try reader.finish()
        guard let core, let runtime = core.placements[name], runtime.group == group else {
            throw KMSError(.stale, "placement \(name) does not work on this node")
        }
        try await core.cluster.quorumRead(of: group)
        return PeerBodyWriter(numbers: [runtime.view.history.excludesReplica(endingAt: end) ? 1 : 0]).bytes
    }
}
