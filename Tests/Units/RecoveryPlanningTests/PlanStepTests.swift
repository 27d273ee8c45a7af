import KeyModel
import RecoveryPlanning
import Testing

@Suite("The steps of a plan")
struct PlanStepTests {
    @Test func `a healthy federation has an empty plan`() {
        #expect(DisasterFacts.healthy.plan.isEmpty)
    }

    // MARK: The directory and the nodes

    @Test func `the directory goes on from its most advanced survivor, before any placement`() {
        let facts = DisasterFacts.with {
            $0.lose("b", "c", "d")
            $0.directory.advance("e", to: .at(11))
        }
        #expect(facts.plan.readySteps == [.recoverDirectory(at: "e", isFenced: false, givingUp: ["b", "c", "d"])])
        #expect(facts.plan.laterSteps == [.recover("eu", at: "a", givingUp: ["b", "c"])])
    }

    @Test func `a fenced node continues the directory only if no other node has one, and gives all others up`() {
        var facts = DisasterFacts.with {
            $0.lose("b", "c", "d")
            $0.lose("a", as: .fenced)
            $0.directory.advance("a", to: .at(99))
        }
        let fromSurvivor = PlanStep.recoverDirectory(at: "e", isFenced: false, givingUp: ["a", "b", "c", "d"])
        #expect(facts.plan.readySteps == [fromSurvivor])
        facts.lose("e")
        #expect(facts.plan.readySteps == [.recoverDirectory(at: "a", isFenced: true, givingUp: ["b", "c", "d", "e"])])
        #expect(!facts.plan.laterSteps.contains(.rejoinWithStores(node: "a")))
    }

    @Test func `a node on an empty disk rejoins`() {
        let facts = DisasterFacts.with { $0.lose("c", as: .empty) }
        #expect(facts.plan.readySteps == [.rejoinEmpty(node: "c")])
    }

    @Test func `a fenced node rejoins with its stores before a placement chooses its survivor`() {
        let facts = DisasterFacts.with {
            $0.lose("b", as: .fenced)
            $0.lose("c")
            $0.eu.group.advance("b", to: .at(30))
        }
        #expect(facts.plan.readySteps == [.rejoinWithStores(node: "b")])
        #expect(facts.plan.laterSteps.map(\.node) == ["b"])
    }

    @Test func `a node whose replica has diverged is fenced once every group can spare it`() {
        var facts = DisasterFacts.with { $0.eu.group.stop("c", as: .diverged) }
        #expect(facts.plan.readySteps == [.fence(node: "c")])
        facts.lose("d", "e")
        #expect(facts.plan.readySteps.isEmpty)
        #expect(facts.plan.laterSteps == [.fence(node: "c")])
    }

    @Test func `a lost node is replaced last`() {
        var facts = DisasterFacts.with {
            $0.lose("b", "c")
            $0.nodes.append(.init("f", .member))
            $0.orders.replacements = ["b": "f", "unknown": "g"]
        }
        #expect(facts.plan.laterSteps == [.replaceNodes(["b": "f"])])
        #expect(facts.plan.needs == [.startNode("c", neededBy: [])])
        facts.eu = DisasterFacts.healthy.eu
        #expect(facts.plan.readySteps == [.replaceNodes(["b": "f"])])
    }

    // MARK: The group

    @Test func `a forgotten placement is adopted before anything else is done with it`() {
        let facts = DisasterFacts.with {
            $0.lose("b", "c")
            $0.eu.forgottenAt = "a"
        }
        #expect(facts.plan.entries.map(\.step) == [.adopt("eu", at: "a")])
        #expect(facts.plan.laterSteps.isEmpty)
    }

    @Test func `a placement goes on from its most advanced replica, and gives up silent non-voters too`() {
        let facts = DisasterFacts.with {
            $0.lose("c", "d")
            $0.eu.nonVoters = ["d"]
            $0.eu.group.stop("b", as: .kept)
            $0.eu.group.advance("b", to: .at(5, term: 2))
        }
        #expect(facts.plan.readySteps == [.recover("eu", at: "b", givingUp: ["c", "d"])])
    }

