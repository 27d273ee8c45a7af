package import Bytes

/// The voters of one region, in a group that has them in two: docs/design/two-regions.md.
package struct RegionVoters: Hashable, Sendable {
    /// The longest name, in bytes.
    package static let nameLimit = 63

    package var name: String
    /// Sorted.
    package var voters: [ReplicaID]

    package init(_ name: String, voters: [ReplicaID]) {
        self.name = name
        self.voters = voters
    }
}

extension [RegionVoters] {
    /// Whether there is no region, or there are two that share these voters out, in the order of their names.
    func divide(_ voters: [ReplicaID]) -> Bool {
        guard !isEmpty else { return true }
        return count == 2 && self[0].name.utf8.lexicographicallyPrecedes(self[1].name.utf8)
            && allSatisfy { region in
                (1...RegionVoters.nameLimit).contains(region.name.utf8.count) && !region.voters.isEmpty
                    && region.voters.isStrictlySorted
            }
            && flatMap(\.voters).sorted() == voters
    }

    /// `count u8 | count x (length u8, name, count u16, count x replica u64)`, on disk and on the wire.
    package var encoded: [UInt8] {
        var bytes = [UInt8(clamping: count)]
        for region in self {
            bytes.append(UInt8(clamping: region.name.utf8.count))
            bytes.append(contentsOf: region.name.utf8)
            bytes.append(bigEndian: UInt16(clamping: region.voters.count))
            for voter in region.voters { bytes.append(bigEndian: voter.rawValue) }
        }
        return bytes
    }

    /// Nil unless the bytes have none or two regions.
    package init?(from reader: inout ByteReader<[UInt8]>) {
        self = []
        guard let count = reader.integer(UInt8.self), count == 0 || count == 2 else { return nil }
        for _ in 0..<count {
            guard let length = reader.integer(UInt8.self), let bytes = reader.take(Int(length)),
                let name = String(validating: bytes, as: UTF8.self), let size = reader.integer(UInt16.self),
                reader.remaining >= Int(size) * 8
            else { return nil }
            let voters = (0..<size).compactMap { _ in reader.integer(UInt64.self) }.map { ReplicaID($0) }
            append(RegionVoters(name, voters: voters))
        }
    }
}

extension Membership {
    /// Whether either half has its voters in two regions.
    package var hasRegions: Bool { !regions.isEmpty || !regionsOutgoing.isEmpty }

    /// Nil for a learner, and in a group without regions.
    package func region(of voter: ReplicaID) -> String? {
        (regions + regionsOutgoing).first { $0.voters.contains(voter) }?.name
    }

    /// Whether the regions of each half share its voters out.
    package var areRegionsValid: Bool { regions.divide(voters) && regionsOutgoing.divide(votersOutgoing) }
}

/// The store and a snapshot's offer add the regions alike. A membership without regions keeps its released bytes.
extension Membership {
    private static let autoLeaveFlag: UInt8 = 1
    private static let regionsFlag: UInt8 = 2

    package var flags: UInt8 { (autoLeave ? Self.autoLeaveFlag : 0) | (hasRegions ? Self.regionsFlag : 0) }

    /// Empty without regions.
    package var encodedRegions: [UInt8] { hasRegions ? regions.encoded + regionsOutgoing.encoded : [] }

    /// Takes the flags, and reads the regions if they announce any. False for bytes that no membership has.
    package mutating func complete(flags: UInt8, from reader: inout ByteReader<[UInt8]>) -> Bool {
        autoLeave = flags & Self.autoLeaveFlag != 0
        if flags & Self.regionsFlag != 0 {
            guard let new = [RegionVoters](from: &reader), let old = [RegionVoters](from: &reader) else { return false }
            (regions, regionsOutgoing) = (new, old)
        }
        return flags == self.flags && areRegionsValid
    }
}
