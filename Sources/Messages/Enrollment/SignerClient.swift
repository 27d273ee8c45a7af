package import Addressing
import Files
import FoundationEssentials
package import Identity
import NIOCore
import NIOPosix
import SwiftProtobuf
import Topology
import Transport
import UnaryGRPC
import X509

/// The methods of a signer.
package enum SignerMethod: String, CaseIterable, Sendable {
    case join = "Join"
    case renew = "Renew"
    case getAuthorities = "GetAuthorities"
    case enroll = "Enroll"

    package var path: String { "/claviger.v1.SignerService/\(rawValue)" }
}

/// Gets the certificates of an identity directory from a signer.
package struct SignerClient: Sendable {
    private let address: HostPort
    let directory: IdentityDirectory
    var source: String { "the signer at \(address)" }

    package init(_ address: HostPort, for directory: IdentityDirectory) {
        self.address = address
        self.directory = directory
    }

    /// Makes a key, and has it certified for a token.
    package func join(with token: JoinToken) async throws {
        var request = Claviger_V1_JoinRequest()
        request.secret = Data(token.secret)
        request.certificateRequest = try await onThread { try directory.request(for: token.identity) }
        let credentials = try TLSCredentials(anonymousTrusting: Array(CertificateFile.pem([token.authority]).utf8))
        try await install(call(.join, request, as: token.identity, with: credentials), as: token.identity)
    }

    /// Takes the authorities that the signer hands out, then a new certificate. Returns whether there is one.
    ///
    /// - Parameters:
    ///   - onlyIfDue: no renewal before two thirds of the term are over, unless the signer has another authority.
    ///   - jurisdictions: whose signers are believed beside those of the certificate's own scope and of all. A signer
    ///     says whom to trust, so a foreign one must not be taken for it.
    package func renew(onlyIfDue: Bool, jurisdictions: [String] = []) async throws -> Bool {
        try await onThread { try directory.checkMayChange() }
        let material = try await onThread { try IdentityMaterial(reading: directory) }
        let leaf = try material.leaf()
        let trusted = try material.bundle()
        let summary = CertificateSummary(leaf)
        let identity = try summary.requireIdentity(path: directory.certificatePath)
        if let problem = summary.problem() {
            throw LocatedError(directory.certificatePath, "\(problem); a signer renews only valid certificates")
        }
        let own = trusted.issuer(of: leaf)
        let believed = Self.signers(in: trusted, believedBy: leaf, jurisdictions: jurisdictions)
        let credentials = try TLSCredentials(
            caPEM: Array(believed.pem().utf8), certificatePEM: Array(material.certificates.utf8),
            keyPEM: Array(material.privateKey.utf8))
        let answer = try await call(.getAuthorities, Claviger_V1_SignerRequest(), as: identity, with: credentials)
        let bundle = try TrustBundle(pem: answer.authorities, path: source)
        _ = try await onThread { try directory.changeTrust { _ in bundle } }
        let issuer = bundle.anchors[0]
        guard !onlyIfDue || issuer.key != own?.key || summary.isDue() && summary.notAfter < issuer.ends else {
            return false
        }
        try await install(call(.renew, Claviger_V1_SignerRequest(), as: identity, with: credentials), as: identity)
        return true
    }

    /// The authorities whose signers may tell the holder of a certificate whom to trust.
    static func signers(in trusted: TrustBundle, believedBy leaf: Certificate, jurisdictions: [String] = [])
        -> TrustBundle
    {
        let own = trusted.issuer(of: leaf)
        let isNode = CertificateSummary(leaf).identity?.nodeName != nil
        return trusted.filter {
            $0.scope == own?.scope || $0.scope.coversNode(under: jurisdictions)
                || $0.scope == .callers && own?.scope == .federation && !isNode
        }
    }

    func install(_ answer: Claviger_V1_SignerResponse, as identity: SPIFFEID) async throws {
        let leaf = try CertificateFile.all(answer.certificate, path: source)[0]
        guard CertificateSummary(leaf).identity == identity else {
            throw LocatedError(source, "the returned certificate is not for \(identity)")
        }
        let bundle = try TrustBundle(pem: answer.authorities, path: source)
        _ = try await onThread { try directory.install(leaf, trusting: bundle, source: source) }
    }

    func call(
        _ method: SignerMethod, _ request: some Message, as identity: SPIFFEID, with credentials: TLSCredentials,
        connectingWithin patience: TimeAmount = .seconds(10)
    ) async throws -> Claviger_V1_SignerResponse {
        let signer = try SPIFFEID.signer(trustDomain: identity.trustDomain).uri
        let message = ByteBuffer(bytes: try request.serializedBytes() as [UInt8])
        var configuration = UnaryClientConfiguration()
        configuration.connectTimeout = patience
        configuration.maximumReplyBytes = 2 * CertificateFile.limit
        let client = try UnaryClient(
            target: .tls(host: address.host, port: address.port, credentials: credentials, accepts: { $0 == signer }),
            configuration: configuration, eventLoop: MultiThreadedEventLoopGroup.singleton.any())
        let reply: ByteBuffer
        do throws(GRPCStatus) {
            reply = try await client.call(method.path, message, deadline: .now() + .seconds(20))
        } catch {
            await client.close()
            throw method == .enroll ? enrollmentFailure(error) : LocatedError(source, error.message)
        }
        await client.close()
        guard let answer = try? Claviger_V1_SignerResponse(serializedBytes: Array(reply.readableBytesView)) else {
            throw LocatedError(source, "the reply cannot be decoded")
        }
        return answer
    }

    private func enrollmentFailure(_ status: GRPCStatus) -> any Error {
        let cause = LocatedError(source, status.message)
        switch status.code {
        case .unavailable, .deadlineExceeded, .resourceExhausted, .cancelled: return SignerAbsence(cause: cause)
        case .unimplemented: return LocatedError(source, "it enrolls nobody; it must be of version 0.4 or later")
        default: return cause
        }
    }

    /// Files are read and synced away from the tasks that serve a node's calls.
    func onThread<Result: Sendable>(_ body: @escaping @Sendable () throws -> Result) async throws -> Result {
        try await NIOThreadPool.singleton.runIfActive(body)
    }
}
