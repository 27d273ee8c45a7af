import Files
import Glibc

/// The versions of the three files of an identity directory. Two values differ if any of the files has changed.
package struct IdentityFiles: Hashable, Sendable {
    private struct Version: Hashable {
        var device: UInt64
        var inode: UInt64
        var size: Int
        var modifiedSeconds: Int
        var modifiedNanoseconds: Int
    }

    package let directory: String
    private var versions: [Version] = []

    /// Returns nil while a file is missing or inaccessible, as in the middle of a renewal.
    package init?(directory: String) {
        self.directory = directory
        for path in CertificateFolder(directory).filePaths {
            var status = stat()
            guard stat(path, &status) == 0 else { return nil }
            versions.append(
                Version(
                    device: UInt64(status.st_dev), inode: UInt64(status.st_ino), size: Int(status.st_size),
                    modifiedSeconds: status.st_mtim.tv_sec, modifiedNanoseconds: status.st_mtim.tv_nsec))
        }
    }
}
