/// Why a seal or the keyring did not do what was asked. The text has names and paths, and never a secret.
package struct SealError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What kind of failure it is.
    package enum Code: UInt8, Sendable {
        /// A device or file did not serve; it may later.
        case unavailable = 1
        /// A passphrase or key is another one than that which sealed.
        case rejected
        /// A token refused the PIN, and counts such attempts.
        case wrongPIN
        /// The request cannot be carried out as things stand.
        case refused
        /// A change holds, and files are still to be written.
        case incomplete
        /// A key service refuses until a person changes a right, a key or an address.
        case denied
    }

    package let code: Code
    package let description: String
    /// How long a service has asked to be left alone.
    package internal(set) var retryAfter: Duration?
    /// Whether a service has answered with a reason that some services give for a wrong key or binding too.
    var mayHideRejection = false

    package init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }

    /// Whether this is how a seal could answer a wrong binding.
    var mayBeRejection: Bool { code == .rejected || mayHideRejection }

    /// The same failure in other words.
    func reworded(_ description: String) -> SealError {
        var error = SealError(code, description)
        error.retryAfter = retryAfter
        error.mayHideRejection = mayHideRejection
        return error
    }

    /// Gives the errors of files and cryptography this type.
    static func catching<Value>(_ body: () throws -> Value) throws(SealError) -> Value {
        do {
            return try body()
        } catch {
            throw error as? SealError ?? SealError(.unavailable, "\(error)")
        }
    }
}
