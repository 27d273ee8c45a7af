import Bytes

/// Why a payload is not a membership change.
package enum MembershipDecodingError: Error, Hashable, Sendable {
    case unknownVersion
    case truncated
    case unknownValue
    case trailingBytes
}

// The payload of a configuration entry, on disk and on the wire, integers big-endian:
//
//     version u8 = 1 | form u8 | transition u8 | count u16 | count x (kind u8, replica u64) | length u32 | context
//
// Version 2 has the regions after that, and is written only for a change that has them.
//
// An empty payload is the change that leaves a joint configuration: it can never be refused for its size.
extension MembershipChange {
    private static let plainVersion: UInt8 = 1
    private static let versionWithRegions: UInt8 = 2
    private static let bytesPerChange = 9

    /// The payload of the entry that carries this change.
    package func encoded() -> [UInt8] {
        if self == .leaveJoint { return [] }
        let version = regions == nil ? Self.plainVersion : Self.versionWithRegions
        var bytes: [UInt8] = [version, form.rawValue, transition.rawValue]
        bytes.append(bigEndian: UInt16(clamping: changes.count))
        for change in changes.prefix(Int(UInt16.max)) {
            bytes.append(change.kind.rawValue)
            bytes.append(bigEndian: change.replica.rawValue)
        }
        bytes.append(bigEndian: UInt32(clamping: context.count))
        bytes.append(contentsOf: context)
        return bytes + (regions?.encoded ?? [])
    }

    /// Reads an entry's payload.
    package init(decoding payload: [UInt8]) throws(MembershipDecodingError) {
        self = .leaveJoint
        if payload.isEmpty { return }
        var reader = ByteReader(payload)
        func next<Integer: FixedWidthInteger>(_ type: Integer.Type) throws(MembershipDecodingError) -> Integer {
            guard let value = reader.integer(type) else { throw .truncated }
            return value
        }
        let version = try next(UInt8.self)
        guard version == Self.plainVersion || version == Self.versionWithRegions else { throw .unknownVersion }
        guard let form = Form(rawValue: try next(UInt8.self)),
            let transition = Transition(rawValue: try next(UInt8.self))
        else { throw .unknownValue }
        let count = Int(try next(UInt16.self))
        guard reader.remaining >= count * Self.bytesPerChange else { throw .truncated }
        for _ in 0..<count {
            guard let kind = Change.Kind(rawValue: try next(UInt8.self)) else { throw .unknownValue }
            let replica = ReplicaID(try next(UInt64.self))
            guard !replica.isStorageThread else { throw .unknownValue }
            changes.append(Change(kind, replica))
        }
        guard let context = reader.take(Int(try next(UInt32.self))) else { throw .truncated }
        if version == Self.versionWithRegions {
            guard form == .joint, count > 0, let read = [RegionVoters](from: &reader) else { throw .unknownValue }
            regions = read
        }
        guard reader.isAtEnd else { throw .trailingBytes }
        if form == .single, transition != .auto || changes.count != 1 { throw .unknownValue }
        self.form = form
        self.transition = transition
        self.context = context
        // Its payload is empty: no change has two forms.
        if self == .leaveJoint { throw .unknownValue }
    }
}
