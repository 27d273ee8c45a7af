import KeyModel

/// Rows that begin with a key's id, as their bytes, numbered in the order of their coming. A row's number is its slot.
///
/// They stand in pages, so a write after a copy was taken copies one page and not all rows.
struct PagedRows: Sendable, RandomAccessCollection {
    private static let pageSize = 1024

    private var pages: [[[UInt8]]] = []
    private(set) var endIndex = 0
    var startIndex: Int { 0 }

    subscript(slot: Int) -> [UInt8] {
        get { pages[slot / Self.pageSize][slot % Self.pageSize] }
        set { pages[slot / Self.pageSize][slot % Self.pageSize] = newValue }
    }

    /// The id is the first field, behind its tag and length.
    func id(at slot: Int) -> KeyID { self[slot].withUnsafeBytes { KeyID(in: $0, at: 2) } }

    mutating func append(_ row: [UInt8]) {
        if endIndex % Self.pageSize == 0 { pages.append([]) }
        pages[pages.count - 1].append(row)
        endIndex += 1
    }
}

/// Such rows, found by id. None is ever removed.
struct RowsByID: Sendable {
    private(set) var rows = PagedRows()
    private var index = SlotIndex()

    func slot(of id: KeyID) -> Int? { index.first(hash: id.hashValue) { rows.id(at: $0) == id } }
    func row(of id: KeyID) -> [UInt8]? { slot(of: id).map { rows[$0] } }

    mutating func replace(at slot: Int, with row: [UInt8]) { rows[slot] = row }

    /// For an id that has no row yet.
    mutating func append(_ row: [UInt8], of id: KeyID) {
        index.insert(rows.count, hash: id.hashValue)
        rows.append(row)
    }

    mutating func put(_ row: [UInt8], of id: KeyID) {
        if let slot = slot(of: id) { replace(at: slot, with: row) } else { append(row, of: id) }
    }
}
