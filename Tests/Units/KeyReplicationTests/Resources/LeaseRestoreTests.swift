import KeyModel
import KeyReplication
import Testing

/// Only a pending lease has an account created, so none may outlast the loss of later writes.
@Suite("Leases after a restore or a recovery") struct LeaseRestoreTests {
    private static let tenant = RestoreFixture.name.tenant

    /// A placement with a lease in each state, whose serial is that state.
    private func placement() throws -> RestoreFixture {
        let group = try RestoreFixture.withTenant()
        for state in AccountLease.State.allCases {
            let id = try #require(LeaseID("database/creds/shop/\(state.rawValue)"))
            let new = AccountLease(
                id, of: Self.tenant, database: "orders", account: "clv_\(state.rawValue)", verifier: "canary",
                principal: "p", tokenAccessor: "a", createdAt: 1, expiresAt: Milliseconds.hour)
            try write(.creating(new), to: group)
            let found = try AccountLease.find(id, of: Self.tenant) { group.view.resource($0) }
            let pending = try #require(found)
            let work = DatabaseWork(for: pending) { group.view.resource($0) }
            let outcome = DatabaseWork.Outcome(.create, of: id, revision: pending.generation)
            switch state {
            case .pending: break
            case .active: try write(LeaseEdit.confirming(outcome, of: #require(work), now: 2), to: group)
            case .ended: try write(LeaseEdit.ending(pending, because: .revoked, now: 2), to: group)
            }
        }
        return group
    }

    private func write(_ edit: LeaseEdit?, to group: RestoreFixture) throws {
        for write in try #require(edit).writes {
            guard let body = write.body else {
                try group.delete(write.id)
                continue
            }
            try group.put(Resource(write.id, body: body))
        }
    }

    /// The steps that a database would be given, by serial.
    private func work(in group: RestoreFixture) -> [String: DatabaseWork.Step?] {
        var steps: [String: DatabaseWork.Step?] = [:]
        for lease in group.view.image().resources.compactMap({ AccountLease(stored: $0) }) {
            let work = DatabaseWork(for: lease) { group.view.resource($0) }
            steps.updateValue(work?.step, forKey: lease.id.serial)
        }
        return steps
    }

    @Test func `a recovery forgets pending leases, and keeps the others`() throws {
        let group = try placement()
        #expect(work(in: group) == ["pending": .create, "active": nil, "ended": .remove])
        try group.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        #expect(work(in: group) == ["active": nil, "ended": .remove])
    }

    @Test func `a restore brings back no pending lease and no verifier`() throws {
        let target = try RestoreFixture.restored(from: placement().backup())
        #expect(work(in: target) == ["active": nil, "ended": .remove])
        let bodies = target.view.image().resources.map { String(decoding: $0.body, as: UTF8.self) }
        #expect(!bodies.joined().contains("canary"))
    }

    @Test func `the record of a revocation makes a redo delete the lease`() throws {
        let source = try placement()
        let target = try RestoreFixture.restored(from: source.backup(), then: Restoration.Opening(redoes: true))
        let row = try #require(source.view.resources(.all(.activeLease), limit: 1).first)
        let lease = try AccountLease.reading(row)
        let edit = try #require(LeaseEdit.ending(lease, because: .revoked, now: 3))
        let notes = edit.writes.filter { $0.body == nil }.compactMap { write in
            let change = ResourceChange.delete(write.id, expectedGeneration: source.generation(of: write.id))
            return change.auditNote(kinds: .shipped) { $0 }
        }
        let effect = ([ResourceChange.effect(summary: "1 lease ended: revoked")] + notes).joined(separator: "; ")
        try target.take(.redo(RepeatedChange.deletions(inEffect: effect, kinds: .shipped), attempt: target.attempt))
        #expect(work(in: target) == ["ended": .remove])
    }
}
