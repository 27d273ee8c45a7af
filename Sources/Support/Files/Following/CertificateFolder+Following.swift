extension CertificateFolder {
    /// The files that a program follows if it only shows the certificate, and has its authorities elsewhere.
    package var pathsWithoutAuthority: [String] { [certificatePath, keyPath] }
}
