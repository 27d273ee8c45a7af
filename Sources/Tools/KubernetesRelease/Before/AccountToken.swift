import Files
import HTTPClient
package import KubernetesAPI
import StrictJSON

/// Gets a token of the account with which a release's hooks enroll.
///
/// A hook that runs before an install cannot run under that account, because Helm has not made it yet.
package struct AccountToken {
    private let release: HelmRelease
    private let client: APIClient

    package init(of release: HelmRelease, access: ClusterAccess) throws {
        self.release = release
        client = APIClient(session: try APISession(access), requestsPerSecond: 20)
    }

    /// The token lasts ten minutes, the least that Kubernetes grants.
    package func write(for audience: String, to path: String) async throws {
        let account = release.hookAccountName
        let request = JSON([
            "apiVersion": .string("authentication.k8s.io/v1"), "kind": .string("TokenRequest"),
            "spec": JSON(["audiences": .array([.string(audience)]), "expirationSeconds": .number("600")]),
        ])
        let answer = try await client.send(
            .creation(of: request, at: release.path("serviceaccounts", account, "token")))
        guard answer.code == 201, let token = try JSON(parsing: answer.body)["status"]?["token"]?.text else {
            throw KubernetesFailure("the account \(account) gets no token: \(answer.refusal)")
        }
        try PrivateFile.write(token, to: path, replacing: true)
    }
}
