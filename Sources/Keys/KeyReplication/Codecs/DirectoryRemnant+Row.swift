package import KeyModel
import SwiftProtobuf

extension DirectoryRemnant: StoredRow {
    package init(_ proto: ProtoDirectoryRemnantRow) throws(CodecError) {
        guard proto.revocations.count <= Revocation.most, proto.writes.count <= Self.maximumWrites else {
            throw CodecError("a remnant of the directory has too many entries")
        }
        self.init(
            trail: try Trail(proto.trail), revocations: proto.revocations.map(Revocation.init),
            writes: try proto.writes.map(LostWrite.init))
    }

    package var proto: ProtoDirectoryRemnantRow {
        var row = ProtoDirectoryRemnantRow()
        row.trail = trail.proto
        row.revocations = revocations.map(\.proto)
        row.writes = writes.map(\.proto)
        return row
    }
}

extension Lift {
    init(_ row: ProtoLiftRow) throws(CodecError) { self.init(subject: row.subject, place: try TrailPlace(row.place)) }

    var proto: ProtoLiftRow {
        var row = ProtoLiftRow()
        row.subject = subject
        row.place = place.proto
        return row
    }
}
