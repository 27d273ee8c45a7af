package import Addressing
import Authority
import FileFollowing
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

/// An authority on the network: it gives nodes, pods and machines their first certificates, and renews certificates.
package final class SignerServer: Sendable {
    private let authority: ServedAuthority
    private let enroller: Enroller?
    private let server: UnaryServer
    private let logger: Logger

    /// Short, because a caller of a newly trusted authority gets no connection before the next look.
    private static let lookInterval = Duration.seconds(1)
    /// How often a signer that enrolls asks the nodes for what it must know when they are away.
    private static let memoryInterval = Duration.seconds(30)

    package init(_ settings: SignerSettings, logger: Logger) throws {
        authority = try ServedAuthority(settings.authority) { $0.log(to: logger) }
        let trustDomain = authority.current.authority.trustDomain
        enroller = try settings.callers.map { path in
            Enroller(
                callers: try SignerCallers.follow(path, trustDomain: trustDomain) { $0.log(to: logger) },
                memory: try FederationMemory(settings), days: settings.days)
        }
        self.logger = logger
        // Anybody may connect, so nobody may stay.
        var limits = UnaryServerConfiguration()
        limits.maximumConnections = 512
        limits.maximumStreams = 4
        limits.maximumMessageBytes = 16 << 10
        limits.idleTimeout = .seconds(5)
        limits.maximumAge = .seconds(30)
        let handler = SignerHandler(served: authority, settings: settings, enroller: enroller, logger: logger)
        server = UnaryServer(
            services: [AsyncUnaryAdapter(handler, limit: 32)], configuration: limits,
            group: MultiThreadedEventLoopGroup.singleton,
            onRefusal: { handler.logRefusal("\($0.cause)", from: $0.address) })
    }

    /// Reads the files as a start does, and writes nothing.
    package static func check(authority: String, callers: String) throws {
        let trustDomain = try ServedAuthority(authority) { _ in }.current.authority.trustDomain
        _ = try SignerCallers.follow(callers, trustDomain: trustDomain) { _ in }
    }

    package var trustDomain: String { authority.current.authority.trustDomain }

    /// Opens the port, and returns its number.
    package func listen(on address: HostPort) async throws -> Int {
        try await server.listen(host: address.host, port: address.port, credentials: authority.current.credentials)
            .port ?? address.port
    }

    /// Follows its files and the federation until cancelled; then lets running calls finish.
    package func run() async {
        await withDiscardingTaskGroup { group in
            if let enroller { group.addTask { await self.refresh(enroller.memory) } }
            await followFiles()
        }
        await server.shutdown()
    }

    private func refresh(_ memory: FederationMemory) async {
        repeat {
            do {
                _ = try await memory.refresh(as: authority.current, pinning: true)
            } catch {
                guard !Task.isCancelled else { return }
                logger.error("the signer's state cannot be kept", metadata: [LogKey.errorReason: "\(error)"])
            }
        } while (try? await Task.sleep(for: Self.memoryInterval)) != nil
    }

    private func followFiles() async {
        var told = EventThrottle<String>()
        await FileLooks.run(every: Self.lookInterval) { isAsked in
            await FileLooks.offLoop { [callers = enroller?.callers] in callers?.look(isAsked: isAsked) }
            do {
                let state = try await onThread { [authority] in try authority.latest(isAsked: isAsked) }
                try server.replaceCredentials(state.credentials)
            } catch {
                guard !Task.isCancelled, told.admits("\(error)") else { return }
                logger.error("the authority cannot be used", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
    }
}

/// An authority by its last good files, with the identity that it gives its signer. That key is in memory only.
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

    private let files: FollowedFiles<CertificateAuthority>
    private let state: Mutex<State>

    init(_ directory: String, report: @escaping FileNews.Report) throws {
        let files = try FollowedFiles(
            "authority", at: { CertificateAuthority.filePaths(in: directory) }, report: report,
            check: { _ = try State($0) }, load: { try CertificateAuthority.load(from: directory) })
        let first = try State(files.value)
        self.files = files
        state = Mutex(first)
    }

    var current: State { state.withLock { $0 } }

    /// Looks at the files; blocks for that. Throws if the authority in force cannot renew the signer's identity.
    func latest(isAsked: Bool = false) throws -> State {
        files.look(isAsked: isAsked)
        return try state.withLock { state in
            let found = files.value
            if found.bundle != state.authority.bundle || abs(state.made.timeIntervalSinceNow) > 600 {
                state = try State(found)
            }
            return state
        }
    }
}
