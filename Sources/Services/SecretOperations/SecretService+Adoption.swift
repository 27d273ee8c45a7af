import Audit
package import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

extension SecretService {
    /// Makes a value that another history has sealed for the same path the secret's next version. It keeps its ID, by
    /// which a later merge knows it, and is never decrypted. The caller needs the rights to read and write the secret.
    package func adopt(
        _ sealedBytes: [UInt8], sealedAs id: SecretID, under dataKey: SharedSecret, as name: SecretName,
        isRehearsal: Bool, in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.updateSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            try core.authorizeAlso(name.target, as: .readSecret, call: &call)
            guard !isRehearsal else { return }
            var writer = try SecretWriter(
                for: name, request: "adopt \(id)", idempotencyKey: [], at: runtime, of: self, in: context)
            let sealed = SealedValue(sealedBytes, as: id, under: dataKey)
            var update = try writer.newUpdate()
            update.rights = [.create, .update]
            // A mount may require it, and a write that comes in between must not be buried unseen.
            update.cas = try runtime.view.secret(name)?.value.currentVersion ?? 0
            _ = try await writer.propose(call: &call) { writer, _ in
                update.version = try await writer.version(of: sealed)
                return .update(update)
            }
        }
    }
}
