import Identity
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("Sources in the state machine")
struct SourceLedgerTests {
    private typealias Group = RestoreFixture
    private static let remnant = SourceName(remnant: "R", at: "n9")
    private static let custodian = "spiffe://d/operator/cleo"
    private static let approver = ApproverKey()
    private static let approvers = ApproverSet(
        members: [Approver(principal: "spiffe://d/dora", publicKey: approver.publicKey)], required: 1,
        cluster: [UInt8](repeating: 1, count: 16), group: 2)

    private let group: Group

    init() throws {
        var key = try Group.key(of: [11, 12])
        key.destroyVersion(1)
        group = try Group(level: FeatureLevel.markedHistories)
        try group.restore([.key(key)])
    }

    private var receipt: DestructionReceipt {
        get throws { try #require(group.key.flatMap { group.view.receipt(for: $0.versions[0]) }) }
    }

    private func standing(of name: SourceName = Group.source, index: UInt64 = 20) -> SourceStanding {
        group.view.history.standing(of: name, endingAt: TrailPlace(mark: Group.foreignMark, number: 1, index: index))
    }

    /// Checks that the command waits for the approver, and carries it out.
    private func approve(_ command: HistoryCommand) throws {
        try #require(try group.refusal(ofHistory: command) == .approvalPending)
        let request = try #require(group.view.approvalRequests.last)
        let signature = try Self.approver.sign(request.text, approving: true)
        let vote = ApprovalVote(publicKey: Self.approver.publicKey, approves: true, signature: signature)
        try group.accept([.access(.vote(request: request.id, vote))])
        try group.decide(command)
    }

    @Test func `a decision names a recorded source by its digest`() throws {
        let other = [UInt8](repeating: 8, count: 32)
        #expect(try group.refusal(ofHistory: .beginMerge(Group.source, digest: Group.digest)) == .noSuchSource)
        try group.decide(Group.noting())
        for command in [
            HistoryCommand.beginMerge(Group.source, digest: other), .discard(Group.source, digest: other),
            .giveWay(to: Group.source, digest: other),
        ] {
            #expect(try group.refusal(ofHistory: command) == .noSuchSource)
        }
        #expect(group.view.history.openSources.map(\.name) == [Group.source])
    }

    @Test func `only a whole merge settles a source, and with it the older ones of its branch`() throws {
        let finish = { HistoryCommand.finishMerge(Group.source, trail: Group.foreignTrail, isComplete: $0) }
        let begin = HistoryCommand.beginMerge(Group.source, digest: Group.digest)
        let older = SourceName(backup: "A")
        try group.decide(Group.noting())
        #expect(try group.refusal(ofHistory: finish(true)) == .mergeNotBegun)
        try group.decide(begin, finish(false))
        #expect(standing() == .source && group.view.ledger.source(Group.source)?.state == .partlyMerged)
        #expect(try group.refusal(ofHistory: finish(true)) == .mergeNotBegun)
        try group.decide(begin, finish(true), Group.noting())
        #expect(
            [standing(), standing(of: older, index: 15), standing(of: older, index: 21)] == [.merged, .merged, .source])
        #expect(group.view.placement?.generation == 5 && group.view.history.openSources == [])
    }

    @Test func `what the source has merged counts as merged, and what it has repeated or discarded does not`() throws {
        var theirs = Branch(mark: Group.foreignMark, repeated: [1...30])
        theirs.mergedThrough = 12
        theirs.discardedThrough = 30
        try group.decide(Group.noting(), .beginMerge(Group.source, digest: Group.digest))
        #expect(try group.refusal(ofMerge: .branches([theirs])) == nil)
        #expect([12, 13].map { standing(of: SourceName(backup: "A"), index: $0) } == [.merged, .source])
        #expect(group.view.ledger.branch(Group.foreignMark)?.repeated == [])
    }

