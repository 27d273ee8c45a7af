import Bytes
package import HTTPFormats
package import KeyModel
import KeyOperations
import ServiceCore

extension AWSError {
    /// One text for every way in which a ciphertext can be wrong.
    static let invalidCiphertext = AWSError(
        .invalidCiphertext, "The ciphertext is damaged, or the encryption context differs.")
    static let incorrectKey = AWSError(
        .incorrectKey, "The ciphertext was made with another key than the one that is named.")

    static func disabled(_ key: NamedKey) -> AWSError { AWSError(.disabled, "\(key.arn) is disabled.") }

    /// Terraform searches for these words.
    static func pendingDeletion(_ key: NamedKey) -> AWSError {
        AWSError(.kmsInvalidState, "\(key.arn) is pending deletion.")
    }

    /// The answer to an error of a service, as far as it does not depend on the call.
    package init(_ error: KMSError) {
        switch error.reason {
        case .approvalPending(let requests):
            let ids = requests.map { Hexadecimal.encode($0.id) }.joined(separator: ", ")
            self.init(
                .accessDenied,
                "The change waits for the approval of request \(ids). Repeat the call when it is approved.")
        case .rateLimited: self.init(.throttling, error.message)
        case .wrongPurpose: self.init(.invalidKeyUsage, error.message)
        case .otherKeyExpected: self = .incorrectKey
        case .placementNotOpen, .operatorsOnly: self.init(.kmsInternal, error.message)
        case .refused(let refusal): self.init(Self.code(for: refusal), error.message)
        default:
            self =
                error.code == .ciphertextRejected
                ? .invalidCiphertext : AWSError(Self.code(for: error.code), error.message)
        }
    }

    private static func code(for refusal: Refusal) -> Code {
        switch refusal.reason {
        case .resourceBodyTooLarge, .resourceEntrySize: .limitExceeded
        // SDKs would take `limitExceeded` for throttling, and repeat the call.
        case .tooManyTags, .malformedTag, .duplicateTag: .tag
        case .placementBeingRestored, .placementAwaitsRedo, .placementHeld, .placementBeingDiscarded: .kmsInternal
        default: code(for: refusal.code)
        }
    }

    private static func code(for code: KMSError.Code) -> Code {
        switch code {
        case .invalidRequest: .validation
        case .ciphertextRejected: .invalidCiphertext
        case .unauthenticated, .sovereigntyViolation: .unrecognizedClient
        case .permissionDenied, .approvalRequired: .accessDenied
        case .keyNotFound: .notFound
        case .alreadyExists: .alreadyExists
        case .invalidKeyState: .kmsInvalidState
        case .generationConflict: .conflict
        case .quotaExceeded: .limitExceeded
        case .overloaded: .throttling
        case .deadlineExceeded: .dependencyTimeout
        case .unsupported: .unsupportedOperation
        case .noLeader, .stale, .sealed, .auditUnavailable, .outcomeUnknown, .corruption, .internalError: .kmsInternal
        }
    }
}

extension KMSError {
    /// What audit records and metrics make of an error that the protocol has found.
    init(_ error: AWSError) {
        switch error.code {
        case .notFound: self.init(reason: .notFound(.key), error.message)
        case .disabled: self.init(reason: .keyDisabled, error.message)
        case .kmsInvalidState: self.init(reason: .pendingDestruction, error.message)
        case .accessDenied: self.init(.permissionDenied, error.message)
        case .invalidCiphertext, .incorrectKey: self.init(.ciphertextRejected, error.message)
        case .limitExceeded: self.init(.quotaExceeded, error.message)
        case .unsupportedOperation: self.init(.unsupported, error.message)
        default: self.init(.invalidRequest, error.message)
        }
    }
}

extension AWSCall {
    /// One answer for three cases, so that nobody can probe for keys. Kubernetes' provider searches for its words.
    var inaccessibleCiphertext: AWSError {
        let name = request.operation.action == .decrypt ? "Decrypt" : "ReEncryptFrom"
        return AWSError(
            .accessDenied,
            "User: \(request.user.arn) is not authorized to perform: kms:\(name). The ciphertext refers to a key that "
                + "does not exist, does not exist in this region, or you are not allowed to access.")
    }

    /// The answer to an error of a service, with keys named as the API names them.
    func translate(_ error: KMSError) -> AWSError {
        switch error.reason {
        case .keyOfCiphertextUnknown: return inaccessibleCiphertext
        case .accessDenied(_, let action, _): return denial(of: action, on: resource)
        case .keyDisabled:
            return presentKey { !$0.isEnabled }.map(AWSError.disabled) ?? AWSError(.disabled, error.message)
        case .pendingDestruction, .stateForbidsChange:
            if let key = presentKey(where: { state(of: $0) == .pendingDeletion }) { return .pendingDeletion(key) }
            guard action == .cancelDestruction, let key = foundKeys.last else { return AWSError(error) }
            return AWSError(.kmsInvalidState, "\(key.arn) is not pending deletion.")
        default:
            guard error.code == .ciphertextRejected, action == .asymmetricDecrypt, let key = foundKeys.last?.key,
                let untried = unusableVersions(of: key)
            else { return AWSError(error) }
            return AWSError(.invalidCiphertext, "No usable version of the key opens the ciphertext. \(untried)")
        }
    }

    /// Names the versions that cannot open or verify now, so that what they have made is not taken for damaged.
    func unusableVersions(of key: Key, among numbers: [UInt32]? = nil) -> String? {
        let now = core.wallClock()
        let unusable = key.versions.filter { version in
            let isMeant = numbers?.contains(version.number.rawValue) ?? true
            return isMeant && key.obstacle(to: .process, version: version.number, at: now) != nil
        }
        guard let newest = unusable.last else { return nil }
        let others = unusable.count > 1 ? ", or one of \(unusable.count - 1) earlier ones that are unusable too" : ""
        let status = key.status(of: newest, at: now).text
        return "It may be from version \(newest.number), which is \(status)\(others). See `claviger key show`."
    }

    /// `resource` is the caller's name for the key.
    func denial(of action: Action, on resource: String?) -> AWSError {
        if request.operation.kind == .use, action == .decrypt || action == .reEncryptFrom {
            return inaccessibleCiphertext
        }
        let name = action == .reEncryptTo && request.operation.kind == .use ? "ReEncryptTo" : request.operation.name
        return AWSError(
            .accessDenied,
            "User: \(request.user.arn) is not authorized to perform: kms:\(name) on resource: \(resource ?? "*"). "
                + "\(context.principal) needs the right \(action.rawValue): see `claviger policy explain`.")
    }

    /// The first key of the call whose state meets the condition now. ReEncrypt checks its keys in that order.
    private func presentKey(where condition: (Key) -> Bool) -> NamedKey? {
        foundKeys.first { condition(keys.finder.key(.id($0.key.id), at: runtime) ?? $0.key) }
    }
}
