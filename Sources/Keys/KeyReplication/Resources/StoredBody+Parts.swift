import Crypto
package import KeyModel
package import Storage

/// Cuts stored bodies into parts, and reads them back from rows.
extension StoredBody {
    /// Describes these bytes.
    package init(describing bytes: [UInt8]) {
        self.init(size: UInt32(clamping: bytes.count), digest: Array(SHA256.hash(data: bytes)))
    }

    /// The parts of the bytes that this describes.
    package func parts(of bytes: [UInt8], for id: ResourceID) -> [ResourcePart] {
        (0..<partCount).map { ResourcePart(of: id, body: self, number: $0, bytes: Array(bytes[range(ofPart: $0)])) }
    }

    /// Reads the body of a resource. Throws unless all parts are there and have its digest.
    package func read(for id: ResourceID, from rows: any StoredBodySource) throws(CodecError) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(min(Int(size), ResourceLimits.storedBodyBytes))
        for key in RowKey.parts(of: id, body: self, count: partCount) {
            bytes += try required(try rows.part(at: key), "a part of a resource")
        }
        guard StoredBody(describing: bytes) == self else { throw CodecError("a resource's body has another digest") }
        return bytes
    }
}

/// Where the parts of stored bodies are read from.
package protocol StoredBodySource {
    /// The value of a part's row, or nil if there is no such row.
    func part(at rowKey: [UInt8]) throws(CodecError) -> [UInt8]?
}

/// Reads parts on any thread. It may miss those that came with a snapshot.
package struct ConcurrentBodySource: StoredBodySource, Sendable {
    private let rows: any ConcurrentRowReader
    private let fillsCache: Bool

    /// Only a body of one part stays in the store's cache, so that large ones take no memory.
    package init(_ rows: any ConcurrentRowReader, for body: StoredBody) {
        self.rows = rows
        fillsCache = body.partCount == 1
    }

    package func part(at rowKey: [UInt8]) throws(CodecError) -> [UInt8]? {
        do {
            return try rows.value(for: rowKey, fillsCache: fillsCache)
        } catch {
            throw CodecError("the table cannot be read")
        }
    }
}

/// Reads parts from a group's table as it is now, on the thread that owns the table.
package struct TableBodySource: StoredBodySource {
    private let table: any TableReader

    package init(_ table: any TableReader) { self.table = table }

    package func part(at rowKey: [UInt8]) throws(CodecError) -> [UInt8]? {
        do {
            return try table.value(for: rowKey)
        } catch {
            throw CodecError("the table cannot be read")
        }
    }
}
