import CChaos
import Chaos
import FoundationEssentials
import Glibc
import LocalDeployment
import TestSupport
import Testing

@Suite("The folder of a run")
struct RunFolderTests {
    private static let lock = ".claviger-chaos.lock"

    /// The folder of all others in a test.
    private let parent: RunFolder

    init() throws { parent = try RunFolder() }

    private func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    private func folder(_ name: String, holding files: [String]) throws -> String {
        let path = parent.path + "/" + name
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        for file in files { try Data("x".utf8).write(to: URL(filePath: path + "/" + file)) }
        return path
    }

    @Test("It is its owner's alone and goes with its holder")
    func life() throws {
        var run: RunFolder? = try RunFolder(in: parent.path)
        let path = try #require(run?.path)
        var status = claviger_file_status()
        #expect(claviger_file_look(path, &status) == 0)
        #expect(status.is_folder && status.mode == 0o700)
        try FileManager.default.createDirectory(atPath: path + "/a/b", withIntermediateDirectories: true)
        run = nil
        #expect(!exists(path))
    }

    @Test("A link in it is removed, not what it points to")
    func links() throws {
        let kept = try folder("elsewhere", holding: ["file"])
        let run = try RunFolder(in: parent.path)
        symlink(kept, run.path + "/link")
        run.remove()
        run.remove()
        #expect(!exists(run.path))
        #expect(exists(kept + "/file"))
    }

    @Test("One that is kept stays, and no sweep takes it")
    func keeping() throws {
        let early = try RunFolder(keep: true, in: parent.path)
        let late = try RunFolder(in: parent.path)
        #expect(early.isKept)
        #expect(!late.isKept)
        late.keep()
        #expect(late.isKept)
        for run in [early, late] {
            run.remove()
            #expect(exists(run.path))
        }
        #expect(RunFolder.sweep(in: parent.path) == [])
    }

    @Test("A sweep takes what nobody holds, and nothing else")
    func sweeping() throws {
        let living = try RunFolder(in: parent.path)
        let left = try folder("claviger-chaos.aB3xYz", holding: [Self.lock, "data"])
        let named = try folder("claviger-chaos.otheraaB3xYz", holding: [Self.lock, "data"])
        let others = [
            try folder("claviger-chaos.aB3xY0", holding: ["data"]),
            try folder("claviger-chaos.aB3xYz7", holding: [Self.lock]),
            try folder("claviger-chaos.aB3.Yz", holding: [Self.lock]),
            try folder("other.aB3xYz", holding: [Self.lock]),
        ]
        let target = try folder("target", holding: [Self.lock])
        symlink(target, parent.path + "/claviger-chaos.linked")
        #expect(RunFolder.sweep(in: parent.path) == [left, named])
        #expect(!exists(left))
        for path in others + [living.path, target + "/" + Self.lock] { #expect(exists(path)) }
    }

    @Test("Only the processes in this run's folders count as left behind")
    func remains() throws {
        func follow(_ folder: String) throws -> DetachedProcess {
            let log = folder + "/log"
            return try DetachedProcess.spawn("/usr/bin/tail", arguments: ["-f", log], log: log)
        }
        let own = try follow(parent.path)
        defer { own.stop() }
        let elsewhere = try TemporaryFolder()
        let foreignFolder = elsewhere.path + "/claviger-chaos.OTHERSaB3xYz"
        try FileManager.default.createDirectory(atPath: foreignFolder, withIntermediateDirectories: true)
        let foreign = try follow(foreignFolder)
        defer { foreign.stop() }
        let found = withExtendedLifetime(elsewhere) { Remains.found() }
        #expect(found.contains("process \(own.pid): /usr/bin/tail"))
        #expect(!found.contains("process \(foreign.pid): /usr/bin/tail"))
    }

    @Test("A folder that cannot be made is said to be so")
    func refused() {
        #expect(throws: TestFailure.self) { try RunFolder(in: "/no/such/folder") }
    }
}
