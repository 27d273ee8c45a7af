import Audit
import KeyModel
import KeyReplication
import LeaseOperations
import LoginOperations
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension OnFederation {
    @Suite("Leases from their creation to the removal of their accounts")
    struct LeaseTests {
        @Test func `the password is given out after the confirmation, and no row or record has it`() async throws {
            try await LeaseSite.run { site in
                async let requested = site.request()
                let work = try await site.nextStep()
                #expect(work.step == .create && work.lease.verifier.hasPrefix("SCRAM-SHA-256$4096:"))
                #expect(try await site.work() == [work])
                try await site.confirm([work])
                let account = try await requested
                #expect(account.lease.state == .active && account.lease.account == work.lease.account)
                #expect(try await site.work().isEmpty)
                let start = account.lease.createdAt
                #expect(account.lease.secondsGranted(at: start + 36_000) == 3600)
                #expect(account.lease.secondsGranted(at: start + 37_000) == 3563)

                try await site.confirm([work])
                #expect(try await site.list() == [account.lease])
                let rows = try #require(site.node.runtime).view.image().resources
                let stored = rows.map { String(decoding: $0.body, as: UTF8.self) }
                let recorded = try site.node.records().map { "\($0)" }
                let everything = (stored + recorded).joined()
                #expect(!everything.contains(account.password) && !everything.contains(work.lease.verifier))
            }
        }

        @Test func `a lease that the database does not confirm ends, and a late confirmation changes nothing`()
            async throws
        {
            try await LeaseSite.run { site in
                async let refused = refusal { try await site.request(within: .seconds(2)) }
                let creation = try await site.nextStep()
                let error = await refused
                #expect(error?.code == .deadlineExceeded)
                try await site.confirm([creation])
                let removal = try await site.nextStep()
                #expect(removal.step == .remove && removal.lease.cause == .notCreated)
                try await site.confirm([removal])
                #expect(try await site.list().isEmpty)
            }
        }

        @Test func `a leader with many leases rests for two seconds at most`() {
            #expect(LeaseSweeper.rest(afterReadingFor: .milliseconds(100)) == .milliseconds(900))
            #expect(LeaseSweeper.rest(afterReadingFor: .seconds(1)) == .seconds(2))
        }

        @Test func `a failed creation is an error for its caller`() async throws {
            try await LeaseSite.run { site in
                async let refused = refusal { try await site.request() }
                try await site.confirm([site.nextStep()], failed: true)
                let error = await refused
                #expect(error?.message.contains("creation failed") == true)
                #expect(try await site.nextStep().step == .remove)
            }
        }

        @Test func `a renewal waits for PostgreSQL, and only its own confirmation counts`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                async let refused = refusal { try await site.renew(lease, by: 60, within: .seconds(2)) }
                let first = try await site.nextStep()
                let error = await refused
                #expect(error?.code == .deadlineExceeded)

                async let renewed = site.renew(lease, by: .max)
                try await eventually("the second renewal is stored") { try await site.work() != [first] }
                try await site.confirm([first])
                let second = try await site.nextStep()
                #expect(second.step == .renew && second.lease.expiresAt == lease.createdAt + 2 * Milliseconds.hour)
                try await site.confirm([second])
                let renewal = try await renewed
                #expect(renewal.isCapped && (3601...7200).contains(renewal.seconds))
            }
        }

        @Test func `a renewal needs no work of MariaDB`() async throws {
            try await LeaseSite.run(engine: .mariadb) { site in
                let renewal = try await site.renew(site.lease(), by: 60)
                #expect(!renewal.isCapped && (1...60).contains(renewal.seconds))
                #expect(try await site.work().isEmpty)
            }
        }

        @Test func `an expired lease is not renewed, and stays until its removal is confirmed`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                site.node.clocks.wall.store(Milliseconds.hour, ordering: .relaxed)
                let error = await refusal { try await site.renew(lease, by: 60) }
                #expect(error?.message == "lease expired")
                let removal = try await site.sweep()
                #expect(removal.step == .remove && removal.lease.cause == .expired)

                let view = try #require(site.node.runtime).view
                let due = lease.expiresAt + LeaseLimits.removalGrace
                #expect([view.overdueLeases(at: due), view.overdueLeases(at: due + 1)] == [0, 1])
                try await site.confirm([removal])
                #expect(try await site.list().isEmpty)
                #expect(view.overdueLeases(at: due + 1) == 0)
            }
        }

        @Test(arguments: [true, false])
        func `a lease ends with an ancestor of its token, and others go on`(isRevoked: Bool) async throws {
            try await LeaseSite.run { site in
                var short = ChildTokenRequest()
                short.ttl = 600
                let context = site.node.context()
                let parent = try await site.tokens.createChild(of: site.token, short, in: context).lease.token
                let child = try await site.tokens.createChild(of: parent, ChildTokenRequest(), in: context).lease.token
                let kept = try await site.lease()
                let doomed = try await site.lease(with: child)
                if isRevoked {
                    try await site.tokens.revoke(.own, for: parent, in: site.node.context())
                } else {
                    site.node.clocks.wall.store(11 * Milliseconds.minute, ordering: .relaxed)
                }
                let removal = try await site.sweep()
                #expect(removal.lease.id == doomed.id && removal.lease.cause == .tokenEnded)
                #expect(try await site.list().contains(kept))
                let error = await refusal { try await site.request(with: child) }
                #expect(error?.code == .invalidRequest)
            }
        }

        @Test func `a lease whose account is missing ends, and is never created again`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                try await site.confirm([], missing: [lease.account])
                let work = try await site.nextStep()
                #expect(work.step == .remove && work.lease.cause == .accountMissing && work.lease.verifier.isEmpty)
            }
        }

        @Test func `a revocation of many leases takes several entries, and work is given out in parts`() async throws {
            try await LeaseSite.run { site in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for _ in 0..<70 { group.addTask { _ = try await site.request(within: .seconds(60)) } }
                    try await eventually("all accounts are made") {
                        try await site.confirm(site.work())
                        let active = try await site.list().filter { $0.state == .active }
                        return active.count == 70
                    }
                    try await group.waitForAll()
                }
                let revocation = try await site.revoke(all: "eu/acme/database")
                #expect([revocation.revoked, revocation.awaitingRemoval] == [70, 70] && revocation.isComplete)
                let first = try await site.work()
                let rest = try await site.work(skipping: first.map(\.lease.id.description))
                #expect([first.count, rest.count] == [64, 6])
                #expect(try await site.revoke(all: "eu/acme/database", isForced: true).revoked == 70)
                #expect(try await site.list().isEmpty)
            }
        }

        @Test func `the limit counts leases that wait for their removal`() async throws {
            try await LeaseSite.run { site in
                try await site.revoke(site.lease())
                let limited = LeaseService(core: site.node.core, trustDomain: "d", leasesOfTenant: 1)
                let error = await refusal {
                    try await limited.create(
                        role: "shop", in: "database", for: site.token, context: site.node.context())
                }
                #expect(error?.code == .quotaExceeded)
            }
        }

        @Test func `rights are selected by path, and a prefix by whole segments`() async throws {
            try await LeaseSite.run { site in
                try await site.register(roles: ["shop", "shop2"])
                let own = try await site.lease("shop")
                let other = try await site.lease("shop2")
                let eve = "spiffe://claviger.local/workload/eve"
                try await site.allow([.listLeases, .revokeLease], to: eve, on: "database/creds/shop2")
                #expect(try await site.list(as: eve) == [other])
                #expect(try await site.list("eu/acme/database/creds/shop") == [own])

                var refusals: [KMSError?] = []
                refusals.append(await refusal { try await site.revoke(all: "eu/acme/database", as: eve) })
                refusals.append(await refusal { try await site.revoke(own, as: eve) })
                refusals.append(await refusal { try await site.revoke(other, as: LeaseSite.user) })
                refusals.append(await refusal { try await site.list(as: LeaseSite.user) })
                try await site.allow([.createLease], to: eve, on: "database/*")
                refusals.append(await refusal { try await site.revoke(own, as: eve) })
                let codes = refusals.map { $0?.code }
                #expect(codes == [KMSError.Code?](repeating: .permissionDenied, count: 5))
                #expect(try await site.revoke(own, as: LeaseSite.user).revoked == 1)
            }
        }
    }
}
