/// Why a rewrite cannot begin or go on. It never quotes a credential.
package struct RewriteFailure: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Why the rest of one resource cannot be rewritten. Other resources can.
struct ResourceRefusal: Error {
    let message: String
    var isForbidden = false
}