    @Test func `a survivor comes before a backup, even a later one`() {
        let facts = DisasterFacts.with {
            $0.lose("b", "c")
            $0.add(.backup, .notCompared, at: 99)
        }
        #expect(facts.plan.readySteps == [.recover("eu", at: "a", givingUp: ["b", "c"])])
    }

    @Test func `only the placement that was named is planned for`() {
        let facts = DisasterFacts.with {
            $0.add(.remnant, .open)
            $0.orders.placement = "us"
        }
        #expect(facts.plan.isEmpty)
    }

    // MARK: The base

    @Test func `a placement without replicas is restored from the furthest source, or the one that is named`() {
        var facts = DisasterFacts.with {
            $0.emptyHolders()
            $0.add(.backup, .notCompared, at: 20)
            $0.add(.laterBackup, .notCompared, at: 30)
            $0.add(.remnant, .broken, at: 40)
        }
        #expect(facts.plan.readySteps == [.restore("eu", from: .laterBackup, replaces: false)])
        facts.orders.base = .source(.backup)
        #expect(facts.plan.readySteps == [.restore("eu", from: .backup, replaces: false)])
    }

    @Test func `an empty placement is restored, unless the source is discarded`() {
        var facts = DisasterFacts.with {
            $0.eu.rows?.isEmpty = true
            $0.add(.backup, .open)
        }
        #expect(facts.plan.readySteps == [.restore("eu", from: .backup, replaces: false)])
        facts.orders.discarded = [.backup]
        #expect(facts.plan.readySteps.last == .discard("eu", .backup))
    }

    @Test func `an interrupted restore goes on with its own source`() {
        let facts = DisasterFacts.with {
            $0.eu.rows?.stage = .loading
            $0.eu.rows?.successor = .backup
            $0.add(.backup, .open, at: 20)
            $0.add(.laterBackup, .open, at: 30)
        }
        #expect(facts.plan.readySteps == [.restore("eu", from: .backup, replaces: false)])
    }

    @Test func `a source that is ahead of the survivor replaces an unopened recovery`() {
        let facts = DisasterFacts.with {
            $0.eu.rows?.stage = .redoing
            $0.add(.backup, .open) { $0.isAheadOfSurvivor = true }
        }
        #expect(facts.plan.entries.map(\.step) == [.restore("eu", from: .backup, replaces: true)])
    }

    @Test func `a sole survivor is replaced only when the other holders vote again`() {
        let restore = PlanStep.restore("eu", from: .backup, replaces: true)
        var facts = DisasterFacts.with {
            $0.eu.rows?.stage = .redoing
            ($0.eu.holders, $0.eu.group.voters, $0.eu.group.working) = (["c"], ["c"], ["c"])
            $0.eu.fullVoterCount = 3
            $0.add(.backup, .open) { $0.isAheadOfSurvivor = true }
            $0[node: "a"].state = .silent
        }
        #expect(facts.plan.laterSteps == [restore] && facts.plan.waits.isEmpty)
        #expect(facts.plan.needs == [.startNode("a", neededBy: [])])
        facts[node: "a"].state = .member
        #expect(facts.plan.laterSteps == [restore])
        #expect(facts.plan.waits == [.voters(of: "eu")])
    }

    @Test func `a named base replaces the rows once`() {
        var facts = DisasterFacts.with {
            $0.add(.backup, .open)
            $0.orders.base = .source(.backup)
        }
        #expect(facts.plan.readySteps == [.restore("eu", from: .backup, replaces: true)])
        facts.eu.sources[0].state = .settled
        #expect(facts.plan.isEmpty)
    }

    @Test func `an operator can go on without the former keys`() {
        let facts = DisasterFacts.with {
            $0.eu.awaitsRestore = true
            $0.orders.base = .serving
        }
        #expect(facts.plan.readySteps == [.forgoRestore("eu")])
        #expect(facts.plan.needs.isEmpty)
    }

    @Test func `a placement that has merged the lost federation's backup is not asked for it again`() {
        let facts = DisasterFacts.with {
            $0.eu.awaitsRestore = true
            $0.add(.backup, .settled) { $0.isUnrelated = true }
        }
        #expect(facts.plan.readySteps == [.forgoRestore("eu")] && facts.plan.needs.isEmpty)
    }

