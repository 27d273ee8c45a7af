import Bytes
import KeyModel

/// Where rows stand. The first byte is the kind; what follows is a number or a digest, never a name: RocksDB copies
/// keys into its own files, which outlive the rows.
package enum RowKey {
    /// The first byte of a row's key.
    package enum Kind: UInt8, CaseIterable {
        case clock = 0x01, featureLevel, placement, epochStatus, lifecycle, backupSettings
        case trailHead = 0x08, earlierMarks, ledger
        case holder = 0x10, epoch, tenants, key, keyNames, policies, idempotency, usage, escrow, auditAnchor
        case approvers = 0x20, approvalRequest, grants, limits, limitCount
        case resource = 0x30, resourceGeneration, resourceUpload, resourcePart
        case cluster = 0x40, node, regions, placements, group

        /// Whether an abandoned restore removes the rows. The switch has no default, so that no new kind is forgotten.
        var isDiscardedWithRestore: Bool {
            switch self {
            case .key, .keyNames, .tenants, .usage, .grants, .limits, .limitCount, .policies: true
            case .resource, .resourceUpload, .resourcePart: true
            // The state machine resets these itself.
            case .approvers, .approvalRequest, .backupSettings, .trailHead, .earlierMarks, .ledger: false
            case .clock, .featureLevel, .placement, .epochStatus, .lifecycle, .holder, .epoch, .idempotency, .escrow,
                .auditAnchor, .resourceGeneration, .cluster, .node, .regions, .placements, .group:
                false
            }
        }
    }

    static func single(_ kind: Kind) -> [UInt8] { [kind.rawValue] }

    /// Big-endian, so that the order of keys is the order of numbers.
    static func number(_ kind: Kind, _ number: some FixedWidthInteger & UnsignedInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { key(kind, $0) }
    }

    /// Spreads names over buckets. Rows in a bucket are told apart by name, so a collision, even a wanted one, costs
    /// time and nothing else.
    static func digest(_ kind: Kind, _ name: some Sequence<UInt8>) -> [UInt8] {
        number(kind, UInt128(fnv1a: name))
    }

    static func id(_ kind: Kind, _ bytes: [UInt8]) -> [UInt8] { [kind.rawValue] + bytes }

    static func id(_ kind: Kind, _ id: KeyID) -> [UInt8] {
        withUnsafeBytes(of: (id.high.bigEndian, id.low.bigEndian)) { key(kind, $0) }
    }

    /// The id in a key that `id` has made, or nil.
    static func id(in key: [UInt8]) -> KeyID? { key.count == 17 ? key.withUnsafeBytes { KeyID(in: $0, at: 1) } : nil }

    /// Sorts behind every row of the kind.
    static func end(of kind: Kind) -> [UInt8] { [kind.rawValue] + [UInt8](repeating: 0xff, count: 40) }

    private static func key(_ kind: Kind, _ rest: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 1 + rest.count) { key, count in
            key[0] = kind.rawValue
            for place in 0..<rest.count { key[1 + place] = rest[place] }
            count = 1 + rest.count
        }
    }
}
