import Dispatch
import Synchronization
import Telemetry
import Testing

@Suite("LogBuffer")
struct LogBufferTests {
    /// Stalls at the line "stall" until it is released.
    private final class Reader: Sendable {
        let text = Mutex("")
        let stalled = DispatchSemaphore(value: 0)
        let released = DispatchSemaphore(value: 0)

        var lines: [String] { text.withLock { $0.split(separator: "\n").map(String.init) } }

        func read(_ batch: String) {
            text.withLock { $0 += batch }
            guard batch == "stall\n" else { return }
            stalled.signal()
            released.wait()
        }
    }

    @Test func `a line for which there is room is written at once`() {
        let reader = Reader()
        LogBuffer(hasRoom: { _ in true }, write: reader.read).append("line\n")
        #expect(reader.lines == ["line"])
    }

    @Test func `no line overtakes those that wait`() {
        let reader = Reader()
        let buffer = LogBuffer(hasRoom: { $0 < 10 }, write: reader.read)
        let lines = (0..<1000).map { $0.isMultiple(of: 7) ? "a long line \($0)" : "\($0)" }
        for line in lines { buffer.append(line + "\n") }
        #expect(buffer.flush(within: .seconds(60)))
        #expect(reader.lines == lines)
    }

    @Test func `a warning stands where a stalled reader has missed lines`() throws {
        let reader = Reader()
        let buffer = LogBuffer(capacity: 8, hasRoom: { _ in false }, write: reader.read)
        buffer.append("stall\n")
        try #require(reader.stalled.wait(timeout: .now() + 60) == .success)
        for line in ["kept\n", "too long\n", "x\n"] { buffer.append(line) }
        #expect(!buffer.flush(within: .milliseconds(1)))

        reader.released.signal()
        #expect(buffer.flush(within: .seconds(60)))
        buffer.append("later\n")
        #expect(buffer.flush(within: .seconds(60)))

        let lines = reader.lines
        try #require(lines.count == 4)
        #expect(lines[1] == "kept")
        #expect(lines[2].contains("warning log lines were dropped") && lines[2].hasSuffix(" lines=2"))
        #expect(lines[3] == "later")
    }
}
