import Raft
import Testing

@Suite("The quorums of a group in two regions")
struct RegionQuorumTests {
    /// A move from one layout to another.
    struct Move: Sendable, CustomTestStringConvertible {
        let old: String
        let new: String
        var testDescription: String { "\(old) to \(new)" }
    }

    private static let modes: [QuorumMode] = [.both, .alone("a"), .alone("b"), .alone("c")]

    /// The digits name the replicas that agree.
    private func decides(_ digits: String, _ layout: String, outgoing: String = "", in mode: QuorumMode) -> Bool {
        let quorum = Membership(layout: layout, outgoing: outgoing).quorum(in: mode)
        return quorum.outcome { digits.contains(Character(String($0.rawValue))) } == .won
    }

    /// Bit i of `set` says whether replica i + 1 agrees.
    private func wins(_ set: Int, _ quorum: JointQuorum) -> Bool {
        quorum.outcome { (set >> Int($0.rawValue - 1)) & 1 == 1 } == .won
    }

    /// Whether some replicas win the first quorum while all others win the second.
    private func canDisagree(_ first: JointQuorum, _ second: JointQuorum, among count: Int) -> Bool {
        (0..<(1 << count)).contains { set in wins(set, first) && wins(~set, second) }
    }

    @Test func `both regions need a majority each, however many voters agree in all`() {
        #expect(decides("1245", "aaabbb", in: .both))
        #expect(!decides("1234", "aaabbb", in: .both))
        #expect(!decides("1", "ab", in: .both))
        #expect(!decides("13", "abl", in: .both))
    }

    @Test func `a region that is alone needs its own majority, and no other voter counts`() {
        #expect(decides("12", "aaabbb", in: .alone("a")))
        #expect(!decides("1456", "aaabbb", in: .alone("a")))
        #expect(decides("2", "ab", in: .alone("b")))
        #expect(!decides("23", "abl", in: .alone("a")))
    }

    @Test func `a region that is alone may replace the other one, and must carry each half of its own move`() {
        #expect(decides("1", "a-c", outgoing: "ab", in: .alone("a")))
        #expect(!decides("1", "-ba", outgoing: "ab", in: .alone("a")))
        #expect(decides("13", "-ba", outgoing: "ab", in: .alone("a")))
    }

    @Test func `a region has no privilege in a half that does not name it`() {
        #expect(!decides("12", "a-c", outgoing: "ab", in: .alone("b")))
        #expect(decides("123", "a-c", outgoing: "ab", in: .alone("b")))
        #expect(!decides("1", "vvv", outgoing: "ab", in: .alone("a")))
        #expect(decides("13", "vvv", outgoing: "ab", in: .alone("a")))
        #expect(!decides("1", "ab", outgoing: "vvv", in: .alone("a")))
    }

    @Test func `an ordinary group has the same quorum in every mode`() {
        let members = Membership(layout: "-vvv", outgoing: "vvv")
        let plain = JointQuorum(
            incoming: MajorityQuorum(members.voters), outgoing: MajorityQuorum(members.votersOutgoing))
        for mode in Self.modes { #expect(members.quorum(in: mode) == plain) }
    }

    @Test func `a vote is lost once one region has refused, and open until both have agreed`() {
        let quorum = Membership(layout: "aaabbb").quorum
        let ballots: [[UInt64: Bool]] = [
            [1: true, 2: true, 3: true, 4: true, 5: false], [1: true, 2: true, 4: false, 5: false],
        ]
        let outcomes: [VoteOutcome] = ballots.map { votes in quorum.outcome { votes[$0.rawValue] } }
        #expect(outcomes == [.pending, .lost])
    }

    @Test func `an index is agreed as far as the slowest region that counts has it`() {
        let matches: [UInt64] = [9, 8, 1, 7, 3, 2]
        let members = Membership(layout: "aaabbb")
        let agreed: [UInt64] = Self.modes.map { mode in
            members.quorum(in: mode).agreed { matches[Int($0.rawValue) - 1] }
        }
        #expect(agreed == [3, 8, 3, 3])
    }

    static let moves = [
        Move(old: "ab-", new: "a-b"), Move(old: "ab-", new: "a-c"), Move(old: "ab--", new: "--cd"),
        Move(old: "a--b--", new: "aaabbb"), Move(old: "aaabbb", new: "-a--b-"), Move(old: "aaabbb-", new: "aaa-bbb"),
        Move(old: "aaabbb---", new: "aaa---ccc"), Move(old: "vvv", new: "ab-"), Move(old: "v--v--v", new: "aaabbb-"),
        Move(old: "ab-", new: "vvv"), Move(old: "aaabbb-", new: "v--v--v"), Move(old: "v---", new: "aabb"),
    ]

    /// The witness grants only one region between two terms of both, so all other pairs of modes must meet.
    @Test(arguments: moves)
    func `quorums that the witness does not keep apart share a voter, all through a move`(move: Move) {
        let old = Membership(layout: move.old)
        let joint = Membership(layout: move.new, outgoing: move.old)
        let new = Membership(layout: move.new)
        let neighbours: [(Membership, Membership)] = [(old, old), (old, joint), (joint, joint), (joint, new)]
        for (earlier, later) in neighbours {
            for first in Self.modes {
                for second in Self.modes where first == .both || second == .both || first == second {
                    let isSplit = canDisagree(
                        earlier.quorum(in: first), later.quorum(in: second), among: move.old.count)
                    #expect(!isSplit, "\(earlier) in \(first), and \(later) in \(second)")
                }
            }
        }
    }

    @Test(arguments: ["ab", "aaabbb"])
    func `two regions that are alone share no voter, so only the witness keeps them apart`(layout: String) {
        let members = Membership(layout: layout)
        #expect(canDisagree(members.quorum(in: .alone("a")), members.quorum(in: .alone("b")), among: layout.count))
    }
}
