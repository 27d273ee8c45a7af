import Administration
import ClientAPI
import KeyModel
import Testing
import Verification

@Suite("From the nodes' statuses through the plan to the doctor's advice")
struct DoctorAdviceTests {
    private static let recover = "run 'claviger recover'"

    private static func with(nonVoters: Bool = false, _ change: (inout Statuses) -> Void) -> Statuses {
        var statuses = Statuses(withNonVoters: nonVoters)
        change(&statuses)
        return statuses
    }

    @Test func `a healthy federation gets no advice`() {
        #expect(Statuses().findings == [])
        #expect(Statuses(withNonVoters: true).findings == [])
    }

    // MARK: Silent nodes

    @Test func `a silent voter comes back with its disk, or is replaced by the plan`() {
        let statuses = Self.with { $0.silence("n2") }
        let advice = statuses.advice(.node, "n2")
        #expect(advice.hasPrefix("first rule out a drill"))
        #expect(advice.contains("with its disk if that still exists, because it may have the only copy of a key"))
        #expect(advice.hasSuffix("'claviger recover --replace n2=NEW'"))
        #expect(statuses.plan == [])
    }

    @Test func `a lost non-voter needs no successor, unless it votes in the directory`() {
        var statuses = Self.with(nonVoters: true) { $0.silence("n4") }
        #expect(statuses.advice(.node, "n4").hasSuffix("'claviger node remove n4 --abandon n4'"))
        statuses.moveDirectory(to: ["n4", "n1", "n0"])
        #expect(statuses.advice(.node, "n4").hasSuffix("--replace n4=NEW'"))
    }

    @Test func `no node is abandoned while a group lacks its majority`() {
        let statuses = Self.with(nonVoters: true) { $0.silence("n1", "n2", "n4") }
        #expect(!statuses.allAdvice.contains("--abandon"))
    }

    // MARK: Groups without a majority

