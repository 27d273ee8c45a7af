package import ClientAPI
package import Logging
import NIOCore
import Telemetry
package import Transport

/// The plugin's connections to the federation, made anew when the identity on disk changes.
package final class FederationAccess: Sendable {
    package let upstream: ClientUpstream
    private let configuration: SocketConfiguration
    private let logger: Logger
    private let metrics: SocketMetrics
    private let first: IdentityFiles?

    private let lookInterval: Duration
    private let closingDelay: Duration

    /// How long a new identity may take to use the key.
    private static let proofTimeout = Duration.seconds(5)

    /// Reads the identity and begins to connect; nobody need answer yet.
    ///
    /// - Parameters:
    ///   - lookInterval: between two looks at the identity's files.
    ///   - closingDelay: longer than any call: after this the connections of a former identity carry nothing.
    package init(
        _ configuration: SocketConfiguration, logger: Logger, metrics: SocketMetrics = SocketMetrics(),
        lookInterval: Duration = .seconds(5), closingDelay: Duration = .seconds(35)
    ) async throws(TransportError) {
        self.configuration = configuration
        self.logger = logger
        self.metrics = metrics
        self.lookInterval = lookInterval
        self.closingDelay = closingDelay
        first = IdentityFiles(directory: configuration.identity)
        upstream = try await Self.upstream(configuration, metrics: metrics)
    }

    private static func upstream(
        _ configuration: SocketConfiguration, metrics: SocketMetrics
    ) async throws(TransportError) -> ClientUpstream {
        var client = try ClientConfiguration(
            endpoints: configuration.endpoints, identityDirectory: configuration.identity,
            preferredRegions: configuration.regions)
        client.balance = configuration.balance
        client.trustDomain = configuration.trustDomain
        if let trust = configuration.trust { try client.trust(file: trust) }
        // All connections change to a new identity together, after it has used the key.
        client.credentials.files = nil
        client.onFailover = { metrics.failovers.add() }
        do {
            return ClientUpstream(
                key: configuration.key, client: try await FailoverClient(client), term: client.credentials.term)
        } catch {
            throw TransportError(error.description)
        }
    }

    /// Follows the identity's files until cancelled: new ones are in use once they have used the key. Logs when the
    /// certificate in use is about to end.
    package func followIdentity() async {
        await withDiscardingTaskGroup { closings in
            var inUse = first
            var refused: IdentityFiles?
            var reminder = CertificateReminder()
            while !Task.isCancelled {
                let term = upstream.term
                if let left = reminder.due(term) { remind(term, left) }
                try? await Task.sleep(for: lookInterval)
                let found = IdentityFiles(directory: configuration.identity)
                guard let now = found, now != inUse else {
                    metrics.identityRefused.set(found == nil ? 1 : 0)
                    continue
                }
                guard let former = await reload(isQuiet: now == refused) else {
                    refused = now
                    metrics.identityRefused.set(1)
                    continue
                }
                inUse = now
                metrics.identityRefused.set(0)
                closings.addTask { await self.closeLater(former) }
            }
        }
    }

    /// Keeps the numbers of holders in the metrics true until cancelled.
    func countHolders() async {
        while !Task.isCancelled {
            let count = await upstream.holderCount()
            metrics.holders.set(Int64(count?.all ?? 0))
            metrics.reachableHolders.set(Int64(count?.reachable ?? 0))
            try? await Task.sleep(for: configuration.statusRefresh)
        }
    }

    /// Uses the identity that is on disk now if it can use the key, and gives back the former connections, on which
    /// calls may still run. Nil for a half-written identity and for one that is refused: they change nothing.
    ///
    /// - Parameter isQuiet: whether a failure is not logged, because it was before.
    package func reload(isQuiet: Bool = false) async -> FailoverClient? {
        do {
            let new = try await Self.upstream(configuration, metrics: metrics)
            do throws(UpstreamError) {
                try await Self.useKey(through: new)
            } catch {
                await new.close()
                throw TransportError(error.message)
            }
            let former = upstream.takeOver(new)
            logger.notice("the renewed identity is in use", metadata: [LogKey.path: "\(configuration.identity)"])
            return former
        } catch {
            guard !isQuiet, !Task.isCancelled else { return nil }
            logger.warning(
                "the identity on disk cannot use the key; the former one stays in use",
                metadata: [LogKey.path: "\(configuration.identity)", LogKey.errorReason: "\(error)"])
            return nil
        }
    }

    private static func useKey(through upstream: ClientUpstream) async throws(UpstreamError) {
        let deadline = ContinuousClock.now + proofTimeout
        let key = try await upstream.describe(confirmed: false, deadline: deadline)
        do throws(UpstreamError) {
            let sample = (0..<32).map { _ in UInt8.random(in: .min ... .max) }
            try await upstream.prove(key, sample: sample, deadline: deadline)
        } catch {
            // Nodes look at the caller's rights first: a key that is disabled says nothing against the identity.
            guard !key.isEnabled, error.kind == .versionRetired else { throw error }
        }
    }

    private func closeLater(_ former: FailoverClient) async {
        try? await Task.sleep(for: closingDelay)
        await former.close()
    }

    private func remind(_ term: CertificateTerm, _ left: Int64) {
        let metadata: Logger.Metadata = [
            LogKey.path: "\(term.file)", "ends": "\(CertificateTerm.text(term.ends))", "days.left": "\(left / 86_400)",
        ]
        if left > 0 {
            logger.warning("the plugin's certificate expires soon", metadata: metadata)
        } else {
            logger.error("the plugin's certificate has expired: no node accepts it any more", metadata: metadata)
        }
    }

    /// Ends all connections.
    package func close() async { await upstream.close() }
}
