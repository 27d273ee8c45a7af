/// Counts the cores that a process can keep busy. NIO's `System.coreCount` does not: it knows nothing of affinity, and
/// reads the quota at the root of the cgroup mount only, so it misses `CPUQuota=` of a systemd unit or slice.
package enum UsableCores {
    /// The least of the cores online, the process's affinity, and the quotas of its cgroup and those above it, rounded
    /// up. `read` gives the text of a file of the kernel; one that is missing or not understood sets no limit.
    package static func count(online: Int, read: (_ path: String) -> String?) -> Int {
        var limits = [online]
        let affinity = lines(read("/proc/self/status")).first { $0.hasPrefix("Cpus_allowed_list:") }
        if let list = affinity?.split(whereSeparator: \.isWhitespace).last, let count = count(inList: list) {
            limits.append(count)
        }
        let groups = ControlGroups(controller: "cpu", read: read)
        limits += groups.unified.compactMap { cores(inQuota: read("\($0)/cpu.max") ?? "") }
        limits += groups.legacy.compactMap {
            cores(inQuota: "\(read("\($0)/cpu.cfs_quota_us") ?? "") \(read("\($0)/cpu.cfs_period_us") ?? "")")
        }
        return max(limits.min() ?? 1, 1)
    }

    private static func lines(_ text: String?) -> [Substring] { text?.split(separator: "\n") ?? [] }

    /// Of a list as `0-3,8`.
    private static func count(inList list: Substring) -> Int? {
        var count = 0
        for range in list.split(separator: ",") {
            let ends = range.split(separator: "-").map { UInt16($0) }
            guard let first = ends.first ?? nil, let last = ends.last ?? nil, first <= last else { return nil }
            count += Int(last - first) + 1
        }
        return count > 0 ? count : nil
    }

    /// Of a quota and its period; `max` and `-1` stand for none.
    private static func cores(inQuota text: String) -> Int? {
        let numbers = text.split(whereSeparator: \.isWhitespace).map { Int($0) ?? 0 }
        guard numbers.count == 2, numbers[0] > 0, numbers[1] > 0 else { return nil }
        return (numbers[0] - 1) / numbers[1] + 1
    }
}
