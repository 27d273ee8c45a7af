/// A change of the federation or of one of its nodes.
package enum FederationEffect: Hashable, Sendable {
    /// The call has only checked what it would do.
    case rehearsal
    case topologyApplied(changes: Int)
    /// The SHA-256 of the topology's text, in hexadecimal digits.
    case topologyText(digest: String)
    /// The lines of the plan, as people read them.
    case plan([String])
    case nodeRemoved(String)
    case nodeReadmitted(String, incarnation: UInt16, keepsStores: Bool)
    case upgraded(from: UInt32, to: UInt32)
    /// Nil leaves the choice to the group.
    case leadershipTransferred(group: UInt64, to: String?)
    case draining(node: String)
    case fencedByOrder(node: String)
    case isolated(seconds: UInt32)
    case backInService
    case revoked(subject: String)
    case unrevoked(subject: String)
    case replicaWiped
    case fencedReplicaRemoved(lastIndex: UInt64)
    /// A placement in two regions goes on in this one.
    case alone(region: String)
    case noLongerAlone

    // Drills
    case silencePrepared(milliseconds: Int64)
    case silenceBegun(milliseconds: Int64)
    case silentAlready
    case silenceEnded
    case wasNotSilent
}

extension FederationEffect: EffectArea {
    var text: String {
        switch self {
        case .rehearsal: "rehearsal"
        case .topologyApplied(let changes): "\(changes) changes"
        case .topologyText(let digest): "topology SHA-256 \(digest)"
        case .plan(let lines): "[\(EffectText.commas(lines))]"
        case .nodeRemoved(let node): "removal of node \(node)"
        case .nodeReadmitted(let node, let incarnation, let keepsStores):
            "node \(node) may come back with \(keepsStores ? "its stores" : "an empty disk") "
                + "as incarnation \(incarnation)"
        case .upgraded(let former, let level): "feature level \(former) to \(level)"
        case .leadershipTransferred(let group, let node):
            "group \(group) to \(node.map { "node \($0)" } ?? "any other voter")"
        case .draining(let node): "node \(node) drains"
        case .fencedByOrder(let node): "node \(node) fences itself"
        case .isolated(let seconds): "out of service for \(seconds) s"
        case .backInService: "back in service"
        case .revoked(let subject): "revoke \(subject)"
        case .unrevoked(let subject): "unrevoke \(subject)"
        case .replicaWiped: "replica and epoch keys wiped"
        case .fencedReplicaRemoved(let index): "fenced replica removed, which ended with entry \(index)"
        case .alone(let region): "goes on alone in region \(region)"
        case .noLongerAlone: "is no longer alone in one region"
        case .silencePrepared(let length): "prepared to be silent for \(length) ms"
        case .silenceBegun(let length): "silent for at most \(length) ms"
        case .silentAlready: "silent already"
        case .silenceEnded: "silence ended"
        case .wasNotSilent: "was not silent"
        }
    }

    static let forms: [Form] =
        fixed([.rehearsal, .backInService, .replicaWiped, .silentAlready, .silenceEnded, .wasNotSilent, .noLongerAlone])
        + withValues

    private static let withValues: [Form] = [
        Form("fenced replica removed, which ended with entry #") { .fencedReplicaRemoved(lastIndex: $0.number(0)) },
        Form("# changes") { .topologyApplied(changes: $0.number(0)) },
        Form("topology SHA-256 %") { .topologyText(digest: $0[0]) },
        // A line may contain a comma itself, so the lines that are read can be more than those that were written.
        Form("[~]") { .plan($0.list(0)) },
        Form("removal of node %") { .nodeRemoved($0[0]) },
        Form("node % may come back with * as incarnation #") {
            .nodeReadmitted($0[0], incarnation: $0.number(2), keepsStores: $0[1] == "its stores")
        },
        Form("feature level # to #") { .upgraded(from: $0.number(0), to: $0.number(1)) },
        Form("group # to any other voter") { .leadershipTransferred(group: $0.number(0), to: nil) },
        Form("group # to node %") { .leadershipTransferred(group: $0.number(0), to: $0[1]) },
        Form("node % fences itself") { .fencedByOrder(node: $0[0]) },
        Form("node % drains") { .draining(node: $0[0]) },
        Form("out of service for # s") { .isolated(seconds: $0.number(0)) },
        Form("revoke %") { .revoked(subject: $0[0]) },
        Form("unrevoke %") { .unrevoked(subject: $0[0]) },
        Form("goes on alone in region %") { .alone(region: $0[0]) },
        Form("prepared to be silent for # ms") { .silencePrepared(milliseconds: $0.number(0)) },
        Form("silent for at most # ms") { .silenceBegun(milliseconds: $0.number(0)) },
    ]
}
