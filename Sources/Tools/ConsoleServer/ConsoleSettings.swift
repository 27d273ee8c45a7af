import Administration
package import ClientAPI
import FileFollowing
import Files
package import Identity

/// Who uses the console, and how it reaches the federation.
package struct ConsoleSettings: Sendable {
    /// Makes a client that prefers the regions given. The caller closes it.
    package typealias Connect = @Sendable ([String]) async throws -> FailoverClient

    /// The key that signs approvals, and the file that it came from.
    package struct Approver: Sendable {
        let path: String
        private let file: FollowedFiles<ApproverKey>

        package init(path: String) throws {
            self.path = path
            file = try FollowedFiles(
                "approver's key", at: { [path] }, report: FileNews.tell, load: { try ApproverKey(path: path) })
        }

        /// The key that the file has now, or else the last good one.
        var key: ApproverKey {
            file.look()
            return file.value
        }
    }

    /// All clients refuse calls about placements that do not allow `jurisdictions`, so no route has to check that.
    let client: FailoverClient
    let connect: Connect
    let identity: IdentityDirectory
    let jurisdictions: [String]
    let approver: Approver?
    /// What a shown command line needs to reach the same federation with the same identity.
    let connectionArguments: [String]

    var principal: String { client.ownName ?? "" }

    package init(
        client: FailoverClient, connect: @escaping Connect, identity: IdentityDirectory,
        jurisdictions: [String], approver: Approver?, connectionArguments: [String]
    ) {
        self.client = client
        self.connect = connect
        self.identity = identity
        self.jurisdictions = jurisdictions
        self.approver = approver
        self.connectionArguments = connectionArguments
    }
}
