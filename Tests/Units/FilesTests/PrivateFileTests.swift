import Files
import Glibc
import TestSupport
import Testing

@Suite("Files that must be whole")
struct PrivateFileTests {
    @Test func `a file appears with its mode, and is replaced only when that is meant`() throws {
        let scratch = try TemporaryFolder()
        let path = "\(scratch.path)/a"
        try PrivateFile.write("1", to: path, mode: 0o640)
        #expect(PrivateFile.permissions(of: path) == 0o640)
        #expect(throws: LocatedError(path, "the file exists and is not overwritten")) {
            try PrivateFile.write("2", to: path)
        }
        #expect(try TextFile.read(path, limit: 10) == "1")
        try PrivateFile.write("3", to: path, replacing: true)
        #expect(try TextFile.read(path, limit: 10) == "3")
        #expect(try scratch.names() == ["a"])
    }

    @Test(arguments: [true, false])
    func `a file in pieces replaces the former one only when it is finished`(isFinished: Bool) throws {
        let scratch = try TemporaryFolder()
        let path = "\(scratch.path)/a"
        try PrivateFile.write("old", to: path, mode: 0o644)
        do {
            let writer = try PrivateFile.Writer(replacing: path)
            for piece in ["ne", "w"] { try writer.append(Array(piece.utf8)) }
            #expect(try TextFile.read(path, limit: 10) == "old")
            if isFinished { try writer.finish() }
        }
        #expect(try TextFile.read(path, limit: 10) == (isFinished ? "new" : "old"))
        #expect(PrivateFile.permissions(of: path) == (isFinished ? 0o600 : 0o644))
        #expect(try scratch.names() == ["a"])
    }

    @Test func `of files that belong together all appear or none`() throws {
        let scratch = try TemporaryFolder()
        let (first, second) = ("\(scratch.path)/a", "\(scratch.path)/b")
        #expect(throws: LocatedError.self) {
            try PrivateFile.write([.init("1", at: first), .init("2", at: "\(scratch.path)/none/b")])
        }
        #expect(try scratch.names().isEmpty)
        try PrivateFile.write("old", to: second)
        #expect(throws: LocatedError(second, "the file exists and is not overwritten")) {
            try PrivateFile.write([.init("1", at: first), .init("2", at: second)])
        }
        #expect(try scratch.names() == ["b"])
        #expect(try TextFile.read(second, limit: 10) == "old")
        try PrivateFile.write([.init("1", at: first), .init("2", at: second)], replacing: true)
        #expect(try TextFile.read(first, limit: 10) + TextFile.read(second, limit: 10) == "12")
    }

    @Test func `a device is written to, and what it refuses is said`() throws {
        // By the way of /proc, where no file could take the device's place.
        let full = open("/dev/full", O_WRONLY | O_CLOEXEC)
        defer { close(full) }
        let path = "/proc/self/fd/\(full)"
        #expect(throws: LocatedError(path, "cannot be written: No space left on device")) {
            try PrivateFile.write("text", to: path, replacing: true)
        }
    }
}