    @Test func `the directory is recovered before a placement, and only if the disks cannot come back`() {
        let statuses = Self.with { $0.silence("n1", "n2") }
        #expect(
            statuses.plan == [
                "the plan is to continue the directory from n0, and fence n1 and n2",
                "the plan is to continue eu from n0, and fence n1 and n2",
            ])
        let advice = "bring back n1, n2 with their disks. Only if you cannot wait for that, \(Self.recover)"
        #expect(statuses.advice(.quorum, "directory") == advice)
        #expect(statuses.advice(.quorum, "eu") == advice)
    }

    @Test func `voters that run and elect nobody are not recovered`() {
        let statuses = Self.with { $0.change(group: Statuses.eu) { $0.leader = "" } }
        #expect(statuses.advice(.quorum, "eu").contains("do not recover"))
        #expect(statuses.plan == [])
    }

    @Test(arguments: [true, false])
    func `a placement without a survivor needs its disks or a backup`(areHoldersSilent: Bool) {
        let statuses = Self.with {
            $0.moveDirectory(to: ["n3", "n4"])
            if areHoldersSilent { $0.silence("n0", "n1", "n2") } else { $0.change(group: Statuses.eu) { $0.empty() } }
        }
        let advice = statuses.advice(.quorum, "eu")
        #expect(advice.contains("start a node with a disk that has them, or run 'claviger recover --backups"))
        #expect(statuses.advice(.node, "n0").contains("which eu cannot do without") == areHoldersSilent)
    }

    @Test func `a former holder that has not wiped is asked for, unless a replica is left`() {
        var statuses = Self.with {
            $0.placement.wiping = ["n3"]
            $0.silence("n3")
        }
        #expect(!statuses.allAdvice.contains("held eu earlier"))
        statuses.change(group: Statuses.eu) { $0.empty() }
        #expect(statuses.advice(.node, "n3").contains("start n3 with its disk: it held eu earlier"))
    }

    @Test func `a kept replica beside empty ones is recovered`() {
        let statuses = Self.with {
            $0.change(group: Statuses.eu, at: ["n0"]) { $0.keep() }
            $0.change(group: Statuses.eu, at: ["n1", "n2"]) { $0.empty() }
        }
        #expect(statuses.advice(.quorum, "eu") == Self.recover)
        #expect(statuses.plan == ["the plan is to continue eu from n0"])
    }

    @Test(arguments: ["n1", "replica-2.1"], [true, false])
    func `only disks that are away are to be brought back`(voter: String, hasRejoined: Bool) {
        let statuses = Self.with {
            $0.moveDirectory(to: ["n3", "n4", "n0"])
            $0.silence("n2")
            $0.change(group: Statuses.eu) {
                $0.leader = ""
                $0.setVoters(["n0", voter, "n2"])
            }
            if hasRejoined { $0.change(group: Statuses.eu, at: ["n1"]) { $0.keep() } } else { $0.fence("n1") }
        }
        #expect(statuses.advice(.quorum, "eu").hasPrefix("bring back n2 with"))
    }

    @Test func `after a missed move the present holders are to be brought back`() {
        let statuses = Self.with {
            $0.placement.holders = ["n0", "n3", "n4"]
            $0.placement.wiped = ["n1", "n2"]
            $0.silence("n2", "n3", "n4")
            $0.change("n1") { $0.groups.removeLast() }
            $0.change(group: Statuses.eu) { $0.leader = "" }
        }
        #expect(statuses.advice(.quorum, "eu").hasPrefix("bring back n3, n4 with"))
    }

    @Test func `where only non-voters are left, the advice says what a recovery needs of them`() {
        var statuses = Self.with(nonVoters: true) { $0.silence("n1", "n2") }
        #expect(!statuses.advice(.quorum, "eu").contains("non-voter"))
        statuses.silence("n0")
        #expect(
            statuses.advice(.quorum, "eu").contains("n3 is a non-voter, so that is refused if it lacks an epoch key"))
    }

    // MARK: Nodes that take no part

    @Test func `a fenced node keeps its disk, whatever becomes of its placement`() {
        let working = Self.with { $0.fence("n2") }
        var lost = working
        lost.silence("n1")
        var restoring = working
        restoring.change(group: Statuses.eu) { $0.rows.stage = "loading" }
        for statuses in [working, lost, restoring] {
            #expect(statuses.advice(.membership, "n2") == "keep the disk of n2, and \(Self.recover)")
            #expect(statuses.plan.contains("the plan is to readmit the fenced node n2, and keep all that its disk has"))
        }
    }

    @Test func `a fenced node of a release without remnants is upgraded first`() {
        let statuses = Self.with {
            $0.fence("n2")
            $0.change("n2") { $0.highestFeatureLevel = FeatureLevel.markedHistories - 1 }
        }
        #expect(statuses.advice(.membership, "n2").hasPrefix("upgrade the fenced node n2"))
        #expect(statuses.plan == [])
    }

    @Test func `a node on an empty disk is asked for its former one first`() {
        let statuses = Self.with {
            $0.fence("n2")
            $0.change("n2") { $0.groups = [] }
        }
        #expect(statuses.advice(.membership, "n2").hasPrefix("if the former disk of n2 still exists"))
        #expect(statuses.plan == ["the plan is to readmit n2 with its empty disk, and fence its former disk"])
    }

    @Test func `a disk from before a restore is salvaged, and not readmitted`() {
        let statuses = Self.with {
            $0.fence("n2", because: "fenced: n2 has a disk from before the federation was restored")
        }
        #expect(statuses.advice(.membership, "n2").contains("'--salvage OLD'"))
        #expect(statuses.plan == [])
    }

    @Test func `the only restored node keeps its disk when former disks turn it away`() {
        var statuses = Self.with {
            $0.change("n0") {
                $0.health.standing = .turnedAway
                var finding = Claviger_V1_HealthFinding()
                (finding.severity, finding.check, finding.text) = ("failure", "membership", "is turned away")
                $0.health.findings = [finding]
            }
        }
        #expect(statuses.advice(.membership, "n0").contains("--salvage"))
        statuses.change(group: Statuses.eu, at: ["n0"]) { $0.generation = 1 }
        let advice = "keep the disk of n0, which has the restored history: stop n1 and n2"
        #expect(statuses.advice(.history, "eu").hasPrefix(advice))
        #expect(statuses.advice(.membership, "n0").hasPrefix(advice))
        #expect(!statuses.allAdvice.contains("--salvage"))
    }

    // MARK: Other histories

    @Test func `a diverged replica keeps its disk`() {
        let statuses = Self.with {
            $0.change(group: Statuses.eu, at: ["n2"]) {
                $0.stopped = "the leader lacks entries: acknowledged writes are gone there"
                $0.hasDiverged_p = true
            }
        }
        #expect(statuses.advice(.node, "n2") == "keep the disk of n2, and \(Self.recover)")
    }

    @Test(arguments: [true, false])
    func `a later history that is not in service is a failure`(hasRejoined: Bool) {
        func statuses(lastTerm: UInt64) -> Statuses {
            Self.with {
                if hasRejoined { $0.change(group: Statuses.eu, at: ["n2"]) { $0.keep() } } else { $0.fence("n2") }
                $0.change(group: Statuses.eu, at: ["n2"]) { $0.lastTerm = lastTerm }
            }
        }
        #expect(statuses(lastTerm: 2_000_000).advice(.history, "eu") == "keep the disk of n2, and \(Self.recover)")
        #expect(!statuses(lastTerm: 3).findings.contains { $0.check == .history })
    }

    @Test func `without marks the operator chooses between two histories`() {
        let statuses = Self.with {
            $0.change(group: Statuses.eu) { $0.featureLevel = FeatureLevel.markedHistories - 1 }
            $0.change(group: Statuses.eu, at: ["n2"]) {
                $0.keep()
                $0.lastTerm = 2_000_000
            }
        }
        #expect(statuses.advice(.history, "eu").contains("'claviger placement recover eu --dry-run'"))
        #expect(statuses.plan == [])
    }

    @Test func `a replica that the directory has forgotten is adopted`() {
        let statuses = Self.with {
            $0.change("n3") {
                var forgotten = $0.groups[0]
                (forgotten.id, forgotten.forgottenPlacement) = (7, "us")
                $0.groups.append(forgotten)
            }
        }
        #expect(statuses.plan == ["the plan is to tell the directory of us as n3 has it"])
    }

    // MARK: Each fault once

    @Test func `two leaders are one finding`() {
        let statuses = Self.with { $0.change(group: Statuses.eu, at: ["n2"]) { $0.leader = "n2" } }
        #expect(statuses.findings.map(\.check) == [.history])
    }

    @Test func `a lost write that turns up in an open placement fails the doctor`() {
        let statuses = Self.with {
            $0.change(group: Statuses.eu) { ($0.rows.openWarnings, $0.rows.hasLateWarnings_p) = (1, true) }
        }
        #expect(statuses.findings.map(\.severity) == [.failure])
    }

    @Test func `other lost writes fail the doctor only while they hold the placement`() {
        var statuses = Self.with { $0.change(group: Statuses.eu) { $0.rows.openWarnings = 2 } }
        #expect(statuses.findings.map(\.severity) == [.warning])
        statuses.change(group: Statuses.eu) { $0.rows.stage = "held" }
        #expect(statuses.findings.map(\.severity) == [.failure])
        #expect(statuses.plan == ["2 lost writes of eu may have taken access away"])
    }
}
