import Sovereignty

/// Reads the placement from what a call names, so that the call goes to a holder.
package enum CiphertextRoute {
    /// The placement in a full key name or prefix `placement/…`. Nil if it has none.
    package static func placement(ofKey name: String) -> String? {
        guard let slash = name.utf8.firstIndex(of: UInt8(ascii: "/")) else { return nil }
        let text = String(name[..<slash])
        return NameRules.isName(text) ? text : nil
    }

    /// Whether the text has the form `placement/tenant/key`.
    package static func isKeyName(_ text: String) -> Bool {
        let parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
        let names = parts.map { String(decoding: $0, as: UTF8.self) }
        guard names.count == 3 else { return false }
        return NameRules.isName(names[0]) && NameRules.isName(names[1]) && NameRules.isKeyPart(names[2])
    }

    /// The bytes that all ciphertexts of one key version begin with: the header up to the placement, then the key's ID
    /// and the version. Nil if it is not such a header.
    package static func versionPrefix(ofCiphertext bytes: [UInt8]) -> [UInt8]? {
        guard let name = placement(ofCiphertext: bytes) else { return nil }
        let length = 8 + name.utf8.count + 16 + 4
        return bytes.count < length ? nil : Array(bytes.prefix(length))
    }

    /// The placement in a ciphertext's header: `CLVG`, format, suite, flags, length, name. Nil if it is not such a
    /// header.
    package static func placement(ofCiphertext bytes: some Collection<UInt8>) -> String? {
        let head = Array(bytes.prefix(8 + 63))
        guard head.count > 8, Array("CLVG".utf8) == Array(head[0..<4]) else { return nil }
        let length = Int(head[7])
        guard length > 0, length <= 63, head.count >= 8 + length else { return nil }
        let name = String(decoding: head[8..<(8 + length)], as: UTF8.self)
        return NameRules.isName(name) ? name : nil
    }
}
