import ClientAPI
package import FederationHarness
import NIOCore
import Sovereignty
import TestSupport
import Topology

/// Asks the nodes how a placement in two regions stands.
extension FederationUnderTest {
    /// A region that has failed again and again must keep up for a minute before it counts.
    private static let longestReturn = Duration.seconds(90)

    package func witnessedRegions(of placement: String) -> WitnessedRegions? {
        guard topology.placement(named: placement)?.hasTwoRegions == true else { return nil }
        let regions = Dictionary(uniqueKeysWithValues: topology.nodes.map { ($0.name, $0.region) })
        return WitnessedRegions(regions: regions, witnesses: topology.directoryVoters)
    }

    package func waitFor(_ wanted: RegionState, in placement: String) async throws -> String {
        let node = try await retrying("\(placement) is not '\(wanted.text)'", for: Self.longestReturn) {
            switch wanted {
            case .both: try await leader(of: placement) { $0 == .both }
            case .alone(nil): try await leader(of: placement) { $0.region != nil }
            case .alone(let region): try await leader(of: placement) { $0.region == region }
            case .stale(let region): try await staleVoter(of: placement, in: region)
            }
        }
        clock.tell(.note, "\(placement) is '\(wanted.text)' at \(node)", nodes: [])
        return node
    }

    package func drain(_ node: String) async throws {
        let client = try commander
        try await processes[node].expectExit {
            try await retrying("\(node) is not drained", for: Self.longestReturn) {
                _ = try await client.drainNode(node, timeout: .seconds(20))
            }
        }
    }

    /// Throws unless the leader works in the mode that its directory has on record, and takes writes.
    private func leader(of placement: String, inMode isWanted: (RegionMode) -> Bool) async throws -> String {
        let leader = try await statusClient.leader(of: placement).node
        let described = try await commander.describeFederation(node: leader, timeout: .seconds(2))
        let mode = described.placements.first { $0.name == placement }?.regionMode
        guard let mode, isWanted(mode) else {
            throw TestFailure(leader, "has \(mode.map { "\($0)" } ?? "no mode") on record")
        }
        let groups = try await statusClient.status(of: leader, timeout: .seconds(2))?.groups
        let leadsAlone = groups?.first { $0.placement == placement }?.leadsAlone
        guard leadsAlone.map({ $0 ? RegionMode.alone(region(of: leader)) : .both }) == mode else {
            throw TestFailure(leader, "does not lead in the mode \(mode)")
        }
        try await plantCanaries(in: placement, at: leader)
        return leader
    }

    /// Throws unless all voters of the region refuse as stale. Without a name, either region will do.
    private func staleVoter(of placement: String, in wanted: String?) async throws -> String {
        var answers: [String] = []
        for region in wanted.map({ [$0] }) ?? regions(of: placement) {
            let voters = nodes(of: placement).filter { self.region(of: $0) == region }
            var staleCount = 0
            for voter in voters {
                let refusal = try await refusal(toEncryptIn: placement, at: voter)
                if refusal?.code == .stale { staleCount += 1 }
                answers.append("\(voter) \(refusal.map { "says \($0)" } ?? "serves")")
            }
            if let voter = voters.first, staleCount == voters.count { return voter }
        }
        throw TestFailure(answers.joined(separator: "; "))
    }

    private func refusal(toEncryptIn placement: String, at node: String) async throws -> ClientError? {
        let client = try commander
        do throws(ClientError) {
            _ = try await client.encrypt(
                key: kubernetesKey(of: placement), plaintext: [1], at: node, timeout: .seconds(2))
            return nil
        } catch {
            return error
        }
    }
}
