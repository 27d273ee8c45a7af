import Bytes
import Raft

/// Keys of the column families. All integers are big-endian, so that keys sort as the numbers do.
enum RocksKeys {
    /// What is kept about a group in the `raft` family, after its id.
    enum Tag: UInt8, CaseIterable {
        case hardState = 1, truncated, applied, membership, label, rewritten
    }

    static let format: [UInt8] = Array("format".utf8)
    static let identity: [UInt8] = Array("identity".utf8)
    static let batch: [UInt8] = Array("batch".utf8)
    static let digest: [UInt8] = Array("digest".utf8)
    static let factPrefix: [UInt8] = Array("fact/".utf8)
    static let tombstonePrefix: [UInt8] = Array("tomb/".utf8)

    static func raft(_ group: GroupID, _ tag: Tag) -> [UInt8] {
        withUnsafeBytes(of: (group.rawValue.bigEndian, tag.rawValue)) { [UInt8]($0) }
    }

    static func log(_ group: GroupID, _ index: UInt64) -> [UInt8] {
        [UInt8](bigEndian: group.rawValue) + [UInt8](bigEndian: index)
    }

    static func rows(_ group: GroupID, _ generation: UInt32) -> [UInt8] {
        [UInt8](bigEndian: group.rawValue) + [UInt8](bigEndian: generation)
    }

    static func group(_ group: GroupID) -> [UInt8] { [UInt8](bigEndian: group.rawValue) }

    /// The first key behind the group's.
    static func end(of group: GroupID) -> [UInt8] { end(ofPrefix: Self.group(group)) }

    /// The first key behind all that begin with the prefix; for one of bytes 0xff only, behind all that a store has.
    static func end(ofPrefix prefix: [UInt8]) -> [UInt8] {
        guard let place = prefix.lastIndex(where: { $0 < 0xff }) else { return [UInt8](repeating: 0xff, count: 64) }
        var end = Array(prefix[...place])
        end[place] += 1
        return end
    }

    static func tombstone(_ group: GroupID) -> [UInt8] { tombstonePrefix + [UInt8](bigEndian: group.rawValue) }

    /// A transfer's rows without its chunks.
    static func stagedRows(_ group: GroupID) -> [[UInt8]] { [stagedDescriptor(group), stagedReady(group)] }
    static func stagedDescriptor(_ group: GroupID) -> [UInt8] { [UInt8](bigEndian: group.rawValue) + [0] }
    static func stagedReady(_ group: GroupID) -> [UInt8] { [UInt8](bigEndian: group.rawValue) + [1] }
    static func stagedChunks(_ group: GroupID) -> [UInt8] { [UInt8](bigEndian: group.rawValue) + [2] }
    static func stagedChunk(_ group: GroupID, _ sequence: UInt64) -> [UInt8] {
        stagedChunks(group) + [UInt8](bigEndian: sequence)
    }
}
