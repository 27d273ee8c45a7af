import Synchronization

/// What a running program has made of some files. A look takes changed files into use, and keeps what is in force while
/// they are missing, damaged or do not fit together.
package final class FollowedFiles<Value: Sendable>: Sendable {
    /// A value that is or was in force.
    package struct Edition: Sendable {
        package let value: Value
        /// Grows with each change that is taken.
        package let number: Int
    }

    /// What a look has found.
    package enum Outcome: Sendable { case unchanged, taken, refused }

    private struct State {
        var edition: Edition
        var problem: String?
    }

    package let report: FileNews.Report
    private let reload: @Sendable () throws -> Value
    /// Held throughout a look, so that the second of two looks sees what the first one did.
    private let watch: Mutex<FileWatch>
    /// Apart from `watch`, because whoever asks must not wait for a slow disk.
    private let state: Mutex<State>

    /// Reads the files, and throws the error of `load`.
    ///
    /// - Parameters:
    ///   - subject: what the files hold, in the singular, for `FileNews`.
    ///   - check: what a replacement must pass, beyond what a start requires.
    package init<Failure: Error>(
        _ subject: String, at paths: @escaping @Sendable () -> [String], report: @escaping FileNews.Report,
        check: @escaping @Sendable (Value) throws -> Void = { _ in },
        load: @escaping @Sendable () throws(Failure) -> Value
    ) throws(Failure) {
        let first = FileWatch(subject, at: paths, report: report)
        let edition = Edition(value: try load(), number: 0)
        self.report = report
        reload = {
            let value = try load()
            try check(value)
            return value
        }
        watch = Mutex(first)
        state = Mutex(State(edition: edition))
    }

    /// What is in force. It does not block.
    package var edition: Edition { state.withLock { $0.edition } }
    package var value: Value { edition.value }

    /// Why the last look has refused the files; nil if they are in force.
    package var problem: String? { state.withLock { $0.problem } }

    /// Takes the files into use if they have changed. It blocks.
    ///
    /// - Parameters:
    ///   - isAsked: whether a person waits for the outcome, who is then told of a known refusal again.
    ///   - install: puts a new value into force elsewhere, wholly or not at all. If it throws, the files are refused.
    @discardableResult
    package func look(isAsked: Bool = false, install: (Value) throws -> Void = { _ in }) -> Outcome {
        watch.withLock { watch in
            if isAsked { watch.forgetRefusal() }
            let isTaken = takeChange(noticedBy: &watch, install: install)
            let problem = watch.problem
            state.withLock { $0.problem = problem }
            if isTaken { return .taken }
            return problem == nil ? .unchanged : .refused
        }
    }

    private func takeChange(noticedBy watch: inout FileWatch, install: (Value) throws -> Void) -> Bool {
        guard let found = watch.change() else { return false }
        let loaded = Result { try reload() }
        // A writer has come in between, and the next look sees what it has left.
        guard watch.isCurrent(found) else { return false }
        do {
            let value = try loaded.get()
            try install(value)
            state.withLock { $0.edition = Edition(value: value, number: $0.edition.number + 1) }
            watch.adopt(found)
            return true
        } catch {
            watch.refuse(found, because: "\(error)")
            return false
        }
    }
}
