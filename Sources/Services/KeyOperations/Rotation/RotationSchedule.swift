package import KeyModel

/// When keys have to be looked at again, as a hierarchical timing wheel: the further away a time is, the coarser its
/// slot. So there are some hundred slots for any number of keys, and a key comes up a few times before it is due.
package struct RotationSchedule: Sendable {
    /// The width of the finest slot, in milliseconds as all times here.
    package static let precision: Int64 = 512

    private var slots: [Int64: [KeyID]] = [:]
    /// The time of the first slot.
    package private(set) var earliest: Int64?
    /// A key counts as often as it was added.
    package private(set) var count = 0

    package init() {}

    /// The key comes up before `due`, or less than `precision` after it.
    package mutating func add(_ key: KeyID, due: Int64, now: Int64) {
        let reach = max(due - now, 1) / 32
        let slot: Int64
        if reach < Self.precision {
            slot = (due + Self.precision - 1) & ~(Self.precision - 1)
        } else {
            slot = due & ~(1 << (Int64.bitWidth - 1 - reach.leadingZeroBitCount) - 1)
        }
        slots[slot, default: []].append(key)
        earliest = min(earliest ?? slot, slot)
        count += 1
    }

    /// Removes the first slot if its time has come, and returns each of its keys once.
    package mutating func takeDue(now: Int64) -> [KeyID] {
        guard let earliest, earliest <= now, let keys = slots.removeValue(forKey: earliest) else { return [] }
        self.earliest = slots.keys.min()
        count -= keys.count
        return Array(Set(keys))
    }
}
