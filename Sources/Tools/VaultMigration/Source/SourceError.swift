/// Ends a run. Whatever has arrived stays, and a further run continues from there.
package struct MigrationFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Why one thing cannot be read at the source. The run continues with the next one.
package enum SourceError: Error {
    /// The token lacks this capability on this path.
    case denied(path: String, capability: String)
    /// The answer has more bytes than the request allows.
    case tooLarge
    /// The source has answered with an error, or with something that Vault does not send.
    case unusable(String)
    /// The source has no such route.
    case unsupportedPath(String)

    static func malformed(_ field: String) -> SourceError { .unusable("the answer has no valid field \(field)") }
}

/// An item has changed at the source or here since it was read, so its plan must be made again.
struct OutdatedPlan: Error {}
