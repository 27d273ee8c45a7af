import KeyModel

extension AuditLine {
    /// Whether the loss of this write concerns nobody, as that of a login. Thousands of such writes would hide the
    /// others in the list.
    ///
    /// A backup has no tokens, so no write to them matters to a restore. A recovery keeps the tokens that the survivor
    /// has, and must repeat their revocations.
    func isNegligible(inRecovery isRecovery: Bool) -> Bool {
        // Pulls renew leases and bring copies again by themselves, but a delivery cannot be taken back.
        if action == Action.pullKeys.rawValue { return !effect.contains("delivered versions ") }
        let notes = effect.split(separator: ";").dropFirst().map { $0.split(separator: " ") }
        guard changesResources, !notes.isEmpty else { return false }
        return notes.allSatisfy { words in
            guard words.count > 1, let kind = ResourceCatalog.shipped.kind(named: String(words[1])) else {
                return false
            }
            return !kind.has(.backedUp) && (words[0] == "put" || !isRecovery)
        }
    }
}
