import Bytes
package import Raft
import Synchronization
package import Wire

/// Which disk each replica had when it was first seen. A replica that comes back with another disk may have forgotten
/// votes and entries that it acknowledged; it is turned away and must rejoin under a new incarnation.
package final class PeerDiskRegistry: Sendable {
    package static let prefix: [UInt8] = Array("peer/".utf8)
    /// The fact under which the directory's lineage is kept.
    package static let lineageKey = prefix + Array("lineage".utf8)

    /// What the directory says of a node.
    package struct Entry: Hashable, Sendable {
        package var offer: RejoinOffer
        /// Whether the incarnation has come and registered: it is not offered again.
        package var isTaken: Bool

        package init(offer: RejoinOffer, isTaken: Bool) {
            self.offer = offer
            self.isTaken = isTaken
        }
    }

    /// What the registry asks the directory. Called from any thread.
    package struct Directory: Sendable {
        package var entry: @Sendable (_ number: UInt16) -> Entry?
        /// Whether a store is from before the federation was set up anew.
        package var isSuperseded: @Sendable (_ store: [UInt8]) -> Bool = { _ in false }
        /// Whether a quorum confirmed the directory a moment ago, and all nodes can be told so.
        package var isConfirmed: @Sendable () -> Bool = { false }
        /// The number of the last removed node with this name.
        package var removedNode: @Sendable (_ name: String) -> UInt16? = { _ in nil }
        /// The numbers of a `DirectoryLineage`, with all recoveries that it continues; nil before there is a record.
        package var lineage: @Sendable () -> (first: UInt64, present: UInt64, recoveries: [UInt64])? = { nil }

        package init(entry: @escaping @Sendable (UInt16) -> Entry?) { self.entry = entry }
    }

    private struct State {
        var sightings: [ReplicaID: DiskSighting] = [:]
        /// Stores of incarnations that the directory here does not know yet.
        var early: [ReplicaID: [UInt8]] = [:]
        /// By node: the disk of an abandoned lineage with which it last asked to connect.
        var abandoned: [UInt16: RejoinOffer] = [:]
        /// By node: the store with which it last asked to connect.
        var presented: [UInt16: [UInt8]] = [:]
        /// By node: that store, if it has a directory and belongs to an incarnation that was replaced.
        var replaced: [UInt16: [UInt8]] = [:]
        var storedLineage: DirectoryLineage?
        var directory = Directory { _ in nil }
    }

    private let state: Mutex<State>

    /// Goes on from the facts that `key` names, as the store keeps them.
    package init(facts: [(key: [UInt8], value: [UInt8])]) {
        var initial = State()
        for fact in facts where fact.key.count == Self.prefix.count + 8 {
            initial.sightings[ReplicaID(fact.key.bigEndian(at: Self.prefix.count))] = DiskSighting(fact: fact.value)
        }
        initial.storedLineage = facts.first { $0.key == Self.lineageKey }.flatMap { DirectoryLineage(fact: $0.value) }
        state = Mutex(initial)
    }

    /// The fact under which the store of a replica is kept.
    package static func key(_ replica: ReplicaID) -> [UInt8] { prefix + [UInt8](bigEndian: replica.rawValue) }

    /// Lets the registry ask what the directory says of a node, by number. Called from any thread.
    package func consult(_ entry: @escaping @Sendable (UInt16) -> Entry?) { consult(Directory(entry: entry)) }

    /// As above, with all that the directory knows.
    package func consult(_ directory: Directory) { state.withLock { $0.directory = directory } }

    /// The refusal with the note whether its offer is certain to be the present one.
    func confirming(_ refusal: DiskRefusal) -> DiskRefusal {
        var noted = refusal
        noted.isConfirmed = refusal.offer != nil && state.withLock { $0.directory }.isConfirmed()
        return noted
    }

    /// The store that a replica of this federation had when this node met it.
    package func store(of replica: ReplicaID) -> [UInt8]? {
        guard let sighting = state.withLock({ $0.sightings[replica] }) else { return nil }
        return isOfOtherSetup(sighting.lineage) ? nil : sighting.store
    }

    /// The disk of an abandoned lineage on which the node runs. The directory may never have heard of it.
    package func abandonedDisk(of node: UInt16) -> RejoinOffer? { state.withLock { $0.abandoned[node] } }

    /// The store with which the node last asked to connect, whether or not it was let in.
    package func presentedStore(of node: UInt16) -> [UInt8]? { state.withLock { $0.presented[node] } }

    /// The store of a replaced incarnation on which the node runs. It may be older than this node's own disk.
    package func replacedStore(of node: UInt16) -> [UInt8]? { state.withLock { $0.replaced[node] } }

    /// The value that must be written down under `key` for a replica that is new.
    package func fact(of replica: ReplicaID) -> [UInt8]? { state.withLock { $0.sightings[replica]?.fact } }

    /// The directory's lineage, or the stored one while the directory is behind it.
    package var lineage: DirectoryLineage? {
        let stored = state.withLock { $0.storedLineage }
        let present = state.withLock { $0.directory }.lineage().flatMap {
            DirectoryLineage(first: $0.first, present: $0.present, recovery: $0.recoveries.last ?? 0)
        }
        guard let present else { return stored }
        return stored?.succeeds(present) == true ? stored : present
    }

    /// The value that must be written down under `lineageKey`; nil if it has not changed.
    package func takeUnstoredLineage() -> [UInt8]? {
        let present = lineage
        let stored = state.withLock { exchange(&$0.storedLineage, with: present) }
        return stored == present ? nil : present?.fact
    }

    func isFormerNode(_ name: String) -> Bool { state.withLock { $0.directory }.removedNode(name) != nil }

    /// What a node is told that has no place in the federation under its name; nil if it never had one.
    package func judge(formerNode hello: PeerHello) -> DiskRefusal? {
        let directory = state.withLock { $0.directory }
        guard let number = directory.removedNode(hello.node), !isOfLaterLineage(hello) else { return nil }
        let isOther = isStranger(hello, entry: directory.entry(number))
        return DiskRefusal(isOther ? .otherSetup : .removed(number: number), of: hello.node)
    }

    /// Nil when the peer may take part, else the reason to turn it away. `isNew` says that the fact must be written
    /// down.
    package func judge(_ hello: PeerHello) -> (refusal: DiskRefusal?, isNew: Bool) {
        let node = hello.replica.node
        let incarnation = hello.replica.incarnation
        let directory = state.withLock { $0.directory }
        state.withLock { state in
            state.presented[node] = hello.store
            state.replaced[node] = nil
        }
        let isLater = isOfLaterLineage(hello)
        let history = isLater ? hello.lineage : lineage ?? hello.lineage
        let entry = isLater ? nil : directory.entry(node)
        let disk = RejoinOffer(incarnation: incarnation, store: hello.store)
        let isPresent = entry?.offer == disk
        if !isPresent, directory.isSuperseded(hello.store) { return (DiskRefusal(.superseded, of: hello.node), false) }
        if isStranger(hello, entry: entry) { return (DiskRefusal(.otherSetup, of: hello.node), false) }
        let offer = entry.flatMap { !$0.isTaken && $0.offer.incarnation > incarnation ? $0.offer : nil }
        let isAbandoned = isOfEarlierLineage(hello) || isForgotten(hello, named: entry?.offer, by: directory)
        state.withLock { $0.abandoned[node] = isAbandoned ? disk : nil }
        if isAbandoned { return (DiskRefusal(.abandoned, of: hello.node, offer: offer), false) }
        return state.withLock { state in
            let sightings = state.sightings.filter { $0.key.node == node && $0.value.counts(in: history) }
            let known = sightings[hello.replica]?.store
            let given = entry?.offer.incarnation
            let newest = max(sightings.keys.map(\.incarnation).max() ?? 0, given ?? 0)
            if incarnation < newest {
                // A fence stops a node for good. Another disk than the one that was fenced is an empty one, or belongs
                // to a federation that was set up anew, and then this node is the outdated one.
                let met = state.sightings[hello.replica]
                let isOtherDisk = met?.belongs(to: history) == true && met?.store != hello.store
                if !isOtherDisk, hello.lineage != nil { state.replaced[node] = hello.store }
                let cause: DiskRefusal.Cause =
                    isOtherDisk ? .replaced : .fenced(incarnation: incarnation, newest: newest)
                return (DiskRefusal(cause, of: hello.node, offer: offer), false)
            }
            // A peer that this node has met is let in even where this node's directory lags behind.
            if let given, incarnation > given, known == nil { return Self.judgeEarly(hello, &state) }
            // Either is enough. What was seen here may be the wrong disk, where it came before the directory was known,
            // and the directory may have been told of a disk that came after the one seen here.
            let named = given == incarnation ? entry?.offer.store : nil
            if [known, named].contains(where: { $0 != nil && $0 != hello.store }) {
                return (DiskRefusal(.replaced, of: hello.node, offer: offer), false)
            }
            if known == nil { state.sightings[hello.replica] = DiskSighting(store: hello.store, lineage: history) }
            return (nil, known == nil)
        }
    }

    private func isOfOtherSetup(_ other: DirectoryLineage?) -> Bool {
        guard let other, let own = lineage else { return false }
        return other.first != own.first
    }

    /// Incarnations and removals say nothing about a disk of another setup, so it is neither let in nor fenced. A
    /// recovery can lose the entry that gave the first lineage, so a store that is known here is no stranger.
    private func isStranger(_ hello: PeerHello, entry: Entry?) -> Bool {
        isOfOtherSetup(hello.lineage) && ![entry?.offer.store, store(of: hello.replica)].contains(hello.store)
    }

    /// The directory here lags or was given up then, so its fences and removals do not apply to the peer.
    private func isOfLaterLineage(_ hello: PeerHello) -> Bool {
        lineage.map { hello.lineage?.succeeds($0) == true } ?? false
    }

    /// The abandoned history may have given the peer any incarnation, and a vote with which it would take the lead.
    private func isOfEarlierLineage(_ hello: PeerHello) -> Bool {
        guard let other = hello.lineage, let own = lineage else { return false }
        return own.first == other.first && own.present > other.present
    }

    /// Whether the peer went through a recovery or a rejoin that the directory has lost in a later recovery. That one
    /// may have given the peer's incarnation to another disk, so a comparison of incarnations would not fence it.
    private func isForgotten(_ hello: PeerHello, named: RejoinOffer?, by directory: Directory) -> Bool {
        guard let other = hello.lineage, let own = directory.lineage(),
            (other.first, other.present) == (own.first, own.present), other.recovery < own.recoveries.last ?? 0
        else { return false }
        guard other.recovery == 0 || own.recoveries.contains(other.recovery) else { return true }
        let disk = RejoinOffer(incarnation: hello.replica.incarnation, store: hello.store)
        guard let named, named != disk else { return false }
        // The disk stays known as abandoned while it is offered a higher incarnation.
        return disk.incarnation >= named.incarnation || abandonedDisk(of: hello.replica.node) == disk
    }

    /// An incarnation that the directory here does not know yet. It may lead the directory's group and be the only one
    /// who can bring this node up to date, so turning it away could be for ever. It is let in with the one disk that it
    /// shows first, nothing is written down, and the next connection is judged anew. What it may do is what any
    /// incarnation of that node may: its certificate is the node's own, and a vote counts only by membership.
    private static func judgeEarly(
        _ hello: PeerHello, _ state: inout State
    ) -> (refusal: DiskRefusal?, isNew: Bool) {
        if let first = state.early[hello.replica], first != hello.store {
            return (DiskRefusal(.doubtful, of: hello.node), false)
        }
        state.early[hello.replica] = hello.store
        return (nil, false)
    }
}
