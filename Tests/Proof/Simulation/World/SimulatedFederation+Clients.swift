import Cluster
import KeyModel
import KeyReplication
import Raft

/// A caller that makes one call at a time and repeats one whose fate it does not know under the same idempotency key.
struct SimulatedClient {
    enum Call {
        case write(KeyCommand, payload: [UInt8])
        case read
    }

    struct Pending {
        var call: Call
        var group: GroupID
        var name: KeyName
        var asked: UInt64
        /// Of this attempt.
        var operation: UInt64
        var attemptAsked: UInt64
        var node: Int
        var attempts = 1

        var words: String {
            switch call {
            case .write(let command, _): String("\(command.body)".prefix { $0 != "(" }) + " \(name)"
            case .read: "read \(name)"
            }
        }
    }

    let number: Int
    var pending: Pending?

    init(number: Int) { self.number = number }
}

extension SimulatedFederation {
    private var random: RandomStream { streams[.clients] }

    private static let attempts = 5
    /// One call's time at one node, by that node's clock, and by the caller's a little more.
    private static let patienceOfCall: UInt64 = 2_000_000_000
    /// How old a state may be from which a holder encrypts; by its own clock.
    static let maxStaleness: UInt64 = 2_000_000_000

    // MARK: Asking

    /// The client's next call, if it has none under way.
    func act(_ place: Int) {
        guard clients[place].pending == nil else { return }
        let pause = UInt64(20 + random.draw(below: 200)) * 1_000_000
        let group = plan.placements[random.draw(below: plan.placements.count)].group
        guard areClientsCalling, let node = anyNode(in: group, by: random), let name = keyName(in: group) else {
            return schedule(at: now + pause) { self.act(place) }
        }
        if random.draw(below: 6) == 0 {
            useLocally(at: node, group)
            return schedule(at: now + pause) { self.act(place) }
        }
        let call: SimulatedClient.Call
        if random.draw(below: 3) == 0 {
            call = .read
        } else {
            let command = command(for: place, name, seenBy: node, group)
            call = .write(command, payload: KeyCommandCodec.encode(command))
        }
        clients[place].pending = SimulatedClient.Pending(
            call: call, group: group, name: name, asked: now, operation: 0, attemptAsked: now, node: node.number)
        attempt(place)
    }

    /// Clients go on until a disaster is over, even where that outlasts the other trouble.
    private var areClientsCalling: Bool { phase == .trouble || phase == .healing && pendingDisaster != nil }

    private func keyName(in group: GroupID) -> KeyName? {
        guard let placement = plan.placements.first(where: { $0.group == group }),
            placement.name != SimulationPlan.unused
        else { return nil }
        return try? KeyName(parsing: "\(placement.name)/acme/k\(random.draw(below: 4))")
    }

    func anyNode(in group: GroupID, by random: RandomStream) -> SimulatedNode? {
        let hosts = nodes.filter { $0.condition == .running && !$0.isTurnedAway && $0.place(of: group) != nil }
        return hosts.isEmpty ? nil : hosts[random.draw(below: hosts.count)]
    }

    private func command(for place: Int, _ name: KeyName, seenBy node: SimulatedNode, _ group: GroupID) -> KeyCommand {
        let key = node.view(of: group)?.key(named: name)?.key
        let wrapped = wrapper(at: node, group)?.makeVersion(of: name.tenant)
        let body: KeyCommand.Body
        switch (key, wrapped, random.draw(below: 8)) {
        case (nil, let wrapped?, _), (_, let wrapped?, 0):
            body = .createKey(
                KeyCommand.CreateKey(
                    id: KeyID(high: random.next(), low: random.next()), name: name, algorithm: .aes256,
                    wrapped: wrapped))
        case (let key?, let wrapped?, 1...2): body = .rotateKey(name, expected: key.generation, wrapped: wrapped)
        case (let key?, _, 3): body = .activateVersion(name, key.pendingVersion?.number ?? key.primary)
        case (_, _, 4): body = .disableKey(name)
        case (_, _, 5): body = .enableKey(name)
        case _ where usesKeyDetails(in: node.view(of: group)) && random.draw(below: 4) > 0:
            body = .changeTags(name, drawTagChange())
        default: body = .setTags(name, [KeyTag(key: "t", value: "\(random.draw(below: 1000))")])
        }
        var header = CommandHeader(
            proposedAt: Int64(node.clock.local(now) / 1_000_000), principal: "spiffe://simulation/workload/c\(place)",
            idempotency: Idempotency(key: random.bytes(16), requestDigest: random.bytes(8)))
        header.auditRecord = auditRecord(at: node, group)
        return KeyCommand(body, header: header)
    }

