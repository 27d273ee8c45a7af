import Audit
import KeyModel
import KeyReplication
import LeaseOperations
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension OnFederation {
    @Suite("Leases in outages, in emergencies, and among callers who share a role")
    struct LeaseOutageTests {
        @Test(arguments: [1, 128])
        func `a redo finds every lease of a revocation in the records`(roleBytes: Int) async throws {
            try await LeaseSite.run { site in
                let role = String(repeating: "r", count: roleBytes)
                try await site.register(roles: [role])
                var expected: Set<ResourceID> = []
                for _ in 0..<LeaseLimits.leasesInEntry {
                    let lease = try await site.lease(role)
                    expected.insert(lease.rowID)
                }
                try await site.revoke(all: "eu/acme/database")
                try await eventually("the records list all deletions") {
                    var deleted: Set<ResourceID> = []
                    for record in try site.node.records() {
                        for change in record.effect.deletions(kinds: .shipped) {
                            if case .deleteResource(let id, _) = change { deleted.insert(id) }
                        }
                    }
                    return expected.isSubset(of: deleted)
                }
            }
        }

        @Test func `the end of a lease adds no byte, so a full quota cannot refuse it`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                for cause in AccountLease.Cause.allCases {
                    let edit = try #require(LeaseEdit.ending(lease, because: cause, now: lease.createdAt))
                    let put = try #require(edit.writes.last)
                    let row = Resource(put.id, body: put.body ?? [])
                    #expect(row.body.count == lease.body.count)
                    #expect(AccountLease(stored: row)?.cause == cause)
                }
            }
        }

        @Test func `whoever may not revoke a lease cannot shorten it`() async throws {
            try await LeaseSite.run(engine: .mariadb) { site in
                let lease = try await site.lease()
                let eve = "spiffe://claviger.local/workload/eve"
                try await site.allow([.createLease], to: eve, on: "database/*")
                var isShortened: [Bool] = []
                for principal in [eve, LeaseSite.user] {
                    _ = try await site.leases.renew(
                        lease.id, by: 600, of: lease.tenant, in: site.federation.eu,
                        context: site.node.context(principal))
                    let listed = try await site.list()
                    isShortened.append(listed[0].expiresAt < lease.expiresAt)
                }
                #expect(isShortened == [false, true])
            }
        }

        @Test func `a forced revocation ends a lease before it deletes it, so that the database hears of it`()
            async throws
        {
            try await LeaseSite.run { site in
                _ = try await site.lease()
                let revocation = try await site.revoke(all: "eu/acme/database", isForced: true)
                #expect([revocation.revoked, revocation.awaitingRemoval] == [1, 0])
                #expect(try await site.list().isEmpty)
                try await eventually("the records have both steps") {
                    let effects = try site.node.records().map(\.effectText).joined()
                    return effects.contains("1 lease ended: revoked") && effects.contains("delete ended-lease")
                }
            }
        }

        @Test func `a lease that no leader has ended is overdue too`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                let view = try #require(site.node.runtime).view
                let due = lease.expiresAt + LeaseLimits.removalGrace
                #expect([view.overdueLeases(at: due), view.overdueLeases(at: due + 1)] == [0, 1])
                #expect([lease.isOverdue(at: due), lease.isOverdue(at: due + 1)] == [false, true])
            }
        }

        @Test func `a lease that expires before its account exists is a timeout for its caller`() async throws {
            try await LeaseSite.run { site in
                async let refused = refusal { try await site.request() }
                _ = try await site.nextStep()
                site.node.clocks.wall.store(Milliseconds.hour, ordering: .relaxed)
                let sweeper = LeaseSweeper(core: site.node.core, trustDomain: "d") { _, _ in }
                let task = Task { await sweeper.run(every: .milliseconds(10)) }
                defer { task.cancel() }
                let error = await refused
                #expect(error?.code == .deadlineExceeded)
                #expect(try await site.nextStep().lease.cause == .notCreated)
            }
        }

        @Test func `a database that does not answer gets no further leases, and leaves room for others`() async throws {
            try await LeaseSite.run { site in
                let stock = "eu/acme/database/config/stock"
                try await site.register(stock, roles: ["stock"])
                let limited = LeaseService(core: site.node.core, trustDomain: "d", unansweredOfDatabase: 1)
                _ = await refusal { try await site.request(within: .seconds(2)) }
                let error = await refusal {
                    try await limited.create(
                        role: "shop", in: "database", for: site.token, context: site.node.context())
                }
                #expect(error?.code == .deadlineExceeded)
                #expect(try await site.list().count == 1)

                async let other = limited.create(
                    role: "stock", in: "database", for: site.token, context: site.node.context())
                try await site.confirm([site.nextStep(of: stock)], of: stock)
                let account = try await other
                #expect(account.lease.state == .active)
            }
        }
    }
}
