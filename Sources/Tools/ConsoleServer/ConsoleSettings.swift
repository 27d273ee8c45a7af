package import ClientAPI
package import Identity

/// Who uses the console, and how it reaches the federation.
package struct ConsoleSettings: Sendable {
    /// Makes a client that prefers the regions given. The caller closes it.
    package typealias Connect = @Sendable ([String]) async throws -> FailoverClient

    /// The key that signs approvals, and the file that it came from.
    package struct Approver: Sendable {
        let key: ApproverKey
        let path: String

        package init(key: ApproverKey, path: String) {
            self.key = key
            self.path = path
        }
    }

    /// All clients refuse calls about placements that do not allow `jurisdictions`, so no route has to check that.
    let client: FailoverClient
    let connect: Connect
    let identity: IdentityDirectory
    let principal: String
    let jurisdictions: [String]
    let approver: Approver?
    /// What a shown command line needs to reach the same federation with the same identity.
    let connectionArguments: [String]

    package init(
        client: FailoverClient, connect: @escaping Connect, identity: IdentityDirectory, principal: String,
        jurisdictions: [String], approver: Approver?, connectionArguments: [String]
    ) {
        self.client = client
        self.connect = connect
        self.identity = identity
        self.principal = principal
        self.jurisdictions = jurisdictions
        self.approver = approver
        self.connectionArguments = connectionArguments
    }
}
