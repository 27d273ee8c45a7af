import Glibc

/// Lets the owner of a folder read and overwrite a file that another user writes there. A custodian owns the folder of
/// their shares, and the backup job fills it.
enum FolderOwner {
    private typealias SetAttribute =
        @convention(c) (Int32, UnsafePointer<CChar>, UnsafeRawPointer, Int, Int32) -> Int32

    /// Takes the narrowest way that the writer and the file system allow. If none works, the file stays the writer's.
    static func admit(to file: Int32, in folder: String) {
        var status = stat()
        guard stat(folder, &status) == 0, status.st_uid != geteuid(), status.st_uid != 0 else { return }
        // Only a privileged writer can give a file away.
        if geteuid() == 0, fchown(file, status.st_uid, gid_t.max) == 0 { return }
        if addAccessList(to: file, for: status.st_uid) { return }
        // The set-group-ID bit is the owner's word that files here belong to the folder's group.
        let isForGroup = status.st_mode & S_ISGID != 0 && status.st_mode & S_IRGRP != 0
        if isForGroup { fchmod(file, 0o660) }
    }

    /// Sets the POSIX access list `user::rw-,user:UID:rw-,group::---,mask::rw-,other::---` in the form of
    /// linux/posix_acl_xattr.h.
    private static func addAccessList(to file: Int32, for user: uid_t) -> Bool {
        // Swift's Glibc module lacks sys/xattr.h.
        guard let symbol = dlsym(nil, "fsetxattr") else { return false }
        let version: UInt32 = 2
        let readWrite: UInt32 = 6
        let entries: [(tag: UInt32, permissions: UInt32, id: UInt32)] = [
            (0x01, readWrite, .max), (0x02, readWrite, user), (0x04, 0, .max), (0x10, readWrite, .max), (0x20, 0, .max),
        ]
        var words = [version.littleEndian]
        for entry in entries {
            words.append((entry.tag | entry.permissions << 16).littleEndian)
            words.append(entry.id.littleEndian)
        }
        let setAttribute = unsafeBitCast(symbol, to: SetAttribute.self)
        return setAttribute(file, "system.posix_acl_access", words, words.count * 4, 0) == 0
    }
}
