import Glibc

/// The number of file descriptors that this process may have open, for connections, files and everything else.
package enum DescriptorLimit {
    /// No program of this package needs more descriptors.
    private static let maximumNeeded: rlim_t = 65_536

    /// Raises the soft limit as far as the hard limit allows, and returns the new soft limit. The usual soft limit of
    /// 1,024 exists only for programs that call select(2).
    package static func raise() -> Int {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return 1024 }
        let wanted = min(limit.rlim_max, maximumNeeded)
        if limit.rlim_cur < wanted {
            var raised = limit
            raised.rlim_cur = wanted
            if setrlimit(resource, &raised) == 0 { limit = raised }
        }
        return Int(clamping: limit.rlim_cur)
    }
}
