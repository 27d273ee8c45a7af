import Addressing
import Dispatch
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL
import RequestSigning
import StrictJSON
import Synchronization
import Transport

/// One request to a key service or to an issuer of credentials. It uses no proxy and follows no redirect.
struct ServiceRequest {
    static let timeoutSeconds = 10
    static let answerLimit = 256 << 10

    /// Whom errors name, such as "AWS KMS".
    let party: String
    let url: WebURL
    /// A PEM file to trust in place of the system's authorities.
    let authorities: String?
    /// The directory of the certificate to present, if any.
    var identity: String?
    /// By their names in lower case.
    var headers: [String: String] = [:]

    func get(_ target: String) throws(SealError) -> ServiceAnswer { try send(.GET, target, body: []) }

    func post(_ target: String, json: JSON) throws(SealError) -> ServiceAnswer {
        try adding(["content-type": "application/json"]).send(.POST, target, body: json.bytes)
    }

    func post(_ target: String, form: KeyValuePairs<String, String>) throws(SealError) -> ServiceAnswer {
        let body = form.map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&")
        return try adding(["content-type": "application/x-www-form-urlencoded"])
            .send(.POST, target, body: Array(body.utf8))
    }

    func adding(_ more: [String: String]) -> ServiceRequest {
        var request = self
        request.headers.merge(more) { $1 }
        return request
    }

    /// Blocks for at most 10 s. Each request has a new connection, so that a proof shows what a start would find.
    func send(_ method: HTTPMethod, _ target: String, body: [UInt8]) throws(SealError) -> ServiceAnswer {
        var fields = HTTPHeaders(headers.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
        fields.replaceOrAdd(name: "host", value: url.authority)
        fields.add(name: "user-agent", value: "claviger")
        if method != .GET { fields.add(name: "content-length", value: "\(body.count)") }
        let head = HTTPRequestHead(version: .http1_1, method: method, uri: target, headers: fields)
        let connections = HTTPConnections(endpoint: url, tls: try tlsContext(), requiresCloseNotify: true)
        let outcome = Outcome()
        let task = Task {
            do {
                outcome.set(.success(try await connections.exchange(head, body: body, limit: Self.answerLimit)))
            } catch {
                outcome.set(.failure(error))
            }
        }
        defer { task.cancel() }
        let place = "\(party) at \(url.origin)"
        switch outcome.wait(seconds: Self.timeoutSeconds) {
        case .success(let answer):
            let status = Int(answer.head.status.code)
            guard !(300..<400).contains(status) else {
                throw SealError(
                    .denied,
                    "\(place) redirects, and a node follows no redirect; name the final address in the seals file")
            }
            return ServiceAnswer(place: place, status: status, headers: answer.head.headers, body: answer.body)
        case .failure(let error): throw SealError(.unavailable, "\(place) cannot be used: \(Self.cause(of: error))")
        case nil: throw SealError(.unavailable, "\(place) has not answered within \(Self.timeoutSeconds) s")
        }
    }

    private func tlsContext() throws(SealError) -> NIOSSLContext? {
        guard url.usesTLS else { return nil }
        return try SealError.catching {
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            if let authorities {
                try RegularFile.check(authorities)
                configuration.trustRoots = .certificates(try TLSCredentials.authorities(inFile: authorities))
            }
            if let identity {
                let own = try TLSCredentials(directory: identity)
                configuration.certificateChain = own.chain.map { .certificate($0) }
                configuration.privateKey = own.privateKey.map { .privateKey($0) }
            }
            return try NIOSSLContext(configuration: configuration)
        }
    }

    private static func cause(of error: any Error) -> String {
        if error is NIOSSLExtraError { return "its certificate is for another host name" }
        if case NIOSSLError.handshakeFailed(.sslError) = error {
            return "TLS failed; check that it serves HTTPS with a valid certificate, and name its authority in caFile"
        }
        if case HTTPFailure.tooLarge = error { return "its answer has more than \(answerLimit) bytes" }
        return "\(ConnectionFailure.Cause(exchanging: error))"
    }
}

/// Hands the result of a task to a thread that blocks.
private final class Outcome: Sendable {
    private let result = Mutex<Result<HTTPAnswer, any Error>?>(nil)
    private let isSet = DispatchSemaphore(value: 0)

    func set(_ value: Result<HTTPAnswer, any Error>) {
        result.withLock { $0 = value }
        isSet.signal()
    }

    func wait(seconds: Int) -> Result<HTTPAnswer, any Error>? {
        _ = isSet.wait(timeout: .now() + .seconds(seconds))
        return result.withLock { $0 }
    }
}
