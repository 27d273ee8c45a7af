import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Finds keys for protocols that name them by id, or that keep aliases apart from the names of keys.
///
/// Finding checks no right and leaves no record. A protocol therefore tells its caller nothing about the result: it
/// either calls a service with the key's name, or ends the call with `refuse`.
package struct KeyFinder: Sendable {
    /// How a caller names a key.
    package enum Reference: Hashable, Sendable {
        case id(KeyID)
        case alias(String, of: TenantName)
    }

    let core: NodeCore

    /// The key as this replica has it. Nil if it is unknown here, or destroyed.
    package func key(_ reference: Reference, at runtime: PlacementRuntime) -> Key? {
        let id: KeyID? =
            switch reference {
            case .id(let id): id
            case .alias(let name, let tenant): Alias(named: name, of: tenant, in: runtime.view)?.key
            }
        guard let key = id.flatMap({ runtime.view.key($0) })?.key, !key.isDestroyed else { return nil }
        return key
    }

    /// As `key`, but nil only if a quorum confirms the absence. Clients forget a key that they are told is missing.
    package func confirmedKey(_ reference: Reference, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError) -> Key?
    {
        if let key = key(reference, at: runtime) { return key }
        if context.confirmation != .confirmed { try await core.quorumRead(of: runtime, in: context) }
        return key(reference, at: runtime)
    }

    /// Records a refused call, and throws. Only a caller with the right on the target gets `error`.
    package func refuse(
        _ action: Action, on target: AccessTarget, entries: [ContextEntry] = [], at runtime: PlacementRuntime,
        with error: KMSError, in context: RequestContext
    ) async throws(KMSError) -> Never {
        try await core.serve(action, in: context) { call -> Void in
            try core.findPlacement(of: .placement(runtime.name), call: &call)
            call.record.tenant = target.tenant?.rawValue ?? ""
            // An id or an alias does not say whose it is. An unknown one may belong to another jurisdiction.
            if let key = target.keyName.flatMap({ runtime.view.key(named: $0) })?.key {
                call.record.keyName = key.name.key
                call.record.keyID = key.id.bytes
            }
            try core.authorize(target, context: entries, call: &call)
            throw error
        }
        throw error
    }
}
