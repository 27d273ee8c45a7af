import Crypto
import Files
import FoundationEssentials
import Glibc
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import RequestSigning

/// Objects below a prefix of a bucket.
struct S3Store: ObjectStore {
    private static let attempts = 5
    /// Room for an error's text where the object may be smaller than that.
    private static let errorLimit = 64 << 10
    /// Where the TLS library looks for the system's root certificates.
    private static let rootFiles = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"]
    private static let noRoots =
        "this machine has no root certificates; install the package ca-certificates, or set AWS_CA_BUNDLE to a PEM file"

    let bucket: S3Bucket
    /// Empty, or with a slash at its end.
    let prefix: String
    private let credentials: S3Credentials
    private let signature: SignatureV4
    private let connections: HTTPConnections
    private let lacksRoots: Bool

    init(
        bucket: S3Bucket, prefix: String, credentials: S3Credentials, environment: [String: String]
    ) throws(ObjectStoreError) {
        self.bucket = bucket
        self.prefix = prefix
        self.credentials = credentials
        signature = SignatureV4(
            accessKey: credentials.accessKey, secret: credentials.secret, sessionToken: credentials.sessionToken,
            region: bucket.region, service: "s3")
        let authorities = environment["AWS_CA_BUNDLE"].flatMap { $0.isEmpty ? nil : $0 }
        let lacksRoots = authorities == nil && !Self.rootFiles.contains(where: TextFile.exists)
        self.lacksRoots = lacksRoots
        do {
            connections = try HTTPConnections(endpoint: bucket.endpoint, authorities: authorities)
        } catch {
            if lacksRoots { throw ObjectStoreError("\(bucket.endpoint)", Self.noRoots) }
            guard let authorities else {
                throw ObjectStoreError("\(bucket.endpoint)", "TLS cannot be set up: \(error)")
            }
            throw ObjectStoreError("AWS_CA_BUNDLE", "\(authorities) is not a readable file of PEM certificates")
        }
    }

    func put(_ bytes: [UInt8], as name: String) async throws(ObjectStoreError) {
        try ObjectName.check(name)
        try await call(.PUT, name, body: bytes)
    }

    func get(_ name: String, limit: Int) async throws(ObjectStoreError) -> [UInt8]? {
        try ObjectName.check(name)
        do {
            return try await call(.GET, name, limit: limit).body
        } catch {
            guard error.code == "NoSuchKey" else { throw error }
            return nil
        }
    }

    func remove(_ name: String) async throws(ObjectStoreError) {
        try ObjectName.check(name)
        var removed: Set<String> = []
        while true {
            guard let listing = try await versions(startingWith: name) else { return try await removeOnlyVersion(name) }
            let versions = listing.versions.filter { $0.name == name }
            if versions.isEmpty { return }
            for version in versions {
                guard removed.insert(version.id).inserted else {
                    throw ObjectStoreError(place(name), "the server keeps a version after its deletion")
                }
                try await call(.DELETE, name, query: [version.parameter: version.id])
            }
        }
    }

    func close() async { connections.close() }

    /// Removes an object from a server that lists no versions.
    private func removeOnlyVersion(_ name: String) async throws(ObjectStoreError) {
        guard try await call(.DELETE, name).head.headers.first(name: "x-amz-delete-marker") != "true" else {
            throw ObjectStoreError(place(name), "the server keeps older versions and does not list them")
        }
        guard try await !objects(startingWith: name).contains(where: { $0.name == name }) else {
            throw ObjectStoreError(place(name), "the server keeps the object after its deletion")
        }
    }

    // MARK: - Requests

