/// A hash table of slots, with linear probing. What a slot is found by stays in its row, so a cell has 8 bytes.
struct SlotIndex: Sendable {
    /// 32 bits of the hash above the slot plus one; zero is free. A power of two, at most three quarters full.
    private var cells: [UInt64] = [0, 0, 0, 0]
    private var count = 0

    /// The first slot under this hash that `matches`.
    @inline(__always)
    func first(hash: Int, where matches: (Int) -> Bool) -> Int? {
        let bits = UInt64(UInt32(truncatingIfNeeded: hash))
        var place = Int(bits) & (cells.count - 1)
        while cells[place] != 0 {
            let slot = Int(cells[place] & 0xffff_ffff) - 1
            if cells[place] >> 32 == bits, matches(slot) { return slot }
            place = (place + 1) & (cells.count - 1)
        }
        return nil
    }

    mutating func insert(_ slot: Int, hash: Int) {
        count += 1
        if count * 4 > cells.count * 3 {
            let old = exchange(&cells, with: [UInt64](repeating: 0, count: cells.count * 2))
            for cell in old where cell != 0 { insert(cell) }
        }
        insert(UInt64(UInt32(truncatingIfNeeded: hash)) << 32 | UInt64(UInt32(slot + 1)))
    }

    private mutating func insert(_ cell: UInt64) {
        var place = Int(cell >> 32) & (cells.count - 1)
        while cells[place] != 0 { place = (place + 1) & (cells.count - 1) }
        cells[place] = cell
    }
}
