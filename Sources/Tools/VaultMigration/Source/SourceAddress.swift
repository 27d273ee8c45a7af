import Addressing
import HTTPClient

/// The URL of the Vault or OpenBao that is read.
package struct SourceAddress: HTTPEndpoint, Sendable, CustomStringConvertible {
    package let usesTLS: Bool
    package let host: String
    package let port: Int
    /// The path under which a reverse proxy serves the source. It is empty, or begins with a slash and ends without.
    let prefix: String

    /// Errors never quote the text, because it may contain a password.
    package init(parsing text: String) throws(MigrationFailure) {
        let mistake = MigrationFailure("the address must be a URL such as https://vault.example:8200")
        usesTLS = text.lowercased().hasPrefix("https://")
        let isPlainASCII = text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !"?#".utf8.contains($0) }
        guard usesTLS || text.lowercased().hasPrefix("http://"), isPlainASCII else { throw mistake }
        let rest = text.dropFirst(usesTLS ? "https://".count : "http://".count)
        let authority = rest.prefix { $0 != "/" }
        guard !rest.contains("@") else {
            throw MigrationFailure("the address must not contain a user or a password; put the token into VAULT_TOKEN")
        }
        let hasPort = authority.contains(":") && authority.last != "]"
        guard let place = try? HostPort(parsing: hasPort ? String(authority) : "\(authority):\(usesTLS ? 443 : 80)"),
            HostPort.isHost(place.host)
        else { throw mistake }
        // No resolver decides where a token travels without TLS.
        host = !usesTLS && place.host.lowercased() == "localhost" ? "127.0.0.1" : place.host
        port = place.port
        prefix = rest.dropFirst(authority.count).split(separator: "/").map { "/\($0)" }.joined()
        guard usesTLS || HostKind.isLoopback(host) else {
            throw MigrationFailure(
                "plain HTTP would expose the token and the keys, so it is accepted only for a loopback address; "
                    + "use https://")
        }
    }

    /// The value of the Host header.
    var authority: String { HostPort(host: host, port: port).description }

    package var description: String { (usesTLS ? "https://" : "http://") + authority + prefix }
}
