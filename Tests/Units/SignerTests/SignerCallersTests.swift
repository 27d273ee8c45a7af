import Crypto
import Enrollment
import Files
import Foundation
import Identity
import Signer
import TestSupport
import Testing
import Topology
import UnaryGRPC

/// The signer's file, and whom it takes a token or a machine's proof for.
@Suite struct SignerCallersTests {
    private let keys = ["aws": P256.Signing.PrivateKey(), "gcp": P256.Signing.PrivateKey()]
    private static let now: Int64 = 1_800_000_000

    private static func encoded(_ bytes: some Sequence<UInt8>) -> String {
        Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }

    private func callers(_ text: String, files: [String: String] = [:]) throws -> SignerCallers {
        var all = files.merging(["callers.yaml": text]) { first, _ in first }
        for (cluster, key) in keys {
            let x = Self.encoded(key.publicKey.rawRepresentation.prefix(32))
            let y = Self.encoded(key.publicKey.rawRepresentation.suffix(32))
            all["\(cluster).jwks"] = #"{"keys":[{"kty":"EC","crv":"P-256","x":"\#(x)","y":"\#(y)"}]}"#
        }
        return try SignerCallers(path: "/etc/callers.yaml", trustDomain: "d") { [all] path in
            guard let text = all[String(path.dropFirst("/etc/".count))] else {
                return .failure(LocatedError(path, "is missing"))
            }
            return .success(text)
        }
    }

    private static func cluster(_ name: String, _ names: String, keys: String? = nil, audience: String = "signer")
        -> String
    {
        let accounts = "{issuer: i, audience: \(audience), keys: \(keys ?? name).jwks, names: \(names)}"
        return "  \(name): {serviceAccounts: \(accounts)}\n"
    }

