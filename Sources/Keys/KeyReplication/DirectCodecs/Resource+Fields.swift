package import KeyModel
import ProtobufWriting

// The numbers are those of `ResourceRow` in key_model.proto, and of its parts in resource.proto.

extension Resource {
    /// Reads any row whose name is ASCII.
    package static func direct(from bytes: [UInt8]) -> Resource? {
        FieldReader.read(bytes) { row in
            guard let id = row.resourceID(1) else { return nil }
            var resource = Resource(id)
            resource.generation = row.uint64(2)
            resource.expiresAt = row.optionalInt64(3)
            resource.expiryElapsed = row.int64(4)
            resource.dataKey = row.wrapped(5)
            resource.body = row.bytes(6)
            resource.storedBody = row.storedBody(7)
            return resource
        }
    }

    package var directBytes: [UInt8]? {
        ProtobufWriter.bytes { row in
            row.put(1, id)
            row.put(2, generation)
            row.put(3, optional: expiresAt)
            row.put(4, expiryElapsed)
            if let dataKey { row.put(5, dataKey) }
            row.put(6, body)
            if let storedBody { row.put(7, storedBody) }
        }
    }
}

// The keys of rows are digests of these two.

extension ResourceID {
    package var directBytes: [UInt8]? { ProtobufWriter.bytes { $0.write(self) } }
}

extension StoredBody {
    package var directBytes: [UInt8]? { ProtobufWriter.bytes { $0.write(self) } }
}

extension FieldReader {
    mutating func resourceID(_ field: UInt64) -> ResourceID? {
        message(field) { row in
            let kind = ResourceKindNumber(row.uint32(1))
            let text = row.string(2)
            let tenant = text.isEmpty ? nil : try? TenantName(text)
            row.require(text.isEmpty || tenant != nil)
            return ResourceID(kind: kind, tenant: tenant, name: row.string(3))
        }
    }

    mutating func storedBody(_ field: UInt64) -> StoredBody? {
        message(field) { StoredBody(size: $0.uint32(1), digest: $0.bytes(2)) }
    }
}

extension ProtobufWriter {
    mutating func put(_ field: UInt64, _ id: ResourceID) { message(field) { $0.write(id) } }
    mutating func put(_ field: UInt64, _ body: StoredBody) { message(field) { $0.write(body) } }

    fileprivate mutating func write(_ id: ResourceID) {
        put(1, id.kind.rawValue)
        put(2, id.tenant?.rawValue ?? "")
        put(3, id.name)
    }

    fileprivate mutating func write(_ body: StoredBody) {
        put(1, body.size)
        put(2, body.digest)
    }
}
