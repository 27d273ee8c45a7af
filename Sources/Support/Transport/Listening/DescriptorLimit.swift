import Glibc

/// How many descriptors this process may have: its connections, its files and all else.
package enum DescriptorLimit {
    /// More than any of our programs uses.
    private static let plenty: rlim_t = 65_536

    /// Raises the soft limit as far as the hard one allows, and returns what it is then. The soft limit of 1,024 that
    /// most starters leave is made for programs that call select(2).
    package static func raise() -> Int {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return 1024 }
        let wanted = min(limit.rlim_max, plenty)
        if limit.rlim_cur < wanted {
            var raised = limit
            raised.rlim_cur = wanted
            if setrlimit(resource, &raised) == 0 { limit = raised }
        }
        return Int(clamping: limit.rlim_cur)
    }
}
