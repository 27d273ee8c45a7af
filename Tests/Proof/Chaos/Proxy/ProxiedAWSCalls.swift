import FederationHarness
import Synchronization
import TestSupport

/// Encrypts, decrypts and creates keys by the AWS KMS API. Each CreateKey must make exactly one key.
final class ProxiedAWSCalls: ProxiedCalls {
    /// Of each operation, so that several calls are open when a node fails.
    private static let callerCount = 4

    private let client: AWSClient
    private let key: String
    private let sealed: Mutex<[(plaintext: [UInt8], ciphertext: String)]>
    /// One ARN for each acknowledged CreateKey.
    private let created: Mutex<[String]>

    /// Returns when the proxy serves the client, whose tenant must have no keys yet.
    init(client: AWSClient) async throws {
        try await retrying("the proxy does not serve") { _ = try await client.listKeys() }
        let key = try await client.createKey()
        let ciphertext = try await client.encrypt([1], key: key)
        self.client = client
        self.key = key
        sealed = Mutex([([1], ciphertext)])
        created = Mutex([key])
    }

    func callers(perSecond total: Double) -> [Callers] {
        let rate = total / Double(Self.callerCount)
        return [
            Callers("Encrypt", count: Self.callerCount, perSecond: 0.4 * rate) { try await self.encrypt($0) },
            Callers("Decrypt", count: Self.callerCount, perSecond: 0.4 * rate) { try await self.decrypt($0) },
            Callers("CreateKey", count: Self.callerCount, perSecond: 0.2 * rate) { _ in try await self.createKey() },
        ]
    }

    func countWrites() async throws -> Int {
        let expected = created.withLock { $0.sorted() }
        // The node in use may still lack the last keys.
        try await retrying("the keys are not those that were created", for: .seconds(5)) {
            let found = try await client.listKeys().sorted()
            guard found != expected else { return }
            throw TestFailure("there are \(found.count) keys after \(expected.count) acknowledged CreateKey calls")
        }
        return expected.count
    }

    func close() async { await client.close() }

    private func encrypt(_ number: Int) async throws {
        let plaintext = Array("message \(number)".utf8)
        let ciphertext = try await client.encrypt(plaintext, key: key)
        sealed.withLock { $0.append((plaintext, ciphertext)) }
    }

    /// Opens a ciphertext of half the run's age, which another node may have made.
    private func decrypt(_ number: Int) async throws {
        let entry = sealed.withLock { $0[number / 2 % $0.count] }
        try await client.decrypt(entry.ciphertext, expecting: entry.plaintext)
    }

    private func createKey() async throws {
        let made = try await client.createKey()
        created.withLock { $0.append(made) }
    }
}
