/// The names of a certificate, its key and the trusted authorities in a folder, as the folder is at one moment.
package struct CertificateFolder: Hashable, Sendable {
    package let path: String
    /// Whether it has the files of a Secret of the type `kubernetes.io/tls`.
    package let isKubernetesSecret: Bool

    /// Looks at the folder. One that has both kinds of files, or neither, counts as Claviger's own.
    package init(_ path: String) {
        self.path = path
        isKubernetesSecret = !TextFile.exists("\(path)/cert.pem") && TextFile.exists("\(path)/tls.crt")
    }

    package var authorityName: String { isKubernetesSecret ? "ca.crt" : "ca.pem" }
    package var certificateName: String { isKubernetesSecret ? "tls.crt" : "cert.pem" }
    package var keyName: String { isKubernetesSecret ? "tls.key" : "key.pem" }

    package var authorityPath: String { "\(path)/\(authorityName)" }
    package var certificatePath: String { "\(path)/\(certificateName)" }
    package var keyPath: String { "\(path)/\(keyName)" }

    package var filePaths: [String] { [authorityPath, certificatePath, keyPath] }

    /// Throws for a Secret. Its issuer would undo a change, and a `cert.pem` beside it would hide its renewals.
    package func checkMayChange() throws(LocatedError) {
        guard isKubernetesSecret else { return }
        throw LocatedError(
            path,
            "has the files of a Secret of the type kubernetes.io/tls, which only their issuer changes; renew or change "
                + "the Secret there, or specify another directory")
    }
}
