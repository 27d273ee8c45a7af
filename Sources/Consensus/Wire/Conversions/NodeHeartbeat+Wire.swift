import Raft
import SwiftProtobuf

extension NodeHeartbeat {
    func proto() throws(WireError) -> ProtoNodeHeartbeat {
        try checkShape()
        var proto = ProtoNodeHeartbeat()
        proto.from = from.rawValue
        proto.to = to.rawValue
        proto.stamp = stamp.proto
        if let echo { proto.echo = echo.proto }
        proto.groups = groups.map { group in
            var proto = ProtoQuiescentGroup()
            proto.group = group.group.rawValue
            proto.term = group.term.rawValue
            proto.leader = group.leader.rawValue
            proto.index = group.index.rawValue
            return proto
        }
        return proto
    }

    init(_ proto: ProtoNodeHeartbeat) throws(WireError) {
        guard proto.hasStamp else { throw .missingField("stamp") }
        self.init(
            from: ReplicaID(proto.from), to: ReplicaID(proto.to), stamp: Stamp(proto.stamp),
            echo: proto.hasEcho ? Stamp(proto.echo) : nil,
            groups: proto.groups.map {
                Group(
                    group: GroupID($0.group), term: Term($0.term), leader: ReplicaID($0.leader),
                    index: LogIndex($0.index))
            })
        try checkShape()
    }

    /// What holds for every node heartbeat, whoever made it.
    func checkShape() throws(WireError) {
        _ = try Check.nonzero(from.rawValue, "from")
        _ = try Check.nonzero(to.rawValue, "to")
        try Check.size(groups.count, atMost: WireLimits.quiescentGroups, "groups")
        for group in groups {
            _ = try Check.nonzero(group.group.rawValue, "group")
            _ = try Check.counter(group.term.rawValue, "term")
            _ = try Check.counter(group.leader.rawValue, "leader")
            _ = try Check.counter(group.index.rawValue, "index")
        }
    }
}

extension NodeHeartbeat.Stamp {
    fileprivate init(_ proto: ProtoStamp) { self.init(session: proto.session, time: proto.time) }

    fileprivate var proto: ProtoStamp {
        var proto = ProtoStamp()
        proto.session = session
        proto.time = time
        return proto
    }
}
