import Authority
import Files
import FoundationEssentials
import Identity
import TestSupport
import Testing
import Topology

@Suite("An identity whose files are followed")
struct CheckedIdentityTests {
    static let uri = "spiffe://claviger.local/region/eu-west/node/eu-west"
    let scratch: TemporaryFolder
    let authority: CertificateAuthority
    let directory: IdentityDirectory

    init() throws {
        scratch = try TemporaryFolder()
        authority = try CertificateAuthority.create(trustDomain: "claviger.local")
        directory = IdentityDirectory("\(scratch.path)/identity")
        try authority.issue(try SPIFFEID(Self.uri), days: 300).save(to: directory)
    }

    private func follow() throws -> FollowedFiles<CheckedIdentity> {
        try CheckedIdentity.follow(directory, expecting: try SPIFFEID(Self.uri)) { _ in }
    }

    /// Why a look refuses the files, without the name of the file.
    private func refusal(_ files: FollowedFiles<CheckedIdentity>) -> String? {
        guard files.look() == .refused else { return nil }
        return files.problem?.split(separator: ": ", maxSplits: 1).last.map(String.init)
    }

    @Test func `a renewed identity is in force after the next look`() throws {
        let files = try follow()
        #expect(files.look() == .unchanged)
        try authority.issue(try SPIFFEID(Self.uri), days: 20).save(to: directory, replacing: true)
        #expect((299...300).contains(files.value.summary.daysLeft()))
        #expect(files.look() == .taken && (19...20).contains(files.value.summary.daysLeft()))
    }

    @Test func `authorities may be several, as while one takes over from another`() throws {
        let files = try follow()
        let next = try CertificateAuthority.create(trustDomain: "claviger.local")
        try next.save(to: "\(scratch.path)/next")
        let both = try ["\(scratch.path)/next/ca.pem", directory.authorityPath]
            .map { try TextFile.read($0, limit: 65_536) }.joined()
        try PrivateFile.write(both, to: directory.authorityPath, replacing: true)
        #expect(files.look() == .taken)
        try next.issue(try SPIFFEID(Self.uri)).save(to: directory, replacing: true)
        #expect(files.look() == .taken)
    }

    @Test func `files that do not fit are refused, and the former identity stays`() throws {
        let files = try follow()
        let read = { (path: String) in try TextFile.read(path, limit: 65_536) }
        let write = { (text: String, path: String) in try PrivateFile.write(text, to: path, replacing: true) }
        let (certificate, key) = (try read(directory.certificatePath), try read(directory.keyPath))

        try write("not a certificate", directory.certificatePath)
        #expect(refusal(files) == "this is not a certificate in PEM")

        // In the middle of a renewal: the key is there, the certificate is not.
        let scratchIdentity = IdentityDirectory("\(scratch.path)/other")
        try authority.issue(try SPIFFEID(Self.uri)).save(to: scratchIdentity)
        try write(certificate, directory.certificatePath)
        try write(try read(scratchIdentity.keyPath), directory.keyPath)
        #expect(refusal(files)?.hasPrefix("the key does not belong to") == true)
        try write("not a key", directory.keyPath)
        #expect(refusal(files) == "this is not a private key in PEM")
        try write(key, directory.keyPath)
        #expect(files.look() == .unchanged)

        try authority.issue(try SPIFFEID("spiffe://claviger.local/region/eu-west/node/eu-north"))
            .save(to: directory, replacing: true)
        #expect(refusal(files)?.hasPrefix("the certificate is for spiffe://") == true)
        try authority.issue(try SPIFFEID(Self.uri), days: 1, now: Date() - 3 * 86_400)
            .save(to: directory, replacing: true)
        #expect(refusal(files)?.hasPrefix("the certificate expired on ") == true)
        try authority.issue(try SPIFFEID(Self.uri), now: Date() + 86_400).save(to: directory, replacing: true)
        #expect(refusal(files)?.hasPrefix("the certificate is not valid before ") == true)
        let stranger = try CertificateAuthority.create(trustDomain: "claviger.local")
        try stranger.issue(try SPIFFEID(Self.uri)).save(to: scratchIdentity, replacing: true)
        try write(try read(scratchIdentity.certificatePath), directory.certificatePath)
        #expect(refusal(files)?.hasPrefix("was not issued by an authority in") == true)
        #expect((299...300).contains(files.value.summary.daysLeft()))
    }

    @Test func `an identity prints as a digest and shows no key`() throws {
        let material = try IdentityMaterial(reading: directory)
        var text = ""
        dump(material, to: &text)
        #expect(!"\(material) \(text)".contains("PRIVATE") && "\(material)".hasPrefix("identity "))
    }
}
