/// A text that is too long for a record's effect, or that must not stand there. Records with the action `audit.detail`
/// carry it in parts, right after the record that it belongs to. Every release reads and verifies them.
package struct AuditDetail: Hashable, Sendable {
    /// The action of the records that carry the parts.
    package static let action = "audit.detail"
    /// The most bytes of text in one part. The rest of the effect is left for the label and the part's number.
    private static let partLength = 768

    /// Says what the text is, in at most 200 bytes without a comma.
    package let label: String
    package let text: String

    package init(_ label: String, text: String) {
        self.label = label
        self.text = text
    }

    /// The label of a policy's text. `digest` is the text's SHA-256 in hexadecimal digits.
    package static func labelOfPolicyText(digest: String) -> String { "policy text \(digest)" }

    /// The effect of each part: `LABEL, part 1 of 3: TEXT`.
    package var effects: [AuditEffect] {
        var parts: [String] = []
        var rest = Array(text.utf8)[...]
        repeat {
            let part = rest.prefix(wholeScalarsWithin: Self.partLength)
            parts.append(String(decoding: part, as: UTF8.self))
            rest = rest.dropFirst(part.count)
        } while !rest.isEmpty
        return parts.enumerated().map { place, part in
            .node(.detail(label: label, part: place + 1, of: parts.count, text: part))
        }
    }
}

/// Joins the parts of one detail, from the records of one log in their order.
package struct AuditDetailAssembler: Sendable {
    private let label: String
    private var bytes: [UInt8] = []
    private var nextPart = 1

    package init(label: String) { self.label = label }

    /// Returns the text in UTF-8 when this record is the last of an unbroken series of parts.
    package mutating func add(_ record: AuditRecord) -> [UInt8]? {
        guard record.action == AuditDetail.action,
            case .node(.detail(label, let part, let count, let text)) = record.effect
        else { return nil }
        if part == 1 {
            bytes = []
            nextPart = 1
        }
        guard part == nextPart else { return nil }
        bytes += text.utf8
        nextPart += 1
        return part == count ? bytes : nil
    }
}

extension ArraySlice<UInt8> {
    /// The longest start of UTF-8 text that has at most `limit` bytes and splits no scalar.
    func prefix(wholeScalarsWithin limit: Int) -> ArraySlice<UInt8> {
        guard count > limit else { return self }
        var end = startIndex + limit
        // A byte of the form 10xxxxxx continues a scalar.
        while end > startIndex, self[end] & 0xC0 == 0x80 { end -= 1 }
        return self[..<end]
    }
}
