package import Files
import FoundationEssentials
package import Topology

/// Where an identity lies on disk. `CertificateFolder` has the names of its files.
package struct IdentityDirectory: Sendable, Hashable {
    package let path: String

    package init(_ path: String) { self.path = path }

    private var folder: CertificateFolder { CertificateFolder(path) }

    package var authorityPath: String { folder.authorityPath }
    package var certificatePath: String { folder.certificatePath }
    package var keyPath: String { folder.keyPath }

    package var filePaths: [String] { folder.filePaths }

    /// Whether all three files are there.
    package var isComplete: Bool { filePaths.allSatisfy(TextFile.exists) }

    /// Whether the files fit together, and are those of this name now.
    package func isValid(as identity: SPIFFEID) -> Bool {
        (try? IdentityMaterial(reading: self).check(expecting: identity)) != nil
    }

    /// Throws if the files are not Claviger's to write.
    package func checkMayChange() throws(LocatedError) { try folder.checkMayChange() }

    /// What the certificate says.
    package func summary() throws(LocatedError) -> CertificateSummary { try CertificateSummary(path: certificatePath) }
}
