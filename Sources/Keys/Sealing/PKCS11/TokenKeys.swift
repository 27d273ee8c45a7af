import Bytes
import KeyCrypto

/// The keys of a logged-in token that fit a seal's label and id, as the node sees them. A label need not be unique:
/// each version of a key in a cloud service has the same.
struct TokenKeys {
    /// One key of the token.
    struct Key {
        let kind: TokenKeyKind
        /// Valid in this session only.
        let handle: [UInt8]
    }

    let process: ModuleProcess
    let definition: PKCS11Key
    /// The CKA_ID of the key that last opened the root key, or empty. It only says which key is asked first.
    let lastID: [UInt8]

    /// Finds the key that opens the root key. The keyring tells which does, since CBC decrypts with any key.
    func open(_ wrapped: WrappedRoot) throws(SealError) -> (key: Key, root: SharedSecret) {
        let kind = try TokenCiphertext(parsing: wrapped.bytes).mechanism.keyKind
        var tried: Set<[UInt8]> = []
        var cause = ""
        let searches = definition.id.isEmpty && !lastID.isEmpty ? [lastID, []] : [definition.id]
        for id in searches {
            for key in try find(kind, id: id) where tried.insert(key.handle).inserted {
                do throws(SealError) {
                    if let root = try decrypt(wrapped.bytes, with: key), wrapped.isRootKey(root) { return (key, root) }
                } catch {
                    guard error.code == .rejected else { throw error }
                    cause = " (\(error))"
                }
            }
        }
        let last = lastID.isEmpty ? "" : "; the key that last opened it has the id \(Hexadecimal.encode(lastID))"
        guard !tried.isEmpty else { throw SealError(.unavailable, absence.description + last) }
        throw SealError(.rejected, "no key with \(definition.selection) opens the root key\(cause)\(last)")
    }

    /// What one key makes of an encoded `TokenCiphertext`.
    func decrypt(_ ciphertext: [UInt8], with key: Key) throws(SealError) -> SharedSecret? {
        var bytes = try process.call(.decrypt, [key.handle, ciphertext])
        return try? SharedSecret(SecretBytes(wiping: &bytes))
    }

    /// Encrypts a root key. The key and the mechanism of `former` stay in use while the seals file allows that, so a
    /// rotation moves to no other key unasked, and writes nothing that the program before could not read.
    func wrap(_ root: SharedSecret, replacing former: WrappedRoot?) throws(SealError) -> [UInt8] {
        let key = try choose(keeping: former)
        let mechanism = Array(former?.bytes.prefix(1) ?? [])
        var fields = [key.handle, [key.kind.rawValue], mechanism, root.revealed()]
        defer { fields[3].wipe() }
        return try process.call(.encrypt, fields)
    }

    /// The key's CKA_ID; empty if it has none.
    func id(of key: Key) throws(SealError) -> [UInt8] { try process.call(.identify, [key.handle]) }

    private func choose(keeping former: WrappedRoot?) throws(SealError) -> Key {
        let keys = try find(.aes, id: definition.id) + find(.rsa, id: definition.id)
        guard let first = keys.first else { throw absence }
        guard keys.count > 1 else { return first }
        if let former, let ciphertext = try? TokenCiphertext(parsing: former.bytes),
            keys.contains(where: { $0.kind == ciphertext.mechanism.keyKind })
        {
            do throws(SealError) {
                return try open(former).key
            } catch {
                guard error.code == .rejected else { throw error }
            }
        }
        let rivals = keys.filter { $0.kind == first.kind }
        guard rivals.count > 1 else { return first }
        var ids: [String] = []
        for key in rivals.prefix(8) {
            let bytes = try id(of: key)
            ids.append(bytes.isEmpty ? "none" : Hexadecimal.encode(bytes))
        }
        throw SealError(
            .refused,
            "the token has \(rivals.count) keys with \(definition.selection); give one of them a unique id, and set "
                + "that as `id` in the seals file (ids: \(ids.joined(separator: ", "))\(rivals.count > 8 ? ", …" : ""))"
        )
    }

    private var absence: SealError {
        SealError(.unavailable, "the token has no AES key or RSA key pair with \(definition.selection)")
    }

    private func find(_ kind: TokenKeyKind, id: [UInt8]) throws(SealError) -> [Key] {
        var reader = ByteReader(try process.call(.findKeys, [[kind.rawValue], Array(definition.label.utf8), id]))
        var keys: [Key] = []
        while let handle = reader.take(MemoryLayout<UInt64>.size) { keys.append(Key(kind: kind, handle: handle)) }
        return keys
    }
}

extension PKCS11Key {
    /// How messages name the key.
    fileprivate var selection: String {
        let parts = [
            label.isEmpty ? nil : "the label '\(label)'", id.isEmpty ? nil : "the id \(Hexadecimal.encode(id))",
        ]
        return parts.compactMap { $0 }.joined(separator: " and ")
    }
}
