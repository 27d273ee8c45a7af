/// Why a database has not done what it was asked. The message contains neither a password nor a verifier.
package struct DatabaseError: Error, Sendable, CustomStringConvertible {
    /// What the caller can do about it.
    package enum Kind: Sendable {
        /// There is no session any more, and so no lock.
        case disconnected
        /// The server has refused the name and the password of a login.
        case wrongPassword
        /// The same statement may succeed a moment later.
        case busy
        /// The statement fails until somebody changes the database or the file.
        case refused
    }

    package let kind: Kind
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }
}
