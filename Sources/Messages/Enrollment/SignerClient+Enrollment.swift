package import Files
import FoundationEssentials
import Identity
import NIOCore
import SwiftProtobuf
package import Topology
import Transport
import X509

/// The files with which a caller shows the signer who it is. They are read for each call, because others renew them.
package enum EnrollmentCredential: Sendable {
    /// The token of a Kubernetes service account.
    case token(file: String)
    /// A client certificate of the authority of a cluster's etcd.
    case machine(certificateFile: String, keyFile: String)

    /// The longest token, in bytes.
    package static let tokenLimit = 8 << 10
}

/// The signer, or the nodes that it asks, did not answer. A later call may succeed.
package struct SignerAbsence: Error, CustomStringConvertible {
    package let cause: LocatedError

    package var description: String { cause.description }
}

extension SignerClient {
    /// Takes the authorities that the signer hands out, and a new certificate unless the present one is as the signer
    /// wants it. Returns whether there is a new one. A key that the directory has stays.
    ///
    /// - Parameter authorityFile: whose signer is believed, beside those that the directory's identity believes.
    package func enroll(as identity: SPIFFEID, by credential: EnrollmentCredential, trusting authorityFile: String)
        async throws -> Bool
    {
        let request = try await onThread { try enrollRequest(for: identity, by: credential) }
        let credentials = try await onThread { try anonymousCredentials(trusting: authorityFile) }
        let isValid = try await onThread { directory.isValid(as: identity) }
        // A program that has a valid identity may be waiting to start.
        let patience = TimeAmount.seconds(isValid ? 3 : 10)
        var answer = try await call(.enroll, request, as: identity, with: credentials, connectingWithin: patience)
        let isNew = !answer.certificate.isEmpty
        guard isNew || !isValid else {
            let bundle = try TrustBundle(pem: answer.authorities, path: source)
            _ = try await onThread { try directory.changeTrust { _ in bundle } }
            return false
        }
        // If only the authorities are damaged, installing the present certificate again mends them.
        if !isNew { answer.certificate = request.certificate }
        try await install(answer, as: identity)
        return true
    }

    private func enrollRequest(for identity: SPIFFEID, by credential: EnrollmentCredential) throws(LocatedError)
        -> Claviger_V1_EnrollRequest
    {
        var request = Claviger_V1_EnrollRequest()
        request.identity = identity.uri
        request.certificateRequest = try directory.request(for: identity, keepingKey: true)
        if let present = try? CertificateFile.read(directory.certificatePath).first {
            request.certificate = try CertificateFile.pem([present])
        }
        switch credential {
        case .token(let file):
            request.token = try TextFile.read(file, limit: EnrollmentCredential.tokenLimit, droppingMark: true)
        case .machine(let certificateFile, let keyFile):
            let proof = try MachineProof(
                signing: request.certificateRequest, for: identity, certificateFile: certificateFile, keyFile: keyFile)
            request.machine.certificate = Data(proof.certificate)
            request.machine.signature = Data(proof.signature)
        }
        return request
    }

    /// After an authority is replaced, either the file or the identity may be the one that knows the new authority.
    private func anonymousCredentials(trusting authorityFile: String) throws -> TLSCredentials {
        var believed = try TrustBundle(path: authorityFile)
        if let leaf = try? CertificateFile.read(directory.certificatePath).first,
            let trusted = try? TrustBundle(path: directory.authorityPath)
        {
            believed = believed.adding(Self.signers(in: trusted, believedBy: leaf))
        }
        return try TLSCredentials(anonymousTrusting: Array(believed.pem().utf8), from: authorityFile)
    }
}
