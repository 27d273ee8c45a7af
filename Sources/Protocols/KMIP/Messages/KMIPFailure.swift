import KeyModel
package import TTLV

/// Why a batch item, or a whole message, has failed.
package struct KMIPFailure: Error, Hashable, Sendable {
    private let reason: KMIPResultReason
    private let reasonInVersion2: KMIPResultReason
    /// The Result Message. It never holds a value of the request, which may be a secret.
    package let message: String

    /// `reason` must exist in KMIP 1.0. KMIP 2.0 has more exact ones for some failures.
    init(_ reason: KMIPResultReason, inVersion2 exact: KMIPResultReason? = nil, _ message: String) {
        self.reason = reason
        self.message = message
        reasonInVersion2 = exact ?? reason
    }

    /// The Result Reason that a client of this version gets.
    package func reason(in version: KMIPVersion) -> KMIPResultReason { version < .v20 ? reason : reasonInVersion2 }

    /// The failure for something that the standard defines and Claviger does not offer.
    static func unsupported(_ feature: String, instead advice: String) -> Self {
        Self(.featureNotSupported, "\(feature) is not supported: \(advice)")
    }
}

extension KMIPFailure {
    /// The failure for an error of a service, of the codec or of this module.
    package init(_ error: any Error) {
        switch error {
        case let failure as KMIPFailure: self = failure
        case let error as KMSError: self.init(ofService: error)
        case let error as TTLVError:
            if case .unknownValue = error {
                self.init(.invalidField, error.description)
            } else {
                self.init(.invalidMessage, error.description)
            }
        default: self.init(.generalFailure, "internalError: the call failed inside the node")
        }
    }

    private init(ofService error: KMSError) {
        let reason = Self.isAboutNode(error) ? .generalFailure : Self.reason(for: error.code)
        // General Failure says nothing, so the message begins with the code by which a client can decide to retry.
        self.init(reason, reason == .generalFailure ? error.description : error.message)
    }

    /// These errors share their codes with answers about an object. A client must not take them for such an answer.
    private static func isAboutNode(_ error: KMSError) -> Bool {
        switch error.reason {
        case .placementNotOpen, .operatorsOnly, .upgradeRequired: true
        case .notFound(let missing): missing != .key
        case .refused(let refusal):
            [.placementBeingRestored, .placementAwaitsRedo, .placementHeld, .placementBeingDiscarded]
                .contains(refusal.reason)
        default: false
        }
    }

    private static func reason(for code: KMSError.Code) -> KMIPResultReason {
        switch code {
        case .invalidRequest, .alreadyExists: .invalidField
        case .ciphertextRejected: .cryptographicFailure
        case .unauthenticated: .authenticationNotSuccessful
        case .permissionDenied, .sovereigntyViolation, .approvalRequired, .invalidKeyState: .permissionDenied
        case .keyNotFound: .itemNotFound
        case .unsupported: .featureNotSupported
        case .generationConflict, .quotaExceeded, .overloaded, .noLeader, .sealed, .auditUnavailable, .stale,
            .outcomeUnknown, .deadlineExceeded, .corruption, .internalError:
            .generalFailure
        }
    }

    /// What audit records and metrics make of a failure that the protocol has found.
    var recorded: KMSError {
        switch reason {
        case .itemNotFound: KMSError(reason: .notFound(.key), message)
        case .permissionDenied: KMSError(.permissionDenied, message)
        case .operationNotSupported, .featureNotSupported, .keyFormatTypeNotSupported, .keyCompressionTypeNotSupported,
            .applicationNamespaceNotSupported:
            KMSError(.unsupported, message)
        case .generalFailure: KMSError(.internalError, message)
        default: KMSError(.invalidRequest, message)
        }
    }
}

extension TTLVItem {
    /// Refuses a Structure with a field of the standard that is not among `known`, because ignoring it could change
    /// what the client meant. Vendors' own tags are ignored, as the standard demands.
    func allowOnly(_ known: [TTLVTag]) throws {
        for child in try children() where child.tag.isStandard && !known.contains(child.tag) {
            throw KMIPFailure(.invalidField, "\(child.tag) is no field of this \(tag)")
        }
    }
}
