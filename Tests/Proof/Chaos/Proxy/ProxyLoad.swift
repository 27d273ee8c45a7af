package import FederationHarness
import Synchronization
import TestSupport

extension Load.Kind {
    /// Calls of the AWS KMS API through `claviger proxy`. They are the only calls that this program makes itself.
    package static var proxy: Self { .callers }

    /// The name in scenario files.
    var word: String { self == .proxy ? "proxy" : rawValue }
}

extension Scenario {
    /// Whether nodes need an HTTP port. They get none otherwise, because released programs refuse the field.
    package var needsProxy: Bool { loads.contains { $0.kind == .proxy } }
}

/// Encrypts, decrypts and creates keys through one proxy. No call is repeated.
final class ProxyLoad: Sendable {
    /// The last call, which fails unless each CreateKey has made exactly one key.
    static let census = "ListKeys"
    /// Of each operation, so that several calls are open when a node fails.
    private static let callerCount = 4

    private let load: Load
    private let client: AWSClient
    private let key: String
    private let sealed: Mutex<[(plaintext: [UInt8], ciphertext: String)]>
    /// One ARN for each acknowledged CreateKey.
    private let created: Mutex<[String]>

    /// Returns when the proxy serves the client, whose tenant must have no keys yet.
    init(_ load: Load, client: AWSClient) async throws {
        try await retrying("the proxy of \(load.placement) does not serve") { _ = try await client.listKeys() }
        let key = try await client.createKey()
        let ciphertext = try await client.encrypt([1], key: key)
        self.load = load
        self.client = client
        self.key = key
        sealed = Mutex([([1], ciphertext)])
        created = Mutex([key])
    }

    /// Calls for so long, and then counts the keys. Returns the calls, numbered from zero.
    func run(for length: Duration, in environment: any LoadEnvironment) async -> [RecordedCall] {
        let history = HistoryRecorder()
        let rate = load.rate / Double(Self.callerCount)
        let callers = [
            Callers("Encrypt", count: Self.callerCount, perSecond: 0.4 * rate) { try await self.encrypt($0) },
            Callers("Decrypt", count: Self.callerCount, perSecond: 0.4 * rate) { try await self.decrypt($0) },
            Callers("CreateKey", count: Self.callerCount, perSecond: 0.2 * rate) { _ in try await self.createKey() },
        ]
        let runner = LoadRunner(loads: [], callers: callers, environment: environment, recorder: history, seed: 0)
        runner.start()
        try? await Task.sleep(for: length)
        await runner.stop()
        let number = history.begin(
            load: .proxy, client: 0, region: "", subject: Self.census, request: .list, at: environment.now)
        let outcome = await countKeys()
        history.end(number, outcome: outcome, at: environment.now)
        await client.close()
        return history.calls
    }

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

    private func countKeys() async -> RecordedCall.Outcome {
        let expected = created.withLock { $0.sorted() }
        do {
            // The node in use may still lack the last keys.
            try await retrying("the keys are not those that were created", for: .seconds(5)) {
                let found = try await client.listKeys().sorted()
                guard found != expected else { return }
                throw TestFailure("there are \(found.count) keys after \(expected.count) acknowledged CreateKey calls")
            }
            return .done(.listed(expected.count))
        } catch {
            return .refused(code: "\(error)")
        }
    }
}
