/// Tells the user that policies have filtered an answer, so that nobody takes it for complete.
package enum PartialNotice {
    /// Once for each subject, however many pages and nodes there are.
    package static func give(about subject: String) {
        Invocation.notify(
            "the result is partial: it contains only the \(subject) that policies let you see", once: true)
    }
}
