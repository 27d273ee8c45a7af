import Administration
import BackupJobs
import ClientAPI
import NIOCore
import Testing

@Suite("The replica from which a recovery or an adoption begins")
struct SurvivorChoiceTests {
    /// What one node has of `eu`, whose group is 2 by the directory.
    private struct Holder {
        let node: String
        var group: UInt64 = 2
        var term: UInt64 = 3
        let index: UInt64
        var fence = ""
        var isKept = false
        var leader = ""
    }

    private func survey(_ holders: Holder...) -> FederationSurvey {
        var federation = Claviger_V1_DescribeFederationResponse()
        var placement = Claviger_V1_Placement()
        placement.name = "eu"
        placement.group = 2
        federation.placements = [placement]
        var answers: [String: Result<FederationSurvey.Answer, ClientError>] = [:]
        for holder in holders {
            var node = Claviger_V1_Node()
            node.name = holder.node
            federation.nodes.append(node)
            answers[holder.node] = .success(.init(status: status(of: holder), inventory: .init()))
        }
        return FederationSurvey(federation: federation, answers: answers)
    }

    private func status(of holder: Holder) -> Claviger_V1_NodeStatusResponse {
        var replica = Claviger_V1_Group()
        replica.id = holder.group
        replica.placement = "eu"
        replica.applied = holder.index
        replica.lastTerm = holder.term
        replica.lastIndex = holder.index
        replica.isFenced = holder.isKept
        replica.leader = holder.leader
        var status = Claviger_V1_NodeStatusResponse()
        status.fence = holder.fence
        status.groups = [replica]
        return status
    }

    private func plan(keeping node: String, upTo index: UInt64, lost: [String] = []) -> Claviger_V1_RecoverResponse {
        var survivor = Claviger_V1_RecoverResponse.Survivor()
        survivor.node = node
        survivor.lastTerm = 3
        survivor.lastIndex = index
        var plan = Claviger_V1_RecoverResponse()
        plan.survivors = [survivor]
        plan.lost = lost
        return plan
    }

    private func refusal(_ body: () throws -> Void) -> String {
        do { try body() } catch { return "\(error)" }
        return "none"
    }

    @Test func `a later term counts before a longer log`() throws {
        let found = survey(Holder(node: "a", index: 90), Holder(node: "b", term: 4, index: 20))

        #expect(try SurvivorChoice(for: "eu", in: found).first == "b")
    }

    @Test func `without a usable replica the refusal says what is left`() {
        let earlierInService = survey(
            Holder(node: "a", index: 9, leader: "a"), Holder(node: "b", term: 4, index: 9, isKept: true))
        let table = [
            (survey(Holder(node: "a", index: 0)), "no node that answers has any of its data left"),
            (survey(Holder(node: "a", index: 9, fence: "removed")), "no node that answers has any of its data left"),
            (survey(Holder(node: "a", index: 9, fence: "replaced")), "node a is fenced, and has the most recent data"),
            (survey(Holder(node: "a", group: 7, index: 9)), "node a has a replica that the directory has forgotten"),
            (earlierInService, "node b keeps a later history than the one in service at a"),
        ]
        for (found, beginning) in table {
            let text = refusal { _ = try SurvivorChoice(for: "eu", in: found) }
            #expect(text.hasPrefix(beginning))
        }
    }

    @Test func `a plan may give up neither a node that answers nor the writes of a fenced one`() throws {
        let found = survey(
            Holder(node: "a", index: 10), Holder(node: "b", index: 8), Holder(node: "c", index: 12, fence: "replaced"))
        let choice = try SurvivorChoice(for: "eu", in: found)
        let table = [
            (plan(keeping: "a", upTo: 12, lost: ["c", "d"]), "none"),
            (plan(keeping: "a", upTo: 12, lost: ["b"]), "node b is not lost"),
            (plan(keeping: "a", upTo: 10), "node c is fenced, and has the most recent data, up to entry 12 of term 3"),
        ]
        for (planned, beginning) in table {
            let text = refusal { try choice.check(planned) }
            #expect(text.hasPrefix(beginning))
        }
    }

    @Test func `a plan may give up the former disk of a node only if it has heard the new one`() throws {
        let found = survey(Holder(node: "a", index: 10), Holder(node: "b", index: 8))
        let choice = try SurvivorChoice(for: "eu", in: found)
        var planned = plan(keeping: "a", upTo: 10, lost: ["a", "c"])
        planned.returned = ["a"]
        try choice.check(planned)

        planned.lost = ["b", "c"]
        planned.returned = ["b"]
        let text = refusal { try choice.check(planned) }
        #expect(text.hasPrefix("node b is not lost"))
    }

    @Test func `an adoption prefers a group that the directory does not know, and a node that is not fenced`() throws {
        let adoption = PlacementAdoption(of: "eu", timeout: .seconds(1))
        let forgotten = survey(Holder(node: "a", index: 90), Holder(node: "b", group: 7, index: 5))
        let tied = survey(Holder(node: "a", index: 9, fence: "replaced"), Holder(node: "b", index: 9))
        let fencedAhead = survey(Holder(node: "a", index: 10, fence: "replaced"), Holder(node: "b", index: 9))
        let text = refusal { _ = try adoption.source(in: fencedAhead) }

        #expect(try adoption.source(in: forgotten).node == "b")
        #expect(try adoption.source(in: tied).node == "b")
        #expect(text.hasPrefix("node a has the most advanced replica, and is fenced"))
    }
}
