import Addressing
public import ClientAPI
import FoundationEssentials
import NIOCore
import Transport

/// Encrypts, decrypts and manages keys of a Claviger federation.
///
/// A key's name is `placement/tenant/key`, as in `eu/acme/orders`. Each call goes to a node that may hold the key, the
/// nearest first. When a node or a region fails, it goes on to the next one within `timeout`; a write that is repeated
/// so happens once. Copies share their connections.
public struct KeyClient: Sendable {
    /// Longest time for one call, all attempts included.
    public var timeout = Duration.seconds(10)

    let client: ClientAPI.FailoverClient

    /// Connects to a federation.
    ///
    /// - Parameters:
    ///   - endpoints: `host:port` of at least one node's API; the others are learned from it. An IPv6 address stands in
    ///     brackets.
    ///   - identity: the directory with this program's `ca.pem`, `cert.pem` and `key.pem`. Renewed files are read
    ///     without a restart.
    ///   - preferredRegions: the regions to ask first, nearest first.
    ///   - balance: over which holders the uses of keys are spread.
    public init(endpoints: [String], identity: String, preferredRegions: [String] = [], balance: Balance = .first)
        async throws(ClientError)
    {
        guard !endpoints.isEmpty else { throw ClientError(.invalidRequest, "at least one endpoint is required") }
        var configuration = try Self.configuration(endpoints, identity: identity, preferredRegions: preferredRegions)
        configuration.balance = balance.setting
        client = try await ClientAPI.FailoverClient(configuration)
    }

    /// Connects to another federation, which has this program's trust domain as a partner.
    ///
    /// - Parameters:
    ///   - trust: the file that the other federation has made with `claviger partner describe`. Only its authorities
    ///     are trusted. Changed authorities are read without a restart.
    ///   - endpoints: as above. Those of the file are the default.
    ///   - identity: as above.
    ///   - preferredRegions: as above.
    ///   - balance: as above.
    public init(
        trust: String, endpoints: [String] = [], identity: String, preferredRegions: [String] = [],
        balance: Balance = .first
    ) async throws(ClientError) {
        var configuration = try Self.configuration(endpoints, identity: identity, preferredRegions: preferredRegions)
        configuration.balance = balance.setting
        do {
            try configuration.trust(file: trust)
        } catch {
            throw ClientError(.invalidRequest, "\(error)")
        }
        client = try await ClientAPI.FailoverClient(configuration)
    }

    private static func configuration(_ endpoints: [String], identity: String, preferredRegions: [String])
        throws(ClientError) -> ClientConfiguration
    {
        var configuration: ClientConfiguration
        do {
            let places = try endpoints.map { try HostPort(parsing: $0) }
            configuration = try ClientConfiguration(
                endpoints: places.map { ClientEndpoint(host: $0.host, port: $0.port) }, identityDirectory: identity,
                preferredRegions: preferredRegions)
        } catch {
            throw ClientError(.invalidRequest, "\(error)")
        }
        // Nodes are of the trust domain of this program's own name, `spiffe://domain/path`.
        let name = configuration.credentials.name ?? ""
        configuration.trustDomain = name.split(separator: "/").dropFirst().first.map(String.init) ?? ""
        return configuration
    }

    /// Ends all connections, those of copies too.
    public func close() async { await client.close() }

    /// Why the identity or the trust file on disk cannot be used; nil if they are in force. The client goes on with the
    /// former ones, but the program would not start again. The library writes no log, so check this in a probe.
    public var fileProblem: String? { client.fileProblem }

    var limit: TimeAmount { TimeAmount(timeout) }

    // MARK: - Encrypt and Decrypt

    /// Encrypts with the key's primary version. `context` is not secret; decrypting must bring the same one.
    public func encrypt(
        _ plaintext: some Sequence<UInt8>, key: String, context: [String: String] = [:]
    ) async throws(ClientError) -> [UInt8] {
        let answer = try await client.encrypt(
            key: key, plaintext: Array(plaintext), context: context, timeout: limit)
        return Array(answer.ciphertext)
    }

    /// Decrypts with the key and version that the ciphertext names. With `key`, a ciphertext of another one is refused.
    public func decrypt(
        _ ciphertext: some Sequence<UInt8>, key: String? = nil, context: [String: String] = [:],
        allowCompromised: Bool = false
    ) async throws(ClientError) -> [UInt8] {
        let answer = try await client.decrypt(
            ciphertext: Array(ciphertext), context: context, key: key ?? "", allowCompromised: allowCompromised,
            timeout: limit)
        return Array(answer.plaintext)
    }

    /// Encrypts 1 to 1000 items in one call. Each has its own result, in the order of the items.
    public func encryptBatch(
        _ items: [BatchItem], key: String
    ) async throws(ClientError) -> [Result<[UInt8], ClientError>] {
        let requests = items.map { item in
            var request = Claviger_V1_EncryptRequest()
            request.key = key
            request.plaintext = Data(item.bytes)
            request.context = ClientAPI.FailoverClient.entries(item.context)
            return request
        }
        return try await client.encryptBatch(requests, timeout: limit).map {
            $0.hasStatus ? .failure(ClientError($0.status)) : .success(Array($0.result.ciphertext))
        }
    }

    /// Decrypts 1 to 1000 items of one placement in one call. Each has its own result, in the order of the items.
    public func decryptBatch(
        _ items: [BatchItem], key: String? = nil
    ) async throws(ClientError) -> [Result<[UInt8], ClientError>] {
        let requests = items.map { item in
            var request = Claviger_V1_DecryptRequest()
            request.key = key ?? ""
            request.ciphertext = Data(item.bytes)
            request.context = ClientAPI.FailoverClient.entries(item.context)
            return request
        }
        return try await client.decryptBatch(requests, timeout: limit).map {
            $0.hasStatus ? .failure(ClientError($0.status)) : .success(Array($0.result.plaintext))
        }
    }
}

/// One plaintext or ciphertext of a batch.
public struct BatchItem: Hashable, Sendable {
    public var bytes: [UInt8]
    /// As for a single call.
    public var context: [String: String]

    public init(_ bytes: some Sequence<UInt8>, context: [String: String] = [:]) {
        self.bytes = Array(bytes)
        self.context = context
    }
}
