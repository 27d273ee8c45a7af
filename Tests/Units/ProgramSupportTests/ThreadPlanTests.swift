import ProgramSupport
import Testing

@Suite struct ThreadPlanTests {
    @Test(arguments: [[1, 1, 1, 1], [2, 1, 1, 2], [3, 1, 3, 3], [8, 2, 8, 8], [17, 4, 16, 16], [256, 8, 16, 16]])
    func automatic(row: [Int]) {
        let plan = ThreadPlan(cores: row[0])
        #expect([plan.cores, plan.shardThreads, plan.eventLoops, plan.httpLoops] == row)
    }

    @Test func givenNumbers() throws {
        let plan = ThreadPlan(cores: 8, shardThreads: try .init(parsing: "64"), eventLoops: try .init(parsing: "auto"))
        #expect(plan.shardThreads == 64 && plan.eventLoops == 8)
        #expect(ThreadPlan(cores: 2, eventLoops: .fixed(1)).httpLoops == 1)
        for text in ["0", "-1", "65", "", "1.5", "many"] {
            #expect(throws: (any Error).self) { try ThreadCount(parsing: text) }
        }
    }

    @Test("The tightest of affinity and quotas counts")
    func usableCores() {
        func count(_ files: [String: String]) -> Int { UsableCores.count(online: 32) { files[$0] } }
        func allowed(_ list: String) -> [String: String] {
            ["/proc/self/status": "Cpus_allowed:\tff\nCpus_allowed_list:\t\(list)\nMems_allowed_list:\t0\n"]
        }
        #expect(count([:]) == 32)
        #expect(["5", "0-3,8,10-11", "0-127", "3-1", "x", ""].map { count(allowed($0)) } == [1, 7, 32, 32, 32, 32])

        var unit = [
            "/proc/self/cgroup": "0::/system.slice/clavigerd.service\n",
            "/sys/fs/cgroup/system.slice/clavigerd.service/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/system.slice/cpu.max": "250000 100000\n",
        ]
        #expect(count(unit) == 3)
        #expect(count(unit.merging(allowed("0-1")) { $1 }) == 2)
        unit["/sys/fs/cgroup/system.slice/clavigerd.service/cpu.max"] = "5000 100000\n"
        #expect(count(unit) == 1)

        var container = [
            "/proc/self/cgroup": "5:cpuset:/docker/a\n4:cpu,cpuacct:/docker/a\n",
            "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "400000\n", "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
        ]
        #expect(count(container) == 4)
        container["/sys/fs/cgroup/cpu/cpu.cfs_quota_us"] = "-1\n"
        #expect(count(container) == 32)
    }
}
