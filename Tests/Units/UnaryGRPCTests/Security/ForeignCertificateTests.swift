import Foundation
import NIOCore
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// Identities that `openssl` made, as SPIRE, step-ca or a company's authority give them out, on real connections.
@Suite(.timeLimit(.minutes(2))) struct ForeignCertificateTests {
    /// Who the server sees when `caller` calls it under `node`.
    private func meet(_ node: String, _ caller: String) async throws -> String {
        let server = UnaryServer.serving()
        let address = try await server.listen(
            host: "127.0.0.1", port: 0, credentials: try TLSCredentials(directory: node))
        defer { Task { await server.shutdown() } }
        let client = try UnaryClient.calling(
            .tls(
                host: "127.0.0.1", port: address.port ?? 0, credentials: try TLSCredentials(directory: caller),
                accepts: { $0 == TestServer.node }))
        return String(buffer: try await client.echo("Who"))
    }

    private struct Form: CustomTestStringConvertible {
        var testDescription: String
        var names = "URI:\(TestServer.caller)"
        var trusted = ["root"]
        var key = OpenSSLAuthority.p256
    }

    private static let forms = [
        Form(testDescription: "intermediates in cert.pem, the root in ca.pem"),
        Form(
            testDescription: "names of other kinds beside the URI", names: "DNS:a.b, URI:\(TestServer.caller), IP:::1"),
        Form(testDescription: "only the issuing authority in ca.pem", trusted: ["issuing"]),
        Form(testDescription: "both authorities in ca.pem", trusted: ["issuing", "root"]),
        Form(testDescription: "an Ed25519 key", key: ["ed25519"]),
        Form(testDescription: "a P-521 key", key: ["ec", "-pkeyopt", "ec_paramgen_curve:P-521"]),
        Form(testDescription: "an RSA key", key: ["rsa:2048"]),
    ]

    @Test(arguments: forms) private func `works on both sides`(form: Form) async throws {
        let authority = try OpenSSLAuthority()
        let node = try authority.identity(
            form.names.replacing(TestServer.caller, with: TestServer.node), trusted: form.trusted, key: form.key)
        let caller = try authority.identity(form.names, trusted: form.trusted, key: form.key)
        #expect(try await meet(node, caller) == TestServer.caller)
        try authority.remove()
    }

    @Test func `a SPIFFE id of 2048 bytes arrives whole, a longer one is refused at the start`() async throws {
        let authority = try OpenSSLAuthority()
        let longest = "spiffe://claviger.local/" + String(repeating: "a", count: 2048 - 24)
        let node = try authority.identity("URI:\(TestServer.node)")
        #expect(try await meet(node, authority.identity("URI:\(longest)")) == longest)
        let longer = try authority.identity("URI:\(longest)a")
        #expect(refusal(longer)?.hasPrefix("\(longer)/cert.pem: ") == true)
        try authority.remove()
    }

    @Test func `an authority that issued nothing here is not trusted because it stands in ca pem`() async throws {
        let (ours, theirs) = (try OpenSSLAuthority(), try OpenSSLAuthority())
        let node = try ours.identity("URI:\(TestServer.node)", trusted: ["issuing"])
        let stranger = try theirs.identity("URI:\(TestServer.caller)", trusted: ["issuing"])
        try ours.read("issuing.pem").write(toFile: "\(stranger)/ca.pem", atomically: true, encoding: .utf8)
        await #expect(throws: GRPCStatus.self) { try await meet(node, stranger) }
        for authority in [ours, theirs] { try authority.remove() }
    }

    @Test func `an identity that cannot work is refused at the start with the file and the reason`() throws {
        let authority = try OpenSSLAuthority()
        let good = "URI:\(TestServer.caller)"
        let nameless = try authority.identity("DNS:a.example")
        #expect(refusal(nameless) == "\(nameless)/cert.pem: its certificate does not have exactly one URI name")
        let missing = try authority.identity(good)
        try FileManager.default.removeItem(atPath: "\(missing)/ca.pem")
        #expect(refusal(missing) == "\(missing)/ca.pem: cannot be read: No such file or directory")
        let mixed = try authority.identity(good)
        try authority.read("root-key.pem").write(toFile: "\(mixed)/key.pem", atomically: true, encoding: .utf8)
        #expect(refusal(mixed) == "\(mixed)/key.pem: the key does not belong to the certificate")
        try "noise".write(toFile: "\(mixed)/key.pem", atomically: true, encoding: .utf8)
        #expect(refusal(mixed) == "\(mixed)/key.pem: this is not a private key without a passphrase in PEM")
        try authority.remove()
    }

    @Test func `files are read as editors save them, with every authority`() throws {
        let authority = try OpenSSLAuthority()
        let identity = try authority.identity("URI:\(TestServer.caller)", trusted: ["issuing", "root"])
        let texts = try ["ca", "cert", "key"].map { name in
            (name: name, text: try String(contentsOfFile: "\(identity)/\(name).pem", encoding: .utf8))
        }
        let forms: [(String) -> [UInt8]] = [
            { Array($0.utf8) }, { Array("\u{FEFF}\($0)".utf8) }, { Array($0.replacing("\n", with: "\r\n").utf8) },
            { Array($0.replacing("\n", with: "\r").utf8) }, { Array($0.replacing("\n", with: "\n  \n").utf8) },
            { "\u{FEFF}\($0)".utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] } },
            { "\u{FEFF}\($0)".utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] } },
        ]
        for form in forms {
            for (name, text) in texts { try Data(form(text)).write(to: URL(filePath: "\(identity)/\(name).pem")) }
            let credentials = try TLSCredentials(directory: identity)
            #expect(credentials.trustRoots.count == 2 && credentials.chain.count == 2)
            #expect(refusal(identity) == nil)
        }
        try authority.remove()
    }

    @Test func `a certificate that has lost a line is named by its place in the file`() throws {
        let authority = try OpenSSLAuthority()
        let identity = try authority.identity("URI:\(TestServer.caller)", trusted: ["issuing", "root"])
        let path = "\(identity)/ca.pem"
        var lines = try String(contentsOfFile: path, encoding: .utf8).components(separatedBy: "\n")
        let second = try #require(lines.lastIndex(of: "-----BEGIN CERTIFICATE-----"))
        lines.remove(at: second + 2)
        try lines.joined(separator: "\n").write(toFile: path, atomically: true, encoding: .utf8)
        let damage = "the certificate that begins in line \(second + 1) is damaged; copy the file again from its source"
        #expect(refusal(identity) == "\(path): this is not a certificate in PEM: \(damage)")
        try authority.remove()
    }

    /// Why a client cannot be made with an identity.
    private func refusal(_ directory: String) -> String? {
        do throws(TransportError) {
            let credentials = try TLSCredentials(directory: directory)
            _ = try UnaryClient.calling(.tls(host: "127.0.0.1", port: 1, credentials: credentials) { _ in true })
            return nil
        } catch {
            return error.message
        }
    }
}
