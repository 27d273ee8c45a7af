import Audit
package import KeyModel
import KeyReplication

/// What a call is about.
package enum CallSubject: Sendable {
    case placement(PlacementName)
    case tenant(PlacementName, TenantName)
    /// A key that is to be made with these tags.
    case newKey(KeyName, tags: [KeyTag])
    case key(KeyAddress)

    var placement: PlacementName {
        switch self {
        case .placement(let name), .tenant(let name, _), .key(.ciphertext(let name, _, _)): name
        case .newKey(let name, _), .key(.name(let name)): name.placement
        }
    }

    var isWithinTenant: Bool { if case .placement = self { false } else { true } }
}

/// How a call names a key that exists.
package enum KeyAddress: Sendable {
    case name(KeyName)
    /// The header of a ciphertext.
    case ciphertext(PlacementName, KeyID, version: UInt32)
}

/// The checks of every call, in their order:
///
/// 1. `findPlacement`: this node holds the placement, which has not revoked the caller.
/// 2. `catchUp`: its replica is as recent as the call requires.
/// 3. `lookUp`: the key and its tags are read.
/// 4. `authorize`: the caller has the right. Only then does a caller learn that a key does not exist.
///
/// `admit` and `admitToKey` make all of them. A service that derives its target from the placement's rows calls
/// `enter` for the first two, and then `authorize`.
extension NodeCore {
    /// Admits a call that is about the subject as a whole.
    package func admit(
        to subject: CallSubject, reading consistency: Consistency = .local, call: inout Call
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try await enter(subject, reading: consistency, call: &call)
        switch subject {
        case .placement(let name): try authorize(AccessTarget(placement: name), call: &call)
        case .tenant(let name, let tenant): try authorize(AccessTarget(placement: name, tenant: tenant), call: &call)
        case .newKey(let name, let tags): try authorize(AccessTarget(name, tags: tags), call: &call)
        case .key(let address): _ = try authorizedKey(address, call: &call)
        }
        return runtime
    }

    /// Admits a call that is about a whole placement, as a quorum confirms it.
    package func admitToPlacement(_ name: String, call: inout Call) async throws(KMSError) -> PlacementRuntime {
        try await admit(to: .placement(PlacementName(name)), reading: .quorum, call: &call)
    }

    /// Admits a call that is about an existing key, and returns that key.
    package func admitToKey(
        _ name: String, reading consistency: Consistency, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, key: Key) {
        let address = KeyAddress.name(try KeyName(parsing: name))
        let runtime = try await enter(.key(address), reading: consistency, call: &call)
        return (runtime, try authorizedKey(address, call: &call))
    }

    /// Admits a call that is about the federation. The directory takes the place of the placement.
    package func admitToFederation(call: inout Call) async throws(KMSError) {
        try await waitForToken(of: call.context)
        call.hasEnteredDirectory = true
        try authorizeInFederation(call: &call)
    }

    /// Checks 1 and 2.
    package func enter(
        _ subject: CallSubject, reading consistency: Consistency = .local, call: inout Call
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try findPlacement(of: subject, call: &call)
        try await catchUp(with: runtime, for: subject, reading: consistency, call: &call)
        return runtime
    }

    /// Checks 1 and 2 for a whole placement, as a quorum confirms it.
    package func enterPlacement(_ name: String, call: inout Call) async throws(KMSError) -> PlacementRuntime {
        try await enter(.placement(PlacementName(name)), reading: .quorum, call: &call)
    }

    /// Check 1. The record names a tenant or a key only after it, because names must not leave their placement.
    @discardableResult
    package func findPlacement(of subject: CallSubject, call: inout Call) throws(KMSError) -> PlacementRuntime {
        let name = subject.placement
        if let own = call.context.authentication.placement, own != name {
            // The principal names a tenant, so its record belongs to the credential's placement.
            call.record.placement = own.rawValue
            throw KMSError(.permissionDenied, "a credential of placement \(own) counts in no other placement")
        }
        call.record.placement = name.rawValue
        try requirePartner(in: name, call: &call)
        let runtime = try runtime(of: name)
        call.placement = runtime
        switch subject {
        case .placement: break
        case .tenant(_, let tenant): call.record.tenant = tenant.rawValue
        case .newKey(let key, _), .key(.name(let key)): call.record.describe(key)
        case .key(.ciphertext(_, let id, let version)):
            call.record.keyID = id.bytes
            call.record.keyVersion = version
        }
        try requireNotRevoked(call: &call)
        return runtime
    }

    /// Check 1 for a recovery, which is the only call that a fenced replica serves.
    package func findPlacementEvenIfFenced(_ name: PlacementName, call: inout Call) throws(KMSError)
        -> PlacementRuntime
    {
        guard let runtime = placements[name] else { return try findPlacement(of: .placement(name), call: &call) }
        call.record.placement = name.rawValue
        try requirePartner(in: name, call: &call)
        call.placement = runtime
        try requireNotRevoked(call: &call)
        return runtime
    }

    /// Checks 3 and 4 for a key. With `retriesIfAbsent`, an unknown key marks the call for a retry after a quorum read.
    package func authorizedKey(
        _ address: KeyAddress, context: [ContextEntry] = [], retriesIfAbsent: Bool = false, call: inout Call
    ) throws(KMSError) -> Key {
        let runtime = try call.enteredPlacement()
        let (name, found) = try lookUp(address, at: runtime, call: &call)
        if found == nil,
            let key = try authorizedKey(
                through: name, in: runtime.view, context: context, retriesIfDenied: retriesIfAbsent, call: &call)
        {
            return key
        }
        if let aliases = call.context.resolvedAliases, let alias = found.flatMap({ aliases[$0.id] }) {
            call.record.notes = [.call(.through(noun: "alias", name: "\(alias)"))]
        }
        if found == nil, retriesIfAbsent { call.retryAfterQuorumRead(of: runtime.name) }
        try authorize(call.target(name, of: found), context: context, call: &call)
        guard let key = found else {
            guard runtime.view.subscription(named: name) != nil else { throw KMSError.noKey(name) }
            throw KMSError(
                reason: .notFound(.key),
                "there is no key \(name), because its subscription has no copy: see `claviger subscription list`")
        }
        if call.record.keyID.isEmpty { call.record.keyID = key.id.bytes }
        return key
    }

    /// Check 3. A ciphertext of an unknown key ends here, since there is no name to decide by.
    private func lookUp(
        _ address: KeyAddress, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> (name: KeyName, key: Key?) {
        switch address {
        case .name(let name): return (name, runtime.view.key(named: name)?.key)
        case .ciphertext(_, let id, _):
            guard let key = runtime.view.key(id)?.key else {
                try requireOpen(in: runtime.view.rules.stage, call: &call)
                call.retryAfterQuorumRead(of: runtime.name)
                let denial = denial(of: call.action, on: AccessTarget(placement: runtime.name), call: call)
                try requireRightOnSomeKey([call.action], concealedBy: denial, call: &call)
                throw KMSError.keyOfCiphertextUnknown
            }
            call.record.describe(key.name)
            return (key.name, key)
        }
    }
}

extension KMSError {
    static func noKey(_ name: KeyName) -> KMSError { KMSError(reason: .notFound(.key), "there is no key \(name)") }
}
