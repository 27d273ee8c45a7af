import Authority
import Files
import Foundation
import Identity
import TestSupport
import Testing
import Topology
import X509

/// Tokens, requests, renewals and scopes, on files.
@Suite struct EnrollmentTests {
    private let folder: TemporaryFolder
    private let node = SPIFFEID.node(trustDomain: "d", region: "eu-west", name: "a")
    private let other = SPIFFEID.node(trustDomain: "d", region: "us-east", name: "a")
    private static let scopes: [AuthorityScope] = [.federation, .callers, .jurisdiction("EU"), .jurisdiction("US")]

    /// An authority of each scope, and all trust each other.
    init() throws {
        folder = try TemporaryFolder()
        let all = try Self.scopes.map { try CertificateAuthority.create(trustDomain: "d", scope: $0) }
        for one in all {
            try one.save(to: "\(folder.path)/\(one.scope)")
            _ = try CertificateAuthority.changeTrust(in: "\(folder.path)/\(one.scope)") { _ in
                TrustBundle(all.map(\.certificate))
            }
        }
    }

    private func authority(_ name: String) throws -> CertificateAuthority { try .load(from: "\(folder.path)/\(name)") }
    private func identity(_ name: String) -> IdentityDirectory { IdentityDirectory("\(folder.path)/id-\(name)") }
    private var store: JoinTokenStore { JoinTokenStore(authority: "\(folder.path)/EU") }

    private func leaf(_ name: String, _ id: SPIFFEID, days: Int = 30) throws -> Certificate {
        try CertificateFile.all(authority(name).issue(id, days: days).certificatePEM, path: "")[0]
    }

    @Test(arguments: [27, 28, 60, 200])
    func `a last part that is cut off does not spoil the certificates before it`(length: Int) throws {
        let whole = try authority("EU").issue(node, days: 1).certificatePEM
        #expect(try CertificateFile.all(whole + whole.prefix(length), path: "").count == 1)
        #expect(throws: LocatedError.self) { try CertificateFile.all(whole.prefix(length) + "\n" + whole, path: "") }
    }

    private func redeem(_ secret: [UInt8], by name: String, as id: SPIFFEID? = nil, after time: Double = 0) throws
        -> Certificate
    {
        try store.redeem(
            secret, request: identity(name).request(for: id ?? node), at: authority("EU"), days: 9, now: Date() + time)
    }

    @Test("A token is for one name, one hour and one key") func token() throws {
        let secret = try store.create(for: node)
        #expect(throws: JoinTokenStore.Failure.unknown) { try redeem(secret.reversed(), by: "a") }
        #expect(throws: JoinTokenStore.Failure.expired) { try redeem(secret, by: "a", after: 3600) }
        #expect(throws: JoinTokenStore.Failure.self) { try redeem(secret, by: "a", as: other) }
        let first = try redeem(secret, by: "a", after: 3400)
        #expect(CertificateSummary(first).identity == node)
        #expect(try redeem(secret, by: "a") == first)
        #expect(throws: JoinTokenStore.Failure.used) { try redeem(secret, by: "b") }
        _ = try store.create(for: node, now: Date() + 2 * 86_400)
        #expect(try folder.names(in: "EU/tokens").count == 1)
    }

    @Test("Of many who bring one token at a time, one gets a certificate") func race() async throws {
        let secret = try store.create(for: node)
        let winners = await withTaskGroup(of: Int.self) { group in
            for number in 0..<12 {
                group.addTask { (try? await blocking { try redeem(secret, by: "\(number)") }) == nil ? 0 : 1 }
            }
            return await group.reduce(0, +)
        }
        #expect(winners == 1)
    }