    /// Sets one of a few tags, removes one, or does both.
    private func drawTagChange() -> TagChange {
        let names = ["t", "u", "v"]
        let tag = KeyTag(key: names[random.draw(below: names.count)], value: "\(random.draw(below: 1000))")
        let removed = names[random.draw(below: names.count)]
        switch random.draw(below: 4) {
        case 0: return TagChange(removing: [removed])
        case 1: return TagChange(setting: [tag], removing: [removed])
        default: return TagChange(setting: [tag])
        }
    }

    private func attempt(_ place: Int) {
        guard var pending = clients[place].pending else { return }
        guard let node = anyNode(in: pending.group, by: random), couldHaveProposed(pending, at: node) else {
            return schedule(at: now + 200_000_000) { [operation = pending.operation] in self.timeOut(place, operation) }
        }
        let operation = newOperation()
        pending.operation = operation
        pending.attemptAsked = now
        pending.node = node.number
        clients[place].pending = pending
        operations[operation] = .client(place)
        schedule(at: now + 2 * Self.patienceOfCall) { self.timeOut(place, operation) }
        record(.client, node, about: pending.group, "c\(place) asks #\(operation): \(pending.words)")
        let deadline = deadline(at: node)
        switch pending.call {
        case .write(_, let payload):
            if pending.attempts == 1 { checker.groups[pending.group]?.requests[payload] = .some(nil) }
            turn(node, [.propose(pending.group, payload, deadline: deadline, node.answer(to: operation))])
        case .read:
            let answers = node.answers
            turn(node, [.read(pending.group, deadline: deadline) { answers.put(.read(operation, $0)) }])
        }
    }

    /// Real nodes wrap anew for each attempt. Here the wrap travels with the call, and another history may have given
    /// its tenant key's number to other material. That history may also be at a lower feature level. A proposal can
    /// wait for a leader until after a recovery, so this matters from the disaster on.
    private func couldHaveProposed(_ pending: SimulatedClient.Pending, at node: SimulatedNode) -> Bool {
        let mayHaveTwoHistories = checker.groups[pending.group]?.start != nil || nodes.contains(where: \.isGivenUp)
        guard mayHaveTwoHistories, case .write(let command, _) = pending.call else { return true }
        let wrapped: WrappedKeyMaterial
        switch command.body {
        case .createKey(let creation): wrapped = creation.wrapped
        case .rotateKey(_, _, let version, _): wrapped = version
        case .changeTags: return usesKeyDetails(in: node.view(of: pending.group))
        default: return true
        }
        let keys = node.view(of: pending.group)?.tenant(pending.name.tenant)?.keys ?? []
        return keys.contains { $0.wrapped.inner == wrapped.outer }
    }

    /// By the node's clock.
    func deadline(at node: SimulatedNode) -> UInt64 { node.clock.local(now) + Self.patienceOfCall }

    /// Whether the node would encrypt and decrypt from its rows.
    func isFresh(_ group: GroupID, at node: SimulatedNode) -> Bool {
        guard let published = node.published(of: group), !published.isStopped else { return false }
        return published.freshAt > 0 && node.clock.local(now) <= published.freshAt + Self.maxStaleness
    }

    /// Encrypt and Decrypt: from what the node has, if that is fresh enough.
    private func useLocally(at node: SimulatedNode, _ group: GroupID) {
        guard let published = node.published(of: group), !published.isStopped else { return }
        guard isFresh(group, at: node) else {
            events.note(.stalenessRefused)
            if plan.faults.contains(.clockRates) { events.note(.stalenessRefusedUnderClockFault) }
            return
        }
        checkHistoryIsKept(group, at: node, "encrypted")
        // By true time the bound is as long as the node's clock is slow.
        let bound = Self.maxStaleness / node.clock.rate * 1000 + 1_000_000
        checker.servesWithinBound(
            group, applied: published.applied, acknowledgedBy: now > bound ? now - bound : 0, on: node.replica)
    }

    // MARK: Answers

