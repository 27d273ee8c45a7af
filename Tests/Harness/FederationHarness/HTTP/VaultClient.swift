package import NIOCore
package import StrictJSON
import TestSupport

/// A client of the Vault API that keeps its connections, and never repeats a request. Its secrets are below the mount
/// `secret/`, and have the one field `value`.
package final class VaultClient: Sendable {
    package let user: VaultUser
    private let connections: HTTP1Pool

    package init(_ user: VaultUser, at target: HTTP1Target, on loop: any EventLoop) {
        self.user = user
        connections = HTTP1Pool(target, on: loop)
    }

    /// The body of a write.
    package static func secret(_ value: String) -> JSON { JSON(["data": JSON(["value": .string(value)])]) }

    /// The field `data` of the answer, which is null for a 204. Throws unless the call succeeds.
    @discardableResult
    package func call(_ method: String, _ path: String, _ body: JSON? = nil) async throws -> JSON {
        let answer = try await connections.answer(to: user.request(method, path, body: body?.bytes ?? []))
        guard !answer.isEmpty else { return .null }
        return try JSON(parsing: answer)["data"] ?? .null
    }

    /// Returns the number of the new version.
    @discardableResult
    package func write(_ value: String, to name: String) async throws -> Int {
        try Self.number("version", in: await call("POST", "secret/data/\(name)", Self.secret(value)))
    }

    /// The latest version of a secret.
    package func read(_ name: String) async throws -> (version: Int, value: String) {
        let answer = try await call("GET", "secret/data/\(name)")
        guard let value = answer["data"]?["value"]?.text else { throw TestFailure("the answer has no value") }
        return (try Self.number("version", in: answer["metadata"]), value)
    }

    /// Closes the idle connections. A later call makes a new one.
    package func close() async { await connections.close() }

    private static func number(_ name: String, in object: JSON?) throws -> Int {
        guard case .number(let text)? = object?[name], let number = Int(text) else {
            throw TestFailure("the answer has no \(name)")
        }
        return number
    }
}
