/// What stands between two tags of AWS's answers, in which no element contains one of its own name.
package struct XMLContent {
    private let bytes: ArraySlice<UInt8>

    package init(_ bytes: ArraySlice<UInt8>) { self.bytes = bytes }

    /// The content of each element of this name, at any depth. One that does not end is left out.
    package func elements(_ name: String) -> [XMLContent] {
        let opening = Array("<\(name)".utf8)
        let closing = Array("</\(name)>".utf8)
        var found: [XMLContent] = []
        var rest = bytes
        while let start = Self.find(opening, in: rest) {
            rest = rest[(start + opening.count)...]
            guard let next = rest.first, next == UInt8(ascii: ">") || next <= UInt8(ascii: " ") else { continue }
            guard let tagEnd = rest.firstIndex(of: UInt8(ascii: ">")) else { break }
            rest = rest[(tagEnd + 1)...]
            if bytes[tagEnd - 1] == UInt8(ascii: "/") { continue }
            guard let end = Self.find(closing, in: rest) else { break }
            found.append(XMLContent(rest[..<end]))
            rest = rest[(end + closing.count)...]
        }
        return found
    }

    /// The text of the first element of this name; nil if there is none, or it has a reference that XML does not know.
    package subscript(name: String) -> String? {
        guard let content = elements(name).first?.bytes else { return nil }
        let pieces = content.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = String(decoding: pieces[0], as: UTF8.self)
        for piece in pieces.dropFirst() {
            guard let end = piece.firstIndex(of: UInt8(ascii: ";")),
                let scalar = Self.scalar(String(decoding: piece[..<end], as: UTF8.self))
            else { return nil }
            text += String(scalar) + String(decoding: piece[(end + 1)...], as: UTF8.self)
        }
        return text
    }

    private static let entities: [String: Unicode.Scalar] = [
        "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'",
    ]

    private static func scalar(_ reference: String) -> Unicode.Scalar? {
        guard reference.hasPrefix("#") else { return entities[reference] }
        let isHexadecimal = reference.hasPrefix("#x")
        return UInt32(reference.dropFirst(isHexadecimal ? 2 : 1), radix: isHexadecimal ? 16 : 10)
            .flatMap(Unicode.Scalar.init)
    }

    private static func find(_ tag: [UInt8], in bytes: ArraySlice<UInt8>) -> Int? {
        bytes.indices.first { bytes[$0] == tag[0] && bytes[$0...].starts(with: tag) }
    }
}
