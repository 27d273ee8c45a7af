package import Addressing
package import ClientAPI
package import Logging
package import Transport
package import YAMLGuard

/// What `claviger-kms-plugin` reads from its file.
package struct PluginConfiguration: Sendable {
    /// Each socket has its own connections to the nodes, so their number is bounded.
    static let maximumSockets = 16

    /// At least one.
    package var sockets: [SocketConfiguration]
    /// Where the metrics and the probes are served; nil for nowhere.
    package var metricsAddress: HostPort?
    /// Where only the probes are served; nil for nowhere.
    package var healthAddress: HostPort?
    package var logLevel = Logger.Level.info
}

/// One socket of the plugin, its key, and its way to the federation.
package struct SocketConfiguration: Sendable {
    /// What metrics, probes and logs call the socket.
    package var name = "default"
    package var socket: UnixSocketOptions
    /// The full name of the key: `placement/tenant/key`.
    package var key: String
    /// Nodes that are asked first; the others are learned from them.
    package var endpoints: [ClientEndpoint]
    /// Nearest first.
    package var regions: [String] = []
    /// Over which holders Encrypt and Decrypt are spread.
    package var balance = Balance.first
    /// The directory of `ca.pem`, `cert.pem` and `key.pem`.
    package var identity: String
    package var trustDomain = "claviger.local"
    /// The file of a federation that is called as its partner. Its trust domain and authorities then count for nodes.
    package var trust: String?
    package var statusRefresh = Duration.seconds(2)
    package var proofInterval = Duration.seconds(30)
    /// Nil: the socket's owner and mode alone decide.
    package var allowedUsers: Set<UInt32>?
}

/// What is wrong with a configuration.
package typealias ConfigurationError = DocumentError
