import Bytes
import Raft
import Testing
import Wire

/// `PeerFrame` goes through the direct codec, `PeerEnvelope` through the generated code, which judges it.
@Suite("The direct codec of consensus frames")
struct FrameCodecTests {
    /// Numbers at both ends of every length of a varint.
    private static let numbers: [UInt64] = {
        let powers: [UInt64] = (0...8).map { (digits: UInt64) in 1 << (7 * digits) }
        return powers + powers.map { $0 - 1 } + [WireLimits.largestCounter]
    }()

    private static let frames: [PeerFrame] =
        Samples.envelopes.compactMap { if case .frame(let frame) = $0 { frame } else { nil } }
        + MessageKind.allCases.filter(\.crossesNetwork).map { .message(group: GroupID(1), Samples.message($0)) }

    private static func frames(with number: UInt64) -> [PeerFrame] {
        let (id, term, index) = (ReplicaID(max(number, 1)), Term(number), LogIndex(number))
        let group = GroupID(id.rawValue)
        let bytes = [UInt8](repeating: 9, count: Int(min(number, 16_384)))
        let entry = LogEntry(term: term, index: index, kind: .configurationChange, payload: bytes)
        let message = Message(
            kind: .propose, to: id, from: id, term: term, logTerm: term, index: index, entries: [entry, LogEntry()],
            commit: index, vote: ReplicaID(number), rejectHint: index, context: Array(bytes.prefix(4096)))
        let heartbeat = NodeHeartbeat(
            from: id, to: id, stamp: .init(session: number, time: ~number), echo: nil,
            groups: [.init(group: group, term: term, leader: ReplicaID(number), index: index)])
        return [
            .message(group: group, message), .nodeHeartbeat(heartbeat),
            .beats([Heartbeat(group: group, term: term, commit: index, isResponse: false)], from: id, to: id),
        ]
    }

    private func direct(_ bytes: [UInt8]) -> PeerFrame? { bytes.withUnsafeBytes(FrameDecoder.frame(from:)) }

    @Test("It writes the bytes of the generated code, and reads them itself unless they hold a snapshot")
    func sameBytes() throws {
        for frame in Self.frames + Self.numbers.flatMap(Self.frames(with:)) {
            let bytes = try frame.wireBytes()
            #expect(try bytes == PeerEnvelope.frame(frame).wireBytes())
            #expect(bytes.count <= frame.estimatedBytes)
            #expect(try PeerFrame(wireBytes: bytes) == frame)
            if case .message(_, let message) = frame, message.snapshot != nil { continue }
            #expect(direct(bytes) == frame)
        }
    }

    @Test("What it takes of damaged bytes, the generated code reads alike")
    func mutations() throws {
        var (taken, declined) = (0, 0)
        for frame in Self.frames + Self.frames(with: 0) + Self.frames(with: WireLimits.largestCounter).dropFirst() {
            let bytes = try frame.wireBytes()
            for place in bytes.indices {
                let bits: [UInt8] = [1, 2, 4, 8, 16, 32, 64, 128]
                let start = Array(bytes[..<place])
                var inputs = [start, bytes + start]
                for value in bits.map({ $0 ^ bytes[place] }) + [0, 0xFF, 0x1A, 0x22] {
                    var changed = bytes
                    changed[place] = value
                    inputs.append(changed)
                }
                for input in inputs {
                    guard let read = direct(input) else {
                        declined += 1
                        continue
                    }
                    taken += 1
                    #expect((try? PeerEnvelope(wireBytes: input)) == .frame(read), "\(Hexadecimal.encode(input))")
                }
            }
        }
        #expect(taken > 1000 && declined > 1000)
    }

    @Test("It refuses to write what the generated code refuses")
    func sameRefusals() {
        var large = Samples.append
        large.entries[0].payload = Array(repeating: 0, count: WireLimits.entryPayloadBytes + 1)
        let context = [UInt8](repeating: 0, count: WireLimits.contextBytes + 1)
        let beat = Heartbeat(group: GroupID(1), term: .zero, commit: .zero, isResponse: false, context: context)
        let one = ReplicaID(node: 1)
        let frames: [PeerFrame] = [
            .message(group: GroupID(0), Samples.append), .message(group: GroupID(1), large),
            .message(group: GroupID(1), Samples.message(.hup)), .beats([], from: .none, to: one),
            .beats([beat], from: one, to: one),
        ]
        for frame in frames {
            let expected = #expect(throws: WireError.self) { try PeerEnvelope.frame(frame).wireBytes() }
            let found = #expect(throws: WireError.self) { try frame.wireBytes() }
            #expect(found == expected)
        }
    }

    @Test("The bytes of a node heartbeat are the ones of protocol 2")
    func goldenNodeHeartbeat() throws {
        let expected =
            "522b" + "0881800410818008" + "1a1209ffffffffffffffff110500000000000000" + "2200"
            + "2a0b080310041881800420ac02"
        #expect(Hexadecimal.encode(try PeerFrame.nodeHeartbeat(Samples.nodeHeartbeat).wireBytes()) == expected)
    }

    @Test("A node heartbeat has room for as many groups as the limit says, and no more")
    func maximumGroups() throws {
        var heartbeat = Samples.nodeHeartbeat
        let limit = WireLimits.quiescentGroups
        heartbeat.groups = Array(repeating: heartbeat.groups[0], count: limit)
        var bytes = try PeerFrame.nodeHeartbeat(heartbeat).wireBytes()
        #expect(direct(bytes) == .nodeHeartbeat(heartbeat))
        let refusal = WireError.tooLarge(field: "groups", size: limit + 1, limit: limit)
        heartbeat.groups.append(heartbeat.groups[0])
        #expect(throws: refusal) { try PeerFrame.nodeHeartbeat(heartbeat).wireBytes() }
        // One more group, and its four bytes in the lowest digit of the length.
        bytes += [0x2A, 2, 0x08, 1]
        bytes[1] += 4
        #expect(throws: refusal) { try PeerFrame(wireBytes: bytes) }
    }
}
