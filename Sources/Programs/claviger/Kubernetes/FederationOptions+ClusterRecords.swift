import ClientAPI

extension FederationOptions {
    /// As `use`, for calls about the records of clusters.
    func useForClusterRecords<Value>(_ work: (FailoverClient) async throws -> Value) async throws -> Value {
        try await use(needing: "records of Kubernetes clusters", work)
    }
}
