import Cluster
import KeyModel
import Raft
import Storage

/// Sees every disk, message and answer at once and keeps the first violation of an invariant. The numbers of the
/// invariants are those of `docs/design/simulation.md`.
final class InvariantChecker {
    private(set) var groups = GroupHistories()
    /// By replica: the disk under which it acted.
    var stores: [ReplicaID: [UInt8]] = [:]
    private(set) var violation: Violation?
    /// Requests that were in a log twice.
    var repeats: UInt64 = 0

    func fail(_ invariant: String, _ text: @autoclosure () -> String) {
        if violation == nil { violation = Violation(invariant, text()) }
    }

    func require(_ condition: Bool, _ invariant: String, _ text: @autoclosure () -> String) {
        if !condition { fail(invariant, text()) }
    }

    func begin(_ group: GroupID, membership: Membership) { groups.add(group, GroupHistory(membership: membership)) }
}

extension ReplicaID {
    /// As people read it: node and incarnation.
    var label: String { "n\(node).\(incarnation)" }
}

extension InvariantChecker {
    /// I13: a confirmed read shows everything that was acknowledged before it began.
    func readSeesAcknowledged(_ group: GroupID, asked: UInt64, answered index: LogIndex, on replica: ReplicaID) {
        guard let floor = groups[group, on: replica]?.acknowledged(by: asked) else { return }
        require(
            index >= floor, "I13",
            "group \(group.rawValue): a confirmed read on \(replica.label) answered as of index \(index.rawValue), but "
                + "\(floor.rawValue) had been acknowledged before it was asked")
    }

    /// I14: what a replica calls fresh as of a time has everything that was acknowledged until then.
    func freshnessIsTrue(_ group: GroupID, freshAt: UInt64, applied: LogIndex, on replica: ReplicaID) {
        showsAcknowledged(group, on: replica, by: freshAt, applied, "\(replica.label) calls itself fresh")
    }

    /// I14 at the caller: what is encrypted or decrypted with is not older than the bound.
    func servesWithinBound(_ group: GroupID, applied: LogIndex, acknowledgedBy time: UInt64, on replica: ReplicaID) {
        showsAcknowledged(group, on: replica, by: time, applied, "\(replica.label) served within the bound")
    }

    private func showsAcknowledged(
        _ group: GroupID, on replica: ReplicaID, by time: UInt64, _ applied: LogIndex, _ what: @autoclosure () -> String
    ) {
        guard let floor = groups[group, on: replica]?.acknowledged(by: time) else { return }
        require(
            applied >= floor, "I14",
            "group \(group.rawValue): \(what()) from index \(applied.rawValue), but \(floor.rawValue) had been "
                + "acknowledged by then")
    }

    /// I16: ids and version numbers are given once; the primary version and the generation only grow.
    func keysOnlyGrow(
        _ group: GroupID, payload: [UInt8], _ outcome: KnownOutcome, at index: LogIndex, on replica: ReplicaID
    ) {
        guard let history = groups[group, on: replica] else { return }
        // A copy gets its material late, and a new subscription fills it anew. I69 follows it.
        guard case .key(let outcome) = outcome, let key = outcome.key, key.origin == nil else { return }
        guard !history.isOfDiscardedRows(payload, at: index) else { return }
        // The name of a transit key passes on, which I51 follows. Such a key is known by its id.
        let name = key.name.original.key == SimulatedFederation.transitName ? key.name.deleted(key.id) : key.name
        defer {
            if history.keys[name].map({ $0.generation < key.generation }) ?? true { history.keys[name] = key }
        }
        guard let known = history.keys[name] else { return }
        // A repeated request gets its first answer, which may be older than the key is by now.
        guard key.generation >= known.generation else { return }
        require(
            key.id == known.id && key.primary >= known.primary && key.versions.count >= known.versions.count, "I16",
            "group \(group.rawValue): the key \(key.name) went back at index \(index.rawValue), from "
                + "\(Self.progress(of: known)) to \(Self.progress(of: key))")
        for (old, new) in zip(known.versions, key.versions) {
            let hasReturned = old.state == .destroyed && new.returned != nil
            let isSame = new.state == .destroyed || hasReturned || old.wrapped?.inner == new.wrapped?.inner
            require(
                old.number == new.number && isSame, "I16",
                "group \(group.rawValue): version \(old.number) of \(key.name) became another one")
        }
    }

    private static func progress(of key: Key) -> String {
        "\(key.id) in generation \(key.generation) with \(key.versions.count) versions and primary \(key.primary)"
    }

    /// I17: a request has one outcome, however often it is sent. `payload` has its idempotency key.
    func oneOutcome(_ group: GroupID, payload: [UInt8], _ outcome: KnownOutcome, on replica: ReplicaID) {
        guard case .key(let outcome) = outcome, let known = groups[group, on: replica]?.requests[payload] else {
            return
        }
        guard let known else {
            if outcome.leavesNoRecord { return }
            groups[group, on: replica]?.requests[payload] = .some(outcome)
            return
        }
        repeats += 1
        require(known == outcome, "I17", "group \(group.rawValue): a repeated request came to another outcome")
    }

