import KeyModel
import ServiceCore
import Synchronization

/// Lets the calls of one node count the uses of a token or a secret id one after another. Concurrent writes to one row
/// would all enter the log, and all but one would be refused.
final class UseQueue: Sendable {
    /// A name is present while a call has its turn.
    private let waiting = Mutex<[String: [CheckedContinuation<Void, Never>]]>([:])

    /// Waits for the turn, which `leave` must end.
    func enter(_ name: String) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isFirst = waiting.withLock { waiting in
                let isFirst = waiting[name] == nil
                waiting[name, default: []] += isFirst ? [] : [continuation]
                return isFirst
            }
            if isFirst { continuation.resume() }
        }
    }

    func leave(_ name: String) {
        let next = waiting.withLock { waiting -> CheckedContinuation<Void, Never>? in
            guard waiting[name]?.isEmpty == false else {
                waiting[name] = nil
                return nil
            }
            return waiting[name]?.removeFirst()
        }
        next?.resume()
    }
}

extension RequestContext {
    /// Whether a call that has lost against other nodes' writes can start again.
    func allowsRetry(after error: KMSError) -> Bool {
        error.code == .generationConflict && ContinuousClock.now < deadline && !Task.isCancelled
    }
}
