import Addressing
import ArgumentParser
import HTTPClient

/// The value of `--https`. Some collectors have a secret in the path or the query, so errors show only the origin.
struct CollectorURL: HTTPEndpoint, CustomStringConvertible {
    private let url: WebURL

    init(_ text: String) throws {
        guard let url = WebURL(text) else {
            let authority = text.split(separator: "/").dropFirst().first?.prefix { $0 != "?" }
            throw ValidationError(
                authority?.contains("@") == true
                    ? "--https accepts no user or password; put credentials into --https-header-file"
                    : "--https must be a URL such as https://HOST[:PORT]/PATH, in ASCII and without #")
        }
        self.url = url
    }

    var usesTLS: Bool { url.usesTLS }
    var host: String { url.host }
    var port: Int { url.port }
    var path: String { url.path }
    var query: String { url.query }
    var authority: String { url.authority }
    var description: String { url.origin }

    /// The parts that may be credentials: the query's values, and segments of the path that are too long for words.
    var secrets: [String] {
        let values = query.split(separator: "&").map { $0.drop { $0 != "=" }.dropFirst() }
        return (values + path.split(separator: "/").filter { $0.count >= 16 }).map(String.init)
    }
}
