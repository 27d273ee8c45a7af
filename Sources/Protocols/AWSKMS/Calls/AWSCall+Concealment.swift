import HTTPFormats
import KeyModel
import ServiceCore

/// A key that a caller has named, and what the call needs it for.
struct KeyQuestion {
    let key: Key
    /// The name as the caller has written it.
    let resource: String
    let action: Action
    let context: [(key: String, value: String)]
}

extension AWSCall {
    /// The answer to a failed call. A caller who lacks the right on a key is denied as soon as that key is missed, so
    /// whatever a later step has found must not show that the key exists.
    func concealing(_ error: AWSError) -> AWSError {
        guard ![.kmsInternal, .throttling, .dependencyTimeout].contains(error.code) else { return error }
        let denied = namedKeys.first { named in
            let entries = named.context.map { ContextEntry(key: $0.key, value: $0.value) }
            return !core.permits(named.action, on: AccessTarget(named.key), entries: entries, at: runtime, in: context)
        }
        return denied.map { denial(of: $0.action, on: $0.resource) } ?? error
    }
}