    /// I19: nothing of a placement is on a node outside of it.
    func nothingOutside(_ group: GroupID, isPermitted: Bool, _ what: String, on node: String) {
        require(isPermitted, "I19", "group \(group.rawValue): \(what) on \(node), which is outside of the placement")
    }

    // MARK: - What the invariants are judged by later

    func reached(_ group: GroupID, _ end: LogIndex, _ state: HardState?, by replica: ReplicaID) {
        guard let known = groups[group] else { return }
        known.durableEnd[replica] = max(known.durableEnd[replica] ?? .zero, end)
        guard let state else { return }
        known.durableTerm[replica] = max(known.durableTerm[replica] ?? .zero, state.term)
        if state.vote != .none { voted(group, for: state.vote, in: state.term, by: replica) }
    }

    /// A vote is on disk, or it was given by a replica whose disk was in a later term by the time that it said so.
    func voted(_ group: GroupID, for candidate: ReplicaID, in term: Term, by replica: ReplicaID) {
        let candidacy = GroupHistory.Candidacy(term: term, candidate: candidate)
        guard let known = groups[group], known.votes[candidacy]?.contains(replica) != true else { return }
        known.votes[candidacy, default: []].append(replica)
    }

    func applied(_ group: GroupID, _ position: LogPosition, on replica: ReplicaID) {
        guard let known = groups[group, on: replica], position.index > known.lastApplied.index else { return }
        known.lastApplied = position
    }

    /// A snapshot gave a replica the rows of an index that others reached entry by entry.
    func installed(_ group: GroupID, _ position: LogPosition, digest: [UInt8], by replica: ReplicaID) {
        reached(group, position.index, nil, by: replica)
        _ = equalDigests(group, at: position.index, digest, on: replica)
    }
}

/// An invariant that did not hold, in the numbering of `docs/design/simulation.md`.
package struct Violation: Error, Hashable, Sendable, CustomStringConvertible {
    package var invariant: String
    package var text: String

    package init(_ invariant: String, _ text: String) {
        self.invariant = invariant
        self.text = text
    }

    package var description: String { "\(invariant): \(text)" }
}

/// A replica's state machine, watched: what it makes of every entry is compared with what the others made of it.
final class CheckedStateMachine: ReplicatedStateMachine {
    private let inner: any ReplicatedStateMachine
    private let checker: InvariantChecker
    private let group: GroupID
    private let replica: ReplicaID
    /// An older program may meet an entry that it does not know.
    private let mayHalt: Bool

    init(
        _ inner: any ReplicatedStateMachine, checker: InvariantChecker, group: GroupID, replica: ReplicaID,
        mayHalt: Bool = false
    ) {
        self.inner = inner
        self.checker = checker
        self.group = group
        self.replica = replica
        self.mayHalt = mayHalt
    }

    func apply(_ payload: [UInt8], at position: LogPosition, to tables: inout TableTransaction) -> ApplyResult {
        let result = inner.apply(payload, at: position, to: &tables)
        switch result {
        case .outcome(let value):
            let outcome = KnownOutcome(value)
            if checker.groups[group, on: replica]?.applied[position.index] == nil {
                checker.oneOutcome(group, payload: payload, outcome, on: replica)
            }
            checker.stateMachineSafety(group, position, payload: payload, outcome: outcome, on: replica)
            checker.keysOnlyGrow(group, payload: payload, outcome, at: position.index, on: replica)
        case .halt(let reason):
            if mayHalt { break }
            checker.fail("I5", "group \(group.rawValue) halted on \(replica.label): \(reason)")
        }
        return result
    }

    var compactionLimit: LogIndex? { inner.compactionLimit }

    func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage? { inner.witnessLineage(after: commands) }

    func admits(_ change: MembershipProposal, in tables: inout TableTransaction) -> Bool? {
        inner.admits(change, in: &tables)
    }
    func didCommit(_ changes: TableChanges, at position: LogPosition) { inner.didCommit(changes, at: position) }
    func takeRelease() -> BackgroundWork? { inner.takeRelease() }
    func didLoad(_ table: any TableReader, at position: LogPosition) { inner.didLoad(table, at: position) }
    func wouldLoseWrites(to table: any TableReader) -> Bool { inner.wouldLoseWrites(to: table) }
    func makeLoader() -> (any TableLoader)? { inner.makeLoader() }
    func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader) {
        inner.didLoad(table, at: position, readBy: loader)
    }
}

/// The third and fourth lock by the plan: which region may hold which group.
final class SimulatedGuard: GroupGuard {
    private let plan: SimulationPlan
    private let region: String

    init(plan: SimulationPlan, region: String) {
        self.plan = plan
        self.region = region
    }

    func maySend(_ group: GroupID, toRegion region: String) -> Bool { plan.permits(group, region: region) }
    func mayReceive(_ group: GroupID, fromRegion sender: String) -> Bool {
        plan.permits(group, region: region) && plan.permits(group, region: sender)
    }
}

extension SimulationPlan {
    /// The directory holds nothing and is everybody's.
    func permits(_ group: GroupID, region name: String) -> Bool {
        if group == Self.directory { return true }
        guard let placement = placements.first(where: { $0.group == group }),
            let region = regions.first(where: { $0.name == name })
        else { return false }
        return placement.jurisdictions.contains(region.jurisdiction)
    }

    static let directory = GroupID(1)
}
