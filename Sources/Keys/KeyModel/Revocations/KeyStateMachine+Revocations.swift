/// Revokes a name again whose revocation a restore or a recovery has lost.
extension KeyStateMachine {
    /// Two histories may each have a full list, and neither must lose an entry to the other.
    private static let mostRevokedAfterRedo = 4 * Revocation.most

    /// Returns why the name stays off the list although it should be there, or nil.
    @discardableResult
    static func redoRevocation<Table: KeyTable>(of name: String, madeAt date: Int64, now: Int64, in table: inout Table)
        throws(Refusal) -> String?
    {
        _ = try table.resourceCatalog.kind(.revokedName, atLevel: table.featureLevel())
        let id = Revocation.id(of: name)
        let entry = Revocation(subject: name, reason: "repeated after a loss", revokedAt: date)
        guard table.resource(id) == nil, !entry.isLifted(in: { table.resource($0) }) else { return nil }
        guard table.resourceCount(of: .revokedName) < mostRevokedAfterRedo else {
            return "a lost write revoked \(name), for which the list has no room"
        }
        var resource = Resource(id, body: entry.body)
        resource.generation = nextResourceGeneration(now: now, in: &table)
        table.put(resource)
        return nil
    }
}
