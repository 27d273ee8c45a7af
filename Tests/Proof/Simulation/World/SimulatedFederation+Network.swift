import Cluster
import Peering
import Raft
import Storage
import Wire

struct Packet {
    enum Content {
        case frames([PeerFrame])
        /// As they stand on the wire.
        case bytes([[UInt8]])
    }

    var from: SimulatedProcess
    var to: ReplicaID
    var content: Content
    /// For the trace: counted through the federation.
    var number: UInt64
    /// Whether it has only what goes to and fro all the time.
    var isRoutine: Bool
}

/// A snapshot on its way, chunk by chunk. Any end of either process ends it.
final class SnapshotDelivery {
    let offer: SnapshotOffer
    let receiver: ReplicaID
    /// The image; nil once the sender's process has ended.
    var source: (any SnapshotSource)?
    let from: SimulatedProcess
    var to: SimulatedProcess?
    var next: UInt64?
    /// Counts the pieces that were sent.
    var sent = 0
    var isOver = false

    init(_ dispatch: SnapshotDispatch, from: SimulatedProcess) {
        offer = dispatch.offer
        receiver = dispatch.to
        source = dispatch.source
        self.from = from
    }
}

extension SimulatedFederation {
    // MARK: Sending

    func send(_ frames: [PeerFrame], to replica: ReplicaID, from node: SimulatedNode) {
        let number = SimulatedNode.number(of: replica)
        guard (1...plan.machines).contains(number) else { return }
        let peer = self.node(number)
        // Only over a connection, and whoever connects has judged the other first.
        guard peer.condition != .down, peer.replica == replica, accepts(node, present(peer)) else { return }
        let permitted = node.gate.outgoing(frames, to: replica)
        if permitted.count < frames.count { events.note(.outsiderWithheld) }
        guard !permitted.isEmpty else { return }
        for frame in permitted {
            guard case .message(let group, _) = frame else { continue }
            checker.nothingOutside(
                group, isPermitted: plan.permits(group, region: self.node(number).region), "a message was sent to",
                on: "n\(number)")
        }
        let arrivals = network.arrivals(
            node.number, number, now: now, distance: plan.distance,
            faults: phase == .trouble && now >= quietUntil ? plan.faults : [])
        lastMessage += 1
        let packet = Packet(
            from: present(node), to: replica, content: content(permitted), number: lastMessage,
            isRoutine: Self.areRoutine(permitted))
        absorb(permitted)
        record(
            .send(message: packet.number, to: UInt16(number)), node, isRoutine: packet.isRoutine, Self.text(permitted))
        if arrivals.isEmpty {
            events.note(.droppedByLoss)
            record(.drop(message: packet.number, from: UInt16(node.number)), peer, isRoutine: packet.isRoutine, "lost")
        }
        if arrivals.count > 1 { events.note(.duplicated) }
        for time in arrivals { schedule(at: time) { self.deliver(packet) } }
    }

    private func content(_ frames: [PeerFrame]) -> Packet.Content {
        guard plan.encodesFrames else { return .frames(frames) }
        do {
            return .bytes(try frames.map { frame in try frame.wireBytes() })
        } catch {
            checker.fail("I5", "a frame cannot be written: \(error)")
            return .frames([])
        }
    }

    /// What a node says must be true of its disk.
    func inspect(_ frames: [PeerFrame], to replica: ReplicaID, from node: SimulatedNode) {
        for frame in frames {
            guard case .message(let group, let message) = frame else { continue }
            switch message.kind {
            case .timeoutNow: if preference(for: group) == [message.to] { events.note(.leadHandedToPreferred) }
            case .vote:
                let candidacy = GroupHistory.Candidacy(term: message.term, candidate: message.from)
                checker.groups[group]?.claims[candidacy] = LogPosition(term: message.logTerm, index: message.index)
            case .voteResponse, .appendResponse:
                if node.published(of: group)?.isStopped == true {
                    checker.fail("I11", "group \(group.rawValue) is stopped on \(node.name), which still answers")
                }
                guard !message.reject, let log = try? node.disk.store.log(of: group) else { continue }
                checker.durableBeforeSaid(
                    group, message, hardState: log.initialState().hardState, lastIndex: log.lastIndex)
                if message.kind == .appendResponse, message.index > log.lastIndex {
                    events.note(.acknowledgedEntryReplaced)
                }
                guard message.kind == .voteResponse else { continue }
                checker.voted(group, for: message.to, in: message.term, by: message.from)
                if node.hearsOne, let term = try? log.term(at: log.lastIndex) {
                    checker.voteIsDue(group, message, last: LogPosition(term: term, index: log.lastIndex))
                }
            default: break
            }
        }
    }

