import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import StrictJSON
import Transport

/// The user's present credentials, which all connections of a run share.
final class APISession {
    let access: ClusterAccess
    private(set) var token: String?
    private(set) var tls: NIOSSLContext?

    init(_ access: ClusterAccess) throws {
        self.access = access
        try renew()
    }

    func renew() throws {
        let credentials = try access.credentials()
        token = credentials.token
        tls = try TLSCredentials(authorities: access.authorities, identity: credentials.identity)
            .foreignClientContext(protocols: ["http/1.1"])
    }
}

/// A request has no answer.
struct NoAnswer: Error, CustomStringConvertible {
    let description: String
    /// Whether another attempt would end in the same way.
    let isFinal: Bool
}

/// Requests to one address, one at a time. They share a connection, so a load balancer passes them to one server.
final class APIConnection {
    /// The metrics of a large cluster are the longest answer.
    private static let maximumAnswerBytes = 128 << 20

    let address: APIServerAddress
    private let session: APISession
    private var connections: HTTPConnections?

    init(to address: APIServerAddress, session: APISession) {
        self.address = address
        self.session = session
    }

    /// Renews the credentials once if they are refused. Throws `HTTPFailure.tooLarge`, `NoAnswer` or `RewriteFailure`.
    func send(_ request: APIRequest) async throws -> HTTPAnswer {
        var answer = try await exchange(request)
        guard answer.code == 401 else { return answer }
        try session.renew()
        connections = nil
        answer = try await exchange(request)
        guard answer.code != 401 else {
            throw RewriteFailure("\(address) refuses the credentials; check that 'kubectl auth whoami' works")
        }
        return answer
    }

    private func exchange(_ request: APIRequest) async throws -> HTTPAnswer {
        var headers: HTTPHeaders = ["host": address.authority, "user-agent": "claviger", "accept": request.accept]
        if let token = session.token { headers.add(name: "authorization", value: "Bearer \(token)") }
        let body = request.patch?.bytes ?? []
        if request.patch != nil {
            headers.add(name: "content-type", value: "application/merge-patch+json")
            headers.add(name: "content-length", value: "\(body.count)")
        }
        let head = HTTPRequestHead(
            version: .http1_1, method: request.patch == nil ? .GET : .PATCH, uri: address.prefix + request.target,
            headers: headers)
        let tls = address.usesTLS ? session.tls : nil
        let open = connections ?? HTTPConnections(endpoint: address, tls: tls, requiresCloseNotify: true)
        connections = open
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

    private func noAnswer(_ error: any Error) -> NoAnswer {
        if error is NIOSSLExtraError {
            let problem = "its certificate does not name \(address.certifiedName); check the server in the kubeconfig"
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
