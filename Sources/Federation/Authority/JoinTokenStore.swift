import Bytes
import Crypto
package import Files
package import FoundationEssentials
package import Identity
package import Topology
package import X509

/// The join tokens of an authority: a file for each, named by the hash of its secret, which is kept nowhere.
package struct JoinTokenStore: Sendable {
    /// Why a token gave no certificate.
    package enum Failure: Error, Equatable {
        case unknown, expired, used
        case request(LocatedError)
        /// The authority or its disk.
        case signer(LocatedError)
    }

    private struct Record: Codable {
        let identity: String
        /// Seconds since 1970.
        let expires: Double
        /// These two are absent in the records of 0.2.
        var dns: [String]?
        var addresses: [String]?
        /// In PEM, once the token is used.
        var certificate: String?
    }

    package static let lifetime: TimeInterval = 3600
    private let path: String

    package init(authority directory: String) { path = "\(directory)/tokens" }

    /// Makes a token for an identity and returns its secret. Removes those that ended more than a day ago.
    package func create(for identity: SPIFFEID, hostNames: HostNames = .none, now: Date = Date()) throws(LocatedError)
        -> [UInt8]
    {
        try PrivateFile.makeDirectory(path)
        for name in (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] {
            guard let old = try? read("\(path)/\(name)"), old.expires + 86_400 < now.timeIntervalSince1970 else {
                continue
            }
            try? FileManager.default.removeItem(atPath: "\(path)/\(name)")
        }
        let secret = SymmetricKey(size: .bits256).withUnsafeBytes { Array($0) }
        let expires = (now + Self.lifetime).timeIntervalSince1970.rounded(.down)
        let record = Record(
            identity: identity.uri, expires: expires, dns: hostNames.dns, addresses: hostNames.addresses)
        try write(record, to: file(of: secret))
        return secret
    }

    /// The one certificate of a token, which is on disk before anybody sees it. A request for the same key gets it
    /// again, for the first answer may have been lost.
    ///
    /// - Parameter willIssue: sees the certificate before the token is spent, and never for a repeated request. If it
    ///   throws, the token stays unused.
    package func redeem(
        _ secret: [UInt8], request pem: String, at authority: CertificateAuthority, days: Int, now: Date = Date(),
        willIssue: (CertificateSummary) throws(LocatedError) -> Void = { _ in }
    ) throws(Failure) -> Certificate {
        let file = file(of: secret)
        let outcome: Result<Certificate, Failure>
        guard TextFile.exists(file) else { throw .unknown }
        do throws(LocatedError) {
            outcome = try DirectoryMutex.hold(path) { () throws(LocatedError) in
                var record = try read(file)
                guard now.timeIntervalSince1970 < record.expires else { return .failure(.expired) }
                let identity = try SPIFFEID(record.identity)
                let key: Certificate.PublicKey
                do throws(LocatedError) {
                    key = try CertificateRequest(pem: pem, for: identity, source: "").publicKey
                } catch {
                    return .failure(.request(error))
                }
                if let text = record.certificate {
                    let given = try CertificateFile.all(text, path: file)[0]
                    return given.publicKey == key ? .success(given) : .failure(.used)
                }
                let hostNames = try HostNames(dns: record.dns ?? [], addresses: record.addresses ?? [])
                let certificate = try authority.sign(key, as: identity, hostNames: hostNames, days: days, now: now)
                try willIssue(CertificateSummary(certificate))
                record.certificate = try CertificateFile.pem([certificate])
                try write(record, to: file)
                return .success(certificate)
            }
        } catch {
            throw .signer(error)
        }
        return try outcome.get()
    }

    /// The certificates of the used tokens whose records are still there.
    package func redeemed() -> [CertificateSummary] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        let certificates = names.compactMap { try? read("\(path)/\($0)").certificate }
        return certificates.compactMap { try? CertificateSummary(pem: $0, path: path) }
    }

    private func file(of secret: [UInt8]) -> String { "\(path)/\(Hexadecimal.encode(SHA256.hash(data: secret)))" }

    private func read(_ file: String) throws(LocatedError) -> Record {
        let text = try TextFile.read(file, limit: CertificateFile.limit)
        guard let record = try? JSONDecoder().decode(Record.self, from: Data(text.utf8)) else {
            throw LocatedError(file, "this is not the record of a join token")
        }
        return record
    }

    private func write(_ record: Record, to file: String) throws(LocatedError) {
        guard let bytes = try? JSONEncoder().encode(record) else { throw LocatedError(file, "cannot be encoded") }
        try PrivateFile.write(String(decoding: bytes, as: UTF8.self) + "\n", to: file, replacing: true)
    }
}
