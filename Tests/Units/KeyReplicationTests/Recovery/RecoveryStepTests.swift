import Cluster
import Identity
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("What a node decides about a recovery")
struct RecoveryStepTests {
    private static let ordinary = "from n1 without n2 n3"

    static let surveys: [Scene.Row] = [
        .init("two of three are silent", ordinary) { _ in },
        .init("a majority answers", "recoveryNotNeeded") { $0.answer(2, with: Scene.log(40)) },
        .init("a quorum a moment ago", "recoveryTooEarly") { $0.evidence.own?.sinceQuorum = .seconds(4) },
        .init("a node that has just started", "recoveryTooEarly") { scene in
            scene.evidence.own?.sinceQuorum = nil
            scene.evidence.uptime = .seconds(4)
        },
        .init("a survivor that leads", "recoveryTooEarly") { $0.evidence.own?.log = Scene.log(50, isLeader: true) },
        .init("no replica", "stale") { $0.evidence.own = nil },
        .init("a halted replica", "stale") { $0.evidence.own?.isStopped = true },
        .init("a kept replica", ordinary) { $0.keepReplica() },
        .init("a voter that runs without its replica", "nodeStillRunning") { $0.answers[ReplicaID(node: 2)] = .noLog },
        .init("a node that is coming back with its stores", "nodeReturning") { scene in
            scene.evidence.directory.nodes[1] = Scene.node(2, incarnation: 2, hasJoined: false)
            scene.evidence.returning = [2]
        },
        .init("a kept replica that is ahead", "from n2 without n3") { scene in
            scene.evidence.directory.nodes[1] = Scene.node(2, incarnation: 2)
            scene.answer(2, incarnation: 2, with: Scene.log(60, isFenced: true))
        },
        .init("a kept replica that is ahead of an interrupted claimant", "from n1 without n3, warned") { scene in
            scene.evidence.directory.nodes[1] = Scene.node(2, incarnation: 2)
            scene.evidence.directory.groups[0].founder = .init(replica: scene.evidence.replica.rawValue, term: 9)
            scene.answer(2, incarnation: 2, with: Scene.log(60, isFenced: true))
        },
        .init("a kept replica that is ahead of a founder", "from n2 without n3") { scene in
            scene.evidence.directory.nodes[1] = Scene.node(2, incarnation: 2)
            scene.evidence.directory.groups[0].founder = .init(replica: scene.evidence.replica.rawValue, term: 3)
            scene.answer(2, incarnation: 2, with: Scene.log(60, isFenced: true))
        },
        .init("a later incarnation that leads", "recoveryNotNeeded") { scene in
            scene.evidence.directory.nodes[1] = Scene.node(2, incarnation: 2)
            scene.answer(2, incarnation: 2, with: Scene.log(60, isLeader: true))
        },
        .init("a holder that the log does not know", "from n1 without n2 n3 n4, warned") { scene in
            scene.evidence.directory.groups[0].nonVoters = Scene.replicas(4)
        },
        .init("a non-voter with an equal log", ordinary) { scene in
            scene.evidence.directory.groups[0].nonVoters = Scene.replicas(4)
            scene.answer(4, with: Scene.log(50))
        },
        .init("a non-voter that is ahead", "from n4 without n2 n3") { scene in
            scene.evidence.directory.groups[0].nonVoters = Scene.replicas(4)
            scene.answer(4, with: Scene.log(51))
        },
    ]

    static let directories: [Scene.Row] = [
        .init("no quorum of the directory", "directoryWithoutQuorum") { $0.groupsWithQuorum = [] },
        .init("a forgotten placement", "placementForgotten") { $0.evidence.directory.groups = [] },
        .init("a forgotten placement and a halted directory", "directoryHalted") { scene in
            scene.evidence.directory.groups = []
            scene.evidence.isDirectoryHalted = true
        },
        .init("an incarnation that was given twice", "incarnationReused") { scene in
            scene.evidence.directory.cluster?.recoveries = [1]
            scene.evidence.directory.nodes[1].sealingKey = [2]
        },
        .init("revocations in a placement", "invalidRequest") { $0.request.revocations = ["spiffe://d/x"] },
        .init("the directory, whose learners are spared", ordinary + ", warned") { $0.turnToDirectory() },
        .init("a hold of the directory", "invalidRequest") { scene in
            scene.turnToDirectory()
            scene.request.opening.holds = true
        },
    ]

    static let fences: [Scene.Row] = [
        .init("a fenced node that is not named", "stale") { $0.evidence.fence = "fenced" },
        .init("another node is named", "stale") { $0.request.fencedNode = "n2" },
        .init("the named node is not fenced", "recoverySourceNotFenced") { $0.request.fencedNode = "n1" },
        .init("a fenced node gives up all others", "from n1 without n2 n3 n4 n5, warned") { $0.recoverFromFenced() },
        .init("a fenced node that has just started", "recoveryTooEarly") { scene in
            scene.recoverFromFenced()
            scene.evidence.uptime = .seconds(4)
        },
        .init("the node that has fenced it runs", "laterHistoryExists") { scene in
            scene.recoverFromFenced()
            scene.evidence.lastFence = ("n2", .seconds(4))
        },
        .init("a fenced node below the level of claims", "upgradeRequired") { scene in
            scene.recoverFromFenced()
            scene.evidence.directory.cluster?.featureLevel = FeatureLevel.keyLifecycle
        },
    ]