    func present(_ node: SimulatedNode) -> SimulatedProcess {
        if let known = node.present, known.process == node.process, known.hello.lineage == node.peerDisks.lineage {
            return known
        }
        let new = SimulatedProcess(node)
        node.present = new
        return new
    }

    // MARK: Arriving

    func deliver(_ packet: Packet) {
        let node = node(SimulatedNode.number(of: packet.to))
        let sender = self.node(packet.from.number)
        guard node.condition != .down, node.replica == packet.to, !network.isCut(packet.from.number, node.number),
            accepts(node, packet.from), sender.process != packet.from.process || accepts(sender, present(node))
        else {
            return record(
                .drop(message: packet.number, from: UInt16(sender.number)), node, isRoutine: packet.isRoutine,
                "not received")
        }
        checker.oneIncarnation(packet.from.hello.replica, store: packet.from.hello.store)
        events.note(.delivered)
        var frames: [PeerFrame] = []
        switch packet.content {
        case .frames(let whole): frames = whole
        case .bytes(let coded):
            do {
                frames = try coded.map { bytes in try PeerFrame(wireBytes: bytes) }
            } catch {
                return checker.fail("I5", "a frame cannot be read: \(error)")
            }
        }
        let permitted = node.gate.incoming(frames, from: packet.from.identity)
        if permitted.count < frames.count { events.note(.outsiderWithheld) }
        guard !permitted.isEmpty else { return }
        for frame in permitted {
            switch frame {
            case .message(let group, let message):
                steps += 1
                if message.kind == .appendResponse, !message.reject { checker.groups[group]?.hear(message) }
            case .beats(let beats, _, _): steps += UInt64(beats.count)
            case .nodeHeartbeat(let heartbeat): steps += UInt64(heartbeat.groups.count)
            }
        }
        record(
            .receive(message: packet.number, from: UInt16(sender.number)), node, isRoutine: packet.isRoutine,
            Self.text(permitted))
        turn(node, [.frames(permitted)])
    }

    // MARK: Telling

    /// Heartbeats, and the questions by which replicas stay fresh.
    private static func areRoutine(_ frames: [PeerFrame]) -> Bool {
        frames.allSatisfy { frame in
            switch frame {
            case .beats, .nodeHeartbeat: true
            case .message(_, let message): message.kind == .readIndex || message.kind == .readIndexResponse
            }
        }
    }

    /// Takes into the trace what two runs of one seed must have sent alike.
    private func absorb(_ frames: [PeerFrame]) {
        for frame in frames {
            switch frame {
            case .message(let group, let message):
                trace.absorb(group.rawValue << 16 | UInt64(message.kind.rawValue) << 1 | (message.reject ? 1 : 0))
                trace.absorb(message.term.rawValue)
                trace.absorb(message.index.rawValue)
                trace.absorb(message.commit.rawValue << 16 ^ UInt64(message.entries.count))
            case .beats(let beats, _, _):
                trace.absorb(UInt64(beats.count))
                for beat in beats { trace.absorb(beat.commit.rawValue << 1 | (beat.isResponse ? 1 : 0)) }
            case .nodeHeartbeat(let heartbeat):
                for state in heartbeat.groups { trace.absorb(state.index.rawValue << 16 ^ state.group.rawValue) }
            }
        }
    }

    private static func text(_ frames: [PeerFrame]) -> String {
        frames.map { frame in
            switch frame {
            case .message(let group, let message):
                "g\(group.rawValue) \(message.kind) t\(message.term.rawValue) i\(message.index.rawValue)"
                    + (message.reject ? " no" : "") + (message.entries.isEmpty ? "" : " +\(message.entries.count)")
            case .beats(let beats, _, _): "\(beats.count) beats"
            case .nodeHeartbeat(let heartbeat): "\(heartbeat.groups.count) settled"
            }
        }.joined(separator: ", ")
    }

    // MARK: Judging

    /// Whether the node lets the other process take part: each process is judged once.
    func accepts(_ node: SimulatedNode, _ peer: SimulatedProcess) -> Bool {
        guard !node.isFenced else { return false }
        let replica = peer.hello.replica
        if let known = node.judged.first(where: { $0.replica == replica && $0.process == peer.process }) {
            return known.isAccepted
        }
        // What an ended process still has under way belongs to a connection that is gone.
        if node.judged.contains(where: { $0.replica == replica && $0.process > peer.process }) { return false }
        let (refusal, isNew) = node.peerDisks.judge(peer.hello)
        if let refusal {
            if refusal.isFence, plan.hasDisaster { tell(peer, of: refusal, by: node) }
            // Among several lineages the judge may be the outdated one, and the peer connects again.
            if plan.hasLineages { return false }
            if self.node(peer.number).process == peer.process, refusal.isForOtherDisk {
                if !self.node(peer.number).isTurnedAway { events.note(.wipedTurnedAway) }
                self.node(peer.number).isTurnedAway = true
                node.judged.append((replica, peer.process, false, true))
            }
            // A peer whose place in the directory is not known here yet is judged again.
            return false
        }
        noteWelcome(of: peer, at: node)
        // Whoever takes a new connection ends the old one first, also when its end was not noticed yet.
        if node.judged.contains(where: { $0.replica == replica && !$0.isOver }) {
            node.inbox.append(.peerDown(replica, died: true))
        }
        node.judged.removeAll { $0.replica == replica }
        node.judged.append((replica, peer.process, true, false))
        node.gate.connected(peer.identity)
        if isNew { node.storeSighting(of: replica) }
        node.inbox.append(.peerUp(replica))
        return true
    }

