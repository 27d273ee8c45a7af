import Administration
package import ClientAPI
package import Identity
import NIOCore
import Topology
import Verification

/// Examines the federation as `claviger doctor` does, with no other right than `readCluster`.
package struct ReleaseDoctor {
    private let identity: IdentityDirectory
    private let endpoints: [ClientEndpoint]
    /// Nil once the identity is there.
    private var enroll: (() async throws -> Void)?

    /// - Parameters:
    ///   - topologyPath: adds the other nodes to the endpoints, since the release's only node may be the broken one.
    ///   - enroll: gets the identity. It is called only when the federation is needed, and until it has succeeded.
    package init(
        identity: IdentityDirectory, endpoints: [ClientEndpoint], topologyPath: String?,
        enroll: (() async throws -> Void)?
    ) throws {
        let listed = try topologyPath.map { try FederationTopology.load(from: $0).endpoints } ?? []
        let further = listed.filter { node in !endpoints.contains { $0.host == node.host && $0.port == node.port } }
        self.identity = identity
        self.endpoints = endpoints + further
        self.enroll = enroll
    }

    mutating func view() async -> Result<FederationView, NoFederation> {
        do {
            try await enroll?()
            enroll = nil
            // A new client has no connection and no pause left from the time when a node was down.
            let client = try await FailoverClient.connect(to: endpoints, as: identity, warnsOfUnconfirmed: false)
            let asked = Diagnosis.now
            let health = try await client.use { try await Examination(readsPolicies: false).health(by: $0) }
            let answered = max(asked, Diagnosis.now)
            var diagnosis = Diagnosis()
            diagnosis.examine(health, now: answered)
            var verdicts: [String: RestartVerdict] = [:]
            for node in health.nodes {
                verdicts[node.name] = RestartVerdict(for: node.name, in: health, diagnosis: diagnosis)
            }
            let offset = health.commonClockOffset
            let period = (.milliseconds(asked) + offset)...(.milliseconds(answered) + offset)
            return .success(FederationView(verdicts: verdicts, period: period))
        } catch {
            return .failure(NoFederation("\(error)"))
        }
    }
}
