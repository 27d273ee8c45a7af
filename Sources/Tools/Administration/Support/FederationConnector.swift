package import ClientAPI
package import Identity
package import Transport

/// Leads to the federation that a command is about. Work that connects several times takes this instead of a client.
package protocol FederationConnector {
    /// A new client. The caller closes it.
    func connect() async throws -> FailoverClient
    /// The identity that calls are made with.
    func identity() throws -> IdentityDirectory
    /// Tells the user what may mend the failed connections of a call.
    func advise(onFailedHandshakes causes: [ConnectionFailure.Cause])
}

extension FederationConnector {
    /// Runs the body with a new client.
    package func use<Result>(_ body: (FailoverClient) async throws -> Result) async throws -> Result {
        do {
            return try await connect().use(body)
        } catch let error as ClientError {
            advise(onFailedHandshakes: error.unreached.map(\.cause))
            throw error
        }
    }

    /// As `use`, for calls that a node of 0.2 lacks.
    package func use<Value>(needing feature: String, _ work: (FailoverClient) async throws -> Value) async throws
        -> Value
    {
        do {
            return try await use(work)
        } catch let error as ClientError {
            throw error.explainingAbsence(of: feature)
        }
    }
}
