package import ClientAPI

/// What the federation knows about the leases of one database. A quorum confirms every answer after the call has begun.
package protocol LeaseSource: Sendable {
    /// Stores the database's roles. It is refused if the database belongs to a server with another mark.
    func register(serverMarks: [String]) async throws(ClientError) -> Claviger_V1_Database
    func work(wait: Duration, skipping leases: [String]) async throws(ClientError) -> [Claviger_V1_DatabaseWork]
    func confirm(_ results: [Claviger_V1_DatabaseWorkResult], missingAccounts: [String]) async throws(ClientError)
    func leasedAccounts() async throws(ClientError) -> Claviger_V1_ListDatabaseAccountsResponse
}
