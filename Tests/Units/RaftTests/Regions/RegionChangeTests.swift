import Raft
import Testing

@Suite("Changes of the members of a group in two regions")
struct RegionChangeTests {
    private static let (one, two, three) = (ReplicaID(1), ReplicaID(2), ReplicaID(3))

    private func members(_ layout: String, after changes: MembershipChange...) -> Membership {
        var core = TestGroup(Membership(layout: layout))[1].core
        for change in changes { core.applyMembership(change) }
        return core.membership
    }

    private func change(_ kind: MembershipChange.Change.Kind, _ replica: ReplicaID, to layout: String? = nil)
        -> MembershipChange
    {
        MembershipChange(changes: [.init(kind, replica)], regions: layout.map { Membership(layout: $0).regions })
    }

    @Test func `even one voter comes or goes by joint consensus, and each half keeps its own regions`() {
        let growth = change(.addVoter, Self.three, to: "aba")
        let conversion = change(.removeReplica, Self.three, to: "ab")
        let reversal = change(.addVoter, Self.three, to: "vvv")
        #expect(members("ab", after: growth) == Membership(layout: "aba", outgoing: "ab"))
        #expect(members("vvv", after: conversion) == Membership(layout: "ab", outgoing: "vvv"))
        #expect(members("ab", after: reversal) == Membership(layout: "vvv", outgoing: "ab"))
        #expect(members("vvv", after: conversion, .leaveJoint) == Membership(layout: "ab"))
        #expect(members("ab", after: reversal, .leaveJoint) == Membership(layout: "vvv"))
    }

    @Test func `learners come and go without a word about regions`() {
        #expect(members("ab", after: change(.addLearner, Self.three)) == Membership(layout: "abl"))
        #expect(members("abl", after: change(.removeReplica, Self.three)) == Membership(layout: "ab"))
    }

    @Test func `a change whose regions do not fit its voters changes nothing`() {
        let misfits = [
            change(.addVoter, Self.three), change(.removeReplica, Self.two), change(.addLearner, Self.two),
            change(.addVoter, Self.three, to: "ab"), change(.addVoter, Self.three, to: "abc"),
            change(.removeReplica, Self.two, to: "a"), change(.updateReplica, Self.one, to: "aba"),
        ]
        for misfit in misfits { #expect(members("ab", after: misfit) == Membership(layout: "ab"), "\(misfit)") }
    }

    @Test func `valid regions are two, in the order of their names, and share all voters out`() {
        func isValid(_ regions: [(name: String, voters: [UInt64])]) -> Bool {
            var members = Membership(layout: "vvv")
            members.regions = regions.map { region in
                RegionVoters(region.name, voters: region.voters.map { ReplicaID($0) })
            }
            return members.isValid
        }
        let long = String(repeating: "z", count: RegionVoters.nameLimit)
        let misfits: [[(name: String, voters: [UInt64])]] = [
            [("a", [1, 2, 3])], [("b", [1]), ("a", [2, 3])], [("a", [1]), ("a", [2, 3])],
            [("a", []), ("b", [1, 2, 3])],
            [("a", [1]), ("b", [2])], [("a", [1, 2]), ("b", [2, 3])], [("a", [1]), ("b", [3, 2])],
            [("", [1]), ("b", [2, 3])], [("a", [1]), (long + "z", [2, 3])],
        ]
        let isFitValid = isValid([("a", [1, 3]), (long, [2])])
        #expect(isFitValid)
        for misfit in misfits { #expect(!isValid(misfit), "\(misfit)") }
    }

    // MARK: Bytes

    /// What follows the version in a change that adds learner 3.
    private static let plainBytes: [UInt8] = [2, 2, 0, 1, 3, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 1, 9]
    private static let regionA: [UInt8] = [1, 97, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1]
    private static let regionB: [UInt8] = [1, 98, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2]

    private static func bytes(_ parts: [UInt8]...) -> [UInt8] { parts.flatMap(\.self) }

    @Test func `only a change that names regions has the second version`() {
        var change = MembershipChange(
            transition: .jointExplicit, changes: [.init(.addLearner, Self.three)], context: [9])
        #expect(change.encoded() == Self.bytes([1], Self.plainBytes))
        change.regions = []
        #expect(change.encoded() == Self.bytes([2], Self.plainBytes, [0]))
        change.regions = Membership(layout: "ab").regions
        #expect(change.encoded() == Self.bytes([2], Self.plainBytes, [2], Self.regionA, Self.regionB))
    }

    @Test func `regions are read only in pairs, with names of text, and behind a joint change of somebody`() {
        var single = MembershipChange(single: .init(.addLearner, Self.three), context: [9]).encoded()
        single[0] = 2
        let malformed: [[UInt8]] = [
            Self.bytes([2], Self.plainBytes, [1], Self.regionA),
            Self.bytes([2], Self.plainBytes, [3], Self.regionA, Self.regionB, Self.regionB),
            Self.bytes([2], Self.plainBytes, [2], Self.regionA, [1, 0xff, 0, 0]),
            Self.bytes([1], Self.plainBytes, [0]), Self.bytes(single, [0]), [2, 2, 2, 0, 0, 0, 0, 0, 0, 0],
        ]
        for bytes in malformed {
            #expect(throws: MembershipDecodingError.self, "\(bytes)") { try MembershipChange(decoding: bytes) }
        }
    }
}
