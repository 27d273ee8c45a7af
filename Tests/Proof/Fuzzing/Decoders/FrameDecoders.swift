import Adversary
import NIOCore
import Raft
import UnaryGRPC
import Wire

/// The frames that are read without a library: those of consensus and those of HTTP/2.
enum FrameDecoders {
    static let all = [consensus, http2]

    private static let consensus = FuzzedDecoder(
        "consensus-frame", from: "another node", shape: .protobuf,
        seeds: {
            let (one, two) = (ReplicaID(node: 1), ReplicaID(node: 2))
            let (group, term, index) = (GroupID(3), Term(4), LogIndex(9))
            let heartbeat = NodeHeartbeat(
                from: one, to: two, stamp: .init(session: .max, time: 7), echo: .init(session: 1, time: 2),
                groups: [.init(group: group, term: term, leader: one, index: index)])
            let beat = Heartbeat(group: group, term: term, commit: index, isResponse: true, context: [1])
            let append = Message(
                kind: .append, to: two, from: one, term: term, logTerm: term, index: index,
                entries: [LogEntry(term: term, index: LogIndex(10), kind: .configurationChange, payload: [1, 2])],
                commit: index, vote: one, reject: true, rejectHint: index, context: [3])
            let frames: [PeerFrame] = [
                .nodeHeartbeat(heartbeat), .beats([beat], from: one, to: two), .message(group: group, append),
            ]
            return try frames.map { try $0.wireBytes() }
        },
        examine: { input in
            let generated = try? PeerEnvelope(wireBytes: input)
            guard let frame = input.withUnsafeBytes(FrameDecoder.frame(from:)) else { return .refused }
            guard generated == .frame(frame) else { throw FuzzFinding("the generated code reads something else") }
            guard try frame.wireBytes() == PeerEnvelope.frame(frame).wireBytes() else {
                throw FuzzFinding("the generated code writes other bytes")
            }
            return .accepted
        })

    private static let http2 = FuzzedDecoder(
        "http2-frames", from: "a caller", limit: 2048,
        seeds: {
            let call = HTTP2Bytes.request(1, block: HTTP2Bytes.block("/a/b"), body: HTTP2Bytes.message([1, 2]))
            let others: [[UInt8]] = [
                [0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 4, 0, 1, 0, 0],  // SETTINGS
                [0, 0, 8, 1, 0x28, 0, 0, 0, 3, 1, 0, 0, 0, 0, 16, 0x83, 0],  // HEADERS with padding and priority
                [0, 0, 1, 9, 4, 0, 0, 0, 3, 0x86],  // CONTINUATION
                [0, 0, 4, 8, 0, 0, 0, 0, 3, 0, 0, 0, 9],  // WINDOW_UPDATE
                [0, 0, 4, 3, 0, 0, 0, 0, 3, 0, 0, 0, 8],  // RST_STREAM
                [0, 0, 8, 6, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8],  // PING
            ]
            return [HTTP2Bytes.opening + call, HTTP2Bytes.opening + others.joined()]
        },
        examine: { input in
            let whole = frames(of: input, cutAt: max(1, input.count))
            for cut in [1, 10] where frames(of: input, cutAt: cut) != whole {
                throw FuzzFinding("other frames when the stream comes in pieces of \(cut)")
            }
            return whole.error == nil ? .accepted : .refused
        })

    private static func frames(of input: [UInt8], cutAt size: Int) -> (all: [HTTP2FrameReader.Frame], error: HTTP2Code?)
    {
        var reader = HTTP2FrameReader(maximumHeaderListBytes: 1024)
        var frames: [HTTP2FrameReader.Frame] = []
        do throws(HTTP2Code) {
            for start in stride(from: 0, to: input.count, by: size) {
                reader.append(ByteBuffer(bytes: input[start...].prefix(size)))
                while let frame = try reader.next() { frames.append(frame) }
            }
        } catch {
            return (frames, error)
        }
        return (frames, nil)
    }
}
