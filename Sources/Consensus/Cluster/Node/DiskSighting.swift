import Bytes
import Wire

/// The store with which a replica was seen, and the lineage in which it was judged then.
struct DiskSighting {
    let store: [UInt8]
    /// Nil if neither node knew one.
    let lineage: DirectoryLineage?

    /// As a store keeps it.
    var fact: [UInt8] { store + (lineage?.fact ?? []) }

    /// A node with an empty disk may have met a disk of another history, which says nothing about this one.
    func counts(in other: DirectoryLineage?) -> Bool {
        guard let other else { return true }
        // Two empty disks may have met in the history that a recovery from a fenced node has given up.
        guard let lineage else { return other.present == other.first }
        return lineage == other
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
    var fact: [UInt8] { [UInt8](bigEndian: first) + [UInt8](bigEndian: present) }

    init?(fact: [UInt8]) {
        guard fact.count == 16 else { return nil }
        self.init(first: fact.bigEndian(at: 0), present: fact.bigEndian(at: 8))
    }
}
