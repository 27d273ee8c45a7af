package import Audit
import KeyCrypto
package import KeyModel

/// A call that a protocol refuses by itself, as it does with a malformed request.
package struct RefusedCall: Sendable {
    let action: Action
    let subject: String

    /// `subject` is the placement, `placement/tenant` or key that the request names. It need not be well-formed.
    package init(_ action: Action, subject: String) {
        self.action = action
        self.subject = subject
    }

    /// The placement that a ciphertext names; empty for bytes that are no ciphertext.
    package static func placement(ofCiphertext ciphertext: [UInt8]) -> String {
        (try? CiphertextHeader(parsing: ciphertext))?.placement ?? ""
    }
}

extension NodeCore {
    /// Writes the record of a refusal. The completion comes once, from any thread, with the error that the caller is to
    /// get: the refusal, or `auditUnavailable`.
    package func record(
        _ refused: RefusedCall, as effect: AuditEffect, with error: KMSError, in context: RequestContext,
        completion: @escaping @Sendable (KMSError) -> Void
    ) {
        var call = beginUndecided(refused.action, about: refused.subject, in: context)
        call.record.effect = effect
        if context.foreignCaller != nil, error.code == .permissionDenied {
            call.record.decision = .deny
            call.record.rules = ["partner"]
        }
        finish(&call, with: error)
        recorder.write([call.record]) { completion($0 ?? error) }
    }

    /// Begins a call that no rule will judge. Its record has as much of the subject as this node may write down.
    package func beginUndecided(_ action: Action, about subject: String, in context: RequestContext) -> Call {
        var call = begin(action, in: context)
        call.record.decision = .undecided
        guard let placement = try? PlacementName(String(subject.prefix { $0 != "/" })) else { return call }
        call.record.placement = placement.rawValue
        if let name = try? KeyName(parsing: subject) { _ = try? findPlacement(of: .key(.name(name)), call: &call) }
        return call
    }
}
