import Compliance
import KeyModel
import Testing

@Suite("What may still serve after access was taken away")
struct ReachTests {
    private static let now = Sample.now
    private static let minute = Milliseconds.minute

    private func reach() throws -> Reach { Reach(now: Self.now, rule: try Sample.state().record.placement) }

    /// Each remainder as its kind, its subject and the minutes until its end.
    private func outline(_ remainders: [Remainder]) -> [String] {
        remainders.map { remainder in
            let end = remainder.until.map { "\(($0 - Self.now) / Self.minute)" } ?? "never"
            return [remainder.kind.rawValue, remainder.subject, end].filter { !$0.isEmpty }.joined(separator: " ")
        }
    }

    /// A key whose one version the partner `bank` has, under a lease of 90 further minutes.
    private func published() throws -> Key {
        var key = try Sample.key("acme/orders", 1)
        let site = PartnerSite(
            trustDomain: "bank.example", cluster: [], placement: try PlacementName("dr"), jurisdictions: ["EU"],
            servePlaintextAt: ["EU"], operatedUnder: ["EU"], regions: [])
        var publication = Publication(
            partner: "bank", site: site, terms: PublicationTerms(actions: [.decrypt], leaseLength: Sample.day),
            serial: 1, publishedAt: 1, publishedBy: Sample.shop)
        publication.lease = Deadline(date: Self.now + 90 * Self.minute, elapsed: 0)
        key.publications = [publication]
        key.versions[0].deliveries = [Delivery(partner: "bank", deliveredAt: 1)]
        return key
    }

    private func schedule(_ key: inout Key, minutesAgo: Int64) {
        key.versions[0].state = .pendingDestruction(deadline: Self.now + Sample.day, compromised: false)
        key.versions[0].destruction = Destruction(unusableSince: Self.now - minutesAgo * Self.minute)
    }

    @Test func `a key in use leaves nothing, and nor does a disabled one that never left its holders`() throws {
        var reach = try reach()
        var key = try Sample.key("acme/orders", 1)
        key.isEnabled = false
        #expect(reach.remainders(after: .keyState(key, only: nil)) == [])
        reach.silentNodes = ["north"]
        reach.longestCacheAge = Self.minute
        #expect(reach.remainders(after: .keyState(try published(), only: nil)) == [])
    }

    @Test(arguments: ["disabled", "deactivated", "compromised", "floor", "scheduled"])
    func `each state that rules a use out names holders, partners and caches`(change: String) throws {
        var key = try published()
        switch change {
        case "disabled": key.isEnabled = false
        case "deactivated": key.versions[0].state = .deactivated
        case "compromised": key.versions[0].state = .compromised
        case "floor": key.floor = KeyVersionNumber(2)
        default: schedule(&key, minutesAgo: 0)
        }
        var reach = try reach()
        reach.silentNodes = ["north"]
        reach.longestCacheAge = 5 * Self.minute
        let found = outline(reach.remainders(after: .keyState(key, only: nil)))
        #expect(found == ["holder north 1", "partner bank 90", "caches 6"])
    }

    @Test func `ends count from the date of the change where the row has one`() throws {
        var key = try Sample.key("acme/orders", 1)
        var reach = try reach()
        reach.silentNodes = ["north"]
        reach.longestCacheAge = 10 * Self.minute
        schedule(&key, minutesAgo: 4)
        #expect(outline(reach.remainders(after: .keyState(key, only: nil))) == ["caches 7"])
        schedule(&key, minutesAgo: 11)
        #expect(reach.remainders(after: .keyState(key, only: nil)) == [])
    }

    @Test func `a fenced holder has no date`() throws {
        var reach = try reach()
        reach.silentNodes = ["north", "west"]
        reach.fencedNodes = ["west"]
        #expect(reach.remainders(after: .setting).map { $0.until != nil } == [true, false])
    }

    @Test func `a longer staleness of the past still counts`() throws {
        var lifecycle = LifecycleRecord()
        lifecycle.settings.formerStaleness = 30 * Self.minute
        var reach = Reach(now: Self.now, rule: try Sample.state().record.placement, lifecycle: lifecycle)
        reach.silentNodes = ["north"]
        #expect(outline(reach.remainders(after: .setting)) == ["holder north 30"])
    }

    @Test func `a partner is left out once it has stopped, or its lease is over`() throws {
        var confirmed = try published()
        schedule(&confirmed, minutesAgo: 1)
        confirmed.versions[0].deliveries[0].unusableSince = Self.now
        var lapsed = try published()
        lapsed.isEnabled = false
        lapsed.publications[0].lease = Deadline(date: Self.now, elapsed: 0)
        for key in [confirmed, lapsed] { #expect(try reach().remainders(after: .keyState(key, only: nil)) == []) }
    }

    @Test func `an ended publication is named until the partner has wiped its copy`() throws {
        var key = try published()
        var reach = try reach()
        #expect(outline(reach.remainders(after: .publication(key, partner: "bank"))) == ["partner bank 90"])
        key.publications[0].state = .revoked
        reach.publishedKeys = [key]
        for withdrawal in [Withdrawal.publication(key, partner: "bank"), .partner("bank"), .keyState(key, only: nil)] {
            #expect(outline(reach.remainders(after: withdrawal)) == ["partner bank 90", "partner bank never"])
        }
        #expect(reach.remainders(after: .partner("post")) == [])
        key.versions[0].deliveries[0].wipe.goneFromStores = Self.now
        #expect(reach.remainders(after: .publication(key, partner: "bank")) == [])
    }

    @Test func `copies outside the placement have no end`() throws {
        var key = try Sample.key("acme/signing", 1, .rsa2048)
        key.isEnabled = false
        key.specification.isExportable = true
        key.specification.isReleasable = true
        key.specification.isImported = true
        var reach = try reach()
        reach.clusters = [
            KubernetesRecord(cluster: "prod", revision: 1, inspectedAt: 1, neededFrom: .first, counts: [])
        ]
        let found = outline(reach.remainders(after: .keyState(key, only: nil)))
        #expect(
            found == ["cluster prod never", "released never", "exported never", "imported never", "publicKey never"])
    }

