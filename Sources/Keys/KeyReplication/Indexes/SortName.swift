import KeyModel

/// A key's name, or its beginning, as bytes that sort as `KeyName` does: slashes come before all other bytes.
/// It is compared with the names in key rows, which were checked when they came, without decoding them.
struct SortName {
    private static let separator: UInt8 = 1

    private let bytes: [UInt8]

    init(_ name: KeyName) { self.init(prefix: name.description) }

    init(prefix: String) {
        // No name has 0xff, so a prefix that has the separator itself matches none.
        bytes = prefix.utf8.map { $0 == UInt8(ascii: "/") ? Self.separator : $0 == Self.separator ? 0xff : $0 }
    }

    /// How the name in a row stands to these bytes.
    enum Order { case before, same, continues, after }

    func order(of row: [UInt8]) -> Order {
        var place = 0
        var order = Order.same
        Self.walkName(in: row) { byte in
            if place == bytes.count {
                order = .continues
            } else if byte != bytes[place] {
                order = byte < bytes[place] ? .before : .after
            }
            place += 1
            return order == .same
        }
        return order == .same && place < bytes.count ? .before : order
    }

    /// Placement, tenant and key follow the id, each behind a tag and a length. A length from 128 on takes two bytes,
    /// and below 256 the first of them is the length itself.
    @inline(__always)
    private static func walkName(in row: [UInt8], while visit: (UInt8) -> Bool) {
        var place = 18
        for part in 0..<3 {
            let length = Int(row[place + 1])
            place += length < 0x80 ? 2 : 3
            guard part == 0 || visit(separator) else { return }
            for next in place..<place + length where !visit(row[next]) { return }
            place += length
        }
    }

    /// The slots of key rows in the order of their names. Sorts by eight bytes at a time, which stand beside the slot:
    /// comparing rows would miss the processor's cache twenty times for each.
    static func sortedSlots(of rows: PagedRows) -> [UInt32] {
        var names: [UInt8] = []
        var starts = [0]
        for row in rows {
            walkName(in: row) {
                names.append($0)
                return true
            }
            starts.append(names.count)
        }
        var items = rows.indices.map { (word: UInt64(0), slot: UInt32($0)) }
        items.withUnsafeMutableBufferPointer { items in
            var unsorted = [(range: 0..<items.count, depth: 0)]
            while let (range, depth) = unsorted.popLast() {
                var part = UnsafeMutableBufferPointer(rebasing: items[range])
                for place in part.indices {
                    let slot = Int(part[place].slot)
                    part[place].word = word(of: names, from: starts[slot] + depth, to: starts[slot + 1])
                }
                part.sort { $0.word < $1.word }
                var start = range.lowerBound
                for place in range where place + 1 == range.upperBound || items[place + 1].word != items[start].word {
                    if place > start, items[start].word != 0 { unsorted.append((start..<place + 1, depth + 8)) }
                    start = place + 1
                }
            }
        }
        return items.map(\.slot)
    }

    /// Big-endian, with zeros past the end.
    private static func word(of names: [UInt8], from start: Int, to end: Int) -> UInt64 {
        var word: UInt64 = 0
        for place in start..<start + 8 { word = word << 8 | (place < end ? UInt64(names[place]) : 0) }
        return word
    }
}
