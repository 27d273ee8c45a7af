import Bytes
import Wire

/// The store with which a replica was seen, and the lineage in which it was judged then.
struct DiskSighting {
    let store: [UInt8]
    /// Nil if neither node knew one.
    let lineage: DirectoryLineage?

    /// As a store keeps it.
    var fact: [UInt8] { store + (lineage?.fact ?? []) }

    /// A recovered directory may have forgotten an incarnation, and gives it again. So earlier sightings do not count.
    func counts(in other: DirectoryLineage?) -> Bool {
        guard let other else { return true }
        return belongs(to: other) && lineage?.recovery ?? 0 == other.recovery
    }

    /// A node with an empty disk may have met a disk of another lineage, which says nothing about this one.
    func belongs(to other: DirectoryLineage?) -> Bool {
        guard let other else { return true }
        // Two empty disks may have met in the history that a recovery from a fenced node has given up.
        guard let lineage else { return other.present == other.first }
        return lineage.first == other.first && lineage.present == other.present
    }
}

extension DiskSighting {
    init(fact: [UInt8]) {
        store = Array(fact.prefix(WireLimits.storeBytes))
        lineage = DirectoryLineage(fact: Array(fact.dropFirst(WireLimits.storeBytes)))
    }
}

extension DirectoryLineage {
    /// As a store keeps it.
    var fact: [UInt8] { [first, present, recovery].flatMap { [UInt8](bigEndian: $0) } }

    init?(fact: [UInt8]) {
        guard fact.count == 24 else { return nil }
        self.init(first: fact.bigEndian(at: 0), present: fact.bigEndian(at: 8), recovery: fact.bigEndian(at: 16))
    }
}
