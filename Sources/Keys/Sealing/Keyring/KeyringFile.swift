import Bytes
import Files
import Glibc
package import KeyCrypto
import Sovereignty

/// The root key of a node under each of its seals, as it is on disk. Layout: `docs/reference/formats.md`.
package struct KeyringFile: Hashable, Sendable {
    /// The root key under one seal.
    package struct Slot: Hashable, Sendable {
        let name: String
        let kind: SealDefinition.Kind
        let wrapped: [UInt8]

        package init(name: String, kind: SealDefinition.Kind, wrapped: [UInt8]) {
            self.name = name
            self.kind = kind
            self.wrapped = wrapped
        }
    }

    /// What some of the node's files may still be under. They cannot all be replaced at one moment, so the keyring
    /// leads to that too until they are.
    package enum Predecessor: Sendable {
        /// The passphrase or development file, which sealed them without a root key.
        case directSeal
        case rootKey(SharedSecret)
    }

    /// The two copies, in the directory of the node's secrets.
    package static let fileNames = ["keyring", "keyring.second"]
    static let rootKeySize = 32
    private static let magic = Array("CLVK".utf8) + [1]
    private static let sizeLimit = 1 << 20

    package let generation: UInt64
    package let slots: [Slot]
    /// The predecessor under the root key. Its label binds all of the above, so nobody adds a slot without that key.
    private var record: [UInt8] = []

    package init(generation: UInt64, slots: [Slot], root: SharedSecret, predecessor: Predecessor?) throws(CryptoError) {
        self.generation = generation
        self.slots = slots
        var content: [UInt8]
        switch predecessor {
        case nil: content = [0]
        case .directSeal: content = [1]
        case .rootKey(let key):
            content = [UInt8](repeating: 2, count: 1 + key.count)
            key.withUnsafeBytes { content.replaceSubrange(1..., with: $0) }
        }
        record = try RootKeySeal(root).seal(SecretBytes(wiping: &content), label: label())
    }

    /// Nil for anything but a whole copy.
    package init?(parsing bytes: [UInt8]) {
        let body = Array(bytes.dropLast(32))
        var reader = ByteReader(body)
        guard (try? SHA256Digest.hash(body))?.elementsEqual(bytes.suffix(32)) == true, reader.expect(Self.magic),
            let generation = reader.integer(UInt64.self), generation < 1 << 62,
            let count = reader.integer(UInt8.self), (1...SealDefinition.limit).contains(Int(count))
        else { return nil }
        var slots: [Slot] = []
        for _ in 0..<count {
            guard let name = reader.field().map({ String(decoding: $0, as: UTF8.self) }), NameRules.isName(name),
                !slots.contains(where: { $0.name == name }),
                let kind = reader.integer(UInt8.self).flatMap(SealDefinition.Kind.init), let wrapped = reader.field()
            else { return nil }
            slots.append(Slot(name: name, kind: kind, wrapped: wrapped))
        }
        guard let record = reader.field(), reader.isAtEnd else { return nil }
        self.generation = generation
        self.slots = slots
        self.record = record
    }

    func slot(_ name: String) -> Slot? { slots.first { $0.name == name } }

    /// The bytes of a copy.
    package func encoded() throws(CryptoError) -> [UInt8] {
        var bytes = try header()
        try bytes.append(field: record)
        return bytes + (try SHA256Digest.hash(bytes))
    }

    /// Throws `sealRejected` unless `root` is the root key, and made this very file.
    package func open(with root: SharedSecret) throws(CryptoError) -> Predecessor? {
        let content = SharedSecret(try RootKeySeal(root).unseal(record, label: label()))
        return try content.withUnsafeBytes { (bytes) throws(CryptoError) -> Predecessor? in
            switch (bytes.first, bytes.count) {
            case (0, 1): return nil
            case (1, 1): return .directSeal
            case (2, 1 + Self.rootKeySize):
                return .rootKey(SharedSecret(try SecretBytes(copying: UnsafeRawBufferPointer(rebasing: bytes[1...]))))
            default: throw .sealRejected
            }
        }
    }

    private func header() throws(CryptoError) -> [UInt8] {
        var bytes = Self.magic + [UInt8](bigEndian: generation) + [UInt8(clamping: slots.count)]
        for slot in slots {
            try bytes.append(field: slot.name.utf8)
            bytes.append(slot.kind.rawValue)
            try bytes.append(field: slot.wrapped)
        }
        return bytes
    }

    private func label() throws(CryptoError) -> String {
        "claviger/keyring/1/" + Hexadecimal.encode(try SHA256Digest.hash(header()))
    }

    // MARK: - On disk

    /// The newest whole copy, and whether the other is the same; nil where there is no keyring.
    static func load(from directory: String) throws -> (file: KeyringFile, isMirrored: Bool)? {
        let copies = try fileNames.compactMap { try SecretFile.read("\(directory)/\($0)", limit: sizeLimit) }
        guard !copies.isEmpty else { return nil }
        guard let newest = copies.compactMap(Self.init(parsing:)).max(by: { $0.generation < $1.generation }) else {
            throw SealError(
                .refused, "\(directory)/\(fileNames[0]) and its copy are damaged, or were written by a newer release")
        }
        return (newest, copies.count == 2 && copies[0] == copies[1])
    }

    /// Removes both copies, which needs no room on the disk.
    static func discard(in directory: String) throws(SealError) {
        for path in fileNames.map({ "\(directory)/\($0)" }) where unlink(path) != 0 && errno != ENOENT {
            throw SealError(.unavailable, "\(path) cannot be removed: \(SystemError.phrase)")
        }
    }

    /// Replaces one copy after the other.
    func save(in directory: String) throws(CryptoError) {
        let bytes = try encoded()
        for name in Self.fileNames { try SecretFile.replaceAndOverwrite("\(directory)/\(name)", with: bytes) }
    }
}
