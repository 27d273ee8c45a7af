import FoundationEssentials
package import Raft
import SwiftProtobuf

extension LogEntry: WireValue {
    package func proto() throws(WireError) -> ProtoEntry {
        try Check.size(payload.count, atMost: WireLimits.entryPayloadBytes, "entry payload")
        var proto = ProtoEntry()
        proto.term = term.rawValue
        proto.index = index.rawValue
        proto.kind = UInt32(kind.rawValue)
        proto.payload = Data(payload)
        return proto
    }

    package init(_ proto: ProtoEntry) throws(WireError) {
        guard let raw = UInt8(exactly: proto.kind), let kind = EntryKind(rawValue: raw) else {
            throw .unknownKind(proto.kind)
        }
        try Check.size(proto.payload.count, atMost: WireLimits.entryPayloadBytes, "entry payload")
        self.init(
            term: Term(try Check.counter(proto.term, "entry term")),
            index: LogIndex(try Check.counter(proto.index, "entry index")), kind: kind, payload: [UInt8](proto.payload))
    }
}

extension HardState: WireValue {
    package func proto() -> ProtoHardState {
        var proto = ProtoHardState()
        proto.term = term.rawValue
        proto.vote = vote.rawValue
        proto.commit = commit.rawValue
        return proto
    }

    package init(_ proto: ProtoHardState) throws(WireError) {
        self.init(
            term: Term(try Check.counter(proto.term, "term")), vote: ReplicaID(try Check.counter(proto.vote, "vote")),
            commit: LogIndex(try Check.counter(proto.commit, "commit")))
    }
}

extension Membership: WireValue {
    package func proto() throws(WireError) -> ProtoMembership {
        var proto = ProtoMembership()
        proto.voters = voters.map(\.rawValue)
        proto.learners = learners.map(\.rawValue)
        proto.votersOutgoing = votersOutgoing.map(\.rawValue)
        proto.learnersNext = learnersNext.map(\.rawValue)
        proto.autoLeave = autoLeave
        proto.regions = regions.map { $0.proto() }
        proto.regionsOutgoing = regionsOutgoing.map { $0.proto() }
        _ = try Membership(proto)
        return proto
    }

    package init(_ proto: ProtoMembership) throws(WireError) {
        self.init(
            voters: try Check.replicas(proto.voters, "voters"),
            learners: try Check.replicas(proto.learners, "learners"),
            votersOutgoing: try Check.replicas(proto.votersOutgoing, "outgoing voters"),
            learnersNext: try Check.replicas(proto.learnersNext, "next learners"), autoLeave: proto.autoLeave)
        regions = proto.regions.map(RegionVoters.init)
        regionsOutgoing = proto.regionsOutgoing.map(RegionVoters.init)
        guard areRegionsValid else { throw .inconsistent("the regions do not fit the voters") }
    }
}

extension RegionVoters {
    fileprivate init(_ proto: ProtoRegionVoters) { self.init(proto.name, voters: proto.voters.map { ReplicaID($0) }) }

    fileprivate func proto() -> ProtoRegionVoters {
        .with {
            $0.name = name
            $0.voters = voters.map(\.rawValue)
        }
    }
}

extension SnapshotMetadata: WireValue {
    package func proto() throws(WireError) -> ProtoSnapshotMetadata {
        var proto = ProtoSnapshotMetadata()
        proto.term = position.term.rawValue
        proto.index = position.index.rawValue
        proto.membership = try membership.proto()
        return proto
    }

    package init(_ proto: ProtoSnapshotMetadata) throws(WireError) {
        guard proto.hasMembership else { throw .missingField("snapshot membership") }
        self.init(
            position: LogPosition(
                term: Term(try Check.counter(proto.term, "snapshot term")),
                index: LogIndex(try Check.counter(proto.index, "snapshot index"))),
            membership: try Membership(proto.membership))
    }
}

extension Snapshot: WireValue {
    package func proto() throws(WireError) -> ProtoSnapshot {
        try Check.size(data.count, atMost: WireLimits.snapshotBytes, "snapshot data")
        var proto = ProtoSnapshot()
        proto.metadata = try metadata.proto()
        proto.data = Data(data)
        return proto
    }

    package init(_ proto: ProtoSnapshot) throws(WireError) {
        guard proto.hasMetadata else { throw .missingField("snapshot metadata") }
        try Check.size(proto.data.count, atMost: WireLimits.snapshotBytes, "snapshot data")
        self.init(metadata: try SnapshotMetadata(proto.metadata), data: [UInt8](proto.data))
    }
}
