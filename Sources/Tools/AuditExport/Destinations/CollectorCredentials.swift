import Administration
package import Files
package import NIOHTTP1

/// The files with a collector's token and headers. No error quotes them.
package struct CollectorCredentials: Sendable {
    private static let fileLimit = 16 << 10
    /// Headers that frame the request.
    private static let reserved = ["host", "content-length", "transfer-encoding", "content-encoding", "connection"]

    let tokenFile: String?
    let headerFile: String?
    /// The word before the token in the Authorization header.
    let scheme: String

    package init(tokenFile: String?, headerFile: String?, scheme: String) {
        self.tokenFile = tokenFile
        self.headerFile = headerFile
        self.scheme = scheme
    }

    /// The headers of the latest good files.
    func headers(in memory: FileMemory) throws -> HTTPHeaders {
        try memory.read("credential for the collector", at: [tokenFile, headerFile].compactMap { $0 }) { try headers() }
    }

    /// Reads both files.
    package func headers() throws(LocatedError) -> HTTPHeaders {
        try SecretFileOption.require(tokenFile, of: "--https-token-file")
        try SecretFileOption.require(headerFile, of: "--https-header-file")
        var headers = HTTPHeaders()
        if let headerFile { headers = try Self.headers(in: headerFile) }
        guard let tokenFile else { return headers }
        guard !headers.contains(name: "authorization") else {
            throw LocatedError(
                headerFile ?? "",
                "contains an Authorization header, which --https-token-file also sets; use only one of them")
        }
        let lines = try Self.lines(of: tokenFile)
        guard lines.count == 1, !lines[0].text.contains(where: Self.isBlank) else {
            throw LocatedError(tokenFile, "must contain only the token; for a whole header, use --https-header-file")
        }
        headers.add(name: "authorization", value: "\(scheme) \(lines[0].text)")
        return headers
    }

    private static func headers(in path: String) throws(LocatedError) -> HTTPHeaders {
        var headers = HTTPHeaders()
        for line in try lines(of: path) {
            let name = String(line.text.prefix { $0 != ":" })
            let value = String(line.text.dropFirst(name.count + 1).drop(while: isBlank))
            let isName = !name.isEmpty && name.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
            guard isName, !value.isEmpty else {
                throw LocatedError("\(path): line \(line.number)", "is not a header such as `X-Api-Key: VALUE`")
            }
            guard !reserved.contains(name.lowercased()) else {
                throw LocatedError("\(path): line \(line.number)", "is a header that the exporter controls; remove it")
            }
            headers.add(name: name, value: value)
        }
        return headers
    }

    /// The lines that have text, without the blanks around it. There is at least one.
    private static func lines(of path: String) throws(LocatedError) -> [(number: Int, text: Substring)] {
        let content = try TextFile.read(path, limit: fileLimit, droppingMark: true)
        var found: [(number: Int, text: Substring)] = []
        let lines = content.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
        for (index, line) in lines.enumerated() {
            var text = line.drop(while: isBlank)
            while let last = text.last, isBlank(last) { text.removeLast() }
            guard text.utf8.allSatisfy({ (0x20...0x7E).contains($0) || $0 == UInt8(ascii: "\t") }) else {
                throw LocatedError("\(path): line \(index + 1)", "contains a character that is not printable ASCII")
            }
            if !text.isEmpty { found.append((index + 1, text)) }
        }
        guard !found.isEmpty else { throw LocatedError(path, "is empty") }
        return found
    }

    private static func isBlank(_ character: Character) -> Bool { character == " " || character == "\t" }
}
