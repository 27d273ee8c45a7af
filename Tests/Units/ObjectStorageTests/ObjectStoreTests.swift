import Files
import Glibc
import ObjectStorage
import RequestSigning
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(3)))
struct ObjectStoreTests {
    private func refusal(_ body: () async throws -> Void) async -> ObjectStoreError? {
        await #expect(throws: ObjectStoreError.self) { try await body() }
    }

    /// What every store promises.
    private func exercise(_ store: any ObjectStore) async throws {
        #expect(try await store.list(prefix: "eu/").isEmpty)
        #expect(try await store.get("eu/none", limit: 1) == nil)
        try await store.remove("eu/none")
        let names = ["eu/a", "eu/a b&<é>+", "eu/ab", "eu/chunks/0", "eu/chunks/1", "eu/chunks/deep/2", "eu/z"]
        for (size, name) in (names + ["europe/a"]).enumerated().reversed() {
            try await store.put([UInt8](repeating: 0xff, count: size), as: name)
        }
        let listed = try await store.list(prefix: "eu/")
        #expect(listed.map(\.name) == names && listed.map(\.size) == Array(names.indices))
        #expect(try await store.get(names[1], limit: 1) == [0xff])

        let large = (0..<300_000).map { UInt8($0 % 251) }
        try await store.put(large, as: "eu/a")
        #expect(try await store.get("eu/a", limit: large.count) == large)
        for (name, limit) in [("eu/a", large.count - 1), ("eu/z", 5)] {
            #expect(await refusal { _ = try await store.get(name, limit: limit) }?.description.contains("more") == true)
        }
        try await store.remove("eu/a")
        #expect(try await store.list(prefix: "eu/").map(\.name) == Array(names.dropFirst()))
        #expect(try await store.traces(prefix: "eu/").names == Array(names.dropFirst()))
        #expect(try await store.objects(prefix: "eu/").allSatisfy { $0.writtenAt ?? 0 > 1_700_000_000_000 })
        for name in ["", "/a", "a/", "eu/../../a", "a\nb"] { _ = await refusal { try await store.put([], as: name) } }
        await store.close()
    }

    @Test func aDirectoryKeepsObjectsForItsOwnerAndOverwritesThem() async throws {
        let folder = try TemporaryFolder()
        let root = "\(folder.path)/new"
        let store = try ObjectLocation(parsing: root).open()
        try await exercise(store)
        #expect(["", "/eu", "/eu/z"].map { PrivateFile.permissions(of: root + $0) } == [0o700, 0o700, 0o600])

        // Second names show what becomes of the blocks, also of a write that was killed.
        try folder.write([7], "new/eu/.tmp-z~1")
        try #require(link("\(root)/eu/z", "\(folder.path)/a") == 0)
        try #require(link("\(root)/eu/.tmp-z~1", "\(folder.path)/b") == 0)
        #expect(try await store.list(prefix: "eu/").count == 6)
        try await store.remove("eu/z")
        #expect(try folder.bytes("a") + folder.bytes("b") == [UInt8](repeating: 0, count: 7))

        try folder.write([7], "other")
        try #require(symlink("\(folder.path)/other", "\(root)/eu/link") == 0)
        _ = await refusal { try await store.remove("eu/link") }
        #expect(try folder.bytes("other") == [7])
    }

    @Test(.enabled(if: geteuid() == 0, "SKIPPED: only root can give a folder away; run as root"))
    func theOwnerOfAFolderGetsTheFilesThatAnotherUserWritesThere() async throws {
        let folder = try TemporaryFolder()
        try #require(mkdir("\(folder.path)/ann", 0o700) == 0 && chown("\(folder.path)/ann", 4711, 4711) == 0)
        try await ObjectLocation(parsing: folder.path).open(for: .shares).put([1], as: "ann/share")
        var status = stat()
        try #require(stat("\(folder.path)/ann/share", &status) == 0)
        #expect(status.st_uid == 4711 && status.st_mode & 0o777 == 0o600)
    }

    /// "GET Object" and "GET Bucket (List Objects)" of Amazon S3's page on signatures in the Authorization header.
    @Test func signaturesAreThoseOfAmazonsExamples() {
        let signer = SignatureV4(
            accessKey: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", region: "us-east-1",
            service: "s3")
        let (host, time) = ("examplebucket.s3.amazonaws.com", 1_369_353_600)
        let object = signer.sign("GET", path: "/test.txt", headers: ["host": host, "range": "bytes=0-9"], at: time)
        #expect(
            object.headers["authorization"] == """
                AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, \
                SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, \
                Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41
                """)
        let list = signer.sign(
            "GET", path: "/", query: ["prefix": "J", "max-keys": "2"], headers: ["host": host], at: time)
        #expect(
            list.headers["authorization"]?
                .hasSuffix("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7") == true)
    }

    @Test(.enabled(if: S3Server.isInstalled, "\(S3Server.absence)"))
    func bucketsKeepObjectsOverTLSThroughTrouble() async throws {
        let authority = try await blocking { try OpenSSLAuthority() }
        let identity = try await blocking { try authority.identity("IP:127.0.0.1") }
        try await S3Server.running(identity: identity) { server in
            func open(_ path: String, _ changes: [String: String] = [:]) throws -> any ObjectStore {
                let trusting = server.environment.merging(["AWS_CA_BUNDLE": "\(identity)/ca.pem"]) { $1 }
                return try ObjectLocation(parsing: server.location(path))
                    .open(environment: trusting.merging(changes) { $1 })
            }
            try await exercise(open("plain"))
            try await exercise(open("versioned/some/where"))

            let store = try open("plain")
            try await store.put([1], as: "flaky")
            #expect(try await store.get("flaky", limit: 1) == [1])

            let forged = await refusal { try await open("plain", ["AWS_SECRET_ACCESS_KEY": "x"]).put([], as: "a") }
            #expect(forged?.code == "SignatureDoesNotMatch")
            #expect(await refusal { _ = try await open("absent").get("a", limit: 1) }?.code == "NoSuchBucket")
            let untrusted = await refusal { try await open("plain", ["AWS_CA_BUNDLE": ""]).put([], as: "a") }
            #expect(untrusted?.description.contains("TLS with the server failed") == true)
        }
        try authority.remove()
    }
}
