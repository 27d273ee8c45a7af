package import KeyModel

/// What a plan waits for, and only a person can give.
package enum PlanNeed: Hashable, Sendable {
    /// `neededBy` are the groups that cannot work without the node.
    case startNode(String, neededBy: [String])
    /// The node votes in no group, so it needs no successor.
    case startNonVoter(String)
    /// The node has left a placement that has no other replica, and has not wiped its own.
    case startFormerHolder(String, of: String)
    /// The node has the restored history, and nodes on disks from before the restore turn it away.
    case stopFormerDisks([String], displaced: String)
    /// The node runs on a disk that cannot rejoin.
    case salvage(node: String)
    /// The node's program would erase what it should keep as a remnant.
    case upgradeNode(String)
    case upgrade(String, absent: [String])
    /// No node has a directory that could go on.
    case setUp(absent: [String])
    case setClock(node: String)
    /// The group has two leaders. Nil stands for the directory.
    case network(String?)
    /// A node has a remnant of a placement that the directory does not have.
    case topology(String)
    /// The placement has no data, and no source of it is known.
    case backups(String)
    /// The placement serves, and shares no history with these sources.
    case base(String, among: [SourceName])
    /// A source is on record, and is not at hand.
    case source(String, SourceName)
    /// Only the operator knows of the source, which is not at hand.
    case namedSource(String, SourceName)
    /// A source that marks cannot judge has something that the placement lacks.
    case naming(String, SourceName)
    case leftover(String, SourceName)
    case brokenRemnant(String, node: String)
    case brokenDirectoryRemnant(file: String, node: String)
    /// Below feature level `markedHistories`, the node keeps a later history than the one in service.
    case laterHistory(String, node: String)
    case open(String, warnings: UInt64)
    case stalled(PlanWait)
    /// The node is named as a successor, and the directory lacks it.
    case addNode(String)
    /// This and the next count only if this federation replaces the one that they are of.
    case exportsOfStrangers([String])
    case diskOfStranger(file: String, node: String)

    /// This and what follows show when a step is tried. `faults` tell why files of shares do not count.
    case shares(String, backup: String, node: String, required: Int, faults: [String] = [])
    /// `detail` is the node's own sentence.
    case approvals(String, detail: String)
    case copyOrOriginal(String)
    /// A node has refused the step, for a reason that does not pass by itself.
    case refusal(PlanStep, detail: String)

    /// Names the kind of need for programs.
    package var kind: String {
        switch self {
        case .startNode, .startNonVoter, .startFormerHolder: "start-node"
        case .stopFormerDisks: "stop-former-disks"
        case .salvage: "salvage"
        case .upgradeNode: "upgrade-node"
        case .upgrade: "upgrade"
        case .setUp: "set-up"
        case .setClock: "set-clock"
        case .network: "network"
        case .topology: "topology"
        case .backups: "backups"
        case .base: "base"
        case .source, .namedSource: "source"
        case .naming: "naming"
        case .leftover: "leftover"
        case .brokenRemnant, .brokenDirectoryRemnant: "broken-remnant"
        case .laterHistory: "later-history"
        case .open: "open"
        case .stalled: "stalled"
        case .shares: "shares"
        case .approvals: "approvals"
        case .addNode: "add-node"
        case .copyOrOriginal, .exportsOfStrangers, .diskOfStranger: "copy-or-original"
        case .refusal: "refusal"
        }
    }

    package var placement: String? {
        switch self {
        case .startNode, .startNonVoter, .stopFormerDisks, .salvage, .upgradeNode, .setUp, .setClock,
            .brokenDirectoryRemnant, .addNode, .exportsOfStrangers, .diskOfStranger:
            nil
        case .network(let name): name
        case .refusal(let step, _): step.placement
        case .stalled(let wait): wait.placement
        case .upgrade(let name, _), .topology(let name), .backups(let name), .base(let name, _), .source(let name, _),
            .naming(let name, _), .namedSource(let name, _),
            .leftover(let name, _), .brokenRemnant(let name, _), .laterHistory(let name, _), .open(let name, _),
            .shares(let name, _, _, _, _), .approvals(let name, _), .copyOrOriginal(let name),
            .startFormerHolder(_, let name):
            name
        }
    }

    /// The node that the person has to see to, or to release shares to.
    package var node: String? {
        switch self {
        case .startNode(let node, _), .salvage(let node), .upgradeNode(let node), .setClock(let node),
            .brokenRemnant(_, let node), .laterHistory(_, let node), .shares(_, _, let node, _, _),
            .startNonVoter(let node), .startFormerHolder(let node, _), .stopFormerDisks(_, let node),
            .brokenDirectoryRemnant(_, let node), .addNode(let node), .diskOfStranger(_, let node):
            node
        case .refusal(let step, _): step.node
        default: nil
        }
    }

    /// The nodes that the person has to stop or to start, where a need is about several.
    package var nodes: [String] {
        switch self {
        case .stopFormerDisks(let nodes, _), .upgrade(_, let nodes), .setUp(let nodes): nodes
        default: []
        }
    }

    package var sources: [SourceName] {
        switch self {
        case .base(_, let sources): sources
        case .source(_, let source), .namedSource(_, let source), .naming(_, let source), .leftover(_, let source):
            [source]
        case .shares(_, let backup, _, _, _): [SourceName(backup: backup)]
        default: []
        }
    }
}
