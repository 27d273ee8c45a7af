import ClientAPI
package import FederationOperations
import Identity
package import KeyModel
package import NIOCore
import ServiceCore
package import Serving
import SwiftProtobuf
import Topology
package import UnaryGRPC

/// Serves calls about certificates: what this node shows and trusts, and the list of revoked ones.
package struct CertificateHandler: NativeHandler {
    package let methods = CertificateMethod.allCases.map(\.path)

    private let federation: FederationService
    private let admission: CertificateAdmission

    package init(federation: FederationService, admission: CertificateAdmission) {
        self.federation = federation
        self.admission = admission
    }

    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = CertificateMethod.allCases[call.methodIndex]
        let context = try call.context()
        switch method {
        case .revoke:
            let request: Claviger_V1_RevocationRequest = try decode(call)
            let reach = admission.reach(of: call)(request.subject)
            let isNew = try await federation.revoke(request.subject, reason: request.reason, reach: reach, in: context)
            return try encode(Claviger_V1_RevocationResponse.with { $0.changed = isNew })
        case .unrevoke:
            let request: Claviger_V1_RevocationRequest = try decode(call)
            let wasListed = try await federation.unrevoke(request.subject, in: context)
            return try encode(Claviger_V1_RevocationResponse.with { $0.changed = wasListed })
        case .rehearseRevocations:
            let request: Claviger_V1_RehearseRevocationsRequest = try decode(call)
            try await federation.rehearseRevocations(
                of: request.subjects, reach: admission.reach(of: call), in: context)
            return try encode(Claviger_V1_RehearseRevocationsResponse())
        case .listRevocations:
            var reply = Claviger_V1_ListRevocationsResponse()
            reply.entries = try await federation.revocations(in: context).map { entry in
                .with {
                    $0.subject = entry.subject
                    $0.reason = entry.reason
                    $0.revoked = entry.revokedAt
                }
            }
            if (try? SPIFFEID(context.principal))?.isSigner == true {
                reply.operators = federation.directory.cluster?.operators ?? []
            }
            return try encode(reply)
        case .status:
            try federation.authorizeRead(in: context)
            let (certificate, bundle) = admission.inForce
            var reply = Claviger_V1_CertificateStatusResponse()
            reply.certificate = certificate
            do {
                reply.authorities = try bundle.pem()
            } catch {
                throw KMSError(.internalError, "the authorities cannot be encoded", cause: error)
            }
            return try encode(reply)
        }
    }
}

extension CertificateAdmission {
    /// Whom a revocation would hit: the caller of this call, an authority, or nodes.
    func reach(of call: UnaryCall) -> RevocationReachOf {
        let caller = [call.peer.identity, KeyFingerprint.of(der: call.peer.publicKey)]
        return { [self] subject in
            RevocationReach(
                isCaller: caller.contains(subject), isAuthority: inForce.bundle.contains(key: subject),
                nodes: { self.nodes(matching: $0) })
        }
    }
}
