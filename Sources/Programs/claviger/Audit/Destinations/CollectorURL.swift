import Addressing
import ArgumentParser
import HTTPClient

/// The value of `--https`. Some collectors have a secret in the path or the query, so errors show only the origin.
struct CollectorURL: HTTPEndpoint, CustomStringConvertible {
    let usesTLS: Bool
    let host: String
    let port: Int
    /// Begins with a slash.
    let path: String
    /// With its question mark, or empty.
    let query: String

    init(_ text: String) throws {
        let mistake = ValidationError("--https must be a URL such as https://HOST[:PORT]/PATH, in ASCII and without #")
        usesTLS = text.lowercased().hasPrefix("https://")
        let isPlainASCII = text.utf8.allSatisfy { (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "#") }
        guard usesTLS || text.lowercased().hasPrefix("http://"), isPlainASCII else { throw mistake }
        let rest = text.dropFirst(usesTLS ? "https://".count : "http://".count)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        guard !authority.contains("@") else {
            throw ValidationError("--https accepts no user or password; put credentials into --https-header-file")
        }
        let hasPort = authority.contains(":") && authority.last != "]"
        guard let place = try? HostPort(parsing: hasPort ? String(authority) : "\(authority):\(usesTLS ? 443 : 80)"),
            HostPort.isHost(place.host)
        else { throw mistake }
        host = place.host
        port = place.port
        let target = rest.dropFirst(authority.count)
        let written = target.prefix { $0 != "?" }
        path = written.isEmpty ? "/" : String(written)
        query = String(target.dropFirst(written.count))
    }

    /// The value of the Host header.
    var authority: String {
        (host.contains(":") ? "[\(host)]" : host) + (port == (usesTLS ? 443 : 80) ? "" : ":\(port)")
    }

    var description: String { (usesTLS ? "https://" : "http://") + authority }

    /// The parts that may be credentials: the query's values, and segments of the path that are too long for words.
    var secrets: [String] {
        let values = query.split(separator: "&").map { $0.drop { $0 != "=" }.dropFirst() }
        return (values + path.split(separator: "/").filter { $0.count >= 16 }).map(String.init)
    }
}
