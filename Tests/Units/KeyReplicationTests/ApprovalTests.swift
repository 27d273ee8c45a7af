import Bytes
import Identity
import KeyModel
import KeyReplication
import Testing

/// A replica with a key, whose placement needs two of ann, bob and cleo.
private final class GuardedReplica {
    static let keys = (0..<3).map { _ in ApproverKey() }
    static let members = zip(["ann", "bob", "cleo"], keys).map {
        Approver(principal: "spiffe://d/\($0)", publicKey: $1.publicKey)
    }

    let fixture = ReplicaFixture()
    /// 2028-02-28T12:00:01Z.
    var time: Int64 = 1_835_352_001_000
    var view: KeyView { fixture.replica.view }

    init(level: UInt32 = FeatureLevel.keyLifecycle, guarded: Bool = true, cluster: UInt8 = 7) throws {
        try fixture.applyAll()
        try fixture.apply(.raiseFeatureLevel(level))
        if guarded { #expect(try ask(Self.approvers(cluster: cluster)) == nil) }
    }

    static func approvers(_ members: [Approver] = members, required: UInt32 = 2, cluster: UInt8 = 7) -> KeyCommand.Body
    {
        let cluster = [UInt8](repeating: cluster, count: 16)
        return .access(.setApprovers(ApproverSet(members: members, required: required, cluster: cluster, group: 2)))
    }

    /// The code of the refusal, or nil.
    func ask(_ body: KeyCommand.Body, as name: String = "olga", key: UInt8? = nil) throws -> KMSError.Code? {
        let header = CommandHeader(
            proposedAt: time, principal: "spiffe://d/\(name)",
            idempotency: key.map { Idempotency(key: [$0], requestDigest: [1]) })
        let result = fixture.apply(payload: KeyCommandCodec.encode(KeyCommand(body, header: header)))
        return try #require(result.outcome as? CommandOutcome, "\(result)").refusal?.code
    }

    func open(_ body: KeyCommand.Body, as name: String = "olga") throws -> ApprovalRequest {
        try #require(try ask(body, as: name) == .approvalRequired)
        return try #require(view.approvalRequests.last)
    }

    func vote(
        _ approver: Int, on request: ApprovalRequest, approves: Bool = true, signing text: String? = nil
    ) throws -> KMSError.Code? {
        let key = Self.keys[approver]
        let signature = try key.sign(text ?? request.text, approving: approves)
        let vote = ApprovalVote(publicKey: key.publicKey, approves: approves, signature: signature)
        return try ask(.access(.vote(request: request.id, vote)))
    }

    @discardableResult
    func approve(_ body: KeyCommand.Body) throws -> ApprovalRequest {
        let request = try open(body)
        #expect(try [vote(0, on: request), vote(1, on: request)] == [nil, nil])
        return request
    }
}

@Suite("Approvals in apply")
struct ApprovalTests {
    private let name = ReplicaFixture.name
    private let delete = KeyCommand.Body.deletePolicy(name: "p")

    private func grant(_ id: Int = 0, issuer: String = "olga", until: Int64 = 4_107_542_400_000) -> KeyCommand.Body {
        var grant = Grant(
            principal: "spiffe://d/till", actions: [.decrypt], context: [.init(key: "k", value: "\"\n\u{1b}ä")],
            expiresAt: until)
        (grant.id, grant.issuer) = ("g\(id)", "spiffe://d/\(issuer)")
        return .access(.createGrant(name, grant))
    }

    @Test func `an approval is for one command of one requester, once`() throws {
        let group = try GuardedReplica()
        let request = try group.open(grant())
        #expect(try [group.vote(0, on: request), group.vote(0, on: request)] == [nil, nil])
        #expect(try group.ask(grant(), key: 1) == .approvalRequired)
        #expect(group.view.approvalRequests.count == 1 && group.view.grants(on: name).isEmpty)
        #expect(try group.vote(2, on: request) == nil)
        #expect(try group.ask(grant(1)) == .approvalRequired)
        #expect(try [group.ask(grant(), key: 1), group.ask(grant(), key: 1)] == [nil, nil])
        #expect(group.view.grants(on: name).map(\.id) == ["g0"])
        let again = try group.open(grant())
        #expect(try group.vote(0, on: request) == .keyNotFound)
        #expect(try group.vote(0, on: again, signing: request.text) == .permissionDenied)
        try group.approve(delete)
        #expect(try group.ask(delete, as: "eve") == .approvalRequired)
    }

