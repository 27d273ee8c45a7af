import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

/// Nodes 1 to 3 vote, and nodes 4 to 7 do not. Epoch 1 wraps one tenant key, and only the voters have its key.
@Suite("Holders without a vote")
struct NonVoterTests {
    private static let voters = replicas(1, 2, 3)
    private static let nonVoters = replicas(4, 5, 6, 7)

    private let group = ReplicaFixture()
    private var view: KeyView { group.replica.view }

    private static func replicas(_ nodes: UInt16...) -> [UInt64] { nodes.map { ReplicaID(node: $0).rawValue } }

    private static func assignment(_ version: UInt64, nonVoters: [UInt64]) -> KeyCommand.Body {
        .assignReplicas(ReplicaAssignment(version: version, replicas: voters, nonVoters: nonVoters), regions: [])
    }

    init() throws {
        try group.applyAll()
        try accept(.raiseFeatureLevel(FeatureLevel.nonVoters))
        try accept(Self.assignment(2, nonVoters: Self.nonVoters))
        for node in 4...7 as ClosedRange<UInt16> { try accept(.admitHolder(ReplicaFixture.holder(node))) }
    }

    private func accept(_ body: KeyCommand.Body) throws {
        let refusal = try group.apply(body).refusal
        try #require(refusal == nil, "\(body)")
    }

    /// Announces the next epoch, and records the receipts of these replicas.
    private func beginEpoch(storedBy replicas: [UInt64]) throws -> EpochNumber {
        let number = EpochNumber(view.epochStatus.last.rawValue + 1)
        try accept(.beginEpoch(number, keyCheckValue: Self.checkValue(of: number)))
        for replica in replicas { try accept(.recordReceipt(number, replica: replica, digest: [1])) }
        return number
    }

    private static func checkValue(of number: EpochNumber) -> [UInt8] {
        number == .first ? [9] : Array("epoch \(number.rawValue)".utf8)
    }

    /// What the leader, node 1, would do with every key on its disk.
    private var leaderSteps: [EpochStep] {
        let stored = view.openEpochs.map { (epoch: $0.number, checkValue: $0.keyCheckValue) }
        return EpochStep.due(in: view, replica: Self.voters[0], isLeader: true, stored: stored, now: 1_000)
    }

    /// Requests a turnover, and carries it out with these replicas. False if the leader begins no epoch.
    private func turnOver(with present: [UInt64]) throws -> Bool {
        let old = try #require(view.epochStatus.current)
        try accept(.lifecycle(.requestTurnover(tenantKeys: false)))
        guard leaderSteps.contains(.begin(EpochNumber(view.epochStatus.last.rawValue + 1))) else { return false }
        let new = try beginEpoch(storedBy: present)
        try accept(.activateEpoch(new))
        let rewrap = KeyCommand.PutTenantKey(
            tenant: ReplicaFixture.name.tenant, number: .first, wrapped: ReplicaFixture.wrap(.epoch(new)),
            checkValue: [5], replacing: old)
        try accept(.putTenantKey(rewrap))
        for replica in present { try accept(.maintenance(.confirmRewrap(old, replica: replica))) }
        return true
    }

    private func turnovers(upTo limit: Int, with present: [UInt64]) throws -> Int {
        var count = 0
        while count < limit, try turnOver(with: present) { count += 1 }
        return count
    }

    // MARK: Epochs

    @Test("Two voters activate an epoch, and one voter with four non-voters does not") func majority() throws {
        let number = try beginEpoch(storedBy: Self.replicas(1) + Self.nonVoters)
        let early = try group.apply(.activateEpoch(number)).refusal
        #expect(early != nil)
        try accept(.retireEpoch(number))
        try accept(.activateEpoch(try beginEpoch(storedBy: Self.replicas(1, 2))))
    }

    @Test("Non-voters that are leaving do not begin to count") func leaving() throws {
        try accept(Self.assignment(3, nonVoters: []))
        try accept(.activateEpoch(try beginEpoch(storedBy: Self.replicas(1, 2))))
        for replica in Self.nonVoters { try accept(.removeHolder(replica: replica)) }
        let former = view.lifecycle.formerHolders.map(\.wipe.replica)
        #expect(former == Self.nonVoters)
        #expect(view.placement?.leavingNonVoters == [])
    }

    @Test("The leader waits for no delivery to a non-voter") func deliveries() throws {
        let number = try beginEpoch(storedBy: Self.replicas(1))
        let steps = leaderSteps
        #expect(steps.contains(.deliver(number, to: ReplicaFixture.holder(2))))
        #expect(steps.contains(.offer(number, to: ReplicaFixture.holder(4))))
        #expect(!steps.contains(.deliver(number, to: ReplicaFixture.holder(4))))
    }

