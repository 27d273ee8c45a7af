import Cluster
import KeyModel
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a node which feature level its program knows. Programs of the first level do not know the question.
    package static let featureLevel = PeerService(rawValue: 20)
}

/// What the programs of all nodes know: a feature level may only be switched on when nobody is left who would halt at
/// it.
package struct ProgramSurvey: Sendable {
    /// One node's program.
    package struct Program: Hashable, Sendable {
        package var node: String
        /// The highest feature level that the program knows, or zero while the node does not answer.
        package var highestLevel: UInt32
    }

    /// The programs, ordered by their nodes' numbers.
    package private(set) var programs: [Program] = []

    package init(programs: [Program]) { self.programs = programs }

    /// The highest level that all know; zero while one of them does not answer.
    package var commonLevel: UInt32 { programs.map(\.highestLevel).min() ?? 0 }
    package var silent: [String] { programs.filter { $0.highestLevel == 0 }.map(\.node) }

    static func serve(on network: any PeerNetwork) {
        network.serve(.featureLevel) { _, _ in
            PeerBodyWriter(numbers: [UInt64(FeatureLevel.highest)]).bytes
        }
    }

    /// Asks every node in service, all at once.
    static func take(of nodes: [DirectoryNode], own: UInt64, on network: any PeerNetwork) async -> ProgramSurvey {
        let asked = nodes.filter { !$0.isRemoved }
        return await withTaskGroup(of: (Int, UInt32).self) { group in
            for (place, node) in asked.enumerated() {
                group.addTask {
                    let highest = node.replica == own ? FeatureLevel.highest : await level(of: node, on: network)
                    return (place, highest)
                }
            }
            var programs = asked.map { Program(node: $0.name, highestLevel: 0) }
            for await (place, level) in group { programs[place].highestLevel = level }
            return ProgramSurvey(programs: programs)
        }
    }

    private static func level(of node: DirectoryNode, on network: any PeerNetwork) async -> UInt32 {
        do throws(PeeringError) {
            let answer = try await network.call(
                .featureLevel, on: ReplicaID(node.replica), body: [1], timeout: .seconds(2))
            guard var reader = try? PeerBodyReader(answer), let level = try? reader.number() else { return 0 }
            return UInt32(clamping: level)
        } catch {
            // It has no such service. One that turns this node away says nothing about its program.
            if case .refused = error, network.isConnected(to: ReplicaID(node.replica)) { return FeatureLevel.first }
            return 0
        }
    }
}
