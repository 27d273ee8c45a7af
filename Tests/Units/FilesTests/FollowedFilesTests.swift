import Files
import Glibc
import Synchronization
import TestSupport
import Testing

/// Two files that fit together if they have the same text.
@Suite struct FollowedFilesTests {
    private final class Listener: Sendable {
        private let heard = Mutex<[FileNews]>([])

        func add(_ news: FileNews) { heard.withLock { $0.append(news) } }

        /// Whether each news since the last call was a refusal.
        func takeRefusals() -> [Bool] { heard.withLock { exchange(&$0, with: []) }.map { $0.problem != nil } }
    }

    enum Damage: CaseIterable { case oneOfTwo, removed, emptied, folder, pipe, danglingLink }

    private let folder: TemporaryFolder
    private let listener = Listener()
    private let paths: [String]

    init() throws {
        let folder = try TemporaryFolder()
        self.folder = folder
        paths = ["a", "b"].map { "\(folder.path)/\($0)" }
        try write("first")
    }

    private func write(_ text: String) throws {
        for path in paths { try PrivateFile.write(text, to: path, replacing: true) }
    }

    private static func load(_ paths: [String]) throws -> String {
        let texts = try paths.map { try TextFile.read($0, limit: 100) }
        guard texts[0] == texts[1] else { throw LocatedError(paths[1], "does not fit") }
        return texts[0]
    }

    private func follow(check: @escaping @Sendable (String) throws -> Void = { _ in }) throws -> FollowedFiles<String> {
        let paths = paths
        return try FollowedFiles(
            "pair", at: { paths }, report: { [listener] in listener.add($0) }, check: check,
            load: { try Self.load(paths) })
    }

    @Test(arguments: Damage.allCases)
    func `damage changes nothing and is reported once, and the next good files are taken`(damage: Damage) throws {
        let files = try follow()
        try #require(unlink(paths[0]) == 0)
        switch damage {
        case .oneOfTwo: try PrivateFile.write("second", to: paths[0])
        case .removed: break
        case .emptied: try PrivateFile.write("", to: paths[0])
        case .folder: try PrivateFile.makeDirectory(paths[0])
        case .pipe: try #require(mkfifo(paths[0], 0o600) == 0)
        case .danglingLink: try #require(symlink("nowhere", paths[0]) == 0)
        }
        #expect([files.look(), files.look()] == [.refused, .refused])
        #expect(files.value == "first" && files.problem?.hasPrefix(folder.path) == true)
        #expect(listener.takeRefusals() == [true])
        files.look(isAsked: true)
        #expect(listener.takeRefusals() == [true])

        remove(paths[0])
        try write("second")
        #expect([files.look(), files.look()] == [.taken, .unchanged])
        #expect(files.value == "second" && files.edition.number == 1 && files.problem == nil)
        #expect(listener.takeRefusals() == [false])
    }

    @Test func `a volume is swapped as Kubernetes does it, and only another content counts`() throws {
        func swap(to generation: String, text: String) throws {
            try PrivateFile.makeDirectory("\(folder.path)/\(generation)")
            for name in ["a", "b"] { try PrivateFile.write(text, to: "\(folder.path)/\(generation)/\(name)") }
            try #require(symlink(generation, "\(folder.path)/..next") == 0)
            try #require(rename("\(folder.path)/..next", "\(folder.path)/..data") == 0)
        }
        try swap(to: "..1", text: "first")
        for (name, path) in zip(["a", "b"], paths) {
            try #require(unlink(path) == 0 && symlink("..data/\(name)", path) == 0)
        }
        let files = try follow()
        try swap(to: "..2", text: "first")
        #expect(files.look() == .unchanged)
        try swap(to: "..3", text: "other")
        #expect(files.look() == .taken && files.value == "other")
    }

    @Test func `refused files are tried again, and files that return to what is in force end the problem`() throws {
        let files = try follow()
        try write("second")
        let refusal = files.look { _ in throw LocatedError("", "not yet") }
        #expect(refusal == .refused && files.value == "first" && files.problem == "not yet")
        #expect(files.look() == .taken)
        try PrivateFile.write("half", to: paths[0], replacing: true)
        #expect(files.look() == .refused)
        try write("second")
        #expect(files.look() == .unchanged && files.problem == nil)
    }

    @Test func `files that change while they are read are not taken`() throws {
        let paths = paths
        let files = try follow { text in
            guard text == "half" else { return }
            for path in paths { try PrivateFile.write("half and whole", to: path, replacing: true) }
        }
        try write("half")
        #expect(files.look() == .unchanged && files.value == "first")
        #expect(files.look() == .taken && files.value == "half and whole")
    }

    @Test func `what came from a pipe is not read again`() throws {
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        defer { close(ends[0]) }
        try #require(Glibc.write(ends[1], "once", 4) == 4)
        close(ends[1])
        let path = "/proc/self/fd/\(ends[0])"
        let files = try FollowedFiles(
            "PIN", at: { [path] }, report: { _ in }, load: { try TextFile.read(path, limit: 100) })
        #expect(files.look() == .unchanged && files.value == "once")
    }

    @Test func `work that is repeated remembers good files, and work that runs once does not`() throws {
        let paths = paths
        let read = { try FileMemory.read("pair", at: paths) { try Self.load(paths) } }
        let memory = FileMemory { [listener] in listener.add($0) }
        var found = [try FileMemory.$current.withValue(memory, operation: read)]
        try PrivateFile.write("second", to: paths[0], replacing: true)
        found.append(try FileMemory.$current.withValue(memory, operation: read))
        #expect(throws: LocatedError.self) { try read() }
        try write("second")
        found.append(try FileMemory.$current.withValue(memory, operation: read))
        #expect(found == ["first", "first", "second"])
        #expect(listener.takeRefusals() == [true, false])
    }
}
