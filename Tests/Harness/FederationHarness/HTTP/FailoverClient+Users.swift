import ClientAPI
import NIOCore
import TestSupport

extension FailoverClient {
    /// Stores a policy that allows the user of a credential these actions within its tenant.
    func allow(_ credential: Claviger_V1_Credential, actions: [String], in placement: String) async throws {
        let document = """
            statements:
              - id: user
                effect: allow
                principals: ["\(credential.principal)"]
                actions: [\(actions.joined(separator: ", "))]
                keys: {tenant: \(credential.tenant)}
            """
        try await retrying("the policy of \(credential.user) is not taken") {
            _ = try await putPolicy(
                placement: placement, name: "\(credential.tenant)-\(credential.user)", document: document,
                timeout: .seconds(5))
        }
    }
}
