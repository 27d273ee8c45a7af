import HTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL
import StrictJSON
import Transport

/// The only way to the source. It can send nothing but GET, so a migration cannot change anything there.
package final class SourceConnection: Sendable {
    /// The most bytes of an answer, unless the request says otherwise. A list of a million names fits.
    static let answerLimit = 64 << 20
    private static let attempts = 6
    private static let longestPause = Duration.seconds(60)

    let address: SourceAddress
    private let token: SourceToken
    private let namespace: String?
    private let connections: HTTPConnections

    /// - Parameter authorities: a PEM file to trust in place of the system's authorities.
    package init(to address: SourceAddress, token: SourceToken, namespace: String?, authorities: String?) throws {
        guard (namespace ?? "").utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw MigrationFailure("the source's namespace must consist of printable ASCII without spaces")
        }
        self.address = address
        self.token = token
        self.namespace = namespace
        connections = try HTTPConnections(endpoint: address, authorities: authorities)
    }

    /// The field `data` of the answer. Nil if nothing is there. A deleted version answers 404 and still has the field.
    func read(_ path: String, version: UInt32? = nil, limit: Int = SourceConnection.answerLimit) async throws -> JSON? {
        let answer = try await get(path, query: version.map { "?version=\($0)" } ?? "", limit: limit)
        return try await data(of: answer, path: path, capability: "read")
    }

    /// The names in a folder, whose path is given without a slash at its end. Folders among them end with one.
    func list(_ path: String) async throws -> [String] {
        let answer = try await get(path + "/", query: "?list=true", limit: Self.answerLimit)
        let keys = try await data(of: answer, path: path + "/", capability: "list")?["keys"]
        // Vault answers 404 for an empty folder, so a success without names says nothing about the folder.
        if keys == nil, answer.head.status.code == 404 { return [] }
        guard case .array(let items)? = keys else { throw SourceError.malformed("keys") }
        let names = items.compactMap(\.text)
        guard names.count == items.count else { throw SourceError.malformed("keys") }
        return names
    }

    // MARK: - Answers

    private func data(of answer: HTTPAnswer, path: String, capability: String) async throws -> JSON? {
        switch answer.head.status.code {
        case 200:
            let body: JSON
            do { body = try JSON(parsing: answer.body) } catch {
                throw SourceError.unusable("the answer is not JSON that Claviger accepts: \(error)")
            }
            guard let data = body["data"] else { throw SourceError.malformed("data") }
            return data
        case 404:
            // Vault says that nothing is there with an empty list of errors. Anything else is about the route.
            guard let body = try? JSON(parsing: answer.body), body["errors"]?.items.isEmpty ?? true else {
                throw SourceError.unsupportedPath(refusal(answer))
            }
            return body["data"]
        case 403:
            try await requireValidToken()
            throw SourceError.denied(path: path, capability: capability)
        case 405:
            throw SourceError.unsupportedPath(refusal(answer))
        default:
            throw SourceError.unusable(refusal(answer))
        }
    }

    /// Every valid token may ask for its mounts, so a refusal tells an expired token from a missing right.
    private func requireValidToken() async throws {
        let answer = try await get(SourceMount.visibleMountsPath, query: "", limit: Self.answerLimit)
        guard answer.head.status.code == 403 else { return }
        throw MigrationFailure(
            "\(address) refuses the token: it is wrong, has expired, or belongs to another namespace")
    }

    /// The status with the beginning of the source's own words, which are untrusted and could quote the request.
    private func refusal(_ answer: HTTPAnswer) -> String {
        let errors = (try? JSON(parsing: answer.body))?["errors"]?.items.compactMap(\.text) ?? []
        let status = "the source answers \(answer.head.status.code)"
        return errors.isEmpty ? status : "\(status): \(quoted(errors.joined(separator: "; ")))"
    }

    private func quoted(_ text: String) -> String {
        let words = text.replacing(token.text, with: "(token)").split(whereSeparator: \.isWhitespace)
        return String(String.UnicodeScalarView(words.joined(separator: " ").unicodeScalars.prefix(200)))
    }

    // MARK: - Requests

    /// Retries what may pass. If the source stays unavailable the run ends, because every further item would wait too.
    private func get(_ path: String, query: String, limit: Int) async throws -> HTTPAnswer {
        let head = request(for: "\(address.prefix)/v1/\(SourcePath.encoded(path))\(query)")
        var attempt = 1
        while true {
            let isLast = attempt == Self.attempts
            var pause = Duration.milliseconds(Int.random(in: 75...125) << attempt)
            if let answer = try await exchange(head, limit: limit, isLast: isLast) {
                let status = answer.head.status.code
                if (300..<400).contains(status) { throw redirection(answer) }
                // A performance standby answers 412 until it has caught up.
                let mayPass = status == 412 || status == 429 || status >= 500
                // A 500 can concern one damaged item.
                if !mayPass || isLast && status == 500 { return answer }
                if isLast { throw MigrationFailure("\(address) is unavailable: \(refusal(answer))") }
                let asked = answer.head.headers.first(name: "retry-after").flatMap { UInt16($0) } ?? 0
                pause = min(max(pause, .seconds(asked)), Self.longestPause)
            }
            try await Task.sleep(for: pause)
            attempt += 1
        }
    }

    private func request(for target: String) -> HTTPRequestHead {
        var headers: HTTPHeaders = [
            "host": address.authority, "user-agent": "claviger", "x-vault-request": "true", "x-vault-token": token.text,
        ]
        if let namespace { headers.add(name: "x-vault-namespace", value: namespace) }
        return HTTPRequestHead(version: .http1_1, method: .GET, uri: target, headers: headers)
    }

    /// Nil if the connection has failed and another attempt may succeed.
    private func exchange(_ head: HTTPRequestHead, limit: Int, isLast: Bool) async throws -> HTTPAnswer? {
        do {
            return try await connections.exchange(head, body: [], limit: limit)
        } catch HTTPFailure.tooLarge {
            throw SourceError.tooLarge
        } catch {
            try Task.checkCancellation()
            if let advice = Self.advice(afterHandshake: error) {
                throw MigrationFailure("TLS with \(address) failed: \(advice)")
            }
            guard isLast else { return nil }
            throw MigrationFailure("\(address) cannot be reached: \(ConnectionFailure.Cause(exchanging: error))")
        }
    }

    /// Nil unless TLS has failed for good. The library's own text names its source files, and helps no operator.
    private static func advice(afterHandshake error: any Error) -> String? {
        if error is NIOSSLExtraError { return "check that --from has a host name that is in its certificate" }
        guard case NIOSSLError.handshakeFailed(.sslError) = error else { return nil }
        return "check that it serves HTTPS with a valid certificate, and name that certificate's authority with "
            + "--ca-file"
    }

    private func redirection(_ answer: HTTPAnswer) -> MigrationFailure {
        let location = answer.head.headers.first(name: "location") ?? ""
        let origin = location.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
        return MigrationFailure(
            "\(address) redirects to '\(quoted(origin))', and the token follows no redirect. If that is the active "
                + "node of the source, specify it with --from")
    }
}
