package import NIOCore

/// The methods of the certificate service.
package enum CertificateMethod: String, CaseIterable, Sendable {
    case revoke = "Revoke"
    case unrevoke = "Unrevoke"
    case listRevocations = "ListRevocations"
    case status = "CertificateStatus"
    case rehearseRevocations = "RehearseRevocations"

    package var path: String { "/claviger.v1.CertificateService/\(rawValue)" }
}

extension FailoverClient {
    /// Puts the fingerprint of a key or a SPIFFE id on the list of what nodes refuse, or takes it off. Returns whether
    /// that changed the list.
    package func setRevoked(_ isRevoked: Bool, subject: String, reason: String = "") async throws(ClientError) -> Bool {
        var request = Claviger_V1_RevocationRequest()
        request.subject = subject
        request.reason = reason
        let method: CertificateMethod = isRevoked ? .revoke : .unrevoke
        let reply: Claviger_V1_RevocationResponse = try await send(
            method.path, request, route: .anywhere, mayHedge: false, timeout: nil)
        return reply.changed
    }

    /// Throws what revoking all of the subjects would throw, and changes nothing.
    package func rehearseRevocations(of subjects: [String]) async throws(ClientError) {
        var request = Claviger_V1_RehearseRevocationsRequest()
        request.subjects = subjects
        let _: Claviger_V1_RehearseRevocationsResponse = try await send(
            CertificateMethod.rehearseRevocations.path, request, route: .anywhere, mayHedge: false, timeout: nil,
            changesNothing: true)
    }

    /// What nodes refuse, as the named node says or any.
    package func revocations(
        node: String? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ListRevocationsResponse {
        try await send(
            CertificateMethod.listRevocations.path, Claviger_V1_ListRevocationsRequest(),
            route: node.map { .node($0) } ?? .anywhere, mayHedge: true, timeout: timeout)
    }

    /// What a node shows and trusts.
    package func certificateStatus(
        node: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_CertificateStatusResponse {
        try await send(
            CertificateMethod.status.path, Claviger_V1_CertificateStatusRequest(), route: .node(node), mayHedge: true,
            timeout: timeout)
    }
}
