package import Compliance
import KeyModel
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a node for its seals. Releases before 0.3 do not know the question.
    static let seals = PeerService(rawValue: 30)
}

/// Asks holders for their seals, which each node keeps to itself and no replicated row has.
package struct SealSurvey: Sendable {
    private static let textLimit = 4096

    private let network: any PeerNetwork
    private let own: @Sendable () -> [ReportedSeal]

    /// Also answers other nodes with `own`, so it must be made before the network starts.
    package init(on network: any PeerNetwork, own: @escaping @Sendable () -> [ReportedSeal]) {
        self.network = network
        self.own = own
        network.serve(.seals) { _, _ in Self.encode(own()) }
    }

    /// The seals of the holders that answer, by node.
    func take(of holders: [Holder], as ownReplica: UInt64) async -> [String: [ReportedSeal]] {
        await withTaskGroup(of: (String, [ReportedSeal]?).self) { group in
            for holder in holders {
                group.addTask {
                    let seals = holder.replica == ownReplica ? own() : await ask(holder)
                    return (holder.node, seals)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func ask(_ holder: Holder) async -> [ReportedSeal]? {
        let answer = try? await network.call(
            .seals, on: ReplicaID(holder.replica), body: PeerBodyWriter().bytes, timeout: .seconds(1))
        return answer.flatMap { try? Self.decode($0) }
    }

    private static func encode(_ seals: [ReportedSeal]) -> [UInt8] {
        var writer = PeerBodyWriter(numbers: [UInt64(seals.count)])
        for seal in seals {
            for text in [seal.name, seal.kind, seal.key, seal.endpoint, seal.jurisdictions.joined(separator: ",")] {
                writer.field(text.utf8)
            }
        }
        return writer.bytes
    }

    private static func decode(_ bytes: [UInt8]) throws(KMSError) -> [ReportedSeal] {
        var reader = try PeerBodyReader(bytes)
        var seals: [ReportedSeal] = []
        for _ in 0..<(try reader.number()) {
            seals.append(
                ReportedSeal(
                    name: try reader.text(limit: textLimit), kind: try reader.text(limit: textLimit),
                    key: try reader.text(limit: textLimit), endpoint: try reader.text(limit: textLimit),
                    jurisdictions: try reader.text(limit: textLimit).split(separator: ",").map(String.init)))
        }
        return seals
    }
}