    @Test func `the signed text stays as it is, and fits one cluster and placement`() throws {
        let (group, other) = (try GuardedReplica(), try GuardedReplica(cluster: 8))
        let request = try group.open(grant())
        let text = #"""
            claviger approval request v1
            cluster: 07070707070707070707070707070707, group 2
            placement: eu
            approvers: version 1, 2 of 3
            requester: spiffe://d/olga
            nonce: \#(group.fixture.index)
            expires: 2028-02-29T12:00:01Z
            command: \#(Hexadecimal.encode(request.commandDigest))
            change: grant [decrypt] on eu/acme/orders to spiffe://d/till
              context: at least ["k"="\x22\x0a\x1b\xc3\xa4"]
              until: 2100-03-01T00:00:00Z
              id: g0

            """#
        #expect(request.text == text)
        #expect(ApproverKey.isRequest(text, id: request.id, placement: "eu"))
        #expect(!ApproverKey.isRequest(text, id: request.id, placement: "us"))
        #expect(!ApproverKey.isRequest(text.replacing("decrypt", with: "encrypt"), id: request.id, placement: "eu"))
        #expect(try other.vote(0, on: other.open(grant()), signing: text) == .permissionDenied)
    }

    @Test func `nobody approves their own request, and a rejection is final`() throws {
        let group = try GuardedReplica()
        let request = try group.open(delete, as: "ann")
        #expect(try (0..<3).map { try group.vote($0, on: request) } == [.permissionDenied, nil, nil])
        #expect(try group.vote(1, on: request, approves: false) == nil)
        #expect(try group.vote(1, on: request) == .invalidKeyState)
        #expect(try group.ask(delete, as: "ann") == .permissionDenied)
        #expect(try group.open(delete, as: "ann").votes.isEmpty)
    }

    @Test func `approvers change only with approval, which nobody vetoes alone and which ends all requests`() throws {
        let (group, members) = (try GuardedReplica(), GuardedReplica.members)
        let twin = Approver(principal: "spiffe://d/twin", publicKey: members[0].publicKey)
        let namesake = Approver(principal: members[0].principal, publicKey: members[1].publicKey)
        let offCurve = Approver(principal: "spiffe://d/x", publicKey: [UInt8](repeating: 4, count: 65))
        for wrong in [[members[0], twin], [members[0], namesake], [members[0], offCurve], [members[0]]] {
            #expect(try group.ask(GuardedReplica.approvers(wrong)) == .invalidRequest)
        }
        #expect(try group.ask(GuardedReplica.approvers(required: 0)) == .invalidRequest)
        #expect(try group.open(GuardedReplica.approvers([], required: 0)).summary == "remove all approvers")
        try group.approve(delete)
        let two = GuardedReplica.approvers(Array(members.prefix(2)))
        #expect(try group.vote(2, on: group.approve(two), approves: false) == nil)
        #expect(try group.ask(two) == nil)
        #expect(try group.vote(2, on: group.open(delete)) == .permissionDenied)
        #expect(try group.ask(delete, as: "ann") == .invalidKeyState)
    }

    @Test func `a proposer that backdates revives no expired approval`() throws {
        let group = try GuardedReplica()
        let request = try group.approve(delete)
        group.time += ApprovalRequest.lifetime
        #expect(try group.vote(2, on: request) == .keyNotFound)
        group.time -= ApprovalRequest.lifetime
        #expect(try group.ask(delete) == .approvalRequired)
    }

    @Test(arguments: [3_000_000_000_000, Int64.max - 1])
    func `requests are bounded, and expire even after a clock has jumped`(jump: Int64) throws {
        let group = try GuardedReplica()
        let now = group.time
        for time in [jump, now] {
            group.time = time
            for number in 0..<ApprovalRequest.most { _ = try group.open(delete, as: "p\(number)") }
            #expect(try group.ask(delete) == .quotaExceeded)
        }
        group.time += ApprovalRequest.lifetime
        try group.approve(delete)
        #expect(try group.ask(delete) == nil && group.view.approvalRequests.isEmpty)
        for number in 0..<ApprovalRequest.maximumPerRequester { _ = try group.open(grant(number)) }
        #expect(try group.ask(grant(99)) == .quotaExceeded)
    }

    @Test func `what protects more goes through, and its undoing waits`() throws {
        let group = try GuardedReplica()
        let week = LifecycleCommand.StateChange.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: false)
        let pairs: [(LifecycleCommand, LifecycleCommand, String)] = [
            (.setFloor(name, .init(2)), .setFloor(name, .first), "lower the floor of eu/acme/orders from 2 to 1"),
            (.setRotation(name, .init(uses: 5000)), .setRotation(name, .init()), "rotate eu/acme/orders never"),
            (
                .changeState(name, version: .first, week), .changeState(name, version: nil, .destroy(evenIfUsed: true)),
                "destroy eu/acme/orders now, even if used"
            ),
        ]
        for (free, gated, summary) in pairs {
            #expect(try group.ask(.lifecycle(free)) == nil)
            #expect(try group.approve(.lifecycle(gated)).summary == summary)
        }
        // The approval to destroy was given when one version was scheduled.
        #expect(try group.ask(.lifecycle(.changeState(name, version: nil, week))) == nil)
        #expect(try group.approve(.lifecycle(pairs[2].1)).text.hasSuffix("versions: [1, 2]\n"))
        #expect(try group.ask(.lifecycle(pairs[2].1)) == nil)
        #expect(group.view.key(named: name)?.key.versions.map(\.state) == [.destroyed, .destroyed])
    }

    @Test func `tags wait only where they raise rights`() throws {
        let group = try GuardedReplica()
        let (raising, plain) = ([KeyTag(key: "a", value: "1")], [KeyTag(key: "b", value: "1")])
        #expect(try group.approve(.setTags(name, raising)).text.contains("+ p/s: allow [use, tagKey]"))
        #expect(try [group.ask(.setTags(name, raising)), group.ask(.setTags(name, plain))] == [nil, nil])
        let forbid = PolicyStatement(
            id: "f", effect: .forbid, principals: [try PrincipalPattern(parsing: "spiffe://d/*")],
            actions: [.group(.use)], keys: KeySelector(tags: plain))
        let put = KeyCommand.Body.putPolicy(Policy(name: "q", statements: [forbid]))
        try group.approve(put)
        #expect(try [group.ask(put), group.ask(.setTags(name, []))] == [nil, .approvalRequired])
    }

    @Test func `an export needs approvers, and an approval for its recipient`() throws {
        let group = try GuardedReplica(guarded: false)
        var create = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: 2), name: try KeyName(parsing: "eu/acme/out"), algorithm: .aes256,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        create.specification.isExportable = true
        #expect(try group.ask(.createKey(create)) == nil)
        let export = { (name: KeyName, recipient: UInt8) in
            KeyCommand.Body.access(.export(name, .first, recipient: [UInt8](repeating: recipient, count: 32)))
        }
        #expect(try group.ask(export(create.name, 1)) == .invalidKeyState)
        #expect(try [group.ask(GuardedReplica.approvers()), group.ask(export(name, 1))] == [nil, .invalidKeyState])
        try group.approve(export(create.name, 1))
        let codes = try [2, 1, 1].map { try group.ask(export(create.name, $0)) }
        #expect(codes == [.approvalRequired, nil, .approvalRequired])
        try group.approve(export(create.name, 3))
        let week = LifecycleCommand.StateChange.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true)
        #expect(try group.ask(.lifecycle(.changeState(create.name, version: nil, week))) == nil)
        #expect(try group.ask(export(create.name, 3)) == .invalidKeyState)
    }

    @Test func `nobody is asked to approve what would be refused`() throws {
        let group = try GuardedReplica()
        let id = try #require(group.view.key(named: name)).key.id
        let use = KeyUsage.Caller(
            version: .first, principal: "spiffe://d/till", region: "eu-west", lastUsed: group.time)
        let week = LifecycleCommand.StateChange.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true)
        #expect(try group.ask(.maintenance(.recordUsage([KeyUsage(key: id, callers: [use])]))) == nil)
        #expect(try group.ask(.lifecycle(.changeState(name, version: .first, week))) == nil)
        #expect(try group.ask(.lifecycle(.setRotation(name, .init(age: UInt64(Milliseconds.day))))) == nil)
        let refused: [(LifecycleCommand, KMSError.Code)] = [
            (.changeState(name, version: .first, .destroy(evenIfUsed: false)), .invalidKeyState),
            (.configure(epochPeriod: 30 * Milliseconds.day, backupRetention: nil), .invalidRequest),
            (.setRotation(name, .init(age: UInt64(4000 * Milliseconds.day))), .invalidRequest),
        ]
        for (command, code) in refused { #expect(try group.ask(.lifecycle(command)) == code) }
        #expect(group.view.approvalRequests.isEmpty)
    }

    @Test func `grants and limits are bounded, and all rows come back from the table`() throws {
        let group = try GuardedReplica(guarded: false)
        #expect(try group.ask(grant(issuer: "eve")) == .invalidRequest)
        for id in 1...Grant.most { #expect(try group.ask(grant(id, until: group.time + Int64(id))) == nil) }
        #expect(try group.ask(grant()) == .quotaExceeded)
        group.time += 1
        #expect(try group.ask(grant()) == nil)
        let limits = [(RateLimit.Scope.tenant, "", UInt32(5)), (.key, "", 6), (.tenant, "acme", 7), (.tenant, "x", 0)]
        let codes = try limits.map {
            try group.ask(.access(.setLimit(.init(scope: $0, subject: $1, rate: $2, burst: 1))))
        }
        #expect(codes == [nil, nil, nil, .invalidRequest])
        #expect(try group.ask(.access(.removeLimit(.key, subject: ""))) == nil)
        #expect(try group.ask(GuardedReplica.approvers()) == nil)
        try group.approve(delete)

        let loaded = KeyView()
        loaded.load(group.fixture.table, at: group.fixture.position)
        #expect(
            loaded.damage == nil && loaded.approvalRequests.map { $0.state(under: loaded.approvers) } == [.approved])
        #expect(loaded.grants(on: name).count == Grant.most && loaded.grants(on: name).first?.id == "g2")
        #expect(try ["acme", "x"].map { loaded.limits.limit(tenant: try TenantName($0))?.rate } == [7, 5])
        #expect(loaded.limits.limit(key: name) == nil && loaded.approvers.members == GuardedReplica.members)
    }

    @Test func `all of it needs the feature level`() throws {
        let group = try GuardedReplica(level: FeatureLevel.reconfiguration, guarded: false)
        #expect(
            try [group.ask(GuardedReplica.approvers()), group.ask(grant())] == [.invalidKeyState, .invalidKeyState])
    }
}

@Suite("The minimum audit retention in apply")
struct AuditRetentionTests {
    private let prune = KeyCommand.Body.access(.releaseAudit(olderThan: Milliseconds.day))

    private func keep(days: Int64) -> KeyCommand.Body {
        .lifecycle(.configure(epochPeriod: nil, backupRetention: nil, auditRetention: days * Milliseconds.day))
    }

    @Test func `an approved prune counts from its request, however long the requester waits`() throws {
        let group = try GuardedReplica(level: FeatureLevel.guardedEvidence)
        let request = try group.approve(prune)
        let change = """
            change: prune audit records older than 1d
              minimum audit retention: 30d
              the age counts from this request, and every node may prune

            """
        #expect(request.text.hasSuffix(change))
        group.time += 23 * Milliseconds.hour
        #expect(try [group.ask(prune, key: 1), group.ask(prune, key: 1)] == [nil, nil])
        let keptFrom = group.view.auditRetention.keptFrom(at: group.time)
        #expect(keptFrom == request.openedAt + Milliseconds.minute - Milliseconds.day)
        #expect(try group.ask(prune, key: 2) == .approvalRequired)
    }

    @Test func `only a shorter minimum needs approval, and the rows keep it`() throws {
        let group = try GuardedReplica(level: FeatureLevel.guardedEvidence)
        #expect(
            try [30, 400, -1, 36_501].map { try group.ask(keep(days: $0)) } == [
                nil, nil, .invalidRequest, .invalidRequest,
            ])
        #expect(try group.approve(keep(days: 0)).text.hasSuffix("  minimum audit retention: 400d -> 0d\n"))
        #expect(try group.ask(keep(days: 0)) == nil)
        let loaded = KeyView()
        loaded.load(group.fixture.table, at: group.fixture.position)
        #expect(loaded.damage == nil && loaded.auditRetention == AuditRetention(minimum: 0))
    }

    @Test func `at feature level 4 the default holds and nothing changes it`() throws {
        let group = try GuardedReplica()
        #expect(try [group.ask(keep(days: 400)), group.ask(prune)] == [.invalidKeyState, .invalidKeyState])
        #expect(group.view.auditRetention == AuditRetention(minimum: 30 * Milliseconds.day))
        #expect(group.view.approvalRequests.isEmpty)
    }
}
