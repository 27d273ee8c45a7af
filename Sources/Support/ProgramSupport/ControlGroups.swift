/// The cgroups that confine this process, in version 1 or 2.
struct ControlGroups {
    /// The folders of version 2, from the mount down to the process's own.
    private(set) var unified: [String] = []
    /// The same for one controller of version 1.
    private(set) var legacy: [String] = []

    /// `read` gives the text of a file of the kernel.
    init(controller: Substring, read: (_ path: String) -> String?) {
        for line in read("/proc/self/cgroup")?.split(separator: "\n") ?? [] {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            if fields[1].isEmpty {
                unified += Self.folders(to: fields[2], under: "/sys/fs/cgroup")
            } else if fields[1].split(separator: ",").contains(controller) {
                legacy += Self.folders(to: fields[2], under: "/sys/fs/cgroup/\(controller)")
            }
        }
    }

    /// The mount itself is among them: in a container it is the process's own cgroup, whatever the path says.
    private static func folders(to path: Substring, under mount: String) -> [String] {
        let names = path.split(separator: "/")
        return (0...names.count).map { ([mount[...]] + names.prefix($0)).joined(separator: "/") }
    }
}