    @Test("Requests go to and come from openssl, and a changed one is refused") func requests() throws {
        let openssl = try OpenSSLAuthority()
        let text = try identity("a").request(for: node)
        try openssl.write(text, to: "ours.csr")
        #expect(try openssl.run(["req", "-in", "ours.csr", "-verify", "-text"]).contains("URI:\(node)"))
        _ = try CertificateRequest(pem: openssl.read("issuing.csr"), for: node, source: "")
        let withOlderLabel = try openssl.run(["req", "-in", "ours.csr", "-newhdr"])
        try #require(withOlderLabel.contains("BEGIN NEW CERTIFICATE REQUEST"))
        _ = try CertificateRequest(pem: withOlderLabel, for: node, source: "")
        var bytes = try #require(Data(base64Encoded: text.split(separator: "\n").dropFirst().dropLast().joined()))
        bytes[bytes.count - 1] ^= 1
        try bytes.write(to: URL(fileURLWithPath: "\(openssl.directory)/changed.der"))
        let changed = try openssl.run(["req", "-inform", "der", "-in", "changed.der"])
        #expect(throws: LocatedError("", "the request is not signed by its own key")) {
            try CertificateRequest(pem: changed, for: node, source: "")
        }
    }

    @Test("An authority renews only what was of its own scope or of all", arguments: scopes, scopes)
    func renewal(from: AuthorityScope, at: AuthorityScope) throws {
        let former = try leaf("\(from)", .workload(trustDomain: "d", name: "w"))
        let renewed = (try? authority("\(at)").renew(former, now: Date() + 86_400 * 10.5)).map(CertificateSummary.init)
        #expect((renewed != nil) == (from == at || from == .federation))
        guard let renewed else { return }
        #expect(renewed.identity == CertificateSummary(former).identity)
        #expect(renewed.key == CertificateSummary(former).key && renewed.daysLeft() == 40)
    }

    @Test("A node counts only from an authority of its region") func regions() throws {
        let bundle = try authority("all").bundle
        let isBelieved = { (name: String, jurisdictions: [String]?) in
            try bundle.scope(behind: bundle.issuer(of: leaf(name, node)))
                .problem(vouchingFor: node.uri) { _ in jurisdictions } == nil
        }
        #expect(try isBelieved("EU", ["EU"]) && isBelieved("EU", ["DE", "EU"]) && isBelieved("all", nil))
        #expect(try !isBelieved("US", ["DE", "EU"]) && !isBelieved("EU", nil))
        #expect(throws: LocatedError.self) { try leaf("callers", node) }
        #expect(AuthorityScope.callers.problem(vouchingFor: node.uri) { _ in ["EU"] } != nil)
        let trusted = try authority("EU").bundle(for: .workload(trustDomain: "d", name: "w"))
        #expect(trusted.anchors.map(\.scope) == [.jurisdiction("EU"), .federation])
    }

    @Test("Neither the name of an authority nor an intermediate widens a scope") func chains() throws {
        let bundle = try authority("all").bundle
        let namesake = try CertificateAuthority.create(trustDomain: "d", scope: .jurisdiction("EU"))
        let forged = try namesake.sign(leaf("US", node).publicKey, as: node, days: 1)
        #expect(bundle.scope(behind: bundle.issuer(of: forged)) == .nobody)
        let openssl = try OpenSSLAuthority()
        for (file, name) in [("ca.pem", "us.pem"), ("ca-key.pem", "us-key.pem")] {
            try FileManager.default.copyItem(
                atPath: "\(folder.path)/US/\(file)", toPath: "\(openssl.directory)/\(name)")
        }
        try openssl.make("below", by: "us", "basicConstraints = critical, CA:TRUE\n")
        let longer = try bundle.adding(TrustBundle(path: "\(openssl.directory)/below.pem"))
        #expect(longer.anchors.last?.scope == .jurisdiction("US"))
    }

    @Test("An identity takes only what fits, and completes a change of its key that was cut off") func install() throws
    {
        let (issuer, directory) = (try authority("EU"), identity("a"))
        try issuer.issue(node).save(to: directory)
        let before = try IdentityMaterial(reading: directory)
        let key = try CertificateRequest(pem: directory.request(for: node), for: node, source: "").publicKey
        let good = try issuer.sign(key, as: node, days: 1)
        let foreign = issuer.bundle.filter { $0.scope != issuer.scope }
        let ended = try issuer.sign(key, as: node, days: 1, now: Date() - 200_000)
        for wrong in [try leaf("EU", node), try issuer.sign(key, as: other, days: 1), ended] {
            #expect(throws: LocatedError.self) { try directory.install(wrong, trusting: issuer.bundle, source: "") }
        }
        #expect(throws: LocatedError.self) { try directory.install(good, trusting: foreign, source: "") }
        #expect(throws: LocatedError.self) { try directory.changeTrust { _ in foreign } }
        #expect(try IdentityMaterial(reading: directory).fingerprint == before.fingerprint)
        try PrivateFile.write(
            TextFile.read(directory.pendingKeyPath, limit: 999), to: directory.keyPath, replacing: true)
        try directory.install(good, trusting: issuer.bundle, source: "")
        #expect(try IdentityMaterial(reading: directory).check(expecting: node).key == KeyFingerprint.of(key))
        #expect(try folder.names(in: "id-a") == ["ca.pem", "cert.pem", "key.pem"])
        #expect(PrivateFile.permissions(of: directory.keyPath) == 0o600)
    }

    @Test("A fingerprint is what openssl computes", arguments: [OpenSSLAuthority.p256, ["rsa:2048"], ["ed25519"]])
    func fingerprint(key: [String]) throws {
        let openssl = try OpenSSLAuthority()
        let directory = IdentityDirectory(try openssl.identity("URI:\(node)", key: key))
        try openssl.run(["pkey", "-in", directory.keyPath, "-pubout", "-outform", "der", "-out", "key.der"])
        #expect(try directory.summary().key == "sha256:" + openssl.run(["sha256", "-r", "key.der"]).prefix(64))
    }
}
