package import ClientAPI
import FileFollowing
import Files
package import Identity
package import NIOCore
package import Topology
package import TraceContext
package import Transport

extension FailoverClient {
    /// A client that shows an identity, and accepts nodes of the same trust domain, or those of the file `trust`.
    ///
    /// - Parameter warnsOfUnconfirmed: false for a command that starts nodes, and waits for their first quorum.
    package static func connect(
        to endpoints: [ClientEndpoint], as identity: IdentityDirectory, preferredRegions: [String] = [],
        timeout: TimeAmount = .seconds(10), attemptTimeout: TimeAmount? = nil, asksOthers: Bool = true,
        jurisdictions: [String] = [], trust: String? = nil, traceParent: TraceParent? = nil, balance: Balance = .first,
        warnsOfUnconfirmed: Bool = true
    ) async throws -> FailoverClient {
        do {
            let files =
                try FileMemory.current?.keep(["identity", identity.path]) { try follow(identity) } ?? follow(identity)
            var configuration = ClientConfiguration(
                endpoints: endpoints, credentials: TLSCredentials(following: files), preferredRegions: preferredRegions)
            configuration.trustDomain = try SPIFFEID(configuration.credentials.name ?? "").trustDomain
            if let trust { try configuration.trust(file: trust) }
            if let attemptTimeout { configuration.attemptTimeout = attemptTimeout }
            configuration.asksOthers = asksOthers
            configuration.jurisdictions = jurisdictions
            configuration.balance = balance
            configuration.traceParent = traceParent
            if warnsOfUnconfirmed { configuration.onUnconfirmed = { Self.warn(of: $0) } }
            return try await FailoverClient(configuration, defaultTimeout: timeout)
        } catch let error as TransportError {
            throw CommandFailure(error.message)
        }
    }

    private static func follow(_ identity: IdentityDirectory) throws -> FollowedFiles<TLSCredentials> {
        guard identity.isComplete else {
            guard !CertificateFolder(identity.path).isKubernetesSecret else {
                throw CommandFailure(
                    "\(identity.path): there is no identity with ca.crt, tls.crt and tls.key; add what the Secret lacks"
                )
            }
            throw CommandFailure(
                "\(identity.path): there is no identity with ca.pem, cert.pem and key.pem; see 'claviger ca issue'")
        }
        _ = try identity.summary().requireIdentity(path: identity.certificatePath)
        return try TLSCredentials.follow(identity.path, report: FileNews.tell)
    }

    /// Once for a command or a request to the console, however many calls and pages it takes.
    private static func warn(of mark: UnconfirmedMark) {
        let replica = mark.placement.map { "placement \($0)" } ?? "the directory"
        Invocation.notify(
            "warning: the answer may be outdated: it comes from a node whose copy of \(replica) no quorum has "
                + "confirmed recently; see `claviger doctor`", once: true)
    }

    /// Runs the body, and ends the connections whatever comes of it.
    package func use<Result>(_ body: (FailoverClient) async throws -> Result) async throws -> Result {
        do {
            let result = try await body(self)
            await close()
            return result
        } catch {
            await close()
            throw error
        }
    }
}

extension FederationTopology {
    /// Where the API of each node is.
    package var endpoints: [ClientEndpoint] {
        nodes.map { ClientEndpoint(host: $0.host, port: Int($0.apiPort), region: $0.region, node: $0.name) }
    }
}
