package import KeyModel

/// One thing that `claviger recover` does. Each may be repeated, and the node that carries it out checks it again.
package enum PlanStep: Hashable, Sendable {
    case recoverDirectory(at: String, isFenced: Bool, givingUp: [String])
    /// Gives the former disk of a node up, which runs on an empty one.
    case rejoinEmpty(node: String)
    /// Readmits a fenced node. Its replicas continue a placement, or become remnants.
    case rejoinWithStores(node: String)
    /// Fences a running node whose replica contradicts its group, so that it can rejoin with its stores.
    case fence(node: String)
    /// The successors by the names of the lost nodes.
    case replaceNodes([String: String])
    /// Repeats a revocation of certificates that only a remnant of the directory has.
    case revoke(subject: String)
    case adopt(String, at: String)
    /// Leaves the placement in the stage `redoing`, as `restore` does.
    case recover(String, at: String, givingUp: [String])
    case restore(String, from: SourceName, replaces: Bool)
    /// Repeats the lost writes, and ends the stage `redoing`.
    case redo(String)
    /// Repeats lost writes whose evidence came late.
    case repeatWrites(String)
    /// Makes receipts wait for a backup.
    case noteBackup(String, SourceName)
    case merge(String, SourceName)
    case discard(String, SourceName)
    /// Goes on without a restore of what the placement had in the lost federation.
    case forgoRestore(String)
    /// Goes on without anything of a placement whose replicas are all lost.
    case startEmpty(String)
    /// Opens the placement, unless a lost write may have taken access away.
    case conclude(String)

    /// Nil for a step about the directory or about nodes.
    package var placement: String? {
        switch self {
        case .recoverDirectory, .rejoinEmpty, .rejoinWithStores, .fence, .replaceNodes, .revoke: nil
        case .adopt(let name, _), .recover(let name, _, _), .restore(let name, _, _), .redo(let name),
            .repeatWrites(let name), .noteBackup(let name, _), .merge(let name, _), .discard(let name, _),
            .forgoRestore(let name), .startEmpty(let name), .conclude(let name):
            name
        }
    }

    /// The node that the step readmits or fences, or whose replica it goes on from.
    package var node: String? {
        switch self {
        case .recoverDirectory(let node, _, _), .rejoinEmpty(let node), .rejoinWithStores(let node), .fence(let node),
            .adopt(_, let node), .recover(_, let node, _):
            node
        default: nil
        }
    }

    /// The nodes whose disks the step gives up, without having seen them.
    package var fencedNodes: [String] {
        switch self {
        case .recoverDirectory(_, _, let lost), .recover(_, _, let lost): lost
        default: []
        }
    }

    package var source: SourceName? {
        switch self {
        case .restore(_, let source, _), .noteBackup(_, let source), .merge(_, let source), .discard(_, let source):
            source
        default: nil
        }
    }

    /// Names the kind of step for programs.
    package var kind: String {
        switch self {
        case .recoverDirectory: "recover-directory"
        case .rejoinEmpty: "rejoin-empty"
        case .rejoinWithStores: "rejoin-with-stores"
        case .fence: "fence"
        case .replaceNodes: "replace-nodes"
        case .revoke: "revoke"
        case .adopt: "adopt"
        case .recover: "recover"
        case .restore: "restore"
        case .redo: "redo"
        case .repeatWrites: "repeat-writes"
        case .noteBackup: "note-backup"
        case .merge: "merge"
        case .discard: "discard"
        case .forgoRestore: "forgo-restore"
        case .startEmpty: "start-empty"
        case .conclude: "conclude"
        }
    }

    /// Whether the operator confirms it. The others only finish what was confirmed.
    package var needsConsent: Bool {
        switch self {
        case .redo, .noteBackup, .conclude: false
        default: true
        }
    }

    /// A sentence in the imperative, without its period.
    package var text: String {
        switch self {
        case .recoverDirectory(let node, let isFenced, let lost):
            "continue the directory from \(isFenced ? "the fenced node " : "")\(node)\(Self.text(givingUp: lost))"
        case .rejoinEmpty(let node): "readmit \(node) with its empty disk, and fence its former disk"
        case .rejoinWithStores(let node): "readmit the fenced node \(node), and keep all that its disk has"
        case .fence(let node): "stop the replicas of \(node), whose disk has another history than its peers"
        case .replaceNodes(let successors):
            "replace " + successors.sorted { $0.key < $1.key }.map { "\($0.key) by \($0.value)" }.listed
        case .revoke(let subject): "repeat the lost revocation of \(subject)"
        case .adopt(let name, let node): "tell the directory of \(name) as \(node) has it"
        case .recover(let name, let node, let lost): "continue \(name) from \(node)\(Self.text(givingUp: lost))"
        case .restore(let name, let source, let replaces):
            "restore \(name) from \(source.phrase)" + (replaces ? ", and keep its present data as a remnant" : "")
        case .redo(let name), .repeatWrites(let name): "repeat the lost disables and revocations in \(name)"
        case .noteBackup(let name, let source): "make the receipts of \(name) wait for \(source.phrase)"
        case .merge(let name, let source): "merge the keys and secrets of \(source.phrase) into \(name)"
        case .discard(let name, let source): "give up for good all of \(name) that only \(source.phrase) has"
        case .forgoRestore(let name): "let \(name) go on without a restore of what it had in the lost federation"
        case .startEmpty(let name):
            "give up all keys, secrets, policies and approvers that \(name) had, and start it empty"
        case .conclude(let name): "open \(name), unless a lost write may have taken access away"
        }
    }

    private static func text(givingUp lost: [String]) -> String { lost.isEmpty ? "" : ", and fence \(lost.listed)" }
}

/// What the federation does by itself, and a plan waits for.
package enum PlanWait: Hashable, Sendable {
    /// Of a placement, or for nil of the directory.
    case election(String?)
    case joining(node: String)
    /// A restore waits until the placement has all its voters.
    case voters(of: String)
    /// A node restarts when it takes its next incarnation.
    case restart(node: String)
    case remnant(of: String, at: String)
    case comparison(of: String, SourceName)
    /// The node compares a remnant of the directory with a placement, or for nil with the serving directory.
    case directoryComparison(at: String, with: String?)

    package var placement: String? {
        switch self {
        case .election(let name), .directoryComparison(_, let name): name
        case .joining, .restart: nil
        case .voters(let name), .remnant(let name, _), .comparison(let name, _): name
        }
    }

    /// What is under way, and what to check if that goes on.
    package var text: String {
        switch self {
        case .election(let name):
            "enough voters of \(name ?? "the directory") run to elect a leader: if they do not, repair the network "
                + "between their peer ports"
        case .joining(let node):
            "\(node) is joining: if it does not, check that it reaches the other nodes' peer ports, and that every "
                + "lost voter of the directory is started or replaced"
        case .restart(let node): "\(node) has stopped answering, as in a restart: if it stays away, see its log"
        case .voters(let name):
            "\(name) is getting its voters back, which a restore needs: if it does not, see 'claviger doctor'"
        case .remnant(let name, let node):
            "\(node) is turning its replica of \(name) into a remnant: if it does not, its log has the cause"
        case .comparison(let name, let source): "a holder of \(name) is comparing \(source.phrase) with the placement"
        case .directoryComparison(let node, let name):
            "\(node) is comparing what its former replica of the directory had taken away with "
                + "\(name ?? "the directory"): if that goes on, check that it reaches the other nodes' peer ports"
        }
    }
}

extension [String] {
    /// As `a, b and c`.
    var listed: String { count < 2 ? joined() : dropLast().joined(separator: ", ") + " and " + (last ?? "") }
}
