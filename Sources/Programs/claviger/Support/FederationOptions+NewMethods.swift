import Administration
import ClientAPI

extension FederationOptions {
    /// As `use(needing:)`, for a list. It says so if policies may hide some of the `entries` from the caller.
    func list<List>(_ entries: String, needing feature: String, _ work: (FailoverClient) async throws -> List)
        async throws -> List
    {
        try await PartialNotice.accompany(about: entries) { try await use(needing: feature, work) }
    }
}
