import ProgramSupport
import Testing

@Suite struct UsableMemoryTests {
    private static let rows: [([String: String], UInt64)] = [
        ([:], 1000),
        (["/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/memory.max": "max\n"], 1000),
        (["/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/memory.max": "2000\n"], 1000),
        (["/proc/self/cgroup": "0::/a/b\n", "/sys/fs/cgroup/a/memory.max": "400\n"], 400),
        (["/proc/self/cgroup": "4:memory:/pod\n", "/sys/fs/cgroup/memory/memory.limit_in_bytes": "300\n"], 300),
        (["/proc/self/cgroup": "4:cpu:/\n", "/sys/fs/cgroup/memory/memory.limit_in_bytes": "300\n"], 1000),
    ]

    @Test(arguments: rows)
    func `the tightest of the machine and its cgroups counts`(files: [String: String], bytes: UInt64) {
        let found = UsableMemory.bytes(installed: 1000) { files[$0] }
        #expect(found == bytes)
    }
}
