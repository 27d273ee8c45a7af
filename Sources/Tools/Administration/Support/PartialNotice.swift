import ClientAPI

/// Tells the user that policies have filtered an answer, so that nobody takes it for complete.
package enum PartialNotice {
    /// Once for each subject, however many pages and nodes there are.
    package static func give(about subject: String) {
        Invocation.notify(
            "the result is partial: it contains only the \(subject) that policies let you see", once: true)
    }

    /// Makes the calls of a list, and gives the notice if a node marks one of its pages as partial.
    package static func accompany<List>(about subject: String, _ list: () async throws -> List) async rethrows -> List {
        let observer = PartialListObserver { give(about: subject) }
        return try await FailoverClient.$partialListObserver.withValue(observer, operation: list)
    }

    /// The entries on which a command's warnings rest. A failure does not fail the command, but gives a notice, so
    /// that nobody takes the lack of a warning for a check.
    package static func lookUp<Entry>(_ subject: String, of scope: String, _ list: () async throws -> [Entry]) async
        -> [Entry]
    {
        let partial = "only the \(subject) of \(scope) that policies let you see were checked"
        let observer = PartialListObserver { Invocation.notify(partial, once: true) }
        do {
            return try await FailoverClient.$partialListObserver.withValue(observer, operation: list)
        } catch {
            Invocation.notify("the \(subject) of \(scope) were not checked: \(error)")
            return []
        }
    }
}