    static let epochs: [Scene.Row] = [
        .init("a lost key that wraps nothing", ordinary) { scene in
            try scene.beginEpoch()
            try scene.accept(.activateEpoch(Scene.newEpoch))
        },
        .init("a lost key that wraps a row", "epochKeyLost") { scene in
            try scene.beginEpoch()
            try scene.accept(.activateEpoch(Scene.newEpoch), Scene.rewrap)
        },
        .init("a lost key that an unapplied entry wraps under", "epochKeyLost") { scene in
            try scene.beginEpoch()
            try scene.accept(.activateEpoch(Scene.newEpoch))
            scene.append(Scene.rewrap)
        },
        .init("a lost key that unapplied entries activate and wrap under", "epochKeyLost") { scene in
            try scene.beginEpoch()
            scene.append(.activateEpoch(Scene.newEpoch), Scene.rewrap)
        },
        .init("an unapplied rewrap that is refused", ordinary) { scene in
            try scene.beginEpoch()
            scene.append(Scene.rewrap)
        },
        .init("an unapplied rewrap under a stored key", ordinary) { scene in
            try scene.beginEpoch()
            scene.append(.activateEpoch(Scene.newEpoch), Scene.rewrap)
            scene.evidence.placement?.storedKeys = [[9], [3]]
        },
        .init("a lost key and a hold", ordinary + ", warned") { scene in
            scene.evidence.placement?.storedKeys = []
            scene.request.opening.holds = true
        },
        .init("a key that another survivor has", "from n1 without n3") { scene in
            scene.evidence.placement?.storedKeys = []
            scene.answer(2, with: Scene.log(40, isFenced: true))
        },
        .init("a key that only the former disk of another survivor had", "epochKeyLost") { scene in
            scene.evidence.placement?.storedKeys = []
            scene.replaceDisk(of: 2)
            scene.answer(2, incarnation: 2, with: Scene.log(40))
        },
        .init("an entry that cannot be read", "corruption") { $0.tail = [[0xFF]] },
        .init("a non-voter with the keys in use", ordinary + ", warned") { scene in
            try scene.beginEpoch()
            scene.demoteNode()
        },
        .init("a non-voter without the current key, and a hold", "nonVoterLacksEpochKey") { scene in
            try scene.beginEpoch()
            scene.append(.activateEpoch(Scene.newEpoch))
            scene.demoteNode()
            scene.request.opening.holds = true
        },
        .init("a non-voter without a key that wraps no more", ordinary + ", warned") { scene in
            try scene.beginEpoch()
            try scene.accept(.activateEpoch(Scene.newEpoch), Scene.rewrap)
            scene.evidence.placement?.storedKeys = [[3]]
            scene.demoteNode()
        },
    ]

    static let confirmations: [Scene.Row] = [
        .init("the index that was shown", "goes on") { $0.request.shownIndex = 50 },
        .init("another index", "refuses: generationConflict") { $0.request.shownIndex = 49 },
        .init("another survivor is ahead", "refuses: generationConflict") { scene in
            scene.answer(2, with: Scene.log(60, isFenced: true))
            scene.request.shownIndex = 60
        },
    ]

    @Test(arguments: surveys + directories + fences + epochs + confirmations)
    func decision(_ row: Scene.Row) throws {
        let scene = try Scene()
        try row.arrange(scene)
        let outcome = scene.outcomeOfRecovery
        #expect(outcome == row.expected)
    }

    @Test func `asks for slow evidence only when its checks reach it`() throws {
        let survey = Inquiry.askForLogs([ReplicaID(node: 2), ReplicaID(node: 3)], about: Scene.group)
        let lost = try Scene()
        _ = try lost.recovery()
        #expect(lost.inquiries == [survey, .confirm(Scene.directory), .readWholeLog])

        let working = try Scene()
        working.answer(2, with: Scene.log(40))
        _ = working.outcomeOfRecovery
        #expect(working.inquiries == [survey])
    }

    @Test func `counts the approvals of others, and only for the log that they were shown`() throws {
        let scene = try Scene()
        let keys = [ApproverKey(), ApproverKey()]
        let members = zip([Scene.operatorName, "spiffe://d/bob"], keys).map {
            Approver(principal: $0, publicKey: $1.publicKey)
        }
        let cluster = [UInt8](repeating: 7, count: 16)
        try scene.accept(.access(.setApprovers(ApproverSet(members: members, required: 1, cluster: cluster, group: 2))))
        let request = try scene.recovery().plan.request
        let votes = try keys.map { key in
            ApprovalVote(publicKey: key.publicKey, approves: true, signature: try key.sign(request, approving: true))
        }
        scene.request.shownIndex = 50
        scene.request.approvals = [votes[0]]
        #expect(scene.outcomeOfRecovery == "refuses: recoveryApprovalPending")
        scene.request.approvals = votes
        #expect(scene.outcomeOfRecovery == "goes on")
        scene.evidence.own?.log = Scene.log(51)
        scene.request.shownIndex = 51
        #expect(scene.outcomeOfRecovery == "refuses: recoveryApprovalPending")
    }

