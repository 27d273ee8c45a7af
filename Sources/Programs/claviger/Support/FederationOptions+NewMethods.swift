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
}
