import Bytes
import Files
import FoundationEssentials
import Glibc
import KeyCrypto

/// Finds every wrap in the bytes of files and tries it with every epoch key, without asking any database what is still
/// in use. The layouts are those of docs/reference/formats.md. Tables are not compressed.
package struct WrapScan {
    private static let (headerSize, saltSize, wrapSize) = (8, 32, 92)
    /// Of RocksDB's write-ahead log.
    private static let (blockSize, recordHeaderSize) = (32_768, 7)

    /// With the files in which each stands.
    private var wraps: [[UInt8]: Set<String>] = [:]
    private var epochKeys: [SharedSecret] = []
    private var cluster: [UInt8] = []

    /// Takes wraps from all files under the folders, and no epoch key yet. Blocks.
    package init(wrapsUnder folders: [String]) throws {
        for folder in folders {
            try Self.eachFile(under: folder) { path, bytes in
                findWraps(in: bytes, of: path)
                if path.hasSuffix(".log") { findWraps(in: Self.withoutFraming(bytes), of: path) }
            }
        }
    }

    /// Takes the epoch keys from all files under a folder of one node. Blocks.
    package mutating func addEpochKeys(under folder: String, passphrasePath: String) throws {
        var passphrase = Array(try TextFile.read(passphrasePath, limit: 4096).utf8)
        let seal = try PassphraseSeal(passphrase: SecretBytes(wiping: &passphrase))
        try Self.eachFile(under: folder) { path, bytes in
            var reader = ByteReader(bytes)
            guard reader.expect(Array("CLVE".utf8) + [1]), let id = reader.field(),
                let replica = reader.integer(UInt64.self)
            else { return }
            cluster = id
            epochKeys += try EpochStoreFile.decode(bytes, cluster: id, replica: replica, path: path, seal: seal)
                .entries.values.map(\.key)
        }
    }

    /// The files in which any of these wraps stands.
    package func files(with sought: [[UInt8]]) -> Set<String> { Set(sought.flatMap { wraps[$0] ?? [] }) }

    /// The wraps of a version to which some epoch key leads.
    package func opening(version: UInt32, of keyID: [UInt8], placement: String, tenant: String) throws -> [[UInt8]] {
        let hierarchy = try KeyHierarchy(cluster: cluster)
        let open = { (wrap: [UInt8], keys: [SharedSecret], scope: WrapScope) in
            keys.compactMap { try? SharedSecret(hierarchy.unwrap(wrap, under: $0.bytes, scope: scope)) }.first
        }
        let outer = { (wrap: [UInt8]) in wrap.bigEndian(at: 4, as: UInt32.self) }
        let tenantKeys = Set(wraps.keys.map(outer)).flatMap { number in
            wraps.keys.compactMap {
                let scope = WrapScope.tenantKey(
                    placement: placement, tenant: tenant, tenantKey: number, epoch: outer($0))
                return open($0, epochKeys, scope)
            }
        }
        return wraps.keys.filter {
            let scope = WrapScope.keyVersion(
                placement: placement, tenant: tenant, keyID: keyID, version: version, tenantKey: outer($0))
            return open($0, tenantKeys, scope) != nil
        }
    }

    private mutating func findWraps(in bytes: [UInt8], of path: String) {
        bytes.withUnsafeBytes { raw in
            guard let base = raw.baseAddress else { return }
            var next = 0
            while let found = memchr(base + next, 1, raw.count - next) {
                let start = UnsafeRawPointer(found) - base
                next = start + 1
                guard start + Self.wrapSize <= raw.count, raw[start + 1] == 1, (1...2).contains(raw[start + 2]),
                    bytes.bigEndian(at: start + Self.headerSize + Self.saltSize, as: UInt32.self) == 32
                else { continue }
                wraps[Array(raw[start..<start + Self.wrapSize]), default: []].insert(path)
            }
        }
    }

    /// Joins records across blocks, each of which begins with a header.
    private static func withoutFraming(_ bytes: [UInt8]) -> [UInt8] {
        stride(from: 0, to: bytes.count, by: blockSize).flatMap {
            bytes[$0...].prefix(blockSize).dropFirst(recordHeaderSize)
        }
    }

    private static func eachFile(under folder: String, _ body: (String, [UInt8]) throws -> Void) throws {
        for path in try FileManager.default.subpathsOfDirectory(atPath: folder).map({ "\(folder)/\($0)" })
        where try FileManager.default.attributesOfItem(atPath: path)[.type] as? FileAttributeType == .typeRegular {
            try body(path, Array(try Data(contentsOf: URL(filePath: path))))
        }
    }
}
