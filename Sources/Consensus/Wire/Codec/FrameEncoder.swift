import ProtobufWriting
import Raft

/// Writes a consensus frame straight into a connection's buffer, in the bytes that the generated code gives for its
/// envelope.
package struct FrameEncoder {
    private let envelope: Envelope
    /// The bytes that `write` stores.
    package let size: Int

    /// Checks and measures the frame. Throws for what a receiver would refuse.
    package init(_ frame: PeerFrame) throws(WireError) {
        var snapshot: [UInt8] = []
        switch frame {
        case .message(let group, let message):
            _ = try Check.nonzero(group.rawValue, "group")
            try message.checkForSending()
            if let value = message.snapshot { snapshot = try value.wireBytes() }
        case .beats(let beats, let from, let to):
            try Check.size(beats.count, atMost: WireLimits.beats, "beats")
            _ = try Check.nonzero(from.rawValue, "from")
            _ = try Check.nonzero(to.rawValue, "to")
            for beat in beats { try Check.size(beat.context.count, atMost: WireLimits.contextBytes, "context") }
        case .nodeHeartbeat(let heartbeat):
            try heartbeat.checkShape()
        }
        let envelope = Envelope(frame: frame, snapshot: snapshot)
        self.envelope = envelope
        size = ProtobufWriter.size { envelope.write(to: &$0) }
    }

    /// Stores the frame at the start of `buffer`, which must have `size` bytes or more, and returns `size`.
    package func write(to buffer: UnsafeMutableRawBufferPointer) -> Int {
        precondition(size <= buffer.count)
        return ProtobufWriter.write(to: buffer) { envelope.write(to: &$0) }
    }
}

private struct Envelope {
    var frame: PeerFrame
    /// A message's snapshot, which is rare and left to the generated code.
    var snapshot: [UInt8]

    func write(to writer: inout ProtobufWriter) {
        switch frame {
        case .message(let group, let message):
            writer.largeMessage(6) { writer in
                writer.put(1, group.rawValue)
                writer.largeMessage(2) { message.write(to: &$0, snapshot: snapshot) }
            }
        case .beats(let beats, let from, let to):
            writer.message(7) { writer in
                writer.put(1, from.rawValue)
                writer.put(2, to.rawValue)
                for beat in beats { writer.message(3) { beat.write(to: &$0) } }
            }
        case .nodeHeartbeat(let heartbeat):
            writer.message(10) { heartbeat.write(to: &$0) }
        }
    }
}

extension Message {
    fileprivate func write(to writer: inout ProtobufWriter, snapshot: [UInt8]) {
        writer.put(1, UInt64(kind.rawValue))
        writer.put(2, to.rawValue)
        writer.put(3, from.rawValue)
        writer.put(4, term.rawValue)
        writer.put(5, logTerm.rawValue)
        writer.put(6, index.rawValue)
        for entry in entries { writer.largeMessage(7) { entry.write(to: &$0) } }
        writer.put(8, commit.rawValue)
        writer.put(9, vote.rawValue)
        writer.put(10, snapshot)
        writer.put(11, reject)
        writer.put(12, rejectHint.rawValue)
        writer.put(13, context)
    }
}

extension LogEntry {
    fileprivate func write(to writer: inout ProtobufWriter) {
        writer.put(1, term.rawValue)
        writer.put(2, index.rawValue)
        writer.put(3, UInt64(kind.rawValue))
        writer.put(4, payload)
    }
}

extension Heartbeat {
    fileprivate func write(to writer: inout ProtobufWriter) {
        writer.put(1, group.rawValue)
        writer.put(2, term.rawValue)
        writer.put(3, commit.rawValue)
        writer.put(4, isResponse)
        writer.put(5, context)
    }
}

extension NodeHeartbeat {
    fileprivate func write(to writer: inout ProtobufWriter) {
        writer.put(1, from.rawValue)
        writer.put(2, to.rawValue)
        writer.message(3) { stamp.write(to: &$0) }
        if let echo { writer.message(4) { echo.write(to: &$0) } }
        for group in groups { writer.message(5) { group.write(to: &$0) } }
    }
}

extension NodeHeartbeat.Stamp {
    fileprivate func write(to writer: inout ProtobufWriter) {
        writer.put(1, fixed: session)
        writer.put(2, fixed: time)
    }
}

extension NodeHeartbeat.Group {
    fileprivate func write(to writer: inout ProtobufWriter) {
        writer.put(1, group.rawValue)
        writer.put(2, term.rawValue)
        writer.put(3, leader.rawValue)
        writer.put(4, index.rawValue)
    }
}
