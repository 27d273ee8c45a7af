package import Administration
package import ClientAPI

extension FederationConnector {
    /// As `use`, for calls about the records of clusters.
    package func useForClusterRecords<Value>(_ work: (FailoverClient) async throws -> Value) async throws -> Value {
        try await use(needing: "records of Kubernetes clusters", work)
    }
}
