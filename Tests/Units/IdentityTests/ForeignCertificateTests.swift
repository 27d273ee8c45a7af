import Authority
import Files
import Foundation
import Identity
import SwiftASN1
import TestSupport
import Testing
import Topology
import X509

/// Identities and authorities that `openssl` made, judged before a node uses them.
@Suite("Certificates of other authorities")
struct ForeignCertificateTests {
    static let uri = "spiffe://claviger.local/region/eu-west/node/eu-west"
    let authority: OpenSSLAuthority

    init() throws { authority = try OpenSSLAuthority() }

    private func problem(_ path: String) throws -> String? {
        do throws(LocatedError) {
            _ = try IdentityMaterial(reading: IdentityDirectory(path)).check(expecting: try SPIFFEID(Self.uri))
            return nil
        } catch {
            return error.description.replacing(path, with: "DIR")
        }
    }

    @Test func `intermediates, other names beside the URI and an issuing authority alone are accepted`() throws {
        let names = "URI:\(Self.uri)"
        #expect(try problem(authority.identity(names)) == nil)
        #expect(try problem(authority.identity("DNS:node.example, \(names), IP:127.0.0.1")) == nil)
        #expect(try problem(authority.identity(names, chain: [], trusted: ["issuing"])) == nil)
        #expect(try problem(authority.identity(names, key: ["ed25519"])) == nil)
        let summary = try IdentityDirectory(authority.identity("DNS:node.example, \(names)")).summary()
        #expect(summary.identity?.uri == Self.uri)
        try authority.remove()
    }

    @Test func `a key file as 'openssl ecparam' writes it is read`() throws {
        let path = try authority.identity("URI:\(Self.uri)")
        let key = try authority.run(["pkey", "-in", "\(path)/key.pem", "-traditional"])
        let parameters = try authority.run(["ecparam", "-name", "prime256v1"])
        try (parameters + key).write(toFile: "\(path)/key.pem", atomically: true, encoding: .utf8)
        #expect(try problem(path) == nil)
        try authority.remove()
    }

    @Test func `what every peer would refuse is refused at the start, with the reason`() throws {
        let names = "URI:\(Self.uri)"
        let expired = try #require(try problem(authority.identity(names, days: -1)))
        #expect(expired.hasPrefix("DIR/cert.pem: the certificate expired on 20"))
        #expect(
            try problem(authority.identity(names, chain: []))
                == "DIR/cert.pem: was not issued by an authority in DIR/ca.pem")
        let server = try #require(try problem(authority.identity(names, usage: "serverAuth")))
        #expect(server.contains("must include both serverAuth and clientAuth"))
        let two = try #require(try problem(authority.identity("\(names), URI:spiffe://claviger.local/b")))
        #expect(two.hasPrefix("DIR/cert.pem: the certificate is for nobody"))
        let end = "basicConstraints = critical, CA:TRUE\nkeyUsage = critical, keyCertSign\n"
        try authority.make("issuing", by: "root", end, days: -1)
        let outdated = try #require(try problem(authority.identity(names)))
        #expect(outdated.hasPrefix("DIR/cert.pem: was issued by an authority that expired on 20"))
        try authority.remove()
    }

    @Test func `certificates of an authority with a foreign key id verify with openssl, serials are short`() throws {
        let text = """
            basicConstraints = critical, CA:TRUE
            keyUsage = critical, keyCertSign
            subjectKeyIdentifier = 0A0B0C
            subjectAltName = URI:spiffe://claviger.local

            """
        try authority.make("spiffe", by: "root", text)
        let directory = "\(authority.directory)/ca"
        try PrivateFile.makeDirectory(directory)
        try authority.write(try authority.read("spiffe.pem") + authority.read("root.pem"), to: "ca/ca.pem")
        try authority.write(try authority.read("spiffe-key.pem"), to: "ca/ca-key.pem")
        let issuer = try CertificateAuthority.load(from: directory)
        for number in 0..<16 {
            let identity = IdentityDirectory("\(authority.directory)/i\(number)")
            try issuer.issue(try SPIFFEID(Self.uri)).save(to: identity)
            try authority.run(["verify", "-CAfile", identity.authorityPath, identity.certificatePath])
            let serial = try Certificate(pemEncoded: try TextFile.read(identity.certificatePath, limit: 65_536))
                .serialNumber.bytes
            let first = try #require(serial.first)
            #expect(serial.count + (first >= 0x80 ? 1 : 0) <= 20)
            #expect(try problem(identity.path) == nil)
        }
        try authority.remove()
    }
}