    @Test("Twenty epochs activate while the non-voters are absent, and none is retired") func twenty() throws {
        let count = try turnovers(upTo: 20, with: Self.voters)
        let early = try group.apply(.retireEpoch(.first)).refusal
        #expect(count == 20)
        #expect(view.openEpochs.count == 21)
        #expect(early?.message.contains("n4") == true)

        for replica in Self.nonVoters { try accept(.maintenance(.confirmRewrap(.first, replica: replica))) }
        try accept(.retireEpoch(.first))
        let wiping = view.epoch(.first)?.wipes.map(\.replica)
        #expect(wiping == Self.voters + Self.nonVoters)
    }

    @Test("An absent voter still pauses the turnover after 16 epochs") func absentVoter() throws {
        let count = try turnovers(upTo: 20, with: Self.replicas(1, 2) + Self.nonVoters)
        #expect(count == 16)
    }

    @Test("Absent non-voters cannot fill the others' stores") func limit() throws {
        let count = try turnovers(upTo: EpochStep.maximumKept + 1, with: Self.voters)
        #expect(count == EpochStep.maximumKept)

        // A replacement of the tenant keys does not wait, and the pause goes on after it.
        try accept(.lifecycle(.requestTurnover(tenantKeys: true)))
        let next = EpochNumber(view.epochStatus.last.rawValue + 1)
        #expect(leaderSteps.contains(.begin(next)))
        try accept(.activateEpoch(try beginEpoch(storedBy: Self.voters)))
        #expect(!view.awaitsNewTenantKeys)
    }

    @Test("No epoch begins without room for its key, and waiting placements leave room for others") func room() {
        func mayBegin(stored: Int, kept: Int, replacesTenantKeys: Bool = false) -> Bool {
            do {
                let room = EpochRoom(stored: stored, capacity: 800)
                try room.checkBegin(kept: kept, replacesTenantKeys: replacesTenantKeys)
                return true
            } catch {
                return false
            }
        }
        let ordinary = [799, 800].map { mayBegin(stored: $0, kept: 1) }
        let waiting = [599, 600].map { mayBegin(stored: $0, kept: 40) }
        let replacing = [699, 700].map { mayBegin(stored: $0, kept: 40, replacesTenantKeys: true) }
        #expect(ordinary == [true, false])
        #expect(waiting == [true, false])
        #expect(replacing == [true, false])
    }

    // MARK: Members

    @Test("A non-voter serves once it has every key in use, and never gets a vote") func serving() throws {
        #expect(view.servingNonVoters.isEmpty)
        try accept(.recordReceipt(.first, replica: Self.nonVoters[0], digest: [1]))
        #expect(view.servingNonVoters == [Self.nonVoters[0]])

        var tables = TableTransaction(group.table)
        let member = [ReplicaID(Self.nonVoters[0])]
        let joins = group.replica.admits(MembershipProposal(added: member, removed: [], context: []), in: &tables)
        let leaves = group.replica.admits(MembershipProposal(added: [], removed: member, context: []), in: &tables)
        let votes = group.replica.admits(
            MembershipProposal(added: [], removed: [], promoted: member, context: []), in: &tables)
        #expect([joins, leaves, votes] == [true, false, false])
    }

    @Test("A non-voter with the only copy of an epoch key is not released") func lastCopy() throws {
        try accept(.recordReceipt(.first, replica: Self.nonVoters[0], digest: [1]))
        let successors = ReplicaAssignment(version: 3, replicas: Self.replicas(8, 9, 10))
        try accept(.assignReplicas(successors, regions: []))
        for node in 8...10 as ClosedRange<UInt16> { try accept(.admitHolder(ReplicaFixture.holder(node))) }
        let refusal = try group.apply(.removeHolder(replica: Self.nonVoters[0])).refusal
        #expect(refusal != nil)
    }

    @Test("A group takes non-voters only at feature level 5") func level() throws {
        let older = ReplicaFixture()
        try older.applyAll()
        try older.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        let refusal = try older.apply(Self.assignment(2, nonVoters: Self.nonVoters)).refusal
        #expect(refusal?.reason == .upgradeRequired)
    }

    // MARK: Recovery

    /// Nodes 1 to 9, of which these are fenced and not back.
    private static func directory(fenced: [UInt16]) -> DirectoryState {
        var state = DirectoryState()
        for number in 1...9 as ClosedRange<UInt16> {
            let isFenced = fenced.contains(number)
            let node = DirectoryNode(
                name: "n\(number)", number: number, incarnation: isFenced ? 2 : 1, region: "a", storeID: [],
                sealingKey: isFenced ? [] : [1], peerEndpoint: "", apiEndpoint: "")
            state.nodes.append(node)
        }
        return state
    }

