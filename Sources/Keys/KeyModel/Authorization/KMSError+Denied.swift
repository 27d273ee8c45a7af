extension KMSError {
    /// The refusal of a caller who lacks a right. It repeats only what the caller sent, so it is the same whichever
    /// rule decided and whether or not the key exists. `detail` must keep to that too. A key that is found in
    /// a ciphertext is left out, unless `isKeyNamed` says that the caller named it.
    package static func denied(
        _ action: Action, on target: AccessTarget, to principal: String, isKeyNamed: Bool = false, detail: String = ""
    ) -> KMSError {
        let subject: String
        let scope: String?
        if let placement = target.placement, action.findsKeyInCiphertext, !isKeyNamed {
            subject = "the key of this ciphertext"
            scope = "\(placement)/TENANT/KEY"
        } else if target.placement != nil {
            subject = "\(target.noun) \(target.path)"
            scope = target.path
        } else {
            subject = "the federation"
            scope = nil
        }
        return KMSError(
            reason: .accessDenied(principal: principal, action: action, scope: scope),
            "\(principal) lacks the right \(action.rawValue) for \(subject)\(detail.isEmpty ? "" : ": \(detail)")")
    }
}
