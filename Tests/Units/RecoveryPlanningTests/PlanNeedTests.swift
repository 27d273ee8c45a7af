import KeyModel
import RecoveryPlanning
import Testing

@Suite("What a plan needs of a person")
struct PlanNeedTests {
    private static let levelWithoutMarks = FeatureLevel.markedHistories - 1

    // MARK: Nodes

    @Test func `a silent node never counts as empty, so it holds a restore up`() {
        let facts = DisasterFacts.with {
            $0.emptyHolders()
            $0.lose("c")
            $0.add(.backup, .notCompared)
        }
        #expect(facts.plan.needs == [.startNode("c", neededBy: ["eu"])])
        #expect(facts.plan.readySteps.isEmpty)
    }

    @Test func `a placement whose voters are all gone continues from its non-voter`() {
        let facts = DisasterFacts.with {
            $0.lose("a", "b", "c")
            ($0.directory.voters, $0.directory.working) = (["d"], ["d"])
            ($0.eu.holders, $0.eu.nonVoters) = ([], ["d"])
            $0.eu.group.replicas = [.init(at: "d", .running, position: .at(10))]
        }
        #expect(facts.plan.readySteps == [.recover("eu", at: "d", givingUp: ["a", "b", "c"])])
        #expect(facts.plan.needs.allSatisfy { $0.kind == "start-node" })
    }

    @Test func `a replacement waits for a successor that the federation has`() {
        let facts = DisasterFacts.with { $0.orders.replacements = ["a": "typo"] }
        #expect(facts.plan.needs == [.addNode("typo")] && facts.plan.readySteps.isEmpty)
    }

    @Test func `a recovered directory replaces its lost voters only together`() {
        var facts = DisasterFacts.with {
            $0.lose("a", "b")
            ($0.directory.voters, $0.directory.working) = (["c"], ["c"])
            ($0.eu.group.voters, $0.eu.group.working) = (["c"], ["c"])
            $0.orders.replacements = ["a": "d"]
        }
        #expect(facts.plan.needs == [.startNode("b", neededBy: [])] && facts.plan.readySteps.isEmpty)
        facts.orders.replacements["b"] = "e"
        #expect(facts.plan.readySteps == [.replaceNodes(["a": "d", "b": "e"])])
    }

    @Test func `an order that names nothing is pointed out`() {
        let facts = DisasterFacts.with {
            $0.add(.backup, .open)
            $0.orders.placement = "eu"
            $0.orders.replacements = ["a": "d", "typo": "e"]
            $0.orders.discarded = [.backup, .laterBackup]
        }
        #expect(facts.idleOrders.count == 2)
        #expect(facts.idleOrders.first?.contains("typo") == true && facts.idleOrders.last?.contains("b2") == true)
    }

    @Test func `a disk of another federation is salvaged`() {
        let facts = DisasterFacts.with { $0.lose("c", as: .foreign) }
        #expect(facts.plan.needs == [.salvage(node: "c")])
    }

    @Test func `a fenced disk is salvaged where the level lets no node rejoin with its stores`() {
        let facts = DisasterFacts.with {
            $0.lose("c", as: .fenced)
            $0.featureLevel = FeatureLevel.safeRestores - 1
        }
        #expect(facts.plan.needs == [.salvage(node: "c")])
        #expect(facts.plan.entries.isEmpty)
    }

    @Test func `a program that keeps no remnants neither rejoins nor is fenced`() {
        let facts = DisasterFacts.with {
            $0.lose("d", as: .fenced)
            $0.eu.group.stop("c", as: .diverged)
            for name in ["c", "d"] { $0[node: name].highestLevel = Self.levelWithoutMarks }
        }
        #expect(facts.plan.needs == [.upgradeNode("c"), .upgradeNode("d")])
        #expect(facts.plan.entries.isEmpty)
    }

    // MARK: The directory

    @Test func `without any directory the federation is set up again`() {
        let facts = DisasterFacts.with {
            $0.lose("a", "b", "c", "d", as: .foreign)
            $0.lose("e")
        }
        #expect(facts.plan.needs.first == .setUp(absent: ["e"]))
        #expect(facts.plan.entries.isEmpty)
    }

    @Test(arguments: [-1, 1] as [Int64])
    func `the directory is not recovered at a node with a wrong date`(sign: Int64) {
        var facts = DisasterFacts.with {
            $0.lose("b", "c", "d", "e")
            $0[node: "a"].clockOffset = sign * DisasterPlan.clockTolerance
        }
        #expect(facts.plan.readySteps.map(\.node) == ["a"])
        facts[node: "a"].clockOffset += sign
        #expect(facts.plan.needs.first == .setClock(node: "a"))
        #expect(facts.plan.readySteps.isEmpty)
    }

    @Test func `nothing is done in a group with two leaders`() {
        var facts = DisasterFacts.with {
            $0.add(.remnant, .open)
            $0.directory.hasRivalLeaders = true
        }
        #expect(facts.plan.needs == [.network(nil)])
        #expect(facts.plan.readySteps.isEmpty)
        facts.directory.hasRivalLeaders = false
        facts.eu.group.hasRivalLeaders = true
        #expect(facts.plan.needs == [.network("eu")])
        #expect(facts.plan.entries.isEmpty)
    }

    // MARK: The base

    @Test func `a remnant of a placement that the directory lacks needs a topology`() {
        let facts = DisasterFacts.with { $0.placements.append(DisasterFacts.Placement("pay")) }
        #expect(facts.plan.needs == [.topology("pay")])
    }

