package import KeyModel

/// The keys of a report in their order. Each walk reads them anew, so a key takes four bytes here.
///
/// `map`, `filter` and `flatMap` would hold all keys at once. Use a loop, or `selecting`.
package struct ReportedKeys: Sequence, Sendable {
    /// Reads one key at a time.
    package struct Iterator: IteratorProtocol {
        fileprivate var rest: ReportedKeys

        package mutating func next() -> Key? {
            while let place = rest.places.popFirst() {
                if let key = rest.read(Int(place)) { return key }
            }
            return nil
        }
    }

    private var places: ArraySlice<UInt32>
    private let read: @Sendable (Int) -> Key?

    /// `read` gives the key at a place, the same one each time. A place without a key is passed over.
    package init(at places: [UInt32], read: @escaping @Sendable (Int) -> Key?) {
        self.places = places[...]
        self.read = read
    }

    /// For keys that are in memory anyway.
    package init(_ keys: [Key] = []) {
        self.init(at: keys.indices.map { UInt32($0) }, read: { keys[$0] })
    }

    package var count: Int { places.count }

    package func makeIterator() -> Iterator { Iterator(rest: self) }

    /// The keys for which `isSelected` holds. It is called once for each key, in their order.
    package func selecting(where isSelected: (Key) -> Bool) -> ReportedKeys {
        var selected: [UInt32] = []
        for place in places {
            if let key = read(Int(place)), isSelected(key) { selected.append(place) }
        }
        return ReportedKeys(at: selected, read: read)
    }

    /// The keys at these positions, counted from zero.
    func slice(_ positions: Range<Int>) -> ReportedKeys {
        var slice = self
        slice.places = places.dropFirst(positions.lowerBound).prefix(positions.count)
        return slice
    }
}
