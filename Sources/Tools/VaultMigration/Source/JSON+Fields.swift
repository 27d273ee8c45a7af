import StrictJSON
import TimeFormats

/// Reads the fields of the source's answers. A field that is absent has its zero value, as in Vault's own types.
extension JSON {
    /// Empty for anything but an array.
    var items: [JSON] {
        if case .array(let items) = self { items } else { [] }
    }

    /// Empty for anything but an object.
    var members: [(key: String, value: JSON)] {
        if case .object(let members) = self { members } else { [] }
    }

    func flag(_ name: String) throws(SourceError) -> Bool {
        guard let field = self[name] else { return false }
        guard case .bool(let value) = field else { throw .malformed(name) }
        return value
    }

    func count(_ name: String) throws(SourceError) -> UInt32 {
        guard let field = self[name] else { return 0 }
        guard case .number(let digits) = field, let value = UInt32(digits) else { throw .malformed(name) }
        return value
    }

    /// A duration such as `1h0m0s`, in milliseconds.
    func duration(_ name: String) throws(SourceError) -> Int64 {
        guard let field = self[name] else { return 0 }
        guard let text = field.text, let value = try? DurationFormat.milliseconds(text) else { throw .malformed(name) }
        return value
    }

    /// A time by RFC 3339, in nanoseconds since 1970. An empty text is zero.
    func time(_ name: String) throws(SourceError) -> Int64 {
        guard let field = self[name], field.text != "" else { return 0 }
        guard let value = field.text.flatMap(Self.nanoseconds(ofTime:)) else { throw .malformed(name) }
        return value
    }

    private static func nanoseconds(ofTime text: String) -> Int64? {
        let dateAndTime = text.prefix("2031-05-01T12:00:00".count)
        let basic = dateAndTime.filter { $0 != "-" && $0 != ":" } + "Z"
        guard var seconds = TimestampFormat.seconds(ofBasicText: basic) else { return nil }
        var scanner = TimeScanner(String(text.dropFirst(dateAndTime.count)))
        let digits = scanner.take(oneOf: ".") == nil ? "" : scanner.digits()
        guard let fraction = Int64((digits + "000000000").prefix(9)), let zone = scanner.take(oneOf: "Z+-") else {
            return nil
        }
        if zone != "Z" {
            guard let hours = scanner.number(digits: 2), scanner.take(oneOf: ":") != nil,
                let minutes = scanner.number(digits: 2)
            else { return nil }
            seconds += Int64(hours * 3600 + minutes * 60) * (zone == "+" ? -1 : 1)
        }
        guard scanner.isAtEnd else { return nil }
        // Go writes the year 1 for a time that was never set, and a lifetime may end after the year 2262.
        return Int64(clamping: max(0, Int128(seconds) * 1_000_000_000 + Int128(fraction)))
    }
}
