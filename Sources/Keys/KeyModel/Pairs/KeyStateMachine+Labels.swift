/// Keeps a new label from being another key's. From feature level `pairLabels` on.
extension KeyStateMachine {
    /// Throws if a put claims the label of another key.
    static func checkLabelsAreFree<Table: KeyTable>(
        in changes: [ResourceChange], _ table: inout Table
    ) throws(Refusal) {
        for case .put(let resource, _) in changes {
            guard let label = PairLabel(claimedBy: resource) else { continue }
            let holder = table.key(labelled: label, in: try placement(of: &table).placement.name)
            guard holder == nil || holder?.id == resource.id.attachment?.key else {
                throw Refusal(.labelTaken, .tenant(label.tenant))
            }
        }
    }

    /// A row that a restore or a merge adds, without its label if another key has claimed that since.
    ///
    /// Names do not count here, because the row that gives a restored key another label may still be on its way.
    static func withoutTakenLabel<Table: KeyTable>(_ resource: Resource, in table: inout Table) -> Resource {
        guard let label = PairLabel(claimedBy: resource), let holder = table.latestClaimant(of: label),
            holder.id != resource.id.attachment?.key, var attributes = PairAttributes(body: resource.body)
        else { return resource }
        attributes.label = []
        var kept = resource
        kept.body = attributes.body
        return kept
    }
}
