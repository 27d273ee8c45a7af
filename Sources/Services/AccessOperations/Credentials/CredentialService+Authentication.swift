import Bytes
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a protocol needs to check a signed request. Nothing here waits or leaves a record.
extension CredentialService {
    /// The credential as this replica has it. Nil if it is unknown, revoked, expired or of another kind.
    package func credential(
        _ id: AccessKeyID, of kind: AccessKeyID.Kind = .accessKey, at runtime: PlacementRuntime
    ) throws(KMSError) -> Credential? {
        guard id.kind == kind else { return nil }
        let table = ResourceTable(of: runtime, at: core)
        guard let user = try table.read(AccessKeyRow.self, tenant: nil, name: id.description)?.value.user,
            let stored = try table.read(
                CredentialRow.self, tenant: user.tenant, name: CredentialRow.name(user: user.name, id: id))
        else { return nil }
        return try Credential(stored)
    }

    /// Whether a credential that was read earlier still exists, and has not expired.
    package func isCurrent(_ credential: Credential, at runtime: PlacementRuntime) -> Bool {
        guard let stored = runtime.view.resource(credential.resource.id) else { return false }
        return stored.generation == credential.resource.generation && !stored.isExpired(at: core.wallClock())
    }

    /// A revoked name is refused at every port, and an operator needs a certificate.
    package func mayHaveCredentials(_ principal: String, at runtime: PlacementRuntime) -> Bool {
        !core.access.isRevoked(principal, at: runtime) && !core.access.isOperator(principal)
    }

    /// The secret in hexadecimal digits: 40 with which the user signs, or the 64 of a token.
    package func secret(of credential: Credential, at runtime: PlacementRuntime) throws(KMSError) -> String {
        let bytes = try derive("secret", from: Array(credential.id.description.utf8), with: credential, at: runtime)
        return Hexadecimal.encode(bytes.prefix(credential.id.kind == .token ? 32 : 20))
    }

    /// 32 bytes that follow from a request at every holder, and that no caller can predict.
    package func fingerprint(ofRequest digest: [UInt8], by credential: Credential, at runtime: PlacementRuntime)
        throws(KMSError) -> [UInt8]
    {
        try derive("request", from: digest, with: credential, at: runtime)
    }

    private func derive(_ label: String, from input: [UInt8], with credential: Credential, at runtime: PlacementRuntime)
        throws(KMSError) -> [UInt8]
    {
        let key = try ResourceTable(of: runtime, at: core).dataKey(of: credential.resource)
        do {
            return try HashAlgorithm.sha256.mac(of: Array("claviger credential \(label)\0".utf8) + input, key: key)
        } catch {
            throw KMSError(fromCrypto: error)
        }
    }
}
