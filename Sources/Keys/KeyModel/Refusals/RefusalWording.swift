/// The sentences that callers get for refusals. No state machine reads them, so they may be reworded at any time.
enum RefusalWording {
    /// The sentences of reasons that have no released one, and those that replace a released one. `{0}` stands for the
    /// first argument.
    static let templates: [Refusal.Reason: String] = [:]
}

extension Refusal {
    /// The sentence for the caller. It must never reach a replicated row.
    package var message: String { sentence { RefusalWording.templates[$0] ?? ReleasedSentences.templates[$0] } }
}

extension KMSError {
    /// The error that the caller gets for a refusal.
    package init(_ refusal: Refusal) { self.init(refusal.code, refusal.message) }

    /// The error that the caller gets for a refused command. A stored sentence is repeated as it is.
    package init(_ rejection: Rejection) {
        switch rejection {
        case .coded(let refusal): self.init(refusal)
        case .worded(let code, let sentence): self.init(code, sentence)
        }
    }
}
