package import KeyModel
import ProtobufWriting

/// Every write of a placement stores this row.
extension TrailHead {
    package static func direct(from bytes: [UInt8]) -> TrailHead? {
        FieldReader.read(bytes) { reader in
            guard let mark = reader.id(1) else { return nil }
            return TrailHead(term: reader.uint64(2), mark: mark, first: reader.uint64(3), last: reader.uint64(4))
        }
    }

    package var directBytes: [UInt8]? {
        ProtobufWriter.bytes { writer in
            writer.put(1, mark)
            writer.put(2, term)
            writer.put(3, first)
            writer.put(4, last)
        }
    }
}
