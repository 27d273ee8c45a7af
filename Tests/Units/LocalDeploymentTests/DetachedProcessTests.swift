import Files
import Glibc
import LocalDeployment
import TestSupport
import Testing

/// Programs that are started here and live apart.
@Suite("Detached processes", .timeLimit(.minutes(1)))
struct DetachedProcessTests {
    private static func spawn(_ script: String, log: String = "/dev/null") throws -> DetachedProcess {
        try DetachedProcess.spawn("/bin/sh", arguments: ["-c", script], log: log)
    }

    /// Whether the kernel still has the process, be it only as a child that nobody has waited for.
    private static func isInTable(_ pid: Int32) -> Bool { kill(pid, 0) == 0 }

    @Test func `a log in a missing folder is not taken for a missing program`() {
        let error = #expect(throws: LocatedError.self) {
            try DetachedProcess.spawn("/bin/sh", arguments: [], log: "/missing/log")
        }
        #expect(error?.place == "/missing/log")
    }

    @Test func `a child that ends is taken out of the process table, though nobody asks for it`() async throws {
        let pid = try Self.spawn("exit 0").pid
        while Self.isInTable(pid) { try await Task.sleep(for: .milliseconds(5)) }
        #expect(waitpid(pid, nil, WNOHANG) == -1)
        while DetachedProcess.isRunning(pid) { try await Task.sleep(for: .milliseconds(5)) }
    }

    @Test func `how a child ended is known to those who ask, however often`() throws {
        let ended = try Self.spawn("exit 3")
        #expect(ended.wait() == 3 << 8)
        #expect(ended.wait() == 3 << 8)
        #expect(ended.status == 3 << 8)
        #expect(!DetachedProcess.isRunning(ended.pid))

        let running = try Self.spawn("exec sleep 60")
        #expect(running.status == nil)
        #expect(DetachedProcess.isRunning(running.pid))
        #expect(running.send(SIGKILL))
        #expect(running.wait() == SIGKILL)
        #expect(!running.send(SIGKILL))
    }

    @Test func `a child has our environment and what is added to it, which stands before what we have`() throws {
        let scratch = try TemporaryFolder()
        let script = "test \"$CLAVIGER_ADDED\" = 'a=b c' && test \"$HOME\" = /added && test -n \"$PATH\""
        let child = try DetachedProcess.spawn(
            "/bin/sh", arguments: ["-c", script], environment: ["CLAVIGER_ADDED": "a=b c", "HOME": "/added"],
            log: "\(scratch.path)/log")
        #expect(child.wait() == 0)
    }

    @Test func `a child that does not listen is killed after the grace`() throws {
        let scratch = try TemporaryFolder()
        let log = "\(scratch.path)/log"
        let deaf = try Self.spawn("trap '' TERM; echo deaf; while :; do sleep 0.05; done", log: log)
        while TextFile.lastLines(1, of: log).isEmpty { usleep(5000) }
        deaf.stop(grace: .milliseconds(100))
        #expect(deaf.status == SIGKILL)
        #expect(!Self.isInTable(deaf.pid))
    }

    @Test func `a child has no descriptor of ours`() throws {
        let scratch = try TemporaryFolder()
        let log = "\(scratch.path)/log"
        let kept = fcntl(STDIN_FILENO, F_DUPFD, 100)
        let high = fcntl(STDIN_FILENO, F_DUPFD, 300)
        defer {
            close(kept)
            close(high)
        }
        try #require(kept >= 100 && high >= 300)
        let child = try Self.spawn("ls /proc/$$/fd", log: log)
        #expect(child.wait() == 0)
        let open = TextFile.lastLines(100, of: log)
        #expect(open.contains("0") && open.contains("2"))
        #expect(!open.contains("\(kept)") && !open.contains("\(high)"))
        #expect(fcntl(kept, F_GETFD) == 0, "our own descriptor was changed")
    }

    @Test func `when a node's stop returns, its process is gone altogether`() throws {
        let fake = try FakeFederation(basePort: 27210)
        let process = try fake.startFirst(FakeFederation.patient)
        let pid = try #require(process.pid())
        #expect(LocalProcess.stop([process]) == [.stopped])
        #expect(!Self.isInTable(pid))
        #expect(!DetachedProcess.isRunning(pid))
    }

    @Test func `a program made by a test starts, whatever other tests are starting meanwhile`() async throws {
        let fake = try FakeFederation(basePort: 27220)
        // A child holds what it inherited until it runs its program; on a busy machine that takes a while.
        let busy = try (0..<6).map { _ in try Self.spawn("while :; do :; done") }
        defer { for process in busy { process.stop(grace: .zero) } }
        let other = Task.detached {
            while !Task.isCancelled {
                try Self.spawn("exit 0").wait()
                await Task.yield()
            }
        }
        defer { other.cancel() }
        for _ in 0..<200 {
            let daemon = try fake.daemon("exit 0")
            #expect(try DetachedProcess.spawn(daemon, arguments: [], log: "/dev/null").wait() == 0)
            for path in [daemon, "\(daemon).sh"] { unlink(path) }
        }
        other.cancel()
        try await other.value
    }
}
