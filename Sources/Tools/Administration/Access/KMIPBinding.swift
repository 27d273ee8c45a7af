package import ClientAPI
import Files
package import Identity
import Topology

extension FederationConnector {
    /// Binds a KMIP client. Throws if a node has bound it without a protection that the request asks for.
    package func bind(_ request: Claviger_V1_BindKmipCallerRequest, needing feature: String) async throws -> BindingRow
    {
        let row: BindingRow
        do {
            row = try await use(needing: feature) { client in
                let made = try await client.bindKMIPCaller(request)
                if request.replace { await client.remainders(after: .caller, of: request.placement).warn() }
                return BindingRow(made)
            }
        } catch let error as ClientError where error.reason == ReasonName.differentBindingExists {
            throw ClientError(error.code, error.message + " with --replace")
        }
        guard row.protectsPrivateKeys || !request.protectPrivateKeys else {
            throw ClientError(
                .unsupported,
                "\(row.name) is bound, but a node before 0.4 has ignored --protect-private-keys: finish the "
                    + "upgrade, and repeat the command with --replace")
        }
        return row
    }
}

extension PinnedKey {
    /// Reads the key of a client's certificate, and refuses that of an authority. Many self-signed certificates of
    /// clients are marked as authorities, so only the name gives one away.
    package static func ofClient(in path: String) throws -> PinnedKey {
        let key = try PinnedKey(path: path)
        guard let identity = key.summary?.identity, identity.segments.isEmpty else { return key }
        throw LocatedError(path, "this is the authority of \(identity): specify the client's own certificate")
    }
}
