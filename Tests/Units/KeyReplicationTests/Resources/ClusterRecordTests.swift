import KeyModel
import KeyReplication
import Testing

@Suite("Records of Kubernetes clusters")
struct ClusterRecordTests {
    private let group: RestoreFixture
    private let name = RestoreFixture.name

    /// A key with four versions.
    init() throws {
        group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key(versions: 4))])
    }

    private func record(_ cluster: String, found: [UInt32], from: UInt32? = nil) throws {
        let key = try #require(group.key)
        var records = group.view.clusterRecords(of: key)
        let counts = found.map {
            KubernetesRecord.Count(resource: "secrets", version: KeyVersionNumber($0), objects: 1)
        }
        records.put(
            KubernetesRecord(
                cluster: cluster, revision: 1, inspectedAt: 1, neededFrom: from.map { KeyVersionNumber($0) },
                counts: counts))
        try group.put(Resource(KubernetesRecords.id(of: key), body: records.body))
    }

    private func schedule(_ version: UInt32?) -> KeyCommand.Body {
        let change = LifecycleCommand.StateChange.scheduleDestruction(wait: Milliseconds.minute, evenIfUsed: true)
        return .lifecycle(.changeState(name, version: version.map { KeyVersionNumber($0) }, change))
    }

    private func destroy(_ version: UInt32) -> KeyCommand.Body {
        .lifecycle(.changeState(name, version: KeyVersionNumber(version), .destroy(evenIfUsed: true)))
    }

    private func refusal(of body: KeyCommand.Body, overriding clusters: String...) throws -> Refusal.Reason? {
        group.overriddenClusters = clusters
        defer { group.overriddenClusters = [] }
        return try group.refusal(of: body)
    }

    /// Lets every deadline pass, and proposes what a leader would.
    private func passDeadlines() throws {
        group.time += Milliseconds.day
        try group.count(Milliseconds.hour)
        try group.expire()
    }

    private func destroyed(in group: RestoreFixture) -> [UInt32] {
        group.key?.versions.filter { $0.state == .destroyed }.map(\.number.rawValue) ?? []
    }

    @Test func `a later record holds back its own versions, and the leader does not ask for them`() throws {
        try group.accept([schedule(1), schedule(2)])
        try record("prod", found: [1], from: 4)
        try passDeadlines()
        #expect(destroyed(in: group) == [2])
        #expect(group.view.dueKeys(now: .max, elapsed: .max, limit: 9) == [])
        #expect(group.view.keysWithHeldDestruction == 1)
        #expect(try group.refusal(of: .maintenance(.destroyDue(name))) == .nothingDue)
        #expect(try refusal(of: destroy(1)) == .versionNeededByCluster)
        try record("prod", found: [4], from: 4)
        try group.expire()
        #expect(destroyed(in: group) == [1, 2] && group.view.keysWithHeldDestruction == 0)
    }

    @Test func `a record and a destruction in one commit take effect in the order of the log`() throws {
        try record("prod", found: [1])
        let id = KubernetesRecords.id(of: try #require(group.key))
        let stored = try #require(group.view.resource(id))
        try group.delete(id)
        let reasons = try group.apply([schedule(1), .resources([.put(stored, expectedGeneration: 0)]), destroy(1)])
        #expect(reasons == [nil, nil, .versionNeededByCluster])
    }

    @Test func `an override lasts until the deadline, but only for its cluster and its schedule`() throws {
        try record("prod", found: [1, 2])
        try record("idle", found: [4])
        for version: UInt32 in [1, 2] { #expect(try refusal(of: schedule(version), overriding: "idle", "prod") == nil) }
        #expect(try refusal(of: destroy(1)) == .versionNeededByCluster)
        try group.accept([schedule(3)])
        try record("prod", found: [1, 2, 3])
        try record("idle", found: [2])
        try group.installSnapshot()
        try passDeadlines()
        #expect(destroyed(in: group) == [1])
        try group.accept([.lifecycle(.changeState(name, version: KeyVersionNumber(2), .cancelDestruction))])
        #expect(try refusal(of: schedule(2), overriding: "idle") == .versionNeededByCluster)
    }

    @Test func `a restore brings back both the records and the overrides`() throws {
        try group.accept([schedule(1)])
        try record("prod", found: [1, 2])
        #expect(try refusal(of: schedule(2), overriding: "prod") == nil)
        let restored = try RestoreFixture.restored(from: group.backup())
        restored.time = Milliseconds.day
        try restored.count(Milliseconds.hour)
        try restored.expire()
        #expect(destroyed(in: restored) == [2])
    }

    @Test func `an override must name a recorded cluster, in a command that takes one`() throws {
        try record("prod", found: [1])
        #expect(try refusal(of: schedule(2), overriding: "prud") == .clusterNotRecorded)
        #expect(try refusal(of: schedule(1), overriding: "Prod") == .malformedClusterName)
        #expect(try refusal(of: .disableKey(name), overriding: "prod") == .unexpectedOverride)
        let older = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        older.overriddenClusters = ["prod"]
        #expect(try older.refusal(of: schedule(1)) == .upgradeNotFinished)
    }

    @Test func `approvers are not asked in vain, and read whom a destruction overrides`() throws {
        try group.accept([schedule(1)])
        try record("prod", found: [1])
        try group.accept([ResourceApprovalTests.setApprovers])
        #expect(try refusal(of: destroy(1)) == .versionNeededByCluster)
        #expect(group.view.approvalRequests.isEmpty)
        #expect(try refusal(of: destroy(1), overriding: "prod") == .approvalPending)
        #expect(group.view.approvalRequests.last?.text.contains("even if Kubernetes cluster prod needs it") == true)
    }

    @Test func `the end date of imported material is not held back`() throws {
        var key = try RestoreFixture.key(2, named: "imported")
        key.versions[0].expiry = Deadline(date: 5, elapsed: 5)
        var records = KubernetesRecords()
        records.put(KubernetesRecord(cluster: "prod", revision: 1, inspectedAt: 1, neededFrom: .first, counts: []))
        key.versions[0].state = .pendingDestruction(deadline: 1, compromised: false)
        key.versions[0].destruction = Destruction(unusableSince: 0)
        #expect(key.dueVersions(now: 4, elapsed: 4, heldBy: records) == [])
        #expect(key.dueVersions(now: 5, elapsed: 5, heldBy: records) == [.first])
    }

    @Test func `a body that cannot be read protects every version`() throws {
        try group.put(Resource(KubernetesRecords.id(of: try #require(group.key)), body: [9]))
        #expect(try refusal(of: schedule(2)) == .versionNeededByCluster)
        #expect(try refusal(of: schedule(nil), overriding: "unreadable-record") == nil)
    }
}