    // MARK: Going on

    static let histories: [Scene.Row] = [
        .init("a placement", "claim goOnAlone") { _ in },
        .init("a placement without claims", "fenceOneByOne goOnAlone") {
            $0.evidence.directory.cluster?.featureLevel = 4
        },
        .init("the directory", "goOnAlone keepVotes") { $0.turnToDirectory() },
        .init("the directory without claims", "goOnAlone fenceOneByOne keepVotes") { scene in
            scene.turnToDirectory()
            scene.evidence.directory.cluster?.featureLevel = 4
        },
        .init("the directory at a fenced node", "goOnAlone liftOwnFence keepVotes") { $0.recoverFromFenced() },
    ]

    @Test(arguments: histories)
    func order(_ row: Scene.Row) throws {
        let scene = try Scene()
        try row.arrange(scene)
        let names = try scene.actions().map { "\($0)".prefix { $0 != "(" } }
        #expect(names.joined(separator: " ") == row.expected)
    }

    @Test func `claims a placement without the lost holders, and closes it in its first entry`() throws {
        let scene = try Scene()
        scene.request.opening.holds = true
        scene.evidence.directory.groups[0].nonVoters = Scene.replicas(4)
        let actions = try scene.actions()
        guard case .claim(let claim) = actions[0], case .goOnAlone(let start) = actions[1] else {
            throw KMSError(.internalError, "\(actions)")
        }
        #expect(claim.lost.map(\.replica) == Scene.replicas(2, 3, 4))
        #expect([claim.lastTerm, claim.highestTerm] == [3, 4])
        #expect(start.lastIndex == LogIndex(50))
        let origin = Restoration.Origin(backup: "", group: 2, position: Scene.log(50).position, time: 40_000)
        let first = try KeyCommandCodec.decode(start.command).body
        guard case .backup(.restoration(.close(origin, scene.request.opening, _))) = first else {
            throw KMSError(.internalError, "\(first)")
        }
    }

    @Test func `a new disk goes on although the former one has a vote in its log, and does not fence itself`() throws {
        let scene = try Scene()
        scene.replaceDisk(of: 1)
        let plan = try scene.recovery().plan
        #expect([plan.survivors.map(\.node), plan.lost, plan.returned] == [["n1"], ["n1", "n2", "n3"], ["n1"]])

        let actions = try scene.actions()
        guard case .claim(let claim) = actions[0] else { throw KMSError(.internalError, "\(actions)") }
        #expect(claim.replica == ReplicaID(node: 1, incarnation: 2).rawValue)
        #expect(claim.lost.map(\.replica) == Scene.replicas(2, 3))
    }

    @Test func `names the directory's former voters, unless they are named or even`() throws {
        var state = try Scene().evidence.directory
        #expect(state.commandToKeepVotes(of: [3, 1, 2]) == .setVoters([1, 2, 3]))
        #expect(state.commandToKeepVotes(of: [1, 2, 3, 4]) == nil)
        state.cluster?.voters = [1, 2, 3]
        #expect(state.commandToKeepVotes(of: [1, 2, 3]) == nil)
    }
}

extension Scene {
    fileprivate func demoteNode() {
        evidence.directory.groups[0].replicas = Self.replicas(2, 3)
        evidence.directory.groups[0].nonVoters = Self.replicas(1)
    }

    /// The node has rejoined with an empty disk, which learns while the former one still has its vote.
    fileprivate func replaceDisk(of node: Int) {
        let disk = ReplicaID(node: node, incarnation: 2)
        evidence.directory.nodes[node - 1] = Self.node(UInt16(node), incarnation: 2)
        evidence.directory.groups[0].replicas[node - 1] = disk.rawValue
        evidence.own?.members = Membership(voters: Self.members(1, 2, 3).voters, learners: [disk])
        if node == 1 { evidence.replica = disk }
    }

    fileprivate func recovery() throws(KMSError) -> RecoveryStep {
        try decide { evidence throws(KMSError) in
            try RecoveryStep.next(for: request, by: Self.operatorName, given: evidence)
        }
    }

    fileprivate var outcomeOfRecovery: String {
        do throws(KMSError) {
            switch try recovery() {
            case .goOn: return "goes on"
            case .refuse(_, let refusal): return "refuses: \(refusal.label)"
            case .show(let plan):
                let warning = plan.warnings.isEmpty ? "" : ", warned"
                return "from \(plan.best.node) without \(plan.lost.joined(separator: " "))" + warning
            }
        } catch {
            return error.label
        }
    }

    fileprivate func actions() throws -> [RecoveredHistory.Action] {
        request.shownIndex = 50
        guard case .goOn(_, let history) = try recovery() else { throw KMSError(.internalError, "it does not go on") }
        let header = CommandHeader(proposedAt: evidence.date, principal: Self.operatorName)
        return try history.actions(header: header, ownEntry: Self.node(1)) { [UInt8](repeating: 1, count: 16) }
    }
}
