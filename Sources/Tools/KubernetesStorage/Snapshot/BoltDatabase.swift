package import FoundationEssentials

/// Bytes that can be read at any offset.
package protocol RandomAccessBytes {
    var size: Int { get }
    /// Returns exactly `count` bytes. The caller has checked that they lie within `size`.
    func read(at offset: Int, count: Int) throws(InspectionFailure) -> Data
}

/// Reads the B+ trees of a bbolt file, which is what etcd stores and what a snapshot contains.
///
/// It trusts no number in the file, and a walk reads at most as many pages as the file has.
struct BoltDatabase {
    /// One of the two pages that say where the present tree begins.
    struct Meta: Equatable {
        static let size = 80
        private static let magic: UInt64 = 0xED0C_DAED

        let pageSize: Int
        let root: UInt64
        let pageCount: UInt64
        let transaction: UInt64

        /// Nil unless the bytes are an intact meta page of format 2.
        init?(_ bytes: Data) {
            // The checksum is FNV-1a.
            let checksum = bytes.dropFirst(16).prefix(56).reduce(0xCBF2_9CE4_8422_2325 as UInt64) {
                ($0 ^ UInt64($1)) &* 0x100_0000_01B3
            }
            guard bytes.number(at: 16, size: 4) == Self.magic, bytes.number(at: 20, size: 4) == 2,
                bytes.number(at: 72, size: 8) == checksum
            else { return nil }
            pageSize = Int(bytes.number(at: 24, size: 4))
            root = bytes.number(at: 32, size: 8)
            pageCount = bytes.number(at: 56, size: 8)
            transaction = bytes.number(at: 64, size: 8)
            guard BoltDatabase.pageSizes.contains(pageSize) else { return nil }
        }
    }

    /// A key and its value.
    struct Entry {
        let key: Data
        let value: Data
        let isBucket: Bool
    }

    private static let pageSizes = (9...16).map { 1 << $0 }
    /// The size of a page's header, of each of its elements, and of a bucket's header.
    private static let headerSize = 16
    private static let branchFlag: UInt64 = 1
    private static let leafFlag: UInt64 = 2
    private static let maximumDepth = 32
    private static let maximumNodeBytes = 256 << 20

    let meta: Meta
    private let bytes: any RandomAccessBytes

    /// Nil if the bytes are no bbolt file. Like etcd, it uses the newer of the intact meta pages.
    init?(_ bytes: any RandomAccessBytes) throws(InspectionFailure) {
        var metas: [Meta] = []
        for offset in [0] + Self.pageSizes where offset + Meta.size <= bytes.size {
            guard let meta = Meta(try bytes.read(at: offset, count: Meta.size)) else { continue }
            if offset == 0 || offset == meta.pageSize { metas.append(meta) }
        }
        guard let newest = metas.max(by: { $0.transaction < $1.transaction }) else { return nil }
        guard newest.pageCount <= bytes.size / newest.pageSize else {
            throw InspectionFailure(
                "it is truncated: it has \(bytes.size / newest.pageSize) of \(newest.pageCount) pages; copy it again")
        }
        self.bytes = bytes
        meta = newest
    }

    /// Visits the entries of a top-level bucket from the last key to the first. Returns whether the bucket exists.
    func walkBackwards(
        bucket name: String, _ visit: (Entry) throws(InspectionFailure) -> Void
    ) throws(InspectionFailure) -> Bool {
        var pagesLeft = meta.pageCount
        var bucket: Data?
        let top = try node(meta.root, pagesLeft: &pagesLeft)
        try walk(top, depth: 0, pagesLeft: &pagesLeft) { entry in
            if entry.isBucket, entry.key.elementsEqual(name.utf8) { bucket = entry.value }
        }
        guard let bucket else { return false }
        guard bucket.count >= Self.headerSize else { throw Self.damaged("a bucket has no header") }
        let root = bucket.number(at: 0, size: 8)
        // The only page of a small bucket follows its header.
        let first = root == 0 ? bucket.dropFirst(Self.headerSize) : try node(root, pagesLeft: &pagesLeft)
        var previous: Data?
        try walk(first, depth: 0, pagesLeft: &pagesLeft) { entry throws(InspectionFailure) in
            guard previous.map(entry.key.lexicographicallyPrecedes) ?? true else {
                throw Self.damaged("its keys are out of order")
            }
            previous = entry.key
            try visit(entry)
        }
        return true
    }

    static func damaged(_ problem: String) -> InspectionFailure {
        InspectionFailure("it is damaged: \(problem); copy it again, or take a new snapshot")
    }

    /// A page with the pages into which it overflows.
    private func node(_ id: UInt64, pagesLeft: inout UInt64) throws(InspectionFailure) -> Data {
        guard id >= 2, id < meta.pageCount else { throw Self.damaged("it refers to the missing page \(id)") }
        let offset = Int(id) * meta.pageSize
        let page = try bytes.read(at: offset, count: meta.pageSize)
        let length = page.number(at: 12, size: 4) + 1
        let fits = length <= meta.pageCount - id && length <= Self.maximumNodeBytes / meta.pageSize
        guard page.number(at: 0, size: 8) == id, fits else { throw Self.damaged("page \(id) has a wrong header") }
        guard length <= pagesLeft else { throw Self.damaged("its pages refer to each other in a circle") }
        pagesLeft -= length
        return length == 1 ? page : try bytes.read(at: offset, count: Int(length) * meta.pageSize)
    }

    private func walk(
        _ node: Data, depth: Int, pagesLeft: inout UInt64, _ visit: (Entry) throws(InspectionFailure) -> Void
    ) throws(InspectionFailure) {
        guard node.count >= Self.headerSize, depth < Self.maximumDepth else {
            throw Self.damaged("its tree is malformed")
        }
        let kind = node.number(at: 8, size: 2)
        let count = Int(node.number(at: 10, size: 2))
        let elementsEnd = Self.headerSize * (count + 1)
        guard kind == Self.leafFlag || kind == Self.branchFlag && count > 0, elementsEnd <= node.count else {
            throw Self.damaged("a page of its tree is neither a branch nor a leaf")
        }
        var end = node.count
        for element in stride(from: Self.headerSize * count, through: Self.headerSize, by: -Self.headerSize) {
            if kind == Self.branchFlag {
                let child = try self.node(node.number(at: element + 8, size: 8), pagesLeft: &pagesLeft)
                try walk(child, depth: depth + 1, pagesLeft: &pagesLeft, visit)
                continue
            }
            let keyStart = element + Int(node.number(at: element + 4, size: 4))
            let valueStart = keyStart + Int(node.number(at: element + 8, size: 4))
            let valueEnd = valueStart + Int(node.number(at: element + 12, size: 4))
            guard keyStart >= elementsEnd, valueEnd <= end else { throw Self.damaged("entries of a page overlap") }
            end = keyStart
            try visit(
                Entry(
                    key: node.prefix(valueStart).dropFirst(keyStart),
                    value: node.prefix(valueEnd).dropFirst(valueStart),
                    isBucket: node.number(at: element, size: 4) & 1 == 1))
        }
    }
}

extension Data {
    /// A little-endian number of at most 8 bytes. The caller has checked that it is there.
    fileprivate func number(at offset: Int, size: Int) -> UInt64 {
        withUnsafeBytes { bytes in
            var number: UInt64 = 0
            Swift.withUnsafeMutableBytes(of: &number) {
                $0.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + size]))
            }
            return UInt64(littleEndian: number)
        }
    }
}
