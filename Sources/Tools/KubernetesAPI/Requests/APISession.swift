import FoundationEssentials
package import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import StrictJSON
import TextArmor
import Transport
import YAMLGuard

/// The user's present credentials, which all connections of a run share.
package final class APISession {
    package let access: ClusterAccess
    private(set) var credentials: UserCredentials
    /// By the required name. Making one reads all authorities.
    private var verifications: [String?: ForeignServerTLS] = [:]

    package init(_ access: ClusterAccess) throws {
        self.access = access
        credentials = try access.credentials()
        // A damaged certificate or key is reported before any server is called.
        _ = try tls(for: access.server)
    }

    func renew() throws {
        credentials = try access.credentials()
        verifications = [:]
    }

    func tls(for address: APIServerAddress) throws -> ForeignServerTLS {
        if let known = verifications[address.requiredName] { return known }
        let made = try ForeignServerTLS(
            TLSCredentials(authorities: access.authorities, identity: credentials.identity), protocols: ["http/1.1"],
            requiredName: address.requiredName)
        verifications[address.requiredName] = made
        return made
    }
}

/// A request has no answer.
package struct NoAnswer: Error, CustomStringConvertible {
    package let description: String
    /// Whether another attempt would end in the same way.
    let isFinal: Bool
}

/// Requests to one address, one at a time. They share a connection, so a load balancer passes them to one server.
package final class APIConnection {
    /// The metrics of a large cluster are the longest answer.
    private static let maximumAnswerBytes = 128 << 20

    let address: APIServerAddress
    private let session: APISession
    private var connections: HTTPConnections?
    /// The client certificate that the connections show.
    private var certificate: PEMText?

    package init(to address: APIServerAddress, session: APISession) {
        self.address = address
        self.session = session
    }

    /// Renews the credentials if they have expired, and once if they are refused. Throws `HTTPFailure.tooLarge`,
    /// `NoAnswer` or `KubernetesFailure`.
    package func send(_ request: APIRequest) async throws -> HTTPAnswer {
        if let expiry = session.credentials.expiry, expiry <= .now { try session.renew() }
        var answer = try await exchange(request)
        guard answer.code == 401 else { return answer }
        try session.renew()
        answer = try await exchange(request)
        guard answer.code != 401 else {
            throw KubernetesFailure("\(address) refuses the credentials; check that 'kubectl auth whoami' works")
        }
        return answer
    }

    private func exchange(_ request: APIRequest) async throws -> HTTPAnswer {
        var headers: HTTPHeaders = ["host": address.authority, "user-agent": "claviger", "accept": request.accept]
        if let token = session.credentials.token { headers.add(name: "authorization", value: "Bearer \(token)") }
        let body = request.body?.bytes ?? []
        if request.body != nil {
            let type = request.method == .PATCH ? "application/merge-patch+json" : "application/json"
            headers.add(name: "content-type", value: type)
            headers.add(name: "content-length", value: "\(body.count)")
        }
        let head = HTTPRequestHead(
            version: .http1_1, method: request.method, uri: address.prefix + request.target,
            headers: headers)
        let open = try openConnections()
        do {
            // An API server gives up after 60 s, and its answer says more than a timeout here.
            return try await open.exchange(head, body: body, limit: Self.maximumAnswerBytes, patience: .seconds(70))
        } catch HTTPFailure.tooLarge {
            throw HTTPFailure.tooLarge
        } catch {
            try Task.checkCancellation()
            throw noAnswer(error)
        }
    }

    private func openConnections() throws -> HTTPConnections {
        if let connections, certificate == session.credentials.identity?.certificate { return connections }
        let tls = address.usesTLS ? try session.tls(for: address) : nil
        let opened = HTTPConnections(endpoint: address, verifying: tls, requiresCloseNotify: true)
        connections = opened
        certificate = session.credentials.identity?.certificate
        return opened
    }

    private func noAnswer(_ error: any Error) -> NoAnswer {
        if error is NIOSSLExtraError {
            let name = Excerpt.of(address.requiredName ?? address.certifiedName, atMost: 255)
            let field = address.requiredName == nil ? "the server" : "tls-server-name"
            let problem = "its certificate does not name \(name); check \(field) in the kubeconfig"
            return NoAnswer(description: "\(address): \(problem)", isFinal: true)
        }
        if !TLSErrorCodes(error).all.isEmpty {
            let problem = "TLS failed; check the certificate authority and the client certificate in the kubeconfig"
            return NoAnswer(description: "\(address): \(problem)", isFinal: true)
        }
        var cause = ConnectionFailure.Cause.closed
        if case HTTPFailure.tooSlow = error { cause = .silent }
        if error is NIOConnectionError || error is IOError { cause = ConnectionFailure.Cause(connecting: error) }
        return NoAnswer(description: "\(address): \(cause)", isFinal: false)
    }
}
