/// Finds how much memory a process can use before the kernel ends it.
package enum UsableMemory {
    /// The least of the machine's memory, and the limits of the process's cgroup and those above it. `read` gives the
    /// text of a file of the kernel; one that is missing or not understood sets no limit.
    package static func bytes(installed: UInt64, read: (_ path: String) -> String?) -> UInt64 {
        let groups = ControlGroups(controller: "memory", read: read)
        let files = groups.unified.map { "\($0)/memory.max" } + groups.legacy.map { "\($0)/memory.limit_in_bytes" }
        let words = files.compactMap { read($0)?.split(whereSeparator: \.isWhitespace).first }
        return words.compactMap { UInt64($0) }.reduce(installed, min)
    }
}