    @Test func `a placement without any replica starts empty only on an order, and if no source is left`() {
        var facts = DisasterFacts.with { $0.emptyHolders() }
        #expect(facts.plan.entries.isEmpty && facts.plan.needs.first?.text.contains("eu --from serving") == true)
        facts.orders.base = .serving
        #expect(facts.plan.readySteps == [.startEmpty("eu")] && facts.plan.needs.isEmpty)
        #expect(PlanStep.startEmpty("eu").needsConsent)
        var withBackup = facts
        withBackup.add(.backup, .notCompared)
        #expect(withBackup.plan.readySteps == [.restore("eu", from: .backup, replaces: false)])
        facts[node: "a"].state = .silent
        #expect(facts.plan.readySteps.isEmpty && facts.plan.laterSteps == [.startEmpty("eu")])
    }

    // MARK: Lost writes and sources

    @Test func `the redo comes before a merge`() {
        let facts = DisasterFacts.with {
            $0.eu.rows?.stage = .redoing
            $0.add(.remnant, .open)
        }
        #expect(facts.plan.readySteps == [.redo("eu")])
        #expect(facts.plan.laterSteps == [.merge("eu", .remnant)])
    }

    @Test func `late evidence is repeated in an open placement, before a merge`() {
        let facts = DisasterFacts.with {
            $0.eu.unrepeatedWrites = 2
            $0.add(.remnant, .open)
        }
        #expect(facts.plan.readySteps == [.repeatWrites("eu")])
        #expect(facts.plan.laterSteps == [.merge("eu", .remnant)])
    }

    @Test func `a backup is put on record once, even if its merge waits for shares`() {
        let shares = PlanNeed.shares("eu", backup: "b1", node: "a", required: 2)
        var facts = DisasterFacts.with {
            $0.add(.backup, .open)
            $0.obstacles[.merge("eu", .backup)] = shares
        }
        #expect(facts.plan.readySteps == [.noteBackup("eu", .backup)])
        facts.eu.rows?.openSources = [.backup]
        #expect(facts.plan.entries.isEmpty)
        #expect(facts.plan.needs == [shares])
    }

    @Test func `one source is merged at a time, remnants first`() {
        var facts = DisasterFacts.with {
            $0.add(.backup, .open, at: 30)
            $0.add(.remnant, .open, at: 20)
            $0.eu.rows?.openSources = [.backup, .remnant]
        }
        #expect(facts.plan.readySteps == [.merge("eu", .remnant)])
        #expect(facts.plan.laterSteps == [.merge("eu", .backup)])
        facts.obstacles[.merge("eu", .remnant)] = .approvals("eu", detail: "0 of 2")
        #expect(facts.plan.readySteps == [.merge("eu", .backup)])
    }

    @Test func `a source that marks cannot judge is merged only by name`() {
        var facts = DisasterFacts.with { $0.add(.backup, .unknown) }
        #expect(facts.plan.isEmpty)
        facts.orders.merged = [.backup]
        #expect(facts.plan.readySteps == [.merge("eu", .backup)])
    }

    @Test func `a source is discarded by name, also if it is not at hand`() {
        var facts = DisasterFacts.with {
            $0.add(.remnant, .open)
            $0.eu.rows?.openSources = [.remnant]
            $0.orders.discarded = [.remnant]
        }
        #expect(facts.plan.entries.map(\.step) == [.discard("eu", .remnant)])
        facts.eu.sources = []
        #expect(facts.plan.readySteps == [.discard("eu", .remnant)])
    }

    @Test func `a hold ends after the last merge`() {
        var facts = DisasterFacts.with {
            $0.eu.rows?.stage = .held
            $0.eu.rows?.awaitsSources = true
            $0.add(.remnant, .open)
        }
        #expect(facts.plan.laterSteps == [.conclude("eu")])
        facts.eu.sources[0].state = .settled
        #expect(facts.plan.readySteps == [.conclude("eu")])
    }
}