    @Test func `a policy stops neither grants nor partners, and no change takes back what was read`() throws {
        var reach = try reach()
        reach.hasSecrets = true
        reach.publishedKeys = [try published()]
        reach.grants = [-1, 20].map { (minutes: Int64) in
            Grant(principal: Sample.shop, actions: [.decrypt], expiresAt: Self.now + minutes * Self.minute)
        }
        #expect(outline(reach.remainders(after: .policy)) == ["secrets never", "grants 20", "partner bank never"])
        #expect(outline(reach.remainders(after: .caller)) == ["secrets never"])
    }

    @Test func `a cluster is named once, and counts even where the caller may not see its name`() throws {
        let record = KubernetesRecord(cluster: "prod", revision: 1, inspectedAt: 1, neededFrom: .first, counts: [])
        var reach = try reach()
        reach.clusters = [record, record]
        #expect(outline(reach.remainders(after: .caller)) == ["cluster prod never"])
        reach.clusters = []
        reach.hiddenClusters = [record]
        #expect(outline(reach.remainders(after: .policy)) == ["cluster never"])
    }

    @Test func `every kind of resource has an answer to what it outlasts`() {
        let missing = ResourceKind.shipped.map(\.name).filter { StoredKind(rawValue: $0) == nil }
        #expect(missing == [])
    }

    @Test func `a wrapped answer counts only for the secret or the key of its request`() throws {
        func answer(_ path: String) -> WrappedAnswer { WrappedAnswer(path: path, createdAt: 1, expiresAt: 2) }
        let reads = ["kv/a/data/db", "eu/acme/kv/a/data/db", "kv/a/db", "sys/wrapping/unwrap"]
        let others = ["kv/a/data/db2", "kv/a/metadata/db", "kv/b/data/db", "sys/wrapping/wrap"]
        let ofSecret = (reads + others).filter { answer($0).mayHaveValue(ofSecret: "kv/a/db") }
        #expect(ofSecret == reads)

        let (own, mounted) = (try KeyName(parsing: "eu/acme/k"), try KeyName(parsing: "eu/acme/sops-k-0123456789ab"))
        let opens = ["transit/decrypt/k", "eu/acme/transit/datakey/plaintext/k", "transit/decrypt/now"]
        let paths = opens + ["transit/encrypt/k", "transit/datakey/wrapped/k", "transit/decrypt/j", "sops/decrypt/K"]
        let found = [own, mounted].map { key in
            paths.filter { answer($0).mayHavePlaintext(of: key, aliases: key == own ? ["now"] : []) }
        }
        #expect(found == [opens, ["sops/decrypt/K"]])
    }

    @Test func `an answer that was wrapped after a version had stopped has nothing of it`() throws {
        var key = try Sample.key("acme/orders", 1)
        schedule(&key, minutesAgo: 4)
        var reach = try reach()
        reach.wrappedAnswers = [(5, 10), (3, 20)].map { (age: Int64, left: Int64) in
            WrappedAnswer(path: "", createdAt: Self.now - age * Self.minute, expiresAt: Self.now + left * Self.minute)
        }
        #expect(outline(reach.remainders(after: .keyState(key, only: nil))) == ["wrapped 10"])
        #expect(outline(reach.remainders(after: .policy)) == ["wrapped 20"])
    }

    @Test func `what callers have handed on is named for each of them, with its last end`() throws {
        var reach = try reach()
        reach.secretIDEnds = [Self.now + Self.minute, nil]
        reach.legacies = [
            Legacy(.credential, of: "ann", until: Self.now + Self.minute), Legacy(.credential, of: "bob"),
        ]
        let expected = ["secretIDs never", "credentials never", "credentials ann 1", "credentials bob never"]
        #expect(outline(reach.remainders(after: .caller)) == expected)
    }

    @Test func `former custodians who could not be listed are still named`() throws {
        #expect(try outline(reach().remainders(after: .custodians(nil))) == ["custodian never"])
        #expect(try reach().remainders(after: .custodians([])) == [])
    }

    @Test func `no staleness bounds a node that has missed a change of the directory`() {
        var reach = Reach(now: Self.now)
        reach.silentNodes = ["north"]
        #expect(
            outline(reach.remainders(after: .federation(mayHitNode: true))) == ["node north never", "clients never"])
    }

    @Test func `the report on keys has the same answer`() throws {
        var key = try published()
        key.isEnabled = false
        var source = try Sample.source()
        source.keys[0] = key
        let report = source.report(.keys, against: CompliancePolicy())
        let expected = try reach().remainders(after: .keyState(key, only: nil)).map(\.text)
        #expect(try report.column("meaning", of: "stillServing") == expected)
        #expect(try report.column("subject", of: "stillServing") == ["bank"])
    }
}
