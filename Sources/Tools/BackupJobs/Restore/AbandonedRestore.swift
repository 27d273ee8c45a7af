import Administration
package import ClientAPI
package import NIOCore

/// What came of giving up a restore whose placement has not opened.
package struct AbandonedRestore: Encodable {
    let backup: String
    let keys: UInt64
    let resourceCounts: ResourceTally
    package private(set) var abandoned = false

    /// Empties the placement, if `confirm` agrees to the loss.
    package static func abandon(
        of name: String, by client: FailoverClient, timeout: TimeAmount, confirm: RestoreInputs.Confirm
    ) async throws -> AbandonedRestore {
        let state = try await client.restoreState(of: name)
        guard state.knownStage != .open else {
            throw CommandFailure("placement \(name) is open, so there is no restore to abandon")
        }
        guard state.abandonRefusal.isEmpty else { throw CommandFailure(state.abandonRefusal) }
        var result = AbandonedRestore(
            backup: state.backup, keys: state.keys, resourceCounts: ResourceTally(state.resources))
        let others: String = result.resourceCounts.text.map { "\nthat also removes \($0)" } ?? ""
        let loss =
            "\(state.keys.counted("key")) and all policies of placement \(name) are removed; "
            + "its backups stay"
        guard try confirm(loss + others) else { return result }
        _ = try await client.restoreState(
            of: name, .abandonRestore, attempt: state.attempt, timeout: timeout)
        result.abandoned = true
        return result
    }
}
