import Raft
import Storage
import Testing

@Suite("The bytes of a membership on disk")
struct MembershipCodingTests {
    private static let (one, two) = (ReplicaID(1), ReplicaID(2))
    private static let regions = [RegionVoters("a", voters: [one]), RegionVoters("b", voters: [two])]

    private static let voterBytes: [UInt8] = [0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2]
    private static let emptyList: [UInt8] = [0, 0]
    private static let regionBytes: [UInt8] = [
        2, 1, 97, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 1, 98, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2,
    ]

    private static func bytes(flags: UInt8, isJoint: Bool = false, tail: [[UInt8]] = []) -> [UInt8] {
        let lists: [[UInt8]] = [[flags], voterBytes, emptyList, isJoint ? voterBytes : emptyList, emptyList]
        return (lists + tail).flatMap(\.self)
    }

    private func expect(_ members: Membership, toBe bytes: [UInt8], sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(members.encoded == bytes, sourceLocation: sourceLocation)
        #expect(Membership(encoded: bytes) == members, sourceLocation: sourceLocation)
    }

    @Test func `members without regions keep their released bytes`() {
        let voters = [Self.one, Self.two]
        let joint = Membership(voters: voters, votersOutgoing: voters, autoLeave: true)
        expect(Membership(voters: voters), toBe: Self.bytes(flags: 0))
        expect(joint, toBe: Self.bytes(flags: 1, isJoint: true))
    }

    @Test func `a flag announces the regions of both halves`() {
        var members = Membership(voters: [Self.one, Self.two])
        members.regions = Self.regions
        expect(members, toBe: Self.bytes(flags: 2, tail: [Self.regionBytes, [0]]))
        var joint = Membership(voters: members.voters, votersOutgoing: members.voters, autoLeave: true)
        joint.regionsOutgoing = Self.regions
        expect(joint, toBe: Self.bytes(flags: 3, isJoint: true, tail: [[0], Self.regionBytes]))
    }

    @Test func `flags and regions that do not fit are refused, and so is every cut`() {
        let whole = Self.bytes(flags: 2, tail: [Self.regionBytes, [0]])
        var malformed: [[UInt8]] = [
            Self.bytes(flags: 4), Self.bytes(flags: 2, tail: [[0], [0]]),
            Self.bytes(flags: 0, tail: [Self.regionBytes, [0]]), Self.bytes(flags: 2, tail: [[0], Self.regionBytes]),
        ]
        for count in whole.indices { malformed.append(Array(whole.prefix(count))) }
        for bytes in malformed { #expect(Membership(encoded: bytes) == nil, "\(bytes)") }
    }
}
