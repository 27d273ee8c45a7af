import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a holder what it remembers of the pulls from and to a placement's partners.
    package static let lastPulls = PeerService(rawValue: 32)
}

/// What the holders of a placement remember of its pulls. A pull reaches only one of them, and only the leader pulls.
struct PullSurvey: Sendable {
    /// The pulls from and to one partner. Times are milliseconds since 1970 by this node's clock, and zero for never.
    struct Contact: Sendable {
        var receivedAt: Int64 = 0
        var succeededAt: Int64 = 0
        /// Why the leader's latest pull failed; empty if it did not.
        var problem = ""
    }

    /// A partner that has not pulled for this long counts as silent, in milliseconds.
    static let silence = 3 * PullRequest.interval
    private static let never = UInt64.max

    private var contacts: [String: Contact] = [:]

    subscript(partner: String) -> Contact { contacts[partner] ?? Contact() }

    /// Asks all holders at once. One that does not answer in time adds nothing.
    static func take(
        of partners: Set<String>, at runtime: PlacementRuntime, by core: NodeCore, within time: Duration
    ) async -> PullSurvey {
        let names = partners.filter { runtime.view.partner(named: $0) != nil }.sorted()
        var survey = PullSurvey()
        guard !names.isEmpty else { return survey }
        var question = PeerBodyWriter(runtime.name, numbers: [UInt64(names.count)])
        for name in names { question.field(name.utf8) }
        survey.add(answer(about: names, from: runtime.pulls), about: names, now: core.wallClock())
        await withTaskGroup(of: [UInt8]?.self) { [body = question.bytes] group in
            for holder in runtime.view.holders where holder.replica != core.cluster.replica.rawValue {
                group.addTask {
                    try? await core.cluster.network.call(
                        .lastPulls, on: ReplicaID(holder.replica), body: body, timeout: time)
                }
            }
            for await case let bytes? in group { survey.add(bytes, about: names, now: core.wallClock()) }
        }
        return survey
    }

    /// Answers the questions of other holders.
    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.lastPulls) { [weak core] peer, body in
            var reader = try PeerBodyReader(body)
            let placement = try PlacementName(try reader.text(limit: 64))
            let count = try reader.number()
            guard count <= Partner.maximumCount else { throw PeerBodyReader.malformed }
            let names = try (0..<count).map { _ in try reader.text(limit: 64) }
            try reader.finish()
            guard let runtime = core?.placements[placement], runtime.view.holder(peer.replica.rawValue) != nil else {
                throw KMSError(.sovereigntyViolation, "\(peer.name) and this node do not both hold \(placement)")
            }
            return answer(about: names, from: runtime.pulls)
        }
    }

    /// Times travel as ages in milliseconds, so that the holders' dates do not matter.
    private static func answer(about partners: [String], from log: PullLog) -> [UInt8] {
        var writer = PeerBodyWriter()
        for contact in partners.map(log.contact(with:)) {
            let now = monotonicNow()
            for time in [contact.receivedAt, contact.succeededAt] {
                writer.number(time.map { (now - min(now, $0)) / 1_000_000 } ?? never)
            }
            writer.field((contact.problem ?? "").utf8)
        }
        return writer.bytes
    }

    private mutating func add(_ answer: [UInt8], about partners: [String], now: Int64) {
        guard var reader = try? PeerBodyReader(answer) else { return }
        for partner in partners {
            guard let received = try? reader.number(), let succeeded = try? reader.number(),
                let problem = try? reader.text(limit: PullLog.maximumProblemBytes)
            else { return }
            var contact = self[partner]
            contact.receivedAt = max(contact.receivedAt, now - Int64(clamping: received))
            contact.succeededAt = max(contact.succeededAt, now - Int64(clamping: succeeded))
            if !problem.isEmpty { contact.problem = problem }
            contacts[partner] = contact
        }
    }
}

extension NodeCore {
    /// The partners that may be using the key, and from which no holder has had a pull lately.
    func silentPartners(of key: Key, at runtime: PlacementRuntime, within time: Duration) async -> [String] {
        let users = key.publications.map(\.partner).filter { partner in
            key.versions.contains { key.mayBeUsed($0, by: partner) }
        }
        let survey = await PullSurvey.take(of: Set(users), at: runtime, by: self, within: time)
        let now = wallClock()
        return users.filter { now - survey[$0].receivedAt > PullSurvey.silence }
    }
}

extension Key {
    /// Whether the partner has the version under a lease, and has not said that it has stopped using it.
    func mayBeUsed(_ version: KeyVersion, by partner: String) -> Bool {
        guard publication(to: partner)?.lease != nil, let delivery = version.delivery(to: partner) else { return false }
        return !delivery.isWiped && delivery.unusableSince == nil
    }
}
