package import ClientAPI
import NIOCore
import Synchronization
package import Transport

/// The federation through `FailoverClient`. The client in use can be replaced while calls run.
package final class ClientUpstream: KeyUpstream {
    private struct State {
        var client: FailoverClient
        /// Of the certificate that the client shows.
        var term: CertificateTerm
        /// Never changes for a federation, so it is asked once.
        var cluster: [UInt8] = []
        /// The own name of the key that was first found fit. The configured name may come to stand for another key, but
        /// a key_id must stand for the key that has encrypted.
        var ownName: String?
    }

    /// How long after a refusal all calls go to the holder that the checks ask, so that they agree with Status. It is
    /// longer than the pause between two checks, which renew it.
    private static let suspension = TimeAmount.minutes(2)

    private let configuredName: String
    private let state: Mutex<State>

    /// - Parameter key: the full name, `placement/tenant/key`.
    package init(key: String, client: FailoverClient, term: CertificateTerm) {
        configuredName = key
        state = Mutex(State(client: client, term: term))
    }

    /// Uses the client of another upstream from now on. Returns the former one, on which calls may still run.
    package func takeOver(_ other: ClientUpstream) -> FailoverClient {
        let (client, term) = other.state.withLock { ($0.client, $0.term) }
        return state.withLock { state in
            defer {
                state.client = client
                state.term = term
            }
            return state.client
        }
    }

    /// Of the certificate in use.
    package var term: CertificateTerm { state.withLock { $0.term } }

    package var certificateProblem: String? { term.problem()?.description }

    func holderCount() async -> FailoverClient.HolderCount? { await client.holderCount(ofKey: configuredName) }

    /// Ends all connections.
    package func close() async { await client.close() }

    private var client: FailoverClient { state.withLock { $0.client } }
    private var key: String { state.withLock { $0.ownName } ?? configuredName }

    package func describe(
        confirmed: Bool, deadline: ContinuousClock.Instant
    ) async throws(UpstreamError) -> UpstreamKey {
        do throws(ClientError) {
            let cluster = try await cluster(deadline)
            let found = try await client.describeKey(key, confirmed: confirmed, timeout: try Self.left(until: deadline))
            guard found.algorithm.isEmpty || found.algorithm == "aes-256" else {
                throw ClientError(
                    .invalidKeyState, "the key is unsuitable: it is \(found.algorithm), but Kubernetes requires aes-256"
                )
            }
            let primary = found.versions.first { $0.number == found.primaryVersion }
            guard let primary, !found.id.isEmpty else {
                throw ClientError(.internalError, "a node described the key without its primary version")
            }
            let isEnabled = found.enabled && primary.state == .active
            if !isEnabled { client.suspendSpreading(for: Self.suspension) }
            if isEnabled, !found.name.isEmpty { state.withLock { $0.ownName = $0.ownName ?? found.name } }
            let creationTimes = found.versions.filter { $0.state != .destroyed }.map { ($0.number, $0.created) }
            var described = UpstreamKey(
                cluster: cluster, key: Array(found.id), version: primary.number, activatedAt: primary.activated,
                isEnabled: isEnabled,
                creationTimes: Dictionary(creationTimes, uniquingKeysWith: { first, _ in first }))
            if !found.name.isEmpty, found.name != configuredName {
                described.resolvedAlias = UpstreamKey.ResolvedAlias(alias: configuredName, keyName: found.name)
            }
            return described
        } catch {
            let failure = UpstreamError(error)
            if failure.kind == .refused || failure.kind == .notFound { client.suspendSpreading(for: Self.suspension) }
            throw failure
        }
    }

    package func encrypt(
        _ plaintext: [UInt8], version: UInt32, context: [(key: String, value: String)],
        deadline: ContinuousClock.Instant
    ) async throws(UpstreamError) -> [UInt8] {
        do throws(ClientError) {
            let client = self.client
            let answer = try await client.confirmingRefusal(suspendingFor: Self.suspension) {
                () async throws(ClientError) in
                try await client.encrypt(
                    key: key, plaintext: plaintext, version: version, context: Self.dictionary(context),
                    timeout: try Self.left(until: deadline))
            }
            guard answer.keyVersion == version else {
                throw ClientError(.internalError, "a node encrypted with a version other than the requested one")
            }
            return Array(answer.ciphertext)
        } catch {
            throw UpstreamError(ofEncrypt: error)
        }
    }

    package func decrypt(
        _ ciphertext: [UInt8], context: [(key: String, value: String)], deadline: ContinuousClock.Instant
    ) async throws(UpstreamError) -> [UInt8] {
        do throws(ClientError) {
            // The key is named, so that a ciphertext of another key that this identity may use is refused. A name
            // that is not the key's own may have stood for any key of its tenant, whose seeds must stay readable.
            let acceptsTenant = key != configuredName
            let client = self.client
            let answer = try await client.confirmingRefusal(suspendingFor: Self.suspension) {
                () async throws(ClientError) in
                try await client.decrypt(
                    ciphertext: ciphertext, context: Self.dictionary(context), key: acceptsTenant ? "" : configuredName,
                    placement: acceptsTenant ? CiphertextRoute.placement(ofKey: configuredName) ?? "" : "",
                    timeout: try Self.left(until: deadline))
            }
            let isOfTenant = answer.key.split(separator: "/").dropLast() == key.split(separator: "/").dropLast()
            guard isOfTenant || !acceptsTenant else {
                throw ClientError(.ciphertextRejected, "the ciphertext is of another tenant")
            }
            return Array(answer.plaintext)
        } catch {
            throw UpstreamError(error)
        }
    }

    private func cluster(_ deadline: ContinuousClock.Instant) async throws(ClientError) -> [UInt8] {
        let known = state.withLock { $0.cluster }
        guard known.isEmpty else { return known }
        let answer = try await client.describeFederation(timeout: try Self.left(until: deadline))
        guard !answer.clusterID.isEmpty else { throw ClientError(.stale, "the federation has no ID yet") }
        let cluster = Array(answer.clusterID.utf8)
        state.withLock { $0.cluster = cluster }
        return cluster
    }

    private static func dictionary(_ context: [(key: String, value: String)]) -> [String: String] {
        Dictionary(context.map { ($0.key, $0.value) }, uniquingKeysWith: { first, _ in first })
    }

    private static func left(until deadline: ContinuousClock.Instant) throws(ClientError) -> TimeAmount {
        let left = ContinuousClock.now.duration(to: deadline)
        guard left > .zero else { throw ClientError(.deadlineExceeded, "the deadline has passed") }
        return TimeAmount(left)
    }
}
