import Bytes
import Crypto
import Files
import FoundationEssentials
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore
package import Storage

/// The remnants of the directory in a node's data directory. They have no secret, so they are not sealed. A file is
/// named by its SHA-256, which shows damage, and makes a second attempt write the same file. Every method blocks.
package struct DirectoryRemnantStore: Sendable {
    /// Within the data directory.
    package static let folderName = "directory-remnants"
    /// Above the largest remnant, which has 1,024 revocations and 256 writes.
    private static let maximumBytes = 2 << 20

    private let root: String

    package init(data: String) { root = "\(data)/\(Self.folderName)" }

    /// Returns when a file has all that takes access away in the store's replica of the directory, and was read back.
    /// Returns false if there is nothing to keep. No shard may be running on the store.
    @discardableResult
    package func keep(replicaIn store: any NodeStore) throws -> Bool {
        guard try store.groups().contains(where: { $0.group == GroupID.directory }),
            let remnant = try DirectoryRemnant(of: ReplicaState(of: .directory, in: store)), !remnant.isEmpty
        else { return false }
        try write(remnant)
        return true
    }

    /// Copies a remnant of another disk.
    package func copy(_ name: String, from other: DirectoryRemnantStore) throws { try write(other.read(name)) }

    /// In the order of their names. A file that was left half written has a longer name.
    package func list() throws -> [String] {
        guard TextFile.exists(root) else { return [] }
        let names = try FileManager.default.contentsOfDirectory(atPath: root)
        return names.filter { Hexadecimal.decode($0)?.count == SHA256.byteCount }.sorted()
    }

    func read(_ name: String) throws -> DirectoryRemnant {
        let bytes = try SecretFile.read("\(root)/\(name)", limit: Self.maximumBytes) ?? []
        guard Self.name(of: bytes) == name else { throw CodecError("\(root)/\(name) is damaged") }
        return try DirectoryRemnant(bytes: bytes)
    }

    /// A file that a crash brings back is reviewed again.
    func erase(_ name: String) throws { try FileManager.default.removeItem(atPath: "\(root)/\(name)") }

    private func write(_ remnant: DirectoryRemnant) throws {
        let bytes = remnant.bytes
        let name = Self.name(of: bytes)
        try PrivateFile.makeDirectory(root)
        try SecretFile.replaceAndOverwrite("\(root)/\(name)", with: bytes)
        _ = try read(name)
    }

    private static func name(of bytes: [UInt8]) -> String { Hexadecimal.encode(SHA256.hash(data: bytes)) }
}
