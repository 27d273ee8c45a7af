/// The version of a key to which objects are brought.
package struct TargetKey: Hashable, Sendable {
    package let name: String
    package let version: UInt32
    /// A later version that waits for a holder, and will replace `version`.
    let pendingVersion: UInt32?
    /// The versions that have been primary, by the hashes of their `key_id`.
    let versions: [String: UInt32]

    /// - Parameter keyIDs: the `key_id` of each version that is or has been primary.
    package init(name: String, version: UInt32, pendingVersion: UInt32?, keyIDs: [UInt32: String]) {
        self.name = name
        self.version = version
        self.pendingVersion = pendingVersion
        versions = Dictionary(keyIDs.map { (ServerMetrics.hash($0.value), $0.key) }, uniquingKeysWith: max)
    }
}

/// The lease that an API server renews every ten seconds. It stays for an hour after the server has stopped.
struct IdentityLease {
    let name: String
    /// The host name, or else the name of the lease.
    let host: String
    /// Whether the lease is renewed as often as those of the other servers.
    let isRenewed: Bool
}

/// One API server, as one connection has seen it.
struct ObservedServer {
    /// Servers on one host have the same identity, and a restart resets the counters.
    struct Process: Hashable {
        let identityHash: String
        let startTime: Double
    }

    let address: String
    let metrics: ServerMetrics
    /// Whether the checks of the KMS providers passed after the metrics were read.
    let isHealthy: Bool
    /// The names of the resources of which this server had tried to patch an object when the metrics were read.
    let probed: Set<String>

    var process: Process { Process(identityHash: metrics.identityHash, startTime: metrics.startTime) }

    /// The providers whose plugins report the present version of one of the keys.
    func providers(of keys: [TargetKey]) -> Set<String> {
        Set(metrics.reportedKeys.filter { _, hash in keys.contains { $0.versions[hash] == $0.version } }.keys)
    }
}

/// The API servers that a cluster has, and what those that answered have said.
///
/// A server records the `key_id` of its plugin's Status, and then replaces its seed. Its health check passes only if
/// that has succeeded. So a server that shows the new `key_id`, and is healthy afterwards, writes with the new version.
struct ServerSurvey {
    var leases: [IdentityLease] = []
    /// How many addresses the Service `kubernetes` has.
    var endpointCount = 0
    var servers: [ObservedServer] = []
    /// Hosts that the operator has declared stopped.
    var stoppedHosts: [String] = []
    /// Whether the operator has named the servers, which replaces the leases in a cluster that has none.
    var areServersNamed = false
    /// Why servers that the operator has named gave no answer.
    var namedFailures: [String] = []
    /// Why the last other address gave no answer.
    var lastFailure: String?

    var hasSeenAll: Bool { !servers.isEmpty && unseenLeases.isEmpty && servers.count >= endpointCount }

    /// The names of the servers that answered.
    var names: [String] { servers.map(name).sorted() }

    mutating func add(_ server: ObservedServer) {
        servers.removeAll { $0.process == server.process }
        servers.append(server)
    }

    /// Why it is not established that every API server writes with the keys' versions. Empty if it is.
    func obstacles(to keys: [TargetKey]) -> [String] {
        let pending = keys.compactMap { key in
            key.pendingVersion.map { "version \($0) of \(key.name) is still pending; run 'claviger doctor'" }
        }
        return pending + servers.flatMap { obstacles(of: $0, to: keys) }.sorted() + namedFailures + absences
    }

    private var unseenLeases: [IdentityLease] {
        leases.filter { lease in
            let isStopped = !lease.isRenewed && stoppedHosts.contains(lease.host)
            return !isStopped && !servers.contains { $0.metrics.identityHash == ServerMetrics.hash(lease.name) }
        }
    }

    private var absences: [String] {
        let advice = "name each API server with --api-server URL" + (lastFailure.map { " (\($0))" } ?? "")
        if servers.isEmpty { return ["no API server could be asked" + (lastFailure.map { ": \($0)" } ?? "")] }
        if leases.isEmpty, !areServersNamed { return ["the cluster's API servers have no identity leases; \(advice)"] }
        // A server without a KMS v2 provider does not show its identity, and has an obstacle of its own.
        if servers.contains(where: { $0.metrics.statusTimes.isEmpty }) { return [] }
        if unseenLeases.isEmpty, servers.count < endpointCount {
            return ["the Service kubernetes has \(endpointCount) API servers, and \(servers.count) answered; \(advice)"]
        }
        return unseenLeases.map { lease in
            lease.isRenewed
                ? "the API server on \(lease.host) was not reached; \(advice)"
                : "the API server on \(lease.host) no longer renews its lease. If it is only cut off, it may return "
                    + "with the old version. Start it, or stop it and add --stopped-api-server \(lease.host)"
        }
    }

    func name(of server: ObservedServer) -> String {
        leases.first { ServerMetrics.hash($0.name) == server.metrics.identityHash }?.host ?? server.address
    }

    private func obstacles(of server: ObservedServer, to keys: [TargetKey]) -> [String] {
        let subject = "the API server on \(name(of: server))"
        let reported = server.metrics.reportedKeys.values
        let behind: [String] = keys.compactMap { key in
            let versions = reported.compactMap { key.versions[$0] }
            guard !versions.isEmpty else {
                return "\(subject) has no KMS provider that reports \(key.name); check its EncryptionConfiguration, "
                    + "and the key and the log of its plugin. After a restore of the key, restart a plugin of 0.2"
            }
            // A merged version can have a higher number than the primary one.
            guard let oldest = versions.filter({ $0 != key.version }).min() else { return nil }
            return "\(subject) still uses version \(oldest) of \(key.name), and not \(key.version); if that lasts "
                + "for two minutes, read the log of its plugin"
        }
        guard behind.isEmpty, !server.isHealthy else { return behind }
        return [
            "\(subject) fails its check kms-providers, so it may still have its old seed; read the log of its plugin"
        ]
    }
}