    private func unknownDisks(of row: DirectoryGroup, lost: [UInt64], fenced: [UInt16] = []) -> [Wipe] {
        Self.directory(fenced: fenced)
            .unknownDisks(of: row, lost: lost, holders: view.holders, lifecycle: view.lifecycle, version: 2)
    }

    @Test("A recovery names the disks that joined after the end of its log") func unknown() {
        let name = ReplicaFixture.name.placement
        var row = DirectoryGroup(id: 2, placement: name, replicas: Self.voters, version: 2)
        let ordinary = unknownDisks(of: row, lost: Self.voters)
        #expect(ordinary.isEmpty)

        // Node 9 has replaced node 3 and was abandoned. Node 8 has replaced it in turn.
        row.replicas = Self.replicas(1, 2, 8)
        row.departures = [
            Departure(node: 3, version: 3, state: .wiped), Departure(node: 9, version: 4, state: .abandoned),
        ]
        let moved = unknownDisks(of: row, lost: row.replicas).map(\.replica)
        #expect(moved == Self.replicas(8, 9))

        // The recovery of the directory has fenced the voter 8 and the non-voter 9 already.
        row.departures = []
        row.previous = row.replicas
        row.replicas[2] = ReplicaID(node: 8, incarnation: 2).rawValue
        row.nonVoters = [ReplicaID(node: 9, incarnation: 2).rawValue]
        let fenced = unknownDisks(of: row, lost: [], fenced: [8, 9]).map(\.replica)
        #expect(fenced == Self.replicas(8, 9))
    }

    @Test("A recovery reckons with the holders that its log does not know as voters") func possibleVoters() {
        let ids = { (nodes: [UInt16]) in nodes.map { ReplicaID(node: $0) } }
        let members = Membership(voters: ids([1, 2, 3]), learners: ids([4, 9]))
        var state = Self.directory(fenced: [6])
        #expect(state.possibleVoters(of: 2, knownAs: members, isPresent: \.hasJoined) == ids([1, 2, 3]))

        // Nodes 4 and 5 have replaced nodes 2 and 3, node 9 came and left, and node 6 has no disk yet.
        var row = DirectoryGroup(id: 2, placement: ReplicaFixture.name.placement, replicas: Self.replicas(1, 4, 5))
        row.nonVoters = [ReplicaID(node: 6, incarnation: 2).rawValue]
        row.departures = [
            Departure(node: 2, version: 3, state: .wiped), Departure(node: 3, version: 3, state: .released),
            Departure(node: 9, version: 3, state: .wiped),
        ]
        state.groups = [row]
        #expect(state.possibleVoters(of: 2, knownAs: members, isPresent: \.hasJoined) == ids([1, 3, 4, 5]))
    }

    @Test("A restore names the disks that joined after the backup") func afterBackup() {
        let state = Self.directory(fenced: [1, 2, 3, 8])
        let renewed = state.nodes.filter { $0.incarnation == 2 }.map(\.replica)
        var row = DirectoryGroup(id: 2, placement: ReplicaFixture.name.placement, replicas: Array(renewed[..<3]))
        var lifecycle = LifecycleRecord()
        lifecycle.formerHolders = Self.voters.map { replica in
            FormerHolder(Wipe(replica: replica, node: "lost", region: "a"), oldestEpoch: EpochNumber(0))
        }
        #expect(state.disksAfterBackup(of: row, holders: [], lifecycle: lifecycle).isEmpty)

        // Node 8 was lost as a non-voter, node 7 joins now, and node 9 came and was abandoned.
        row.nonVoters = Self.replicas(7) + [renewed[3]]
        row.departures = [Departure(node: 9, version: 3, state: .abandoned)]
        let later = state.disksAfterBackup(of: row, holders: [], lifecycle: lifecycle).map(\.replica)
        #expect(later == Self.replicas(8, 9))
    }

    @Test("Lost disks that the rows lack become former holders, once") func formerHolders() throws {
        let lost = Self.replicas(1, 8).map { Wipe(replica: $0, node: "lost", region: "a") }
        let step = RestoreStep.close(RestoreFixture.origin(""), Restoration.Opening(), lost: lost)
        try accept(.backup(.restoration(step)))
        try accept(.backup(.restoration(step)))
        let former = view.lifecycle.formerHolders.map(\.wipe)
        #expect(former == [lost[1]])
        #expect(view.awaitsNewTenantKeys)
    }
}
