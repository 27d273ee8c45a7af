/// An `http` or `https` URL in ASCII, without a user and without a fragment.
package struct WebURL: Hashable, Sendable {
    package let usesTLS: Bool
    /// Without the brackets of an IPv6 address.
    package let host: String
    package let port: Int
    /// Begins with a slash.
    package let path: String
    /// With its question mark, or empty.
    package let query: String

    /// Nil for any other text.
    package init?(_ text: String) {
        let usesTLS = text.lowercased().hasPrefix("https://")
        let isPlainASCII = text.utf8.allSatisfy { (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "#") }
        guard usesTLS || text.lowercased().hasPrefix("http://"), isPlainASCII else { return nil }
        let rest = text.dropFirst(usesTLS ? "https://".count : "http://".count)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        let hasPort = authority.contains(":") && authority.last != "]"
        guard !authority.contains("@"),
            let place = try? HostPort(parsing: hasPort ? String(authority) : "\(authority):\(usesTLS ? 443 : 80)"),
            HostPort.isHost(place.host)
        else { return nil }
        let target = rest.dropFirst(authority.count)
        let written = target.prefix { $0 != "?" }
        self.usesTLS = usesTLS
        host = place.host
        port = place.port
        path = written.isEmpty ? "/" : String(written)
        query = String(target.dropFirst(written.count))
    }

    /// The value of the Host header.
    package var authority: String {
        (host.contains(":") ? "[\(host)]" : host) + (port == (usesTLS ? 443 : 80) ? "" : ":\(port)")
    }

    /// The scheme, the host and the port.
    package var origin: String { (usesTLS ? "https://" : "http://") + authority }

    /// Whether nobody on the network can read or change an exchange with it.
    package var isProtected: Bool { usesTLS || HostKind.isLoopback(host) }
}
