import FoundationEssentials
package import KeyModel
import SwiftProtobuf

extension ResourceID: StoredRow {
    /// Accepts any kind number. The replica decides whether it knows the kind.
    package init(_ proto: ProtoResourceIDRow) throws(CodecError) {
        self.init(
            kind: ResourceKindNumber(proto.kind),
            tenant: proto.tenant.isEmpty ? nil : try legal(proto.tenant, TenantName.init(_:)),
            name: try required(String(validating: proto.name, as: UTF8.self), "a resource's name"))
    }

    package var proto: ProtoResourceIDRow {
        var row = ProtoResourceIDRow()
        row.kind = kind.rawValue
        row.tenant = tenant?.rawValue ?? ""
        row.name = Data(name.utf8)
        return row
    }
}

extension Resource: StoredRow {
    package init(_ proto: ProtoResourceRow) throws(CodecError) {
        self.init(try ResourceID(proto.id), body: [UInt8](proto.body))
        generation = proto.generation
        expiryElapsed = proto.expiryElapsed
        if proto.hasExpiresAt { expiresAt = proto.expiresAt }
        if proto.hasDataKey { dataKey = try WrappedKeyMaterial(proto.dataKey) }
        if proto.hasStoredBody { storedBody = StoredBody(proto.storedBody) }
    }

    package var proto: ProtoResourceRow {
        var row = ProtoResourceRow()
        row.id = id.proto
        row.generation = generation
        row.expiryElapsed = expiryElapsed
        row.body = Data(body)
        if let expiresAt { row.expiresAt = expiresAt }
        if let dataKey { row.dataKey = dataKey.proto }
        if let storedBody { row.storedBody = storedBody.proto }
        return row
    }
}

extension StoredBody: StoredRow {
    package init(_ proto: ProtoStoredBodyRow) { self.init(size: proto.size, digest: [UInt8](proto.digest)) }

    package var proto: ProtoStoredBodyRow {
        var row = ProtoStoredBodyRow()
        row.size = size
        row.digest = Data(digest)
        return row
    }
}

extension ResourcePart {
    init(_ proto: ProtoResourcePartRow) throws(CodecError) {
        self.init(
            of: try ResourceID(proto.id), body: StoredBody(proto.body), number: proto.number,
            bytes: [UInt8](proto.bytes))
    }

    var proto: ProtoResourcePartRow {
        var row = ProtoResourcePartRow()
        row.id = id.proto
        row.body = body.proto
        row.number = number
        row.bytes = Data(bytes)
        return row
    }
}

extension ResourceUpload: StoredRow {
    package init(_ proto: ProtoResourceUploadRow) throws(CodecError) {
        self.init(
            of: try ResourceID(proto.id), body: StoredBody(proto.body), partCount: proto.partCount,
            writtenAt: proto.writtenAt)
    }

    package var proto: ProtoResourceUploadRow {
        var row = ProtoResourceUploadRow()
        row.id = id.proto
        row.body = body.proto
        row.partCount = partCount
        row.writtenAt = writtenAt
        return row
    }
}

extension ResourceChange {
    init(_ proto: ProtoResourceChangeRow) throws(CodecError) {
        let expected = proto.expectedGeneration
        switch try required(proto.change, "the kind of a change to a resource") {
        case .put(let row): self = .put(try Resource(row), expectedGeneration: expected)
        case .delete(let row): self = .delete(try ResourceID(row), expectedGeneration: expected)
        case .require(let row): self = .require(try ResourceID(row), expectedGeneration: expected)
        case .putPart(let row): self = .putPart(try ResourcePart(row))
        }
    }

    var proto: ProtoResourceChangeRow {
        var row = ProtoResourceChangeRow()
        switch self {
        case .put(let resource, let expected):
            row.put = resource.proto
            row.expectedGeneration = expected
        case .delete(let id, let expected):
            row.delete = id.proto
            row.expectedGeneration = expected
        case .require(let id, let expected):
            row.require = id.proto
            row.expectedGeneration = expected
        case .putPart(let part): row.putPart = part.proto
        }
        return row
    }
}
