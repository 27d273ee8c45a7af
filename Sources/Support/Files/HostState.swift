import Glibc

/// What the kernel says of a node's disks and of the limits of this process. Nil is what it does not say.
package struct HostState: Hashable, Sendable {
    /// The file system under a directory, in bytes.
    package struct Disk: Hashable, Sendable {
        package var free: UInt64
        package var total: UInt64

        package init(free: UInt64, total: UInt64) {
            self.free = free
            self.total = total
        }
    }

    package var store: Disk?
    package var audit: Disk?
    package var isAuditBesideStore = false
    /// The hard limit, since programs raise their soft one.
    package var descriptorLimit: UInt64?
    package var openDescriptors: UInt64?
    /// Bytes that may be kept out of swap.
    package var lockLimit: UInt64?

    package init() {}

    /// Looks now. A directory that is not made yet counts for the nearest one above it.
    package init(storePath: String, auditPath: String) {
        let first = Self.fileSystem(under: storePath)
        let second = Self.fileSystem(under: auditPath)
        store = first?.disk
        audit = second?.disk
        isAuditBesideStore = first != nil && first?.device == second?.device
        descriptorLimit = Self.limit(RLIMIT_NOFILE).map { UInt64($0.rlim_max) }
        lockLimit = Self.limit(__RLIMIT_MEMLOCK).map { UInt64($0.rlim_cur) }
    }

    private static func limit(_ resource: __rlimit_resource) -> rlimit? {
        var limit = rlimit()
        return getrlimit(__rlimit_resource_t(resource.rawValue), &limit) == 0 ? limit : nil
    }

    private static func fileSystem(under path: String) -> (disk: Disk, device: dev_t)? {
        var path = path
        var file = stat()
        while stat(path, &file) != 0 {
            guard errno == ENOENT, path != "/", path != "." else { return nil }
            path = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        }
        var system = statvfs()
        guard statvfs(path, &system) == 0 else { return nil }
        let block = UInt64(system.f_frsize)
        return (Disk(free: UInt64(system.f_bavail) &* block, total: UInt64(system.f_blocks) &* block), file.st_dev)
    }
}
