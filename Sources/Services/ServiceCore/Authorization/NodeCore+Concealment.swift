import Audit
package import KeyModel
import KeyReplication

/// A caller without the right gets the same refusal whether or not the object exists.
///
/// `authorize` keeps this rule by itself if a call's action and target follow from the request alone. A call that
/// takes either from the rows decides here, with a `denial` that it has made from the request alone.
extension NodeCore {
    /// The refusal of a caller who lacks a right on something that it has named itself.
    package func denial(of action: Action, on target: AccessTarget, detail: String = "", call: Call) -> KMSError {
        let advice = Self.upgradeAdvice(for: action, at: call.placement)
        return .denied(action, on: target, to: call.context.principal, detail: advice.isEmpty ? detail : advice)
    }

    /// Decides about what the rows have given. The record has that decision, and a refused caller gets `denial`.
    package func authorize(
        _ target: AccessTarget, as action: Action? = nil, concealedBy denial: KMSError, call: inout Call
    ) throws(KMSError) {
        do {
            try authorize(target, as: action, call: &call)
        } catch {
            guard case .accessDenied = error.reason else { throw error }
            throw denial
        }
    }

    /// Decides about an ID that no key has, in a request that names no tenant. The ID may have been meant for any key
    /// of the placement, so a caller who has one of the actions on some key may be told. It allows nothing.
    package func requireRightOnSomeKey(_ actions: [Action], concealedBy denial: KMSError, call: inout Call)
        throws(KMSError)
    {
        let runtime = try call.enteredPlacement()
        let whole = AccessTarget(placement: runtime.name)
        try requireOpen(in: runtime.view.rules.stage, call: &call)
        try requireJurisdiction(in: runtime.name, call: &call)
        guard !access.allowsAny(of: actions, within: whole, at: runtime, in: call.context) else { return }
        try authorize(whole, concealedBy: denial, call: &call)
    }

    /// The answer to a ciphertext whose key is unknown or denied, if the request names the key that it expects. That
    /// name alone decides: for a caller with the right on it, the ciphertext is one of another key.
    package func refusal(
        ofCiphertext error: KMSError, expectedOf text: String, context: [ContextEntry], call: Call
    ) -> KMSError {
        switch error.reason {
        case .accessDenied, .keyOfCiphertextUnknown: break
        default: return error
        }
        guard let name = try? KeyName(parsing: text), name.placement == call.placement?.name else { return error }
        // The copy keeps this decision out of the call's record.
        var probe = call
        do {
            _ = try authorizedKey(.name(name), context: context, call: &probe)
        } catch {
            guard error.reason == .notFound(.key) else { return error }
        }
        return .keyOfCiphertextUnknown
    }
}

extension KMSError {
    static let keyOfCiphertextUnknown = KMSError(reason: .keyOfCiphertextUnknown, ciphertextRejected.message)
}
