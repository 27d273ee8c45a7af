import FoundationEssentials
import ProgramSupport
import Synchronization

/// One run of a command, or one request to the console.
package final class Invocation: Sendable {
    /// The command that this process runs, unless a task has set another.
    @TaskLocal package static var current = Invocation(collectsNotices: false)

    /// In milliseconds since 1970.
    package let began = Int64(Date().timeIntervalSince1970 * 1000)
    let collectsNotices: Bool
    private let given = Mutex<[String]>([])

    /// - Parameter collectsNotices: if false, notices go to standard error.
    package init(collectsNotices: Bool) { self.collectsNotices = collectsNotices }

    /// The notices so far, each once.
    package var notices: [String] { given.withLock { $0 } }

    /// Tells the user something beside the result. With `once`, standard error gets no repetition either.
    package static func notify(_ text: String, once: Bool = false) {
        let invocation = current
        let isNew = invocation.given.withLock { given in
            guard !given.contains(text) else { return false }
            if once || invocation.collectsNotices { given.append(text) }
            return true
        }
        if isNew, !invocation.collectsNotices { Console.complain("claviger: \(text)") }
    }
}
