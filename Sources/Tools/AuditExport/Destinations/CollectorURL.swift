import Addressing
package import Administration
import HTTPClient

/// The value of `--https`. Some collectors have a secret in the path or the query, so errors show only the origin.
package struct CollectorURL: HTTPEndpoint, Sendable, CustomStringConvertible {
    private let url: WebURL

    package init(_ text: String) throws(CommandFailure) {
        guard let url = WebURL(text) else {
            let authority = text.split(separator: "/").dropFirst().first?.prefix { $0 != "?" }
            throw CommandFailure(
                authority?.contains("@") == true
                    ? "--https accepts no user or password; put credentials into --https-header-file"
                    : "--https must be a URL such as https://HOST[:PORT]/PATH, in ASCII and without #")
        }
        self.url = url
    }

    package var usesTLS: Bool { url.usesTLS }
    package var host: String { url.host }
    package var port: Int { url.port }
    package var path: String { url.path }
    package var query: String { url.query }
    package var authority: String { url.authority }
    package var description: String { url.origin }

    /// The parts that may be credentials: the query's values, and segments of the path that are too long for words.
    package var secrets: [String] {
        let values = query.split(separator: "&").map { $0.drop { $0 != "=" }.dropFirst() }
        return (values + path.split(separator: "/").filter { $0.count >= 16 }).map(String.init)
    }
}
