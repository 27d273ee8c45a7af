import Files
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// Objects below a prefix of a bucket, addressed by path, so that every request goes to the endpoint itself.
struct S3Store: ObjectStore {
    private static let attempts = 5
    private static let listingLimit = 16 << 20
    /// Room for an error's text where the object may be smaller than that.
    private static let errorLimit = 64 << 10

    private let bucket: S3Bucket
    /// Empty, or with a slash at its end.
    private let prefix: String
    private let signature: SignatureV4
    private let connections: HTTPConnections

    init(bucket: S3Bucket, prefix: String, environment: [String: String]) throws(ObjectStoreError) {
        func value(_ name: String) throws(ObjectStoreError) -> String? {
            guard let text = environment[name], !text.isEmpty else { return nil }
            guard text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
                throw ObjectStoreError(name, "has a space, a line break or a character that is not ASCII")
            }
            return text
        }
        guard let accessKey = try value("AWS_ACCESS_KEY_ID"), let secret = try value("AWS_SECRET_ACCESS_KEY") else {
            throw ObjectStoreError("s3://\(bucket.name)", "needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to be set")
        }
        (self.bucket, self.prefix) = (bucket, prefix)
        signature = SignatureV4(
            accessKey: accessKey, secret: secret, sessionToken: try value("AWS_SESSION_TOKEN"), region: bucket.region)
        let authorities = environment["AWS_CA_BUNDLE"].flatMap { $0.isEmpty ? nil : $0 }
        do {
            connections = try HTTPConnections(endpoint: bucket.endpoint, authorities: authorities)
        } catch {
            guard let authorities else { throw ObjectStoreError("\(bucket.endpoint)", "TLS is not set up: \(error)") }
            throw ObjectStoreError("AWS_CA_BUNDLE", "\(authorities) is no readable file of PEM certificates")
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

    func list(prefix folder: String) async throws(ObjectStoreError) -> [(name: String, size: Int)] {
        try ObjectName.check(prefix: folder)
        var query = ["list-type": "2", "prefix": prefix + folder]
        var (found, tokens) = ([(name: String, size: Int)](), Set<String>())
        while true {
            let page = try await listing("ListBucketResult", of: folder, query)
            for entry in page.elements("Contents") {
                guard let key = entry["Key"], key.utf8.starts(with: (prefix + folder).utf8),
                    let size = entry["Size"].flatMap(Int.init), size >= 0
                else { throw ObjectStoreError(place(folder), "the server's listing has an entry that makes no sense") }
                let name = String(decoding: key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
                // Consoles make empty objects whose names end in a slash.
                if ObjectName.isValid(name) { found.append((name, size)) }
            }
            guard page["IsTruncated"] == "true" else { return found.sorted { $0.name < $1.name } }
            guard let token = page["NextContinuationToken"], tokens.insert(token).inserted else {
                throw ObjectStoreError(place(folder), "the server's listing is cut short and names no next page")
            }
            query["continuation-token"] = token
        }
    }

    func remove(_ name: String) async throws(ObjectStoreError) {
        try ObjectName.check(name)
        var removed: Set<String> = []
        while true {
            guard let versions = try await versions(of: name) else {
                guard try await call(.DELETE, name).head.headers.first(name: "x-amz-delete-marker") == "true" else {
                    return
                }
                throw ObjectStoreError(place(name), "the server keeps older versions and does not list them")
            }
            if versions.isEmpty { return }
            for version in versions {
                guard removed.insert(version).inserted else {
                    throw ObjectStoreError(place(name), "the server keeps version \(version) after its deletion")
                }
                try await call(.DELETE, name, query: ["versionId": version])
            }
        }
    }

    func close() async { connections.close() }

    // MARK: - Requests

    /// The first page of an object's versions, which come before those of longer names; nil if the server knows none.
    private func versions(of name: String) async throws(ObjectStoreError) -> [String]? {
        do {
            let page = try await listing("ListVersionsResult", of: name, ["versions": "", "prefix": prefix + name])
            return (page.elements("Version") + page.elements("DeleteMarker"))
                .filter { $0["Key"] == prefix + name }.map { $0["VersionId"] ?? "null" }
        } catch {
            guard error.code == "NotImplemented" else { throw error }
            return nil
        }
    }

    private func listing(
        _ element: String, of name: String, _ query: [String: String]
    ) async throws(ObjectStoreError) -> XMLContent {
        let answer = try await call(.GET, name, ofBucket: true, query: query, limit: Self.listingLimit)
        guard let page = XMLContent(answer.body[...]).elements(element).first else {
            throw ObjectStoreError(place(name), "the server's answer is no \(element)")
        }
        return page
    }

    /// Every request here may be repeated, so a lost connection and a server's own trouble lead to another attempt.
    @discardableResult
    private func call(
        _ method: HTTPMethod, _ name: String, ofBucket: Bool = false, query: [String: String] = [:],
        body: [UInt8] = [], limit: Int = errorLimit
    ) async throws(ObjectStoreError) -> HTTPAnswer {
        let path = "/\(bucket.name)" + (ofBucket ? "" : "/\(prefix)\(name)")
        var attempt = 0
        while true {
            let request = signature.sign(
                method.rawValue, path: path, query: query, headers: ["host": bucket.endpoint.authority], body: body,
                at: time(nil))
            var head = HTTPRequestHead(version: .http1_1, method: method, uri: request.target)
            for (name, value) in request.headers { head.headers.add(name: name, value: value) }
            if method == .PUT { head.headers.add(name: "content-length", value: "\(body.count)") }
            let failure: (error: ObjectStoreError, isPassing: Bool)
            do {
                let answer = try await connections.exchange(head, body: body, limit: max(limit, Self.errorLimit))
                if (200..<300).contains(answer.head.status.code) {
                    guard answer.body.count <= limit else { throw HTTPFailure.tooLarge }
                    return answer
                }
                failure = judge(answer, name)
            } catch {
                failure = judge(error, name, limit: limit)
            }
            attempt += 1
            guard failure.isPassing, attempt < Self.attempts,
                (try? await Task.sleep(for: .milliseconds(Int.random(in: 50...100) << attempt))) != nil
            else { throw failure.error }
        }
    }

    private func judge(_ answer: HTTPAnswer, _ name: String) -> (ObjectStoreError, isPassing: Bool) {
        let (status, content) = (answer.head.status.code, XMLContent(answer.body[...]))
        let code = content["Code"].map { String($0.prefix(64)) }
        // The message of a refusal of credentials may quote them.
        let message = [400, 403].contains(status) && code != "AccessDenied" ? nil : content["Message"]
        var problem = "the server answers \(status)" + (code.map { " \($0)" } ?? "")
        if let message { problem += ": \(message.prefix(200))" }
        if let region = content["Region"] ?? answer.head.headers.first(name: "x-amz-bucket-region"),
            region != bucket.region
        {
            problem += " (the bucket is in region \(region.prefix(64)))"
        }
        let isPassing = status >= 500 && status != 501 || status == 429 || code == "RequestTimeout"
        return (ObjectStoreError(place(name), problem, code: code), isPassing)
    }

    private func judge(_ error: any Error, _ name: String, limit: Int) -> (ObjectStoreError, isPassing: Bool) {
        let (problem, isPassing) =
            switch error {
            case HTTPFailure.tooLarge: ("has more than \(limit) bytes", false)
            case HTTPFailure.tooSlow: ("the server does not answer in time", true)
            case NIOSSLError.handshakeFailed, is NIOSSLExtraError:
                ("no TLS with the server, whose authority AWS_CA_BUNDLE may name: \(error)", false)
            case let error as NIOConnectionError:
                (
                    "no connection: "
                        + ((error.connectionErrors.first?.error as? IOError).map {
                            SystemError.phrase(for: $0.errnoCode)
                        }
                            ?? "the host's address is not found"),
                    true
                )
            case let error as IOError: ("no connection: \(SystemError.phrase(for: error.errnoCode))", true)
            default: ("the connection is lost: \(error)", true)
            }
        return (ObjectStoreError(place(name), problem), isPassing)
    }

    private func place(_ name: String) -> String { "s3://\(bucket.name)/\(prefix)\(name) at \(bucket.endpoint)" }
}
