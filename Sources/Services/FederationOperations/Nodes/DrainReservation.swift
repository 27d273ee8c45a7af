package import Peering
import Raft
import ServiceCore
import Synchronization

extension PeerService {
    /// Asks a node whether it stays in service, or may be about to stop.
    package static let staysInService = PeerService(rawValue: 38)
}

/// Plans this node's absence for a drain, and finds out which peers have planned none.
final class DrainReservation: Sendable {
    private let network: any PeerNetwork
    private let callers = Atomic(0)

    init(on network: any PeerNetwork, among absences: PlannedAbsences, isDraining: @escaping @Sendable () -> Bool) {
        self.network = network
        absences.include { [weak self] in self?.callers.load(ordering: .sequentiallyConsistent) != 0 || isDraining() }
        network.serve(.staysInService) { _, _ in Self.answer(stays: absences.isEmpty) }
    }

    /// Returns those of the peers that stay. The reservation lasts until `release`.
    func reserve(asking peers: Set<ReplicaID>) async -> Set<ReplicaID> {
        callers.add(1, ordering: .sequentiallyConsistent)
        return await withTaskGroup(of: ReplicaID?.self) { [network] tasks in
            for peer in peers {
                tasks.addTask {
                    let answer = try? await network.call(.staysInService, on: peer, body: [1], timeout: .seconds(1))
                    return answer == Self.answer(stays: true) ? peer : nil
                }
            }
            return await tasks.reduce(into: []) { if let peer = $1 { $0.insert(peer) } }
        }
    }

    func release() { callers.subtract(1, ordering: .sequentiallyConsistent) }

    private static func answer(stays: Bool) -> [UInt8] { PeerBodyWriter(numbers: [stays ? 1 : 0]).bytes }
}