    private func token(of cluster: String, changing changes: [String: String] = [:]) throws -> String {
        let claims = [
            "iss": #""i""#, "aud": #"["signer"]"#, "exp": "\(Self.now + 1)", "sub": #""system:serviceaccount:n:a""#,
            "kubernetes.io": #"{"namespace":"n","serviceaccount":{"name":"a"}}"#,
        ].merging(changes) { _, changed in changed }
        let body = claims.filter { !$0.value.isEmpty }.map { "\"\($0.key)\":\($0.value)" }.joined(separator: ",")
        let signed = Self.encoded(#"{"alg":"ES256"}"#.utf8) + "." + Self.encoded("{\(body)}".utf8)
        let signature = try #require(keys[cluster]).signature(for: Data(signed.utf8))
        return signed + "." + Self.encoded(signature.rawRepresentation)
    }

    /// Nil if the token gets the name.
    private func refusal(of token: String, asking path: String, in file: SignerCallers) async throws -> GRPCCode? {
        let identity = try SPIFFEID("spiffe://d/\(path)")
        do throws(GRPCStatus) {
            _ = try await file.caller(withToken: token, now: Self.now * 1000).grant(of: identity)
            return nil
        } catch {
            return error.code
        }
    }

    @Test(arguments: [
        ("aws", "workload/aws", true), ("gcp", "workload/gcp/one", true), ("aws", "workload/gcp/one", false),
        ("gcp", "workload/aws", false), ("gcp", "workload/gcp", false), ("gcp", "workload/gcp/one/two", false),
    ])
    func `clusters with one issuer get only their own names`(cluster: String, path: String, isGiven: Bool) async throws
    {
        let clusters = Self.cluster("aws", "{n/a: [workload/aws]}") + Self.cluster("gcp", "{n/a: [workload/gcp/*]}")
        let code = try await refusal(of: token(of: cluster), asking: path, in: callers("clusters:\n" + clusters))
        #expect(code == (isGiven ? nil : .permissionDenied))
    }

    static let wrongClaims: [[String: String]] = [
        ["iss": #""other""#], ["aud": #"["i"]"#], ["aud": ""], ["exp": ""], ["exp": "\(now)"], ["nbf": "\(now + 61)"],
        ["sub": #""system:serviceaccount:n:b""#], ["kubernetes.io": ""],
    ]

    @Test(arguments: wrongClaims) func `a token with a wrong claim proves nothing`(change: [String: String])
        async throws
    {
        let file = try callers("clusters:\n" + Self.cluster("aws", "{n/a: [workload/aws]}"))
        let code = try await refusal(of: token(of: "aws", changing: change), asking: "workload/aws", in: file)
        #expect(code == .unauthenticated)
    }

    static let wrongFiles: [(clusters: String, words: String)] = [
        (cluster("aws", "{n/a: [operator/ann]}"), "no operator's name"),
        (cluster("aws", "{n/a: [operator/*]}"), "no operator's name"),
        (cluster("aws", "{n/a: [team/*]}") + "operators: [team/boss]\n", "is an operator"),
        (cluster("aws", "{n/a: [signer]}"), "signer's own name"),
        (cluster("aws", "{n/a: ['*']}"), "not the path"),
        (cluster("aws", "{n/a: ['spiffe://d/workload/a']}"), "leave out spiffe://d/"),
        (cluster("aws", "{n/a: [region/eu/node/*]}"), "name each node"),
        (cluster("aws", "{n/a: [region/eu/node/a], n/b: [region/us/node/a]}"), "given twice"),
        (cluster("aws", "{n/a: [{name: workload/a, dns: [10.0.0.1]}]}"), "not a DNS name"),
        (cluster("aws", "{a: [workload/a]}"), "NAMESPACE/ACCOUNT"),
        (cluster("aws", "{}", audience: "i"), "for the signer alone"),
        (cluster("aws", "{}", keys: "none"), "/etc/none.jwks: is missing"),
        (cluster("aws", "{}") + cluster("gcp", "{}", keys: "aws"), "the cluster aws has the same key"),
    ]

    @Test(arguments: wrongFiles) func `a file that gives too much is refused`(clusters: String, words: String) {
        let error = #expect(throws: LocatedError.self) { try callers("clusters:\n" + clusters) }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }

    @Test(arguments: [OpenSSLAuthority.p256, ["rsa:2048"], ["ed25519"]])
    func `a machine's proof counts for one request, one name and one authority`(key: [String]) async throws {
        let site = try OpenSSLAuthority()
        try site.make("machine", by: "issuing", "extendedKeyUsage = clientAuth\n", key: key)
        try site.make("server", by: "issuing", "extendedKeyUsage = serverAuth\n")
        try site.make("system:node:worker", by: "issuing", "extendedKeyUsage = clientAuth\n")
        try site.make("stranger", by: "root", "extendedKeyUsage = clientAuth\n")
        let etcd = try site.read("issuing.pem")
        let file = try callers(
            "clusters: {shop: {machines: {etcdAuthority: etcd.pem, names: [plugin/*]}}}", files: ["etcd.pem": etcd])
        let signed = try SPIFFEID("spiffe://d/plugin/one")

        func isAccepted(
            _ name: String, request: String = "request", path: String = "plugin/one", federation: String? = nil
        ) async throws -> Bool {
            let stem = "\(site.directory)/\(name)"
            let proof = try MachineProof(
                signing: "request", for: signed, certificateFile: "\(stem).pem", keyFile: "\(stem)-key.pem")
            let identity = try SPIFFEID("spiffe://d/\(path)")
            let bundle = try federation.map { try TrustBundle(pem: $0, path: "") } ?? TrustBundle([])
            return (try? await file.caller(withProof: proof, of: request, for: identity, beside: bundle)) != nil
        }

        #expect(try await isAccepted("machine"))
        #expect(try await !isAccepted("machine", request: "another request"))
        #expect(try await !isAccepted("machine", path: "plugin/two"))
        #expect(try await !isAccepted("machine", federation: etcd))
        for name in ["server", "system:node:worker", "stranger"] { #expect(try await !isAccepted(name), "\(name)") }
        try site.remove()
    }
}
