package import ClientAPI
import FileFollowing
import Files
package import Logging
import NIOCore
import NIOPosix
import Telemetry
package import Transport

/// The plugin's connections to the federation, made anew when the identity on disk changes.
package final class FederationAccess: Sendable {
    package let upstream: ClientUpstream
    private let configuration: SocketConfiguration
    private let logger: Logger
    private let metrics: SocketMetrics
    /// It knows the files as they were before the first connections.
    private let firstWatch: FileWatch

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
        lookInterval: Duration = FileWatch.interval, closingDelay: Duration = .seconds(35)
    ) async throws(TransportError) {
        self.configuration = configuration
        self.logger = logger
        self.metrics = metrics
        self.lookInterval = lookInterval
        self.closingDelay = closingDelay
        let directory = configuration.identity
        let others = configuration.trust.map { [$0] } ?? []
        firstWatch = FileWatch(
            "identity", at: { CertificateFolder(directory).filePaths + others },
            report: { Self.log(problem: $0.problem, about: directory, to: logger) })
        upstream = try await Self.upstream(configuration, metrics: metrics)
    }

    private static func log(problem: String?, about directory: String, to logger: Logger) {
        guard let problem else {
            return logger.notice("the renewed identity is in use", metadata: [LogKey.path: "\(directory)"])
        }
        logger.warning(
            "the identity on disk cannot use the key; the former one stays in use",
            metadata: [LogKey.path: "\(directory)", LogKey.errorReason: "\(problem)"])
    }

    private static func upstream(
        _ configuration: SocketConfiguration, metrics: SocketMetrics
    ) async throws(TransportError) -> ClientUpstream {
        // The client follows no files: all connections change to a new identity together, after it has used the key.
        var client = ClientConfiguration(
            endpoints: configuration.endpoints, credentials: try TLSCredentials(directory: configuration.identity),
            preferredRegions: configuration.regions)
        client.balance = configuration.balance
        client.trustDomain = configuration.trustDomain
        if let trust = configuration.trust { try client.trust(file: trust) }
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
            var watch = firstWatch
            var reminder = CertificateReminder()
            remind(by: &reminder)
            await FileLooks.run(every: lookInterval) { isAsked in
                if isAsked { watch.forgetRefusal() }
                if let former = await takeChange(noticedBy: &watch) {
                    closings.addTask { await self.closeLater(former) }
                }
                metrics.identityRefused.set(watch.problem == nil ? 0 : 1)
                remind(by: &reminder)
            }
        }
    }

    /// Returns the former connections if new files are in use.
    private func takeChange(noticedBy watch: inout FileWatch) async -> FailoverClient? {
        let look = try? await NIOThreadPool.singleton.runIfActive { [watch] in
            var watch = watch
            let found = watch.change()
            return (watch: watch, found: found)
        }
        watch = look?.watch ?? watch
        guard let found = look?.found else { return nil }
        do {
            let former = try await reload()
            watch.adopt(found)
            return former
        } catch {
            if !Task.isCancelled { watch.refuse(found, because: error.message) }
            return nil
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
    /// calls may still run. A half-written identity and one that is refused change nothing.
    package func reload() async throws(TransportError) -> FailoverClient {
        let new = try await Self.upstream(configuration, metrics: metrics)
        do throws(UpstreamError) {
            try await Self.useKey(through: new)
        } catch {
            await new.close()
            throw TransportError(error.message)
        }
        return upstream.takeOver(new)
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

    private func remind(by reminder: inout CertificateReminder) {
        let term = upstream.term
        guard let left = reminder.due(term) else { return }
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
