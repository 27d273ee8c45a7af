package import ClientAPI
import TestSupport

/// A caller of the Vault API.
package struct VaultUser: Sendable {
    /// Empty for a caller without a token.
    package var token: String
    /// The name in policies and audit records.
    package let principal: String

    /// A caller whose token was made elsewhere.
    package init(token: String) {
        self.token = token
        principal = ""
    }

    /// Makes a token, and a policy that allows its user these actions on the tenant's keys and secrets.
    package init(
        _ name: String, placement: String, tenant: String, actions: [String], by client: FailoverClient
    ) async throws {
        let made = try await retrying("\(placement) makes no token") {
            try await client.createCredential(for: name, in: "\(placement)/\(tenant)", isToken: true)
        }
        try await client.allow(made.credential, actions: actions, in: placement)
        token = made.token
        principal = made.credential.principal
    }

    /// A whole request for a path below `/v1/`. It has no idempotency key.
    package func request(_ method: String, _ path: String, headers: [String] = [], body: [UInt8] = []) -> [UInt8] {
        head(method, path, headers: headers + ["content-length: \(body.count)"]) + body
    }

    /// The head of a request. `headers` are whole lines without their ends.
    package func head(_ method: String, _ path: String, headers: [String]) -> [UInt8] {
        let lines = ["host: localhost"] + (token.isEmpty ? [] : ["x-vault-token: \(token)"]) + headers
        return Array("\(method) /v1/\(path) HTTP/1.1\r\n\(lines.joined(separator: "\r\n"))\r\n\r\n".utf8)
    }
}
