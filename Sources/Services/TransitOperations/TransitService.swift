import KeyCrypto
import KeyModel
package import KeyOperations
import KeyReplication
package import ServiceCore

/// The transit engine of Vault's API, on Claviger's own keys. Its refusals have the words that clients search for.
package struct TransitService: Sendable {
    let core: NodeCore
    let keys: KeyServices

    package init(core: NodeCore, keys: KeyServices) {
        self.core = core
        self.keys = keys
    }

    var uses: KeyUses { keys.uses }
    var writer: KeyWriter { KeyWriter(core: core) }

    /// The key that the name or an alias of that name leads to, as this replica has it. No right is checked.
    func key(_ name: TransitKeyName, at runtime: PlacementRuntime) -> Key? {
        runtime.view.key(named: name.key)?.key
            ?? keys.finder.key(.alias(name.key.key, of: name.key.tenant), at: runtime)
    }

    /// Gives the call a minute in all if it has to find primes.
    static func context(_ context: RequestContext, toGenerate algorithm: Algorithm?) -> RequestContext {
        guard case .rsa = algorithm?.keyType else { return context }
        var extended = context
        extended.deadline += .seconds(50)
        return extended
    }

    /// The deleted keys that had this name.
    func deletedKeys(_ name: TransitKeyName, at runtime: PlacementRuntime) -> [Key] {
        runtime.view.keys(withPrefix: name.key.prefixOfDeleted, limit: .max).map(\.key)
    }

    /// Admits a call about an existing key. `absence` is what an allowed caller is told if there is none.
    func admit(
        to name: TransitKeyName, reading consistency: Consistency, absence: String, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, key: Key) {
        call.keyInMount = name.target
        let admitted: (runtime: PlacementRuntime, key: Key)
        do throws(KMSError) {
            admitted = try await core.admitToKey(name.key.description, reading: consistency, call: &call)
        } catch {
            throw error.reason == .notFound(.key) ? KMSError(reason: .notFound(.key), absence) : error
        }
        if let mismatch = name.mismatch(with: admitted.key) { throw mismatch }
        return admitted
    }

    /// Checks 3 and 4 for a key that may not exist.
    func authorize(_ name: TransitKeyName, call: inout Call) throws(KMSError) -> (target: AccessTarget, key: Key?) {
        call.keyInMount = name.target
        return try core.authorizeName(name.key, call: &call)
    }

    /// Proposes a command for an admitted call. `request` is what the idempotency key stands for.
    func propose(
        _ step: TransitCommand.Step, of key: KeyID, request: String, idempotencyKey: [UInt8], wrapGuard: UInt64 = 0,
        at runtime: PlacementRuntime, call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        try await core.requireFeatureLevel(FeatureLevel.transitKeys, at: runtime, in: call.context)
        return try await writer.write(
            .transit(TransitCommand(step, of: key)), request: "transit\0\(request)", idempotencyKey: idempotencyKey,
            expectedGeneration: wrapGuard, call: &call)
    }
}
