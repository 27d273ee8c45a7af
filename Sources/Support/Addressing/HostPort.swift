/// Where something listens: a host and a port. As text it is `host:port`, an IPv6 address in brackets (RFC 3986,
/// section 3.2.2).
package struct HostPort: Hashable, Sendable, CustomStringConvertible {
    /// A name or an address, without brackets.
    package var host: String
    package var port: Int

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Reads `host:port`. Throws the sentence that says what is wrong.
    package init(parsing text: String) throws(HostPortError) {
        guard let colon = text.lastIndex(of: ":"), let port = Self.port(text[text.index(after: colon)...]) else {
            throw HostPortError("'\(text)' is not host:port")
        }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            throw HostPortError("'\(text)' is not host:port; put an IPv6 address in brackets, as in [::1]:7201")
        }
        guard !host.isEmpty, !host.contains(where: { "[]".contains($0) }) else {
            throw HostPortError("'\(text)' is not host:port")
        }
        self.init(host: String(host), port: port)
    }

    package var description: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Whether the text has 1 to 253 bytes, and only those that a host name or an address may contain.
    package static func isHost(_ text: String) -> Bool {
        let allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:%".utf8
        return (1...253).contains(text.utf8.count) && text.utf8.allSatisfy(allowed.contains)
    }

    /// Decimal digits from 1 to 65535.
    private static func port(_ text: Substring) -> Int? {
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        guard text.utf8.allSatisfy(digits.contains), let port = UInt16(text), port > 0 else { return nil }
        return Int(port)
    }
}

/// Why a text is not `host:port`, in one sentence.
package struct HostPortError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
