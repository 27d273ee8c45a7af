import Administration
import BackupJobs
package import ClientAPI
import ProgramSupport
package import Topology

/// The policies that a topology gives its placements under `policy`. They are stored where a placement has none yet;
/// afterwards `claviger policy` changes them.
package struct InitialPolicies {
    /// The name under which they are stored.
    static let name = PolicyDifference.policyName

    private let client: FailoverClient
    private let topology: FederationTopology

    package init(client: FailoverClient, topology: FederationTopology) {
        self.client = client
        self.topology = topology
    }

    private var documents: [(placement: String, text: String)] {
        topology.placements.compactMap { placement in placement.policy.map { (placement.name, $0) } }
    }

    /// What `store` would do, and what it leaves.
    package struct Plan {
        /// A line for each placement that gets its policy.
        var lines: [String] = []
        /// A sentence for each placement that has policies already, which differ from the topology's.
        package var notInForce: [String] = []
        /// The placements that have no policy, and so get that of the topology.
        var bare: [String] = []
        /// A sentence for each placement that has not shown its policies.
        var notChecked: [String] = []

        /// As `notInForce`, for a plan that is made after `store`. A restore keeps that from storing a policy.
        var leftOut: [String] { notInForce + bare.map { "placements.\($0).policy: it is not stored" } }
    }

    /// Compares them with the stored ones. An error becomes a line too, because the topology may be what mends a
    /// placement that does not answer this operator.
    package func plan() async throws -> Plan {
        let known = documents.isEmpty ? [] : try await client.describeFederation().placements.map(\.name)
        var plan = Plan()
        for (placement, text) in documents {
            let policy = "policy \(Self.name) of placement \(placement)"
            do throws(ClientError) {
                let stored = known.contains(placement) ? try await client.listPolicies(placement: placement) : []
                if stored.isEmpty {
                    plan.lines.append("+ \(policy)")
                    plan.bare.append(placement)
                } else if let difference = PolicyDifference.between(text, and: stored.map { ($0.name, $0.document) }) {
                    plan.notInForce.append(
                        "placements.\(placement).policy: \(difference). Only a placement without policies gets it: "
                            + "use `claviger policy put \(placement) \(Self.name) FILE`, or remove the field")
                }
            } catch {
                plan.lines.append("? \(policy), if it has none yet; \(error)")
                plan.notChecked.append("placements.\(placement).policy: the placement has not shown its policies")
            }
        }
        return plan
    }

    /// Stores them after the topology was applied. A new placement needs a moment until it takes writes.
    package func store(within time: Duration = .seconds(30)) async throws {
        let limit = ContinuousClock.now + time
        for (placement, text) in documents {
            while true {
                var isKnown = false
                do throws(ClientError) {
                    guard try await client.listPolicies(placement: placement).isEmpty else { break }
                    isKnown = true
                    _ = try await client.putPolicy(placement: placement, name: Self.name, document: text)
                    break
                } catch {
                    if error.code == .stale, await isBeingRestored(placement) {
                        Console.complain(
                            "warning: policy \(Self.name) of placement \(placement) is not stored, because the "
                                + "placement gets its policies from a restore or a recovery that is unfinished")
                        break
                    }
                    // The client itself refuses a placement until its next look at the federation.
                    guard Self.isTemporary(error) || error.code == .invalidRequest && !isKnown,
                        ContinuousClock.now < limit
                    else {
                        throw CommandFailure(
                            "the topology is applied, but policy \(Self.name) of placement \(placement) is not stored: "
                                + "\(error)")
                    }
                    try await Task.sleep(for: .milliseconds(100))
                }
            }
        }
    }

    private func isBeingRestored(_ placement: String) async -> Bool {
        guard let state = try? await client.restoreState(of: placement) else { return false }
        return state.knownStage == .loading || state.knownStage == .redoing
    }

    /// Whether a placement that is being set up can answer so.
    private static func isTemporary(_ error: ClientError) -> Bool {
        switch error.code {
        case .keyNotFound, .noLeader, .stale, .sealed, .unreachable, .deadlineExceeded, .invalidKeyState: true
        default: false
        }
    }
}
