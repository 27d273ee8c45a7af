import CConsoleFiles
import HTTPServer
import NIOHTTP1

/// The pages, styles and scripts that are embedded in the program.
enum WebFiles {
    private static let contentTypes: [Substring: String] = [
        "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "svg": "image/svg+xml",
    ]

    private static let responses: [String: HTTPResponse] = {
        var responses: [String: HTTPResponse] = [:]
        var file = console_files()
        while let name = file.pointee.name, let text = file.pointee.text {
            let path = "/" + String(cString: name)
            let type = path.split(separator: ".").last.flatMap { contentTypes[$0] } ?? "text/plain"
            responses[path] = HTTPResponse(status: .ok, text: String(cString: text), contentType: type)
            file += 1
        }
        return responses
    }()

    /// The URL of a page leads to the one HTML file, whose script then shows that page.
    static func response(for path: String) -> HTTPResponse? {
        let isPage = path == "/" || responses["/pages\(path).js"] != nil
        return responses[isPage ? "/index.html" : path]
    }
}
