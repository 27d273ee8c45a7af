import KeyModel
import Testing

@Suite("The rows that each step of a lease changes") struct LeaseEditTests {
    private func pendingLease() throws -> AccountLease {
        let id = try #require(LeaseID("database/creds/shop/7f"))
        let new = AccountLease(
            id, of: try TenantName("acme"), database: "orders", account: "clv_7f", verifier: "canary", principal: "p",
            tokenAccessor: "a", createdAt: 1, expiresAt: Milliseconds.hour)
        return try stored(LeaseEdit.creating(new), generation: 10)
    }

    private func activeLease() throws -> AccountLease {
        let edit = try confirm(.create, revision: 10, of: pendingLease())
        return try stored(edit, generation: 20)
    }

    /// The lease as it is read after the entry of an edit.
    private func stored(_ edit: LeaseEdit?, generation: UInt64) throws -> AccountLease {
        let puts = (edit?.writes ?? []).filter { $0.body != nil }
        let write = try #require(puts.first)
        var row = Resource(write.id, body: write.body ?? [])
        row.generation = generation
        return try AccountLease.reading(row)
    }

    /// An active lease counts as waiting for the confirmation of a renewal.
    private func confirm(_ step: DatabaseWork.Step, revision: UInt64, of lease: AccountLease) throws -> LeaseEdit? {
        let found = DatabaseWork(for: lease) { Resource($0) }
        let work = try #require(found)
        return LeaseEdit.confirming(DatabaseWork.Outcome(step, of: lease.id, revision: revision), of: work, now: 2)
    }

    private func deletedKinds(in edit: LeaseEdit?) -> [ResourceKindNumber] {
        (edit?.writes ?? []).filter { $0.body == nil }.map(\.id.kind)
    }

    @Test func `only the confirmation of the latest renewal deletes its mark`() throws {
        let first = try activeLease()
        let renewal = LeaseEdit.renewing(first, until: 2 * Milliseconds.hour, in: .postgresql, now: 3)
        let second = try stored(renewal, generation: 30)
        let late = try confirm(.renew, revision: first.generation, of: second)
        let ofAnotherStep = try confirm(.create, revision: second.generation, of: second)
        let latest = try confirm(.renew, revision: second.generation, of: second)
        #expect(late == nil)
        #expect(ofAnotherStep == nil)
        #expect(deletedKinds(in: latest) == [.leaseRenewal])
    }

    @Test func `an end replaces all rows of a lease by one that waits for the removal`() throws {
        let ofPending = try LeaseEdit.ending(pendingLease(), because: .revoked, now: 3)
        let ofActive = try LeaseEdit.ending(activeLease(), because: .revoked, now: 3)
        #expect(deletedKinds(in: ofPending) == [.pendingLease])
        #expect(deletedKinds(in: ofActive) == [.activeLease, .leaseRenewal])
        for edit in [ofPending, ofActive] {
            let ended = try stored(edit, generation: 30)
            let removal = try confirm(.remove, revision: 30, of: ended)
            #expect(ended.state == .ended && ended.verifier.isEmpty)
            #expect(LeaseEdit.renewing(ended, until: Milliseconds.day, in: .mariadb, now: 4) == nil)
            #expect(deletedKinds(in: removal) == [.endedLease])
        }
    }
}
