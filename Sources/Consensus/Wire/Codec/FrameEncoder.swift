import Raft

/// Writes a consensus frame straight into a connection's buffer, in the bytes that the generated code gives for its
/// envelope.
package struct FrameEncoder {
    private let fields: EnvelopeFields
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
        fields = EnvelopeFields(frame: frame, snapshot: snapshot)
        size = fields.encodedSize
    }

    /// Stores the frame at the start of `buffer`, which must have `size` bytes or more, and returns `size`.
    package func write(to buffer: UnsafeMutableRawBufferPointer) -> Int {
        var writer = ProtobufWriter(buffer)
        fields.write(to: &writer)
        return writer.offset
    }
}

private struct EnvelopeFields: ProtobufFields {
    var frame: PeerFrame
    /// A message's snapshot, which is rare and left to the generated code.
    var snapshot: [UInt8]

    func write(to sink: inout some ProtobufSink) {
        switch frame {
        case .message(let group, let message):
            sink.message(
                6, GroupMessageFields(group: group, message: MessageFields(value: message, snapshot: snapshot)))
        case .beats(let beats, let from, let to): sink.message(7, BeatsFields(from: from, to: to, beats: beats))
        case .nodeHeartbeat(let heartbeat): sink.message(10, heartbeat)
        }
    }
}

private struct GroupMessageFields: ProtobufFields {
    var group: GroupID
    var message: MessageFields

    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, group.rawValue)
        sink.message(2, message)
    }
}

private struct MessageFields: ProtobufFields {
    var value: Message
    var snapshot: [UInt8]

    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, UInt64(value.kind.rawValue))
        sink.varint(2, value.to.rawValue)
        sink.varint(3, value.from.rawValue)
        sink.varint(4, value.term.rawValue)
        sink.varint(5, value.logTerm.rawValue)
        sink.varint(6, value.index.rawValue)
        for entry in value.entries { sink.message(7, entry) }
        sink.varint(8, value.commit.rawValue)
        sink.varint(9, value.vote.rawValue)
        sink.bytes(10, snapshot)
        sink.varint(11, value.reject ? 1 : 0)
        sink.varint(12, value.rejectHint.rawValue)
        sink.bytes(13, value.context)
    }
}

extension LogEntry: ProtobufFields {
    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, term.rawValue)
        sink.varint(2, index.rawValue)
        sink.varint(3, UInt64(kind.rawValue))
        sink.bytes(4, payload)
    }
}

private struct BeatsFields: ProtobufFields {
    var from: ReplicaID
    var to: ReplicaID
    var beats: [Heartbeat]

    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, from.rawValue)
        sink.varint(2, to.rawValue)
        for beat in beats { sink.message(3, beat) }
    }
}

extension Heartbeat: ProtobufFields {
    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, group.rawValue)
        sink.varint(2, term.rawValue)
        sink.varint(3, commit.rawValue)
        sink.varint(4, isResponse ? 1 : 0)
        sink.bytes(5, context)
    }
}

extension NodeHeartbeat: ProtobufFields {
    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, from.rawValue)
        sink.varint(2, to.rawValue)
        sink.message(3, stamp)
        if let echo { sink.message(4, echo) }
        for group in groups { sink.message(5, group) }
    }
}

extension NodeHeartbeat.Stamp: ProtobufFields {
    func write(to sink: inout some ProtobufSink) {
        sink.fixed(1, session)
        sink.fixed(2, time)
    }
}

extension NodeHeartbeat.Group: ProtobufFields {
    func write(to sink: inout some ProtobufSink) {
        sink.varint(1, group.rawValue)
        sink.varint(2, term.rawValue)
        sink.varint(3, leader.rawValue)
        sink.varint(4, index.rawValue)
    }
}