    @Test func `a placement without its data needs backups`() {
        let lost = DisasterFacts.with { $0.emptyHolders() }
        let setUpAgain = DisasterFacts.with { $0.eu.awaitsRestore = true }
        let halfLoaded = DisasterFacts.with { $0.eu.rows?.stage = .loading }
        for facts in [lost, setUpAgain, halfLoaded] { #expect(facts.plan.needs == [.backups("eu")]) }
    }

    @Test func `the operator chooses between histories that have nothing in common`() {
        var facts = DisasterFacts.with {
            $0.add(.backup, .open) { $0.isUnrelated = true }
            $0.eu.rows?.openSources = [.backup]
        }
        #expect(facts.plan.needs == [.base("eu", among: [.backup])])
        #expect(facts.plan.entries.isEmpty)
        facts.orders.base = .serving
        #expect(facts.plan.readySteps == [.merge("eu", .backup)])
    }

    @Test func `a plan never raises the feature level for a restore or a merge`() {
        let restore = DisasterFacts.with {
            $0.emptyHolders()
            $0.featureLevel = Self.levelWithoutMarks
            $0.add(.backup, .notCompared) { $0.featureLevel = FeatureLevel.markedHistories }
        }
        let merge = DisasterFacts.with {
            $0.eu.rows?.featureLevel = Self.levelWithoutMarks
            $0.add(.remnant, .unknownAndNeeded)
            $0.orders.merged = [.remnant]
        }
        for facts in [restore, merge] {
            #expect(facts.plan.needs == [.upgrade("eu", absent: [])])
            #expect(facts.plan.entries.isEmpty)
        }
    }

    // MARK: Sources

    @Test func `a source that is on record or named must be at hand`() {
        let recorded = DisasterFacts.with { $0.eu.rows?.openSources = [.backup] }
        let merged = DisasterFacts.with { $0.orders.merged = [.backup] }
        let base = DisasterFacts.with { $0.orders.base = .source(.backup) }
        #expect(recorded.plan.needs == [.source("eu", .backup)])
        for facts in [merged, base] { #expect(facts.plan.needs == [.namedSource("eu", .backup)]) }
    }

    @Test func `nothing is repeated while an export is of another federation`() {
        let facts = DisasterFacts.with {
            $0.eu.unrepeatedWrites = 1
            $0.exportsOfStrangers = ["a.jsonl"]
        }
        #expect(facts.plan.needs == [.exportsOfStrangers(["a.jsonl"])] && facts.plan.entries.isEmpty)
    }

    @Test func `what a disk of another federation has revoked is not repeated`() {
        var remnant = DisasterFacts.DirectoryRemnant(at: "a", file: "f", .compared)
        (remnant.revoked, remnant.isOfStranger) = (["spiffe://d/x"], true)
        remnant.writes = ["eu": [LostWrite(at: nil, warning: "a policy")]]
        let facts = DisasterFacts.with { $0.directoryRemnants = [remnant] }
        #expect(facts.plan.needs == [.diskOfStranger(file: "f", node: "a")] && facts.plan.entries.isEmpty)
    }

    @Test func `an old remnant with keys of its own must be named`() {
        let facts = DisasterFacts.with { $0.add(.remnant, .unknownAndNeeded) }
        #expect(facts.plan.needs == [.naming("eu", .remnant)])
        #expect(facts.plan.entries.isEmpty)
    }

    @Test func `what a merge has left is not merged again unasked`() {
        let facts = DisasterFacts.with { $0.add(.remnant, .partlyMerged) }
        #expect(facts.plan.needs == [.leftover("eu", .remnant)])
        #expect(facts.plan.entries.isEmpty)
    }

    @Test func `a remnant that cannot be written is not waited for`() {
        let facts = DisasterFacts.with {
            $0.eu.group.stop("b", as: .kept)
            $0.add(.remnant, .broken)
        }
        #expect(facts.plan.needs == [.brokenRemnant("eu", node: "b")])
        #expect(facts.plan.waits.isEmpty)
    }

    @Test func `without marks a later history stays with its node`() {
        let facts = DisasterFacts.with {
            $0.eu.rows?.featureLevel = Self.levelWithoutMarks
            $0.eu.group.stop("b", as: .kept)
            $0.eu.group.advance("b", to: .at(5, term: 2))
        }
        #expect(facts.plan.needs == [.laterHistory("eu", node: "b")])
    }

    @Test func `only an operator ends a hold or a warning`() {
        let held = DisasterFacts.with { $0.eu.rows?.stage = .held }
        let warned = DisasterFacts.with { $0.eu.rows?.openWarnings = 3 }
        #expect(held.plan.needs == [.open("eu", warnings: 0)])
        #expect(warned.plan.needs == [.open("eu", warnings: 3)])
    }

    @Test func `programs learn which former disks to stop`() {
        let facts = DisasterFacts.with {
            $0[node: "e"].state = .foreign
            $0[node: "e"].displacedBy = ["a", "b"]
        }
        #expect(facts.plan.needs.map(\.nodes) == [["a", "b"]] && facts.plan.needs.map(\.node) == ["e"])
    }

    // MARK: Obstacles

    private static let restore = PlanStep.restore("eu", from: .backup, replaces: false)
    static let obstacles: [PlanNeed] = [
        .shares("eu", backup: "b1", node: "a", required: 2), .approvals("eu", detail: "0 of 2"), .copyOrOriginal("eu"),
        .refusal(restore, detail: "the disk is full"),
    ]

    @Test(arguments: obstacles)
    func `what a step has turned out to wait for takes its place`(obstacle: PlanNeed) {
        let facts = DisasterFacts.with {
            $0.emptyHolders()
            $0.add(.backup, .notCompared)
            $0.obstacles[Self.restore] = obstacle
        }
        #expect(facts.plan.needs == [obstacle])
        #expect(facts.plan.entries.isEmpty)
        #expect(obstacle.placement == "eu")
    }
}
