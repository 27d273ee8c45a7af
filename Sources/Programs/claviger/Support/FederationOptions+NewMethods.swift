import ClientAPI

extension FederationOptions {
    /// As `use`, for calls that a node of 0.2 lacks. Such a node says only that it does not know the method.
    func use<Value>(needing feature: String, _ work: (FailoverClient) async throws -> Value) async throws -> Value {
        do {
            return try await use(work)
        } catch let error as ClientError {
            guard error.code == .unsupported, error.message.hasSuffix("unknown method") else { throw error }
            throw ClientError(
                .unsupported,
                "the node runs a release without \(feature): finish the upgrade first, by upgrading every node and "
                    + "running `claviger federation upgrade`")
        }
    }
}
