import Cluster
import KeyModel
import KeyReplication
import Raft

/// What callers asked and were told, in true time. All attempts of a call are one operation, with one idempotency key.
struct CallLog {
    private struct Reply {
        var answer: KeyAnswer
        var at: UInt64
        var revision: UInt64?
        /// The number of the history that answered.
        var history: Int
    }

    private enum Kind {
        /// `leftNoRecord` where the last attempt was refused, and no idempotency record keeps that refusal.
        case write(payload: [UInt8], leftNoRecord: Bool)
        case read(asOf: LogIndex)
    }

    private struct Call {
        var group: GroupID
        var client: Int
        var request: KeyRequest
        var askedAt: UInt64
        var kind: Kind
        var reply: Reply?

        /// The request of a write whose refusal left no record.
        var refusedPayload: [UInt8]? { if case .write(let payload, true) = kind { payload } else { nil } }
    }

    /// States that the checker may look at in one search, before it says that it does not know.
    private static let budget = 200_000

    private var calls: [Call] = []

    // MARK: Recording

    mutating func write(
        _ pending: SimulatedClient.Pending, _ client: Int, _ applied: AppliedProposal, in history: GroupHistory,
        answeredAt: UInt64
    ) {
        guard case .write(_, let payload) = pending.call, let outcome = applied.outcome as? CommandOutcome else {
            return
        }
        // A copy of the request may still be accepted, after a new wrap or when both regions work again.
        guard !outcome.leavesNoRecord else {
            return add(pending, client, .write(payload: payload, leftNoRecord: true), reply: nil)
        }
        guard let answer = KeyAnswer(outcome) else { return }
        // A repeated request gets the answer of the first entry, whose index is not known here.
        let revision = pending.attempts == 1 ? applied.position.index.rawValue : nil
        let reply = Reply(answer: answer, at: answeredAt, revision: revision, history: history.number)
        add(pending, client, .write(payload: payload, leftNoRecord: false), reply: reply)
    }

    mutating func read(
        _ pending: SimulatedClient.Pending, _ client: Int, from view: KeyView?, in history: GroupHistory?,
        answeredAt: UInt64
    ) {
        let answer = view?.key(named: pending.name).map { KeyAnswer.key(KeyFacts($0.key)) } ?? .refused(.keyNotFound)
        let reply = Reply(answer: answer, at: answeredAt, history: history?.number ?? 0)
        add(pending, client, .read(asOf: view?.position.index ?? .zero), reply: reply)
    }

    /// Nobody said what became of it: a write may have happened, a read says nothing.
    mutating func gaveUp(_ pending: SimulatedClient.Pending, _ client: Int) {
        guard case .write(_, let payload) = pending.call else { return }
        add(pending, client, .write(payload: payload, leftNoRecord: false), reply: nil)
    }

    private mutating func add(_ pending: SimulatedClient.Pending, _ client: Int, _ kind: Kind, reply: Reply?) {
        var action: KeyRequest.Action? = .describe
        var askedAt = pending.attemptAsked
        if case .write(let command, _) = pending.call {
            action = KeyRequest(command)?.action
            askedAt = pending.asked
        }
        guard let action else { return }
        let request = KeyRequest(action, of: pending.name, principal: "c\(client)")
        calls.append(
            Call(group: pending.group, client: client, request: request, askedAt: askedAt, kind: kind, reply: reply))
    }

    // MARK: Judging

    /// One verdict on all placements that have had one history, and one on each time of service of the others.
    func judge(in groups: GroupHistories) -> (verdicts: [LinearizabilityVerdict], overtakenRefusals: UInt64) {
        let broken = Set(calls.map(\.group)).filter { groups[$0]?.hasChangedRows == true }
        let answered = calls.filter { $0.refusedPayload == nil }
        let overtaken = overtakenRefusals(in: groups)
        let unbroken = (answered + overtaken).filter { !broken.contains($0.group) }
        var verdicts = [Self.verdict(on: unbroken, from: [:])]
        for group in broken.sorted() {
            guard let kept = groups[group] else { continue }
            for history in kept.abandoned + [kept] {
                for service in history.services {
                    verdicts.append(
                        Self.verdict(on: calls(to: group, during: service, of: history), from: service.keys))
                }
            }
        }
        return (verdicts, UInt64(overtaken.count))
    }

    /// The writes that were refused without a record, and of which the log has applied another copy.
    private func overtakenRefusals(in groups: GroupHistories) -> [Call] {
        let refused = calls.filter { $0.refusedPayload != nil }
        return Set(refused.map(\.group)).sorted().flatMap { group in
            let firstIndexes = groups[group]?.firstIndexes ?? [:]
            return refused.filter { $0.group == group && $0.refusedPayload.flatMap { firstIndexes[$0] } != nil }
        }
    }

    /// The calls that took effect there. One that another history answered has no answer in this one.
    private func calls(to group: GroupID, during service: GroupHistory.Service, of history: GroupHistory) -> [Call] {
        let firstIndexes = history.firstIndexes
        let end = service.end ?? LogIndex(.max)
        return calls.filter { $0.group == group }.compactMap { call in
            var call = call
            if call.reply?.history != history.number { call.reply = nil }
            switch call.kind {
            case .read(let index): return call.reply != nil && index >= service.after && index < end ? call : nil
            case .write(let payload, _):
                return firstIndexes[payload].flatMap { $0 > service.after && $0 < end ? call : nil }
            }
        }
    }

    private static func verdict(on calls: [Call], from keys: [KeyName: KeyFacts]) -> LinearizabilityVerdict {
        var history = ClientHistory<KeyRequest, KeyAnswer>()
        for call in calls {
            let number = history.invoke(call.request, by: call.client, at: call.askedAt)
            if let reply = call.reply { history.answer(number, reply.answer, at: reply.at, revision: reply.revision) }
        }
        let specification = KeyCallSpecification(for: calls.map(\.request), keys: keys)
        return LinearizabilityChecker(specification, budget: budget).check(history)
    }
}
