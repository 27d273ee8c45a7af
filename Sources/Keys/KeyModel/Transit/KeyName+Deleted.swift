/// A deleted key gives up its name, and is called `NAME~ID` from then on. No other key can have such a name.
extension KeyName {
    private static let mark = UInt8(ascii: "~")
    /// The mark and 32 hexadecimal digits.
    private static let suffixBytes = 33

    /// The id in the name of a deleted key; nil for any other name.
    package var deletedKey: KeyID? { Self.splitDeleted(key)?.id }

    /// The name without the id of a deleted key. Policies judge a key by it.
    package var original: KeyName { replacingKey(with: Self.original(of: key)) }

    /// What the full names of all deleted keys that had this name begin with.
    package var prefixOfDeleted: String { "\(original)~" }

    /// The name that the key with this id has once it is deleted.
    package func deleted(_ id: KeyID) -> KeyName { replacingKey(with: "\(original.key)~\(id)") }

    /// The third part of a name, without the id of a deleted key.
    static func original(of key: String) -> String { splitDeleted(key)?.name ?? key }

    /// Nil unless the text ends in the mark and an id.
    static func splitDeleted(_ text: String) -> (name: String, id: KeyID)? {
        let bytes = text.utf8
        guard bytes.count > suffixBytes else { return nil }
        let suffix = bytes.suffix(suffixBytes)
        guard suffix.first == mark, let id = KeyID(hexadecimal: String(decoding: suffix.dropFirst(), as: UTF8.self))
        else { return nil }
        return (String(decoding: bytes.dropLast(suffixBytes), as: UTF8.self), id)
    }

    /// Reads a name by `read`, and also accepts it with the id of a deleted key behind it.
    static func orDeleted(_ text: String, _ read: (String) throws(Refusal) -> KeyName) throws(KMSError) -> KeyName {
        do throws(Refusal) {
            guard let (name, id) = splitDeleted(text) else { return try read(text) }
            return try read(name).deleted(id)
        } catch {
            throw KMSError(error)
        }
    }

    /// Throws unless a new key may get this name. Older programs cannot read a command with any other.
    package func checkAssignable() throws(KMSError) {
        guard deletedKey == nil else { throw KMSError(Refusal(.malformedKeyPart)) }
    }
}

extension KeyCommand.Body {
    /// The existing key that the command finds by its name.
    package var keyName: KeyName? {
        switch self {
        case .rotateKey(let name, _, _, _), .activateVersion(let name, _), .disableKey(let name), .enableKey(let name),
            .setTags(let name, _), .changeTags(let name, _), .lifecycle(.changeState(let name, _, _)),
            .lifecycle(.setFloor(let name, _)), .lifecycle(.setRotation(let name, _)),
            .lifecycle(.setCaching(let name, _)), .lifecycle(.cancelAndDisable(let name)),
            .access(.export(let name, _, _)),
            .access(.createGrant(let name, _)), .access(.revokeGrant(let name, _)):
            name
        case .importVersion(let version): version.name
        case .object(let command): command.keyName
        case .publication(let command): command.keyName
        default: nil
        }
    }
}
