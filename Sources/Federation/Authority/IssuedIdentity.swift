package import Files
package import Identity
package import Topology

/// A freshly issued identity: what goes into an identity directory. Prints as its name, never as its key.
package struct IssuedIdentity: Sendable, CustomStringConvertible, CustomReflectable {
    package let identity: SPIFFEID
    package let authorityPEM: String
    package let certificatePEM: String
    package let keyPEM: String

    package var description: String { "issued identity \(identity)" }
    package var customMirror: Mirror { Mirror(self, children: ["identity": identity]) }

    /// Writes `ca.pem`, `cert.pem` and `key.pem` into a directory, made with mode 0700 if absent.
    ///
    /// All files appear whole or none does. Refuses to overwrite unless `replacing`.
    package func save(to directory: IdentityDirectory, replacing: Bool = false) throws(LocatedError) {
        try directory.checkMayChange()
        for path in directory.filePaths where !replacing && TextFile.exists(path) {
            throw LocatedError(path, "the file exists and is not overwritten")
        }
        try PrivateFile.makeDirectory(directory.path)
        try PrivateFile.write(
            [
                .init(authorityPEM, at: directory.authorityPath, mode: 0o644), .init(keyPEM, at: directory.keyPath),
                .init(certificatePEM, at: directory.certificatePath, mode: 0o644),
            ], replacing: replacing)
    }
}
