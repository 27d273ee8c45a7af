import FoundationEssentials
package import NIOCore
package import StrictJSON
import TestSupport

/// A client of the AWS KMS API that keeps its connections, and never repeats a request.
package final class AWSClient: Sendable {
    package let user: AWSUser
    package let target: HTTP1Target
    private let connections: HTTP1Pool

    package init(_ user: AWSUser, at target: HTTP1Target, on loop: any EventLoop) {
        self.user = user
        self.target = target
        connections = HTTP1Pool(target, on: loop)
    }

    /// The parameters of an Encrypt.
    package static func encryption(of plaintext: [UInt8], key: String) -> JSON {
        JSON(["KeyId": .string(key), "Plaintext": .string(Data(plaintext).base64EncodedString())])
    }

    /// The parameters of a Decrypt. The ciphertext is in base64.
    package static func decryption(of ciphertext: String) -> JSON { JSON(["CiphertextBlob": .string(ciphertext)]) }

    /// The body of the answer. Throws unless its status is 200.
    package func answer(to operation: String, _ parameters: JSON) async throws -> [UInt8] {
        try await connections.answer(to: user.request(operation, body: parameters.bytes))
    }

    /// Makes a symmetric key, and returns its ARN.
    package func createKey() async throws -> String {
        try Self.text("Arn", in: await call("CreateKey", .object([]))["KeyMetadata"])
    }

    /// The ARNs of all keys of the user's tenant.
    package func listKeys() async throws -> [String] {
        var keys: [String] = []
        var marker: JSON?
        repeat {
            let page = try await call("ListKeys", JSON(["Marker": marker]))
            guard case .array(let items) = page["Keys"] else { throw TestFailure("the answer has no Keys") }
            keys += try items.map { try Self.text("KeyArn", in: $0) }
            marker = page["NextMarker"]
        } while marker != nil
        return keys
    }

    /// Returns the ciphertext in base64.
    package func encrypt(_ plaintext: [UInt8], key: String) async throws -> String {
        try Self.text("CiphertextBlob", in: await call("Encrypt", Self.encryption(of: plaintext, key: key)))
    }

    /// Throws unless the ciphertext opens to this plaintext. Returns the body of the answer.
    @discardableResult
    package func decrypt(_ ciphertext: String, expecting plaintext: [UInt8]) async throws -> [UInt8] {
        let body = try await answer(to: "Decrypt", Self.decryption(of: ciphertext))
        guard try Self.text("Plaintext", in: JSON(parsing: body)) == Data(plaintext).base64EncodedString() else {
            throw TestFailure("another plaintext came back")
        }
        return body
    }

    /// Closes the idle connections. A later call makes a new one.
    package func close() async { await connections.close() }

    private func call(_ operation: String, _ parameters: JSON) async throws -> JSON {
        try JSON(parsing: await answer(to: operation, parameters))
    }

    private static func text(_ name: String, in object: JSON?) throws -> String {
        guard let text = object?[name]?.text else { throw TestFailure("the answer has no \(name)") }
        return text
    }
}
