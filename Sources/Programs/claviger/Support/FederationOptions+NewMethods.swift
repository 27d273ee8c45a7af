import Administration
import ClientAPI

extension FederationOptions {
    /// As `use`, for calls that a node of 0.2 lacks.
    func use<Value>(needing feature: String, _ work: (FailoverClient) async throws -> Value) async throws -> Value {
        do {
            return try await use(work)
        } catch let error as ClientError {
            throw error.explainingAbsence(of: feature)
        }
    }

    /// As above, for the calls of a list. It says so if policies may hide some of the `entries` from the caller.
    func list<List>(_ entries: String, needing feature: String, _ work: (FailoverClient) async throws -> List)
        async throws -> List
    {
        try await PartialNotice.accompany(about: entries) { try await use(needing: feature, work) }
    }
}
