import KeyModel
import KeyReplication
import ServiceCore

/// Logins with a certificate of the federation. The port has admitted it by the rules of the gRPC port.
extension LoginService {
    /// Without a role's name, the first role that names the certificate's identity counts.
    func proveCertificate(_ attempt: LoginAttempt, by method: StoredLoginMethod, at runtime: PlacementRuntime) throws
        -> ProvenCaller
    {
        guard let certificate = attempt.certificate else {
            throw LoginRefusal.ofStranger("client certificate must be supplied, on a connection to the node itself")
        }
        let names = [certificate.identity, certificate.fingerprint]
        guard !names.contains(where: { core.access.isRevoked($0, at: runtime) }) else {
            throw LoginRefusal.ofStranger("the client certificate is revoked")
        }
        // The authority of a jurisdiction can give any name, so its names count only in placements that allow it.
        if let jurisdiction = certificate.jurisdiction,
            runtime.view.placement?.placement.allowedJurisdictions.contains(jurisdiction) != true
        {
            throw LoginRefusal.ofStranger("the placement does not accept certificates of this jurisdiction's authority")
        }
        for candidate in method.definition.roles where attempt.role.isEmpty || attempt.role == candidate.name {
            guard candidate.identities.contains(where: { $0.matches(certificate.identity) }),
                let (role, generation) = try role(candidate.name, of: method, at: runtime)
            else { continue }
            return ProvenCaller(
                role: role, roleGeneration: generation, subject: certificate.identity,
                metadata: [("cert_name", role.name), ("identity", Self.printable(certificate.identity))],
                certificate: names)
        }
        throw LoginRefusal.ofStranger("invalid certificate: no such role names the identity of the client certificate")
    }
}
