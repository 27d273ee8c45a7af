package import Files

/// An option that names a file with a token or a passphrase. People give it the secret itself by mistake.
package enum SecretFileOption {
    /// Throws an error that does not repeat the value, unless a file has that name. Later errors may then quote it.
    package static func require(_ path: String?, of option: String) throws(LocatedError) {
        guard let path, !TextFile.exists(path) else { return }
        let cause = SystemError.phrase
        throw LocatedError(
            option, "its file cannot be opened: \(cause); the option takes the name of a file, and not its content")
    }
}
