import FederationHarness
import Synchronization
import TestSupport

/// Writes and reads small and large secrets by the Vault API. Each secret has one writer, so each write must make the
/// next version. No read may return an earlier version than any call has returned before it began.
final class ProxiedVaultCalls: ProxiedCalls {
    /// What the callers know of one secret.
    private final class Secret: Sendable {
        let name: String
        private let size: Int
        /// The version of the last acknowledged write.
        let written = Atomic(0)
        /// The latest version in any answer.
        let seen = Atomic(0)

        init(size: Int) {
            name = "chaos/\(size)"
            self.size = size
        }

        /// Every part of a value names its version, so a value that is mixed from two of them is noticed.
        func value(ofVersion version: Int) -> String {
            let part = "\(name):\(version);"
            return String(repeating: part, count: size / part.utf8.count)
        }
    }

    private let client: VaultClient
    private let small = [100, 256, 1000, 4000].map { Secret(size: $0) }
    /// These cross the log in 3 and in 21 pieces.
    private let large = [100_000, 1_000_000].map { Secret(size: $0) }

    /// Returns when each secret has its first version. The client's tenant must have no secrets yet.
    init(client: VaultClient) async throws {
        self.client = client
        try await retrying("the proxy does not serve") { _ = try await client.call("GET", "secret/config") }
        for secret in small + large { try await write(secret) }
    }

    func callers(perSecond rate: Double) -> [Callers] {
        callers(of: small, "small", writes: 0.4 * rate, reads: 0.52 * rate)
            + callers(of: large, "large", writes: 0.03 * rate, reads: 0.05 * rate)
    }

    func countWrites() async throws -> Int {
        var count = 0
        for secret in small + large {
            let expected = secret.written.load(ordering: .relaxed)
            let found = try await read(secret)
            guard found == expected else {
                throw TestFailure("\(secret.name) has version \(found) after the write of version \(expected)")
            }
            count += found
        }
        return count
    }

    func close() async { await client.close() }

    /// One writer and one reader for each secret. A caller's numbers leave the same remainder by their count.
    private func callers(of secrets: [Secret], _ size: String, writes: Double, reads: Double) -> [Callers] {
        let count = secrets.count
        return [
            Callers("write a \(size) secret", count: count, perSecond: writes / Double(count)) {
                try await self.write(secrets[$0 % count])
            },
            Callers("read a \(size) secret", count: count, perSecond: reads / Double(count)) {
                _ = try await self.read(secrets[$0 % count])
            },
        ]
    }

    private func write(_ secret: Secret) async throws {
        let expected = secret.written.load(ordering: .relaxed) + 1
        let version = try await client.write(secret.value(ofVersion: expected), to: secret.name)
        secret.written.store(version, ordering: .relaxed)
        secret.seen.max(version, ordering: .relaxed)
        guard version == expected else {
            throw TestFailure("write number \(expected) of \(secret.name) has made version \(version)")
        }
    }

    /// Returns the version that was read.
    private func read(_ secret: Secret) async throws -> Int {
        let earliest = secret.seen.load(ordering: .relaxed)
        let (version, value) = try await client.read(secret.name)
        secret.seen.max(version, ordering: .relaxed)
        guard version >= earliest else {
            throw TestFailure("a read of \(secret.name) went back from version \(earliest) to \(version)")
        }
        guard value.utf8.elementsEqual(secret.value(ofVersion: version).utf8) else {
            throw TestFailure("version \(version) of \(secret.name) has another value than was written")
        }
        return version
    }
}
