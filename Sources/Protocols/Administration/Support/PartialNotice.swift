import ProgramSupport
import Synchronization

/// Tells on standard error that policies have filtered an answer, so that nobody takes it for complete.
enum PartialNotice {
    private static let given = Mutex<Set<String>>([])

    /// Once for each subject, however many pages and nodes there are.
    static func give(about subject: String) {
        guard given.withLock({ $0.insert(subject).inserted }) else { return }
        Console.complain("claviger: the result is partial: it contains only the \(subject) that policies let you see")
    }
}