    /// Every request here may be repeated, so a lost connection and a server's own trouble lead to another attempt.
    @discardableResult
    func call(
        _ method: HTTPMethod, _ name: String, ofBucket: Bool = false, query: [String: String] = [:],
        body: [UInt8] = [], limit: Int = errorLimit
    ) async throws(ObjectStoreError) -> HTTPAnswer {
        let path = bucket.path(of: ofBucket ? nil : prefix + name)
        var headers = ["host": bucket.host]
        // A bucket with Object Lock refuses an upload without this header.
        if method == .PUT { headers["content-md5"] = Data(Insecure.MD5.hash(data: body)).base64EncodedString() }
        var attempt = 0
        while true {
            let request = signature.sign(
                method.rawValue, path: path, query: query, headers: headers, body: body, at: time(nil))
            var head = HTTPRequestHead(version: .http1_1, method: method, uri: request.target)
            for (name, value) in request.headers { head.headers.add(name: name, value: value) }
            if method == .PUT { head.headers.add(name: "content-length", value: "\(body.count)") }
            let failure: (error: ObjectStoreError, isPassing: Bool)
            do {
                let answer = try await connections.exchange(head, body: body, limit: max(limit, Self.errorLimit))
                if !(200..<300).contains(answer.head.status.code) {
                    failure = judge(answer, name)
                } else if ofBucket || Self.isOfS3(answer, to: method) {
                    guard answer.body.count <= limit else { throw HTTPFailure.tooLarge }
                    return answer
                } else {
                    failure = (notS3(answer, name), false)
                }
            } catch {
                failure = judge(error, name, limit: limit)
            }
            attempt += 1
            guard failure.isPassing, attempt < Self.attempts,
                (try? await Task.sleep(for: .milliseconds(Int.random(in: 50...100) << attempt))) != nil
            else { throw failure.error }
        }
    }

    /// Whether a 2xx answer about an object has S3's form. Login pages and proxies answer 200 to anything.
    private static func isOfS3(_ answer: HTTPAnswer, to method: HTTPMethod) -> Bool {
        let headers = answer.head.headers
        let isEmpty = answer.body.allSatisfy { $0 <= UInt8(ascii: " ") }
        let isOK = answer.head.status.code == 200
        let isPage = headers.first(name: "content-type")?.lowercased().hasPrefix("text/html") == true
        switch method {
        case .PUT: return isOK && isEmpty && headers.contains(name: "etag")
        case .GET:
            return isOK && !isPage && (headers.contains(name: "etag") || headers.contains(name: "x-amz-request-id"))
        default: return isEmpty
        }
    }

    func notS3(_ answer: HTTPAnswer, _ name: String) -> ObjectStoreError {
        ObjectStoreError(
            place(name),
            "the server answers \(answer.head.status.code), but not like an S3 service; check that endpoint= names the "
                + "S3 service, and not a web page or proxy")
    }

    private func judge(_ answer: HTTPAnswer, _ name: String) -> (ObjectStoreError, isPassing: Bool) {
        let status = answer.head.status.code
        let content = XMLContent(answer.body[...])
        let code = content["Code"].map { credentials.masked(in: $0, limit: 64) }
        var problem = "the server answers \(status)" + (code.map { " \($0)" } ?? "")
        if let message = content["Message"], !message.isEmpty {
            problem += ": \(credentials.masked(in: message, limit: 400))"
        }
        if let region = content["Region"] ?? answer.head.headers.first(name: "x-amz-bucket-region"),
            region != bucket.region
        {
            problem += " (the bucket is in region \(credentials.masked(in: region, limit: 64)))"
        }
        if status == 403 { problem += " (credentials: \(credentials.source))" }
        let isPassing = status >= 500 && status != 501 || status == 429 || code == "RequestTimeout"
        return (ObjectStoreError(place(name), problem, code: code, status: status), isPassing)
    }

    private func judge(_ error: any Error, _ name: String, limit: Int) -> (ObjectStoreError, isPassing: Bool) {
        let (problem, isPassing) =
            switch error {
            case HTTPFailure.tooLarge: ("has more than \(limit) bytes", false)
            case HTTPFailure.tooSlow: ("the server does not answer in time", true)
            case NIOSSLError.handshakeFailed where lacksRoots: ("TLS with the server failed: \(Self.noRoots)", false)
            case NIOSSLError.handshakeFailed, is NIOSSLExtraError:
                ("TLS with the server failed (set AWS_CA_BUNDLE if it uses a private authority): \(error)", false)
            case let error as NIOConnectionError:
                (
                    "no connection: "
                        + ((error.connectionErrors.first?.error as? IOError).map {
                            SystemError.phrase(for: $0.errnoCode)
                        }
                            ?? "the host name does not resolve"),
                    true
                )
            case let error as IOError: ("no connection: \(SystemError.phrase(for: error.errnoCode))", true)
            default: ("the connection is lost: \(error)", true)
            }
        return (ObjectStoreError(place(name), problem), isPassing)
    }

    func place(_ name: String) -> String { "s3://\(bucket.name)/\(prefix)\(name) at \(bucket.server)" }
}
