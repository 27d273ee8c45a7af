import Raft

/// Reads a consensus frame straight from a connection's buffer.
///
/// It takes valid frames in the form that nodes write. All else (other envelopes, snapshots, unknown fields, messages
/// in several parts, whatever fails a check) is declined and goes to the generated code, which alone words refusals.
package enum FrameDecoder {
    private typealias Declined = ProtobufReader.Declined

    /// The frame that the generated code would read from `bytes`, or nil when they are declined.
    package static func frame(from bytes: UnsafeRawBufferPointer) -> PeerFrame? {
        var reader = ProtobufReader(bytes)
        guard let key = reader.byte(), let content = try? reader.nested(), reader.isAtEnd else { return nil }
        switch key {
        case 6 << 3 | 2: return try? groupMessage(content)
        case 7 << 3 | 2: return try? beats(content)
        case 10 << 3 | 2: return try? .nodeHeartbeat(nodeHeartbeat(content))
        default: return nil
        }
    }

    private static func groupMessage(_ fields: ProtobufReader) throws(Declined) -> PeerFrame {
        var reader = fields
        guard reader.byte() == 1 << 3 else { throw Declined() }
        let group = try reader.counter()
        guard group != 0, reader.byte() == 2 << 3 | 2 else { throw Declined() }
        let content = try reader.nested()
        guard reader.isAtEnd else { throw Declined() }
        return .message(group: GroupID(group), try message(content))
    }

    private static func message(_ fields: ProtobufReader) throws(Declined) -> Message {
        var reader = fields
        // A message without a kind keeps this one, which does not cross the network.
        var message = Message(kind: .hup)
        let count = try reader.count(of: 7 << 3 | 2, atMost: WireLimits.entries)
        if count > 0 { message.entries.reserveCapacity(count) }
        while let key = reader.byte() {
            switch key {
            case 1 << 3:
                guard let raw = UInt8(exactly: try reader.varint()), let kind = MessageKind(rawValue: raw) else {
                    throw Declined()
                }
                message.kind = kind
            case 2 << 3: message.to = ReplicaID(try reader.counter())
            case 3 << 3: message.from = ReplicaID(try reader.counter())
            case 4 << 3: message.term = Term(try reader.counter())
            case 5 << 3: message.logTerm = Term(try reader.counter())
            case 6 << 3: message.index = LogIndex(try reader.counter())
            case 7 << 3 | 2: message.entries.append(try entry(reader.nested()))
            case 8 << 3: message.commit = LogIndex(try reader.counter())
            case 9 << 3: message.vote = ReplicaID(try reader.counter())
            case 11 << 3: message.reject = try reader.varint() != 0
            case 12 << 3: message.rejectHint = LogIndex(try reader.counter())
            case 13 << 3 | 2: message.context = try reader.bytes(atMost: WireLimits.contextBytes)
            default: throw Declined()
            }
        }
        guard (try? message.checkShape()) != nil else { throw Declined() }
        return message
    }

    private static func entry(_ fields: ProtobufReader) throws(Declined) -> LogEntry {
        var reader = fields
        var entry = LogEntry()
        while let key = reader.byte() {
            switch key {
            case 1 << 3: entry.term = Term(try reader.counter())
            case 2 << 3: entry.index = LogIndex(try reader.counter())
            case 3 << 3:
                guard let raw = UInt8(exactly: try reader.varint()), let kind = EntryKind(rawValue: raw) else {
                    throw Declined()
                }
                entry.kind = kind
            case 4 << 3 | 2: entry.payload = try reader.bytes(atMost: WireLimits.entryPayloadBytes)
            default: throw Declined()
            }
        }
        return entry
    }

    private static func beats(_ fields: ProtobufReader) throws(Declined) -> PeerFrame {
        var reader = fields
        var from = ReplicaID.none
        var to = ReplicaID.none
        var beats: [Heartbeat] = []
        beats.reserveCapacity(try reader.count(of: 3 << 3 | 2, atMost: WireLimits.beats))
        while let key = reader.byte() {
            switch key {
            case 1 << 3: from = ReplicaID(try reader.counter())
            case 2 << 3: to = ReplicaID(try reader.counter())
            case 3 << 3 | 2: beats.append(try beat(reader.nested()))
            default: throw Declined()
            }
        }
        guard from != .none, to != .none else { throw Declined() }
        return .beats(beats, from: from, to: to)
    }

    private static func beat(_ fields: ProtobufReader) throws(Declined) -> Heartbeat {
        var reader = fields
        var beat = Heartbeat(group: GroupID(0), term: .zero, commit: .zero, isResponse: false)
        while let key = reader.byte() {
            switch key {
            case 1 << 3: beat.group = GroupID(try reader.counter())
            case 2 << 3: beat.term = Term(try reader.counter())
            case 3 << 3: beat.commit = LogIndex(try reader.counter())
            case 4 << 3: beat.isResponse = try reader.varint() != 0
            case 5 << 3 | 2: beat.context = try reader.bytes(atMost: WireLimits.contextBytes)
            default: throw Declined()
            }
        }
        guard beat.group.rawValue != 0 else { throw Declined() }
        return beat
    }

    private static func nodeHeartbeat(_ fields: ProtobufReader) throws(Declined) -> NodeHeartbeat {
        var reader = fields
        var from = ReplicaID.none
        var to = ReplicaID.none
        var own: NodeHeartbeat.Stamp?
        var echo: NodeHeartbeat.Stamp?
        var groups: [NodeHeartbeat.Group] = []
        groups.reserveCapacity(try reader.count(of: 5 << 3 | 2, atMost: WireLimits.quiescentGroups))
        while let key = reader.byte() {
            switch key {
            case 1 << 3: from = ReplicaID(try reader.varint())
            case 2 << 3: to = ReplicaID(try reader.varint())
            case 3 << 3 | 2 where own == nil: own = try stamp(reader.nested())
            case 4 << 3 | 2 where echo == nil: echo = try stamp(reader.nested())
            case 5 << 3 | 2: groups.append(try quiescentGroup(reader.nested()))
            default: throw Declined()
            }
        }
        guard let own else { throw Declined() }
        let heartbeat = NodeHeartbeat(from: from, to: to, stamp: own, echo: echo, groups: groups)
        guard (try? heartbeat.checkShape()) != nil else { throw Declined() }
        return heartbeat
    }

    private static func stamp(_ fields: ProtobufReader) throws(Declined) -> NodeHeartbeat.Stamp {
        var reader = fields
        var stamp = NodeHeartbeat.Stamp(session: 0, time: 0)
        while let key = reader.byte() {
            switch key {
            case 1 << 3 | 1: stamp.session = try reader.fixed()
            case 2 << 3 | 1: stamp.time = try reader.fixed()
            default: throw Declined()
            }
        }
        return stamp
    }

    private static func quiescentGroup(_ fields: ProtobufReader) throws(Declined) -> NodeHeartbeat.Group {
        var reader = fields
        var group = NodeHeartbeat.Group(group: GroupID(0), term: .zero, leader: .none, index: .zero)
        while let key = reader.byte() {
            switch key {
            case 1 << 3: group.group = GroupID(try reader.varint())
            case 2 << 3: group.term = Term(try reader.varint())
            case 3 << 3: group.leader = ReplicaID(try reader.varint())
            case 4 << 3: group.index = LogIndex(try reader.varint())
            default: throw Declined()
            }
        }
        return group
    }
}