    @Test func `the discard of a backup covers older backups of its branch, and no remnant`() throws {
        try group.decide(Group.noting(), .discard(Group.source, digest: Group.digest))
        #expect(standing() == .discarded && standing(of: SourceName(backup: "A"), index: 15) == .discarded)
        #expect(standing(of: Self.remnant) == .source)
    }

    @Test func `a replaced file loses the decisions about it`() throws {
        try group.decide(Group.noting(), .beginMerge(Group.source, digest: Group.digest))
        let replaced = MergeSource(Group.source, digest: [UInt8](repeating: 8, count: 32), end: nil)
        try group.decide(.noteBackup(replaced, custodians: [], time: 1))
        #expect(try group.refusal(ofMerge: .facts([])) == .mergeNotBegun)
    }

    @Test func `the record keeps a remnant's approvers when its manifest is damaged`() throws {
        var intact = MergeSource(Self.remnant, digest: Group.digest, end: nil)
        intact.approvers = Self.approvers
        let damaged = MergeSource(Self.remnant, digest: [UInt8](repeating: 8, count: 32), end: nil)
        for source in [intact, damaged] { try group.decide(.noteRemnant(source, node: 9, region: "eu-west")) }
        let recorded = group.view.ledger.source(Self.remnant)
        #expect(recorded?.digest == damaged.digest && recorded?.approvers == Self.approvers)
        group.expectViewOfRows()
        intact.approvers.required = 2
        #expect(try group.refusal(ofHistory: .noteRemnant(intact, node: 9, region: "eu-west")) == .malformedSource)
    }

    @Test func `receipts wait for a node until its last remnant is erased`() throws {
        let second = SourceName(remnant: "S", at: "n9")
        let isAwaited = { try receipt.holders.contains { $0.node == "n9" && $0.confirmedAt == nil } }
        try group.decide(Group.noting(Self.remnant), Group.noting(second), .forgetRemnant(Self.remnant, node: 9))
        #expect(try isAwaited())
        try group.decide(.forgetRemnant(second, node: 9))
        #expect(try !isAwaited())
    }

    @Test func `receipts wait for the custodians of a backup, and for the holders and escrows in it`() throws {
        try group.decide(Group.noting(custodians: [Self.custodian]), .beginMerge(Group.source, digest: Group.digest))
        var escrow = EpochEscrow(checkValue: [UInt8](repeating: 3, count: 16), epoch: EpochNumber(4))
        escrow.lastBackupAt = 800
        escrow.shares = [ShareWipe(custodian: "spiffe://d/operator/eve")]
        let disks = [8, 1].map { Wipe(replica: ReplicaID(node: $0).rawValue, node: "n\($0)", region: "eu-west") }
        let facts: [BackupItem] =
            [.escrow(escrow)] + disks.map { .formerHolder(FormerHolder($0, oldestEpoch: EpochNumber(0))) }
        #expect(try [group.refusal(ofMerge: .facts(facts)), group.refusal(ofMerge: .facts(facts))] == [nil, nil])
        #expect(try Set(receipt.custodians.map(\.custodian)) == [Self.custodian, "spiffe://d/operator/eve"])
        #expect(group.view.lifecycle.formerHolders.map(\.wipe.node) == ["n8"])
    }

    @Test func `a release is recorded, and no count of uses`() throws {
        var raw = try Group.key(of: [11])
        raw.specification = KeySpecification(.rawAES256, isReleasable: true)
        raw.object = ObjectRecord(.init(usageMask: [.encrypt]))
        let group = try Group.merging(into: [.key(raw)])
        let caller = KeyUsage.Caller(
            version: .first, principal: "disk", region: "eu-west", lastUsed: 5, lastReleased: 5)
        let usage = KeyUsage(key: raw.id, callers: [caller], totals: [.init(version: .first, uses: 3)])
        #expect(try group.refusal(ofMerge: .facts([.usage(usage)])) == nil)
        #expect(group.view.usage(of: raw.id) == KeyUsage(key: raw.id, callers: [caller]))
    }

