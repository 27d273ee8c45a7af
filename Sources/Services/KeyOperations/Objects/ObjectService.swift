import Audit
import KeyModel
import KeyReplication
import ServiceCore

/// Serves the keys of KMIP clients, which name them by id and carry no consistency token.
///
/// A client's next call may reach another holder, and a stale "not found" makes a database miss its key. So nothing is
/// refused for its absence or its state before a quorum has confirmed this replica.
package struct ObjectService: Sendable {
    let uses: KeyUses

    var core: NodeCore { uses.core }

    /// Enters the caller's placement, if this node may serve its plaintext now. It allows nothing.
    func enter(for caller: ObjectCaller, call: inout Call) async throws(KMSError) -> PlacementRuntime {
        let subject = CallSubject.tenant(caller.placement, caller.tenant)
        let runtime = try await core.enter(subject, reading: .withinMaximumStaleness, call: &call)
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        try core.requireJurisdiction(in: runtime.name, call: &call)
        call.record.freshnessMilliseconds = try core.requireFresh(runtime, now: monotonicNow()) / 1_000_000
        return runtime
    }

    /// Admits a call that only reads. `check` throws what holds for good, and returns what the state has against the
    /// call.
    func admit(
        to id: String, for caller: ObjectCaller, call: inout Call,
        check: (ManagedObject, inout Call) throws -> KMSError? = { _, _ in nil }
    ) async throws -> (runtime: PlacementRuntime, object: ManagedObject) {
        let runtime = try await enter(for: caller, call: &call)
        if let object = try find(id, of: caller.tenant, in: runtime.view, call: &call), object.key.isPresentObject {
            try authorize(object, call: &call)
            if try check(object, &call) == nil { return (runtime, object) }
        }
        try await core.quorumRead(of: runtime, in: caller.context)
        let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &call)
        if let refusal = try check(object, &call) { throw refusal }
        return (runtime, object)
    }

    /// Finds and authorizes an object, in rows that a quorum has confirmed.
    func presentObject(
        _ id: String, of tenant: TenantName, in view: KeyView, call: inout Call
    ) throws(KMSError) -> ManagedObject {
        guard let object = try find(id, of: tenant, in: view, call: &call) else {
            // Policies decide by the name that an object with this id would have.
            let name = "kmip-" + id.lowercased().filter { $0 != "-" }
            let target = AccessTarget(placement: try PlacementName(call.record.placement), tenant: tenant, key: name)
            try core.authorize(target, concealedBy: denial(within: target, call: call), call: &call)
            throw .noObject
        }
        try authorize(object, call: &call)
        guard object.key.isPresentObject else { throw .noObject }
        return object
    }

    /// The object, also if it is destroyed. The record names a key only if that belongs to the caller's tenant.
    func find(
        _ text: String, of tenant: TenantName, in view: KeyView, call: inout Call
    ) throws(KMSError) -> ManagedObject? {
        let lowercase = text.utf8.count <= 36 ? text.lowercased() : ""
        guard let id = KeyID(uuid: lowercase) ?? KeyID(hexadecimal: lowercase) else { throw .noObject }
        guard let key = (view.key(id) ?? view.key(id.otherHalf))?.key, key.tenant == tenant else { return nil }
        call.record.describe(key.name)
        call.record.keyID = key.id.bytes
        return ManagedObject(key.settled(at: call.time), isPublicHalf: key.id != id)
    }

    /// Authorizes the action that the call is for this kind of object.
    func authorize(_ object: ManagedObject, call: inout Call) throws(KMSError) {
        let action = object.action(for: call.action)
        call.record.action = action.rawValue
        let target = AccessTarget(object.key)
        try core.authorize(target, as: action, concealedBy: denial(within: target, call: call), call: &call)
    }

    /// It names neither the key nor its kind, because the caller has sent only an id.
    private func denial(within target: AccessTarget, call: Call) -> KMSError {
        let other = call.action == .releaseKey ? ", or getPublicKey if that is a public key" : ""
        let tenant = AccessTarget(placement: target.placement, tenant: target.tenant)
        return .denied(
            call.action, on: tenant, to: call.context.principal, isKeyNamed: true,
            detail: "it is needed for the object with this id\(other)")
    }
}

extension KMSError {
    /// The same for an id that is malformed, unknown, destroyed, of another tenant, or of a key that is no object.
    static let noObject = KMSError(reason: .notFound(.key), "there is no object with this id")

    /// The refusal of a call that the state of an object does not allow.
    init(_ obstacle: Refusal, to verb: String) {
        self.init(reason: Reason(obstacle), "the key may not \(verb) now: \(obstacle.message)")
    }
}

extension ManagedObject {
    /// Only the object tells whether a Get is a release, and whether a cipher is RSA.
    fileprivate func action(for asked: Action) -> Action {
        switch asked {
        case .releaseKey where kind == .publicKey: .getPublicKey
        case .encrypt where link != nil: .asymmetricEncrypt
        case .decrypt where link != nil: .asymmetricDecrypt
        default: asked
        }
    }
}

extension Call {
    /// The error for what the attributes of an object forbid. The record names a usage mask as the denying rule.
    mutating func refuse(_ obstacle: Refusal) -> KMSError {
        obstacle.reason == .usageMaskForbids ? deny(by: "usage mask", obstacle.message) : KMSError(obstacle)
    }

    /// Denies a call that policies allow. `rule` names the reason in the record.
    mutating func deny(by rule: String, _ message: String) -> KMSError {
        record.decision = .deny
        record.rules = [rule]
        return KMSError(.permissionDenied, message)
    }
}
