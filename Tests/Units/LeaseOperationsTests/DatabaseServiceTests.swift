import KeyModel
import KeyReplication
import LeaseOperations
import LoginOperations
import MountOperations
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("The registration of databases, and what their programs are told")
    struct DatabaseServiceTests {
        private static let stock = "eu/acme/database/config/stock"

        @Test func `each database has a prefix of its own, and accounts fit PostgreSQL`() async throws {
            try await LeaseSite.run { site in
                let role = String(repeating: "a-b.", count: 31) + "c"
                let orders = try await site.register(roles: [role])
                var prefixes = [orders.accountPrefix]
                for name in [Self.stock, "eu/acme/other/config/orders", "eu/bank/database/config/orders"] {
                    prefixes.append(try await site.register(name).accountPrefix)
                }
                #expect(Set(prefixes).count == 4)
                let account = try await site.lease(role).account
                #expect(account.hasPrefix(orders.accountPrefix + "a_b_a_b_a_b_a_b__") && account.utf8.count == 62)
                #expect(try await site.register(roles: [role]) == orders)
            }
        }

        @Test func `a database gets and confirms only its own work`() async throws {
            try await LeaseSite.run { site in
                try await site.register(Self.stock, engine: .mariadb, roles: ["stock"])
                let active = try await site.lease()
                let ended = try await site.lease()
                try await site.revoke(ended)
                let removal = try await site.nextStep()
                #expect(try await site.work(of: Self.stock).isEmpty)
                try await site.confirm([removal], missing: [active.account], of: Self.stock)

                let context = site.node.context()
                let own = try await site.databases.accounts(
                    of: DatabaseName(parsing: LeaseSite.orders), context: context)
                let other = try await site.databases.accounts(of: DatabaseName(parsing: Self.stock), context: context)
                #expect(own.active == [active] && own.changing == [ended.account])
                #expect(other.active.isEmpty && other.changing.isEmpty)
            }
        }

        @Test func `a database stays with its server until it is removed`() async throws {
            try await LeaseSite.run { site in
                let other = await refusal { try await site.register(roles: [], marks: ["second"]) }
                #expect(other?.message.contains("has the role first") == true)
                let changed = try await site.register(roles: ["stock"], marks: ["a", "first"])
                #expect(changed.registration.serverMark == "first")

                let name = try DatabaseName(parsing: LeaseSite.orders)
                _ = try await site.databases.remove(name, context: site.node.context())
                let moved = try await site.register(marks: ["second"])
                #expect(moved.registration.serverMark == "second")
            }
        }

        @Test func `a registration takes neither a role, nor a mount, nor the engine of leases`() async throws {
            try await LeaseSite.run { site in
                let lease = try await site.lease()
                let name = try DatabaseName(parsing: LeaseSite.orders)
                let role = await refusal { try await site.register(Self.stock) }
                let mount = await refusal { try await site.register("eu/acme/secret/config/orders") }
                let engine = await refusal { try await site.register(engine: .mariadb) }
                let removal = await refusal { try await site.databases.remove(name, context: site.node.context()) }
                #expect(role?.code == .alreadyExists && mount?.code == .alreadyExists)
                #expect(engine?.code == .alreadyExists && removal?.code == .invalidRequest)

                try await site.register(roles: [])
                let renewal = await refusal { try await site.renew(lease, by: 60) }
                let request = await refusal { try await site.request() }
                #expect(renewal?.message.contains("was removed") == true)
                #expect(request?.message == "unknown role: shop")
            }
        }

        @Test func `a mount goes with its databases, and not while it has leases`() async throws {
            try await LeaseSite.run { site in
                let mounts = MountService(core: site.node.core)
                let remove = {
                    try await mounts.remove(
                        "database", of: site.token.tenant, in: site.federation.eu, idempotencyKey: [],
                        contents: { _ in site.databases }, context: site.node.context())
                }
                try await site.revoke(site.lease())
                let early = await refusal(remove)
                #expect(early?.message.contains("still has leases") == true)
                try await site.confirm(site.work())
                _ = try await remove()
                let error = await refusal { try await site.work() }
                #expect(error?.code == .keyNotFound)
            }
        }

        @Test func `a holder without a quorum gives neither work nor a list`() async throws {
            try await LeaseSite.run { site in
                let laggard = site.federation.followers[0]
                try await site.federation.follow(#require(site.node.runtime).appliedToken)
                await site.federation.isolate(laggard)
                _ = try await site.lease()
                let service = DatabaseService(core: laggard.core)
                let name = try DatabaseName(parsing: LeaseSite.orders)
                let list = await refusal {
                    try await service.accounts(of: name, context: laggard.context(within: .milliseconds(300)))
                }
                let work = await refusal {
                    try await service.work(
                        for: name, wait: .zero, skipping: [], context: laggard.context(within: .milliseconds(300)))
                }
                #expect(list?.code == .noLeader && work?.code == .noLeader)
            }
        }

        @Test func `a placement that a recovery holds gives no list, not even to an operator`() async throws {
            try await LeaseSite.run { site in
                try await site.allow([.serveDatabase], to: Federation.operatorID, on: "database/*")
                let name = try DatabaseName(parsing: LeaseSite.orders)
                let context = site.node.context(Federation.operatorID)
                _ = try await site.databases.accounts(of: name, context: context)
                let position = HistoryPosition(generation: 0, term: 1, index: 1)
                let origin = Restoration.Origin(backup: "", group: 2, position: position, time: 0)
                let step = RestoreStep.close(origin, Restoration.Opening(holds: true))
                let runtime = try #require(site.node.runtime)
                try await site.node.core.proposer.proposeOnce(.backup(.restoration(step)), at: runtime)
                let error = await refusal { try await site.databases.accounts(of: name, context: context) }
                let expected = KMSError(Refusal(.placementHeld, .placement(site.federation.eu)))
                #expect(error?.message == expected.message)
            }
        }
    }
}
