import Administration
package import ClientAPI
import NIOCore
import Verification

/// Readmits a fenced node with its disk, so that it keeps the replicas which a recovery may need.
package struct NodeReturn {
    private let name: String

    package init(of name: String) { self.name = name }

    /// Throws if the disk cannot return, or if the node stays fenced.
    package func run(by client: FailoverClient) async throws -> Claviger_V1_ChangeResponse {
        try await checkStores(client)
        let response = try await client.rejoinNode(name, keepingStores: true)
        try await waitWhileFenced(client)
        return response
    }

    private func checkStores(_ client: FailoverClient) async throws {
        let federation = try await client.describeFederation()
        // An older node would ignore the flag, and give an incarnation that only an empty disk can take.
        guard federation.lineage != 0 else {
            throw CommandFailure(
                "--keep-stores requires feature level 5: run `claviger federation upgrade`. For that, set the "
                    + "disks of fenced nodes aside and start them with empty ones. Then put those disks back")
        }
        guard let fence = await fence(client) else { return }
        guard NodeFacts.Standing.fenced(fence).mayReturnWithStores else {
            throw CommandFailure(
                "this disk cannot rejoin the federation (\(fence)): start the node with another disk. "
                    + DiskAdvice.salvageFirst)
        }
    }

    /// A node that runs takes the incarnation within seconds, unless it was given to another of its disks.
    private func waitWhileFenced(_ client: FailoverClient) async throws {
        let end = ContinuousClock.now + .seconds(30)
        while await fence(client) != nil {
            guard .now < end else {
                throw CommandFailure(
                    "node \(name) is still fenced after 30 s: keep its disk, and check that it reaches its "
                        + "peers. If it runs version 0.3 and has had another disk since, run `claviger node rejoin "
                        + "\(name)`, and then this command again")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Why the node is fenced; nil if it is not, or does not answer.
    private func fence(_ client: FailoverClient) async -> String? {
        try? await client.probeStatus(node: name, timeout: .seconds(3)).fence.unlessEmpty
    }
}