    func takeAnswers(of node: SimulatedNode) {
        for answer in node.answers.drain() {
            switch answer {
            case .made(let group, let published): if let published, published.group == group { node.add(published) }
            case .offered(let operation, let result):
                switch operations.removeValue(forKey: operation) {
                case .offer(let delivery): took(result, delivery, wasLast: false)
                case .chunk(let delivery): took(result, delivery, wasLast: true)
                default: break
                }
            case .proposal(let operation, let result):
                switch operations.removeValue(forKey: operation) {
                case .client(let place): wrote(place, operation, result, at: node)
                case .manager(let group): manager.answered(group, result)
                case .intrusion: intruded(result)
                case .controller(let group): node.busyUntil[group] = nil
                case .maintenance(let next):
                    next((try? result.get().outcome as? CommandOutcome).map { $0.refusal == nil } ?? false)
                case .recovery(let next): next(try? result.get())
                case .removalWithKeys: checkRefusal(ofRemoval: result)
                default: break
                }
                if case .success(let applied) = result {
                    trace.absorb(operation << 20 ^ applied.position.index.rawValue)
                }
            case .read(let operation, let result):
                switch operations.removeValue(forKey: operation) {
                case .client(let place): read(place, operation, result, at: node)
                case .command(let next): next((try? result.get()) != nil)
                default: break
                }
            }
        }
    }

    /// A change of members that apply must refuse.
    private func intruded(_ result: Result<AppliedProposal, ClusterError>) {
        guard case .success(let applied) = result else { return }
        checker.require(applied.outcome as? Bool == false, "I22", "a replica outside of its placement was admitted")
        events.note(.membershipRefused)
    }

    private func wrote(
        _ place: Int, _ operation: UInt64, _ result: Result<AppliedProposal, ClusterError>, at node: SimulatedNode
    ) {
        guard let pending = clients[place].pending, pending.operation == operation,
            case .write = pending.call
        else { return }
        record(
            .client, node, about: pending.group,
            "c\(place) is told #\(operation): \(Self.words(result.map(\.position.index)))")
        switch result {
        case .success(let applied):
            guard let history = checker.groups[pending.group, on: node.replica] else { return }
            checkHistoryIsKept(pending.group, at: node, "acknowledged a write")
            if history !== checker.groups[pending.group] { events.note(.abandonedWriteAcknowledged) }
            history.acknowledge(applied.position.index, at: now)
            log.write(pending, place, applied, in: history, answeredAt: now)
            countRefusal(applied.outcome as? CommandOutcome)
            done(place)
        case .failure(.outcomeUnknown):
            events.note(.outcomeUnknown)
            again(place)
        case .failure(.noSpace):
            events.note(.diskFullRefusal)
            again(place)
        case .failure: again(place)
        }
    }

    /// Every write of a client has an idempotency key.
    private func countRefusal(_ outcome: CommandOutcome?) {
        guard outcome?.leavesNoRecord == false else { return }
        switch outcome {
        case .rejected(.worded): events.note(.refusalStoredAsSentence)
        case .rejected(.coded): events.note(.refusalStoredAsCode)
        default: break
        }
    }

    private func read(
        _ place: Int, _ operation: UInt64, _ result: Result<LogIndex, ClusterError>, at node: SimulatedNode
    ) {
        guard let pending = clients[place].pending, pending.operation == operation else { return }
        record(.client, node, about: pending.group, "c\(place) is told #\(operation): \(Self.words(result))")
        switch result {
        case .success(let index):
            events.note(.readConfirmed)
            checker.readSeesAcknowledged(pending.group, asked: pending.attemptAsked, answered: index, on: node.replica)
            checkHistoryIsKept(pending.group, at: node, "answered a read")
            let history = checker.groups[pending.group, on: node.replica]
            log.read(pending, place, from: node.view(of: pending.group), in: history, answeredAt: now)
            done(place)
        case .failure:
            events.note(.readTimedOut)
            again(place)
        }
    }

    private static func words(_ result: Result<LogIndex, ClusterError>) -> String {
        switch result {
        case .success(let index): "as of index \(index.rawValue)"
        case .failure(let error): "\(error)"
        }
    }

    func timeOut(_ place: Int, _ operation: UInt64) {
        guard clients[place].pending?.operation == operation else { return }
        operations[operation] = nil
        again(place)
    }

    private func again(_ place: Int) {
        guard var pending = clients[place].pending else { return }
        pending.attempts += 1
        guard pending.attempts <= Self.attempts, areClientsCalling else {
            log.gaveUp(pending, place)
            return done(place)
        }
        let operation = newOperation()
        pending.operation = operation
        clients[place].pending = pending
        // A short rest, then another node.
        let rest = UInt64(20 + random.draw(below: 100)) * 1_000_000
        schedule(at: now + rest) {
            if self.clients[place].pending?.operation == operation { self.attempt(place) }
        }
    }

    private func done(_ place: Int) {
        clients[place].pending = nil
        schedule(at: now + UInt64(10 + random.draw(below: 150)) * 1_000_000) { self.act(place) }
    }
}