    // MARK: Snapshots

    func begin(_ dispatch: SnapshotDispatch, from node: SimulatedNode) {
        let delivery = SnapshotDelivery(dispatch, from: present(node))
        node.deliveries.removeAll(where: \.isOver)
        node.deliveries.append(delivery)
        let number = SimulatedNode.number(of: dispatch.to)
        if !node.gate.maySend(dispatch.offer.group, to: dispatch.to) || !(1...plan.machines).contains(number) {
            return fail(delivery)
        }
        schedule(at: now + plan.distance) { self.advance(delivery) }
    }

    /// The next piece arrives, unless something on the way has changed.
    func advance(_ delivery: SnapshotDelivery) {
        guard !delivery.isOver else { return }
        let number = SimulatedNode.number(of: delivery.receiver)
        let receiver = node(number)
        guard node(delivery.from.number).process == delivery.from.process, receiver.condition == .running,
            receiver.replica == delivery.receiver, !network.isCut(delivery.from.number, number),
            !network.isCut(number, delivery.from.number), accepts(receiver, delivery.from),
            delivery.to.map({ $0.process == receiver.process }) ?? true,
            receiver.gate.mayReceive(delivery.offer.group, from: delivery.from.identity)
        else { return fail(delivery) }
        delivery.to = present(receiver)
        delivery.sent += 1
        // When no answer comes, the receiver died of the piece, or was paused.
        schedule(at: now + 10_000_000_000) { [sent = delivery.sent] in
            if !delivery.isOver, delivery.sent == sent { self.fail(delivery) }
        }
        record(
            .local, receiver, about: delivery.offer.group,
            "snapshot from n\(delivery.from.number): " + (delivery.next.map { "chunk \($0)" } ?? "offered"))
        let answers = receiver.answers
        let operation = newOperation()
        guard let next = delivery.next else {
            operations[operation] = .offer(delivery)
            noteOffer(delivery.offer, to: receiver)
            return turn(receiver, [.snapshotOffer(delivery.offer) { answers.put(.offered(operation, $0)) }])
        }
        guard let chunk = try? delivery.source?.chunk(next) else { return fail(delivery) }
        operations[operation] = chunk.isLast ? .chunk(delivery) : .offer(delivery)
        if chunk.isLast { perhapsDieAtInstallation(receiver) }
        turn(receiver, [.snapshotChunk(delivery.offer, chunk) { answers.put(.offered(operation, $0)) }])
    }

    /// The node's next write installs a snapshot, and chance alone seldom lets a machine die just then.
    func perhapsDieAtInstallation(_ node: SimulatedNode) {
        let random = streams[.writeCrashes]
        guard phase == .trouble, plan.faults.contains(.writeCrashes), random.draw(below: 4) == 0 else { return }
        node.disk.keepsLastWrite = random.draw(below: 2) == 0
        node.disk.writesLeft = 0
    }

    /// What the receiver said to an offer or a chunk.
    func took(_ result: Result<UInt64, ClusterError>, _ delivery: SnapshotDelivery, wasLast: Bool) {
        guard !delivery.isOver else { return }
        guard case .success(let next) = result else { return fail(delivery) }
        if wasLast { return end(delivery, succeeded: true) }
        delivery.next = next
        schedule(at: now + plan.distance) { self.advance(delivery) }
    }

    private func fail(_ delivery: SnapshotDelivery) {
        events.note(.snapshotBroken)
        end(delivery, succeeded: false)
    }

    private func end(_ delivery: SnapshotDelivery, succeeded: Bool) {
        delivery.isOver = true
        delivery.source = nil
        let sender = node(delivery.from.number)
        guard sender.process == delivery.from.process, sender.condition != .down else { return }
        sender.inbox.append(.snapshotSent(delivery.offer.group, to: delivery.receiver, succeeded: succeeded))
        schedule(at: max(now + plan.distance, sender.wakeAt)) { self.wake(sender) }
    }

    func newOperation() -> UInt64 {
        lastOperation += 1
        return lastOperation
    }
}
