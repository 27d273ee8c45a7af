import KeyModel
import KeyReplication
import Raft

/// Callers who lease, renew and revoke by what any node shows them, and programs that make the accounts follow. All
/// changes are the production `LeaseEdit`s.
extension SimulatedFederation {
    private var random: RandomStream { streams[.leases] }

    private static let mostLeases = 4
    /// For how many true milliseconds a program keeps the database's lock before its session ends.
    private static let lockLife = 600..<1200

    func operateLeases() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(30..<150)) { self.operateLeases() }
        guard let node = anyNode(in: group, by: random), let view = servingView(of: group, at: node) else { return }
        if let changes = nextLeaseChange(in: view, date: node.clock.date(now)) {
            proposeWrite(changes, to: group, at: node, by: random)
        }
        if database.lockedUntil.map({ $0 <= now }) ?? true { askForWork(in: group, at: node) }
    }

    /// Nil where the node would refuse the calls of leases, or its clients would refuse the node.
    private func servingView(of group: GroupID, at node: SimulatedNode) -> KeyView? {
        guard node.condition == .running, !node.isGivenUp, !target.isUpgrading,
            checker.groups[group]?.mayLoseItsRows == false, !checker.groups.isAbandoned(group, on: node.replica),
            let view = node.view(of: group), usesKeyDetails(in: view), view.rules.stage == nil
        else { return nil }
        return view
    }

    // MARK: Callers

    private func nextLeaseChange(in view: KeyView, date: Int64) -> [ResourceChange]? {
        let leases = view.allLeases
        guard !leases.isEmpty, leases.count >= Self.mostLeases || random.draw(below: 3) > 0 else {
            return newLease(at: date).map { view.changes(of: .creating($0)) }
        }
        let lease = leases[random.draw(below: leases.count)]
        let edit: LeaseEdit?
        switch random.draw(below: 8) {
        case 0: edit = LeaseEdit.ending(lease, because: .revoked, now: date)
        // A pending lease lapses within one round trip, so a prompt sweeper would let few become active.
        case 1: edit = lease.lapse(at: date).flatMap { LeaseEdit.ending(lease, because: $0, now: date) }
        default: edit = LeaseEdit.renewing(lease, until: date + drawLeaseLife(), in: .postgresql, now: date)
        }
        return edit.map { view.changes(of: $0) }
    }

    /// Ten minutes of the date pass in about one second of the run.
    private func drawLeaseLife() -> Int64 { Int64(5 + random.draw(below: 20)) * Milliseconds.minute }

    private func newLease(at date: Int64) -> AccountLease? {
        let serial = "\(random.next())"
        guard let id = LeaseID("database/creds/shop/\(serial)"), let tenant = try? TenantName("acme") else {
            return nil
        }
        return AccountLease(
            id, of: tenant, database: "orders", account: "clv_\(serial)", verifier: "verifier",
            principal: servicePrincipal, tokenAccessor: "accessor", createdAt: date, expiresAt: date + drawLeaseLife())
    }

    // MARK: Programs

    /// Takes the lock first. An entry that changes nothing stands for the quorum's confirmation of the answer.
    private func askForWork(in group: GroupID, at node: SimulatedNode) {
        database.lock += 1
        database.lockedUntil = now + random.milliseconds(Self.lockLife)
        let lock = database.lock
        let process = node.process
        let absent = ResourceID(kind: .database, tenant: nil, name: "none")
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: servicePrincipal)
        let command = KeyCommand(.resources([.require(absent, expectedGeneration: 0)]), header: header)
        record(.management, node, about: group, "asks for a database's work")
        let purpose = Purpose.maintenance { [unowned self] isAccepted in
            schedule(at: now + random.milliseconds(1..<20)) {
                guard self.database.lock == lock else { return }
                self.database.lockedUntil = nil
                guard isAccepted, node.process == process, let view = self.servingView(of: group, at: node) else {
                    return
                }
                self.serveDatabase(by: view, of: group)
            }
        }
        submit(KeyCommandCodec.encode(command), to: group, at: node, for: purpose)
    }

    private func serveDatabase(by view: KeyView, of group: GroupID) {
        let leases = view.allLeases
        for lease in leases {
            // A program may die after any step.
            guard let work = DatabaseWork(for: lease, read: { view.resource($0) }), random.draw(below: 8) > 0,
                perform(work, in: group)
            else { continue }
            let outcome = DatabaseWork.Outcome(work.step, of: lease.id, revision: lease.generation)
            later(about: lease, in: group) { current, view, date in
                DatabaseWork(for: current, read: { view.resource($0) }).flatMap {
                    LeaseEdit.confirming(outcome, of: $0, now: date)
                }
            }
        }
        for account in database.accounts.keys.sorted() where !leases.contains(where: { $0.account == account }) {
            remove(account: account)
        }
        for lease in leases where lease.state == .active && database.accounts[lease.account] == nil {
            later(about: lease, in: group) { current, _, date in
                LeaseEdit.ending(current, because: .accountMissing, now: date)
            }
        }
    }

    /// Returns whether the step is done.
    private func perform(_ work: DatabaseWork, in group: GroupID) -> Bool {
        let account = work.lease.account
        switch work.step {
        case .create:
            checker.require(!database.removed.contains(account), "I72", "the removed account \(account) is made again")
            events.note(.accountCreated)
            database.createdIn[account] = checker.groups[group]?.number
            database.accounts[account] = work.lease.expiresAt
        case .renew:
            guard database.accounts[account] != nil else { return false }
            events.note(.accountRenewed)
            database.accounts[account] = work.lease.expiresAt
        case .remove: remove(account: account)
        }
        return true
    }

    private func remove(account: String) {
        guard database.accounts.removeValue(forKey: account) != nil else { return }
        events.note(.accountRemoved)
        database.removed.insert(account)
    }

    /// A report of a program reaches any node after a while, when the lease may have moved on.
    private func later(
        about lease: AccountLease, in group: GroupID, decide: @escaping (AccountLease, KeyView, Int64) -> LeaseEdit?
    ) {
        schedule(at: now + random.milliseconds(1..<(random.draw(below: 3) == 0 ? 500 : 30))) {
            guard self.phase == .trouble, let node = self.anyNode(in: group, by: self.random),
                let view = self.servingView(of: group, at: node),
                let current = view.allLeases.first(where: { $0.id == lease.id }),
                let edit = decide(current, view, node.clock.date(self.now))
            else { return }
            self.proposeWrite(view.changes(of: edit), to: group, at: node, by: self.random)
        }
    }
}

extension KeyView {
    var leaseRows: [Resource] { AccountLease.State.allCases.flatMap { resources(.all($0.kind), limit: .max) } }
    var allLeases: [AccountLease] { leaseRows.compactMap { AccountLease(stored: $0) } }

    /// The entry of an edit that was decided by these rows.
    fileprivate func changes(of edit: LeaseEdit) -> [ResourceChange] {
        edit.writes.map { write in
            let generation = resource(write.id)?.generation ?? 0
            guard let body = write.body else { return .delete(write.id, expectedGeneration: generation) }
            return .put(Resource(write.id, body: body), expectedGeneration: generation)
        }
    }
}
