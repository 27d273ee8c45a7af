/// The one text of a resource's tenant and name, for refusals, audit records and redo.
extension ResourceID {
    /// As `acme/orders`, or `-/orders` without a tenant. A name with other characters than letters, digits and
    /// `-_./:@+` is written as `=` and its base64url. The text is therefore one word of at most 748 ASCII bytes.
    package var path: String {
        let isPlain = !name.isEmpty && name.utf8.allSatisfy(Self.isPlain)
        return "\(tenant?.rawValue ?? "-")/\(isPlain ? name : "=" + Base64URL.encode(name.utf8))"
    }

    /// Nil unless `path` can have made the text.
    package init?(kind: ResourceKindNumber, path: String) {
        let words = path.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard words.count == 2 else { return nil }
        let isEncoded = words[1].first == UInt8(ascii: "=")
        let name = isEncoded ? Base64URL.decode(words[1].dropFirst()) : Array(words[1])
        let tenant = try? TenantName(validating: String(decoding: words[0], as: UTF8.self))
        self.init(kind: kind, tenant: tenant, name: String(decoding: name, as: UTF8.self))
        guard isWellFormed, self.path.utf8.elementsEqual(path.utf8) else { return nil }
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".", "/", ":", "@", "+": true
        default: false
        }
    }
}

/// RFC 4648, section 5, without padding.
private enum Base64URL {
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)

    static func encode(_ bytes: some Sequence<UInt8>) -> String {
        let groups = regroup(bytes, from: 8, to: 6, keepingRest: true)
        return String(decoding: groups.map { alphabet[Int($0)] }, as: UTF8.self)
    }

    /// Skips other characters. The caller detects them by encoding the result again.
    static func decode(_ text: some Sequence<UInt8>) -> [UInt8] {
        let groups = text.compactMap { alphabet.firstIndex(of: $0) }.map { UInt8($0) }
        return regroup(groups, from: 6, to: 8, keepingRest: false)
    }

    private static func regroup(_ input: some Sequence<UInt8>, from: Int, to: Int, keepingRest: Bool) -> [UInt8] {
        var output: [UInt8] = []
        var bits = 0
        var bitCount = 0
        for group in input {
            bits = bits << from | Int(group)
            bitCount += from
            while bitCount >= to {
                bitCount -= to
                output.append(UInt8(bits >> bitCount))
                bits &= (1 << bitCount) - 1
            }
        }
        if keepingRest, bitCount > 0 { output.append(UInt8(bits << (to - bitCount))) }
        return output
    }
}
