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
        try await FailoverClient.$onPartialList.withValue({ give(about: subject) }, operation: list)
    }
}