    @Test func `a merge and a discard wait for the approvers`() throws {
        try group.accept([.access(.setApprovers(Self.approvers))])
        try group.decide(Group.noting())
        try approve(.beginMerge(Group.source, digest: Group.digest))
        try group.merge(Group.key(2, named: "later", of: [21]))
        try approve(.discard(Group.source, digest: Group.digest))
    }

    @Test func `open rows give way after one approval, and each later step follows from the rows`() throws {
        let origin = Group.origin(Group.source.description)
        let opening = Restoration.Opening(redoes: true)
        func next() throws -> String {
            let record = try #require(group.view.placement)
            let (step, closesFirst) = try RestoreStartStep.givingWay(
                from: record, in: group.view, to: origin, opening: opening)
            return "\(closesFirst ? "close, " : "")\(step)"
        }
        try group.accept([.access(.setApprovers(Self.approvers))])
        try group.decide(Group.noting())
        #expect(try next() == "close, replace")
        try approve(.giveWay(to: Group.source, digest: Group.digest))
        #expect(try next() == "replace" && group.view.placement?.hasReplaceableSurvivor == true)
        #expect(try group.refusal(of: .disableKey(Group.name)) == .placementAwaitsRedo)

        let other = Restoration.Replacement(backup: "other", position: origin.position)
        #expect(try group.refusal(ofStep: .abandon(attempt: group.attempt, replacement: other)) == .approvalPending)
        let replacement = Restoration.Replacement(backup: origin.backup, position: origin.position)
        try group.take(.abandon(attempt: group.attempt, replacement: replacement))
        #expect(try next() == "load" && group.view.keyCount == 0)
        try group.take(.begin(origin, generation: 0, after: 0, opening))
        #expect(try next() == "load")
        try group.take(.finish(opening, attempt: group.attempt))
        #expect(try next() == "redo")
    }

    @Test(arguments: [Restoration.Opening(redoes: true), .init(holds: true)])
    func `the rows of another backup give way too`(opening: Restoration.Opening) throws {
        let group = try Group(level: FeatureLevel.markedHistories)
        try group.restore([.key(Group.key(of: [11]))], then: opening)
        let long = SourceName(remnant: "20270105T000000000Z", at: String(repeating: "n", count: 63))
        let origin = Group.origin(long.description)
        let record = try #require(group.view.placement)
        #expect(try RestoreStartStep.givingWay(from: record, in: group.view, to: origin, opening: opening).closesFirst)
        try group.decide(Group.noting(long), .giveWay(to: long, digest: Group.digest))
        try group.take(
            .abandon(attempt: group.attempt, replacement: .init(backup: origin.backup, position: origin.position)))
        try group.take(.begin(origin, generation: 0, after: 0))
    }

    @Test func `a remnant's own approvers sign unless the placement's are as strict`() throws {
        var remnant = MergeSource(Self.remnant, digest: Group.digest, end: nil)
        remnant.approvers = Self.approvers
        func consent(
            _ purpose: RemnantConsent.Purpose = .merge, beside present: ApproverSet = .init(),
            votes: [ApprovalVote] = []
        ) -> RemnantConsent? {
            RemnantConsent(
                to: purpose, remnant, of: Group.name.placement, beside: present,
                requester: group.principal, votes: votes)
        }
        var wider = Self.approvers
        wider.members.append(Approver(principal: "spiffe://d/eve", publicKey: ApproverKey().publicKey))
        #expect(consent(beside: Self.approvers) == nil && consent(beside: wider)?.isGiven == false)
        let signature = try Self.approver.sign(try #require(consent()).request, approving: true)
        let votes = [ApprovalVote(publicKey: Self.approver.publicKey, approves: true, signature: signature)]
        #expect(consent(votes: votes)?.isGiven == true && consent(.discard, votes: votes)?.isGiven == false)
    }
}
