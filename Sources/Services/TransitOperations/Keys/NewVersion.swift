import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore

/// A version before it is wrapped.
struct NewVersion: Sendable {
    let number: KeyVersionNumber
    /// That of a version from Vault includes its HMAC key.
    let secret: SharedSecret
    var createdInVaultAt: Int64?
    var fingerprint: [UInt8] = []

    init(_ number: KeyVersionNumber, secret: SharedSecret) {
        self.number = number
        self.secret = secret
    }
}

extension TransitService {
    /// Wraps the versions under the tenant's newest key, and proposes the step that `makeStep` makes of them.
    func write(
        _ versions: [NewVersion], of key: KeyID, named name: KeyName, request: String, idempotencyKey: [UInt8],
        at runtime: PlacementRuntime, call: inout Call, makeStep: ([TransitCommand.Version]) -> TransitCommand.Step
    ) async throws(KMSError) -> Written<Key> {
        let context = call.context
        let wrapGuard = runtime.view.wrapGuard
        let wrapper = KeyWrapper(core.materials, at: runtime)
        return try await core.tenantKeys.withCurrentKey(of: name.tenant, at: runtime, in: context) {
            tenantKey throws(KMSError) in
            var wrapped: [TransitCommand.Version] = []
            for version in versions {
                let wrap = try wrapper.wrap(
                    version.secret, as: version.number, of: key, tenant: name.tenant, under: tenantKey)
                wrapped.append(
                    TransitCommand.Version(
                        version.number, wrapped: wrap, createdInVaultAt: version.createdInVaultAt,
                        fingerprint: version.fingerprint))
            }
            return try await propose(
                makeStep(wrapped), of: key, request: request, idempotencyKey: idempotencyKey, wrapGuard: wrapGuard,
                at: runtime, call: &call)
        }
    }
}
