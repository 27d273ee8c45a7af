package import KeyModel

/// All that the receipt of a secret's destruction says.
package struct SecretReceipt: Sendable {
    package let name: SecretName
    package let destruction: SecretDestruction
    package let progress: DestructionReceipt

    package init(name: SecretName, destruction: SecretDestruction, progress: DestructionReceipt) {
        self.name = name
        self.destruction = destruction
        self.progress = progress
    }

    /// The receipt as a document to sign. `cluster` is the id in hexadecimal digits.
    package func report(cluster: String, clusterName: String, holder: String, requester: String, now: Int64) -> Report {
        let verdict = progress.verdict(at: now) + "; whoever has read a value may have kept a copy"
        let subject: [(name: String, value: Report.Value)] = [
            ("verdict", .text(verdict)), ("name", .text(name.description)),
            ("id", .text(destruction.secret.description)), ("versions", .unlessEmpty(destruction.versions.description)),
            ("scope", .text(destruction.isRemoval ? "the whole secret" : "these versions")),
        ]
        let dates: [(name: String, value: Report.Value)] = [
            ("unusableSince", .date(destruction.destroyedAt)), ("goneFromStoresSince", .date(progress.goneFromStores)),
            ("goneFromBackupsFrom", .date(progress.goneFromBackups)),
        ]
        let origin: [(name: String, value: Report.Value)] = [
            ("clusterName", .unlessEmpty(clusterName)), ("cluster", .text(cluster)), ("made", .date(now)),
            ("madeBy", .text(holder)), ("madeFor", .text(requester)),
        ]
        return Report(
            title: "Destruction receipt for the secret \(name)", facts: subject + dates + origin,
            tables: progress.tables, findingCount: 0, purpose: .receipt)
    }
}
