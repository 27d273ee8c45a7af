package import Addressing
import Authority
package import ClientAPI
import Files
import FoundationEssentials
import Identity
package import Logging
import NIOCore
import NIOPosix
import Synchronization
import Telemetry
import Topology
import Transport
import UnaryGRPC

/// An authority on the network: it gives nodes their first certificate for a token, and renews certificates.
package final class SignerServer: Sendable {
    private let authority: ServedAuthority
    private let server: UnaryServer
    private let logger: Logger

    /// - Parameters:
    ///   - nodes: who is asked before a renewal; without any, nothing is renewed.
    ///   - days: the term of first certificates, and the longest of renewed ones.
    package init(directory: String, nodes: [ClientEndpoint], days: Int, logger: Logger) throws {
        authority = try ServedAuthority(directory)
        self.logger = logger
        // Anybody may connect, so nobody may stay.
        var limits = UnaryServerConfiguration()
        limits.maximumConnections = 512
        limits.maximumStreams = 4
        limits.maximumMessageBytes = 16 << 10
        limits.idleTimeout = .seconds(5)
        limits.maximumAge = .seconds(30)
        let handler = SignerHandler(served: authority, nodes: nodes, days: days, logger: logger)
        server = UnaryServer(
            services: [AsyncUnaryAdapter(handler, limit: 32)], configuration: limits,
            group: MultiThreadedEventLoopGroup.singleton,
            onRefusal: { handler.logRefusal("\($0.cause)", from: $0.address) })
    }

    package var trustDomain: String { authority.current.authority.trustDomain }

    /// Opens the port, and returns its number.
    package func listen(on address: HostPort) async throws -> Int {
        try await server.listen(host: address.host, port: address.port, credentials: authority.current.credentials)
            .port ?? address.port
    }

    /// Follows the authority's files until cancelled; then lets running calls finish.
    package func run() async {
        var told = EventThrottle<String>()
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            do {
                let state = try await NIOThreadPool.singleton.runIfActive { [authority] in try authority.reload() }
                try server.replaceCredentials(state.credentials)
            } catch {
                guard !Task.isCancelled, told.admits("\(error)") else { continue }
                logger.error("the authority cannot be used", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
        await server.shutdown()
    }
}

/// An authority as its files are now, with the identity that it gives its signer. That one's key is in memory only.
final class ServedAuthority: Sendable {
    struct State {
        let authority: CertificateAuthority
        var credentials: TLSCredentials
        let made = Date()

        init(_ authority: CertificateAuthority) throws {
            self.authority = authority
            let own = try authority.issue(.signer(trustDomain: authority.trustDomain), days: 1)
            credentials = try TLSCredentials(
                caPEM: Array(own.authorityPEM.utf8), certificatePEM: Array(own.certificatePEM.utf8),
                keyPEM: Array(own.keyPEM.utf8))
            credentials.admitsAnonymous = true
        }
    }

    let directory: String
    private let state: Mutex<State>

    init(_ directory: String) throws {
        self.directory = directory
        state = Mutex(try State(CertificateAuthority.load(from: directory)))
    }

    var current: State { state.withLock { $0 } }

    /// Reads the files; blocks for that.
    func reload() throws -> State {
        try state.withLock { state in
            let found = try CertificateAuthority.load(from: directory)
            if found.bundle != state.authority.bundle || abs(state.made.timeIntervalSinceNow) > 600 {
                state = try State(found)
            }
            return state
        }
    }
}
