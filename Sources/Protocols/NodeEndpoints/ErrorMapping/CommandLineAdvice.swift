import Bytes
import FederationOperations
package import KeyModel
import Verification

extension KMSError {
    /// The message for callers of the native protocol. Every status, batch item and reply field that carries the text
    /// of an error takes it from here.
    package var nativeMessage: String {
        switch reason {
        case nil: message
        case .approvalPending(let requests): requests.map(CommandLineAdvice.text(for:)).joined(separator: "; ")
        case .replacementDropsRedo:
            "the restore to be replaced was begun with --redo, and replacing it would undo its disables and "
                + "revocations: add --redo with --audit, or --hold"
        case .restoreOptionsDropped(let redo, let hold):
            "the interrupted restore was begun with \(CommandLineAdvice.restoreFlags(redo: redo, hold: hold)): "
                + "pass the same flags again, or start over with --replace"
        case let reason?: message + CommandLineAdvice.suffix(for: reason)
        }
    }
}

/// What a user of `claviger` does about an error. The services name no flags, because other protocols have none.
package enum CommandLineAdvice {
    static let planWording = TopologySteps.Wording(abandonOption: "--abandon", message: { $0.nativeMessage })

    /// What an operator does about a fenced node.
    package static func forFencedNode(_ node: String, canReturn: Bool) -> String {
        guard canReturn else {
            return "this disk cannot rejoin the federation: stop the node, and set the disk aside. "
                + DiskAdvice.salvageFirst
        }
        return "keep its disk; `claviger recover` takes it back with the keys that only it has, and so does `claviger "
            + "node rejoin \(node) --keep-stores` as a first step"
    }

    fileprivate static func text(for request: KMSError.PendingApproval) -> String {
        let id = Hexadecimal.encode(request.id)
        return "request \(id) has \(request.approvals) of \(request.required) approvals: approvers run `claviger "
            + "approval approve \(request.placement) \(id) --key FILE`, then retry this call"
    }

    fileprivate static func restoreFlags(redo: Bool, hold: Bool) -> String {
        ((redo ? ["--redo"] : []) + (hold ? ["--hold"] : [])).joined(separator: " and ")
    }

    /// The text that follows the message, with its punctuation. It is empty for a reason without advice.
    fileprivate static func suffix(for reason: KMSError.Reason) -> String {
        switch reason {
        case .accessDenied(let principal, let action, let scope):
            let command = scope.map { "policy explain \($0)" } ?? "federation policy explain"
            return "; an administrator can see why with `claviger \(command) --principal \(principal) --action "
                + "\(action.rawValue)`"
        case .operatorsOnly(let stage?): return suffix(for: stage)
        case .refused(let refusal), .placementNotOpen(let refusal): return suffix(for: refusal)
        case .usageUnknown: return ": see `claviger doctor`, or retry with --even-if-used"
        case .subjectIsAuthority: return "; see `claviger ca trust --remove`"
        case .nodeFenced(let node, let canReturn): return ": " + forFencedNode(node, canReturn: canReturn)
        case .nodeNotFenced:
            return
                ". If it says that it is fenced, it runs on another disk or an abandoned recovery has fenced it: keep "
                + "its disk, rejoin it without --keep-stores first, and then repeat this command"
        case .diskUnknown: return " with --endpoint and --only"
        case .auditRetained(let placement, let age):
            return ": wait, or have `claviger audit prune \(placement) --older-than \(AuditRetention.text(age))` "
                + "approved first"
        case .placementNotEmpty:
            return ": add the missing keys with --key or --tenant. Such a restore keeps a key that was created again "
                + "under an old name. If clients created such keys after a loss, run `claviger recover` with "
                + "--backups, which keeps both"
        case .restoreRunning(let placement): return ", or abandon it with `claviger restore \(placement) --abandon`"
        case .restoreUnfinished(let refusal, let canReplace):
            return suffix(for: refusal) + (canReplace ? "; to restore this backup instead, add --replace" : "")
        case .survivorExists(let placement, isBackupAhead: true):
            return "; to prefer it, run `claviger recover \(placement)` with --backups, or run `claviger placement "
                + "recover \(placement) --hold`, then retry this command with --replace"
        case .backupRevokesCaller: return "; " + skipRevocation
        case .backupRevokesQuorum: return ", or " + skipRevocation
        case .directoryWithoutQuorum: return ": run `claviger placement recover --directory` first" + orRecover
        case .recoverySourceNotFenced: return ": omit --from-fenced"
        case .placementForgotten(let placement):
            return ": run `claviger placement adopt \(placement)` first" + orRecover
        case .directoryHalted(let node):
            return ": stop it, run `claviger node rejoin \(node)` and `claviger node rejoin \(node) --keep-stores`, "
                + "and start it" + orRecover
        case .incarnationReused(let node):
            return ". Once the directory has a majority without it, stop it, run `claviger node rejoin \(node)` and "
                + "`claviger node rejoin \(node) --keep-stores`, and start it"
        case .laterHistoryExists(let node):
            return ", and take this node back with `claviger node rejoin \(node) --keep-stores`"
        case .epochKeyLost:
            return "; or recover with --hold, and see which keys open\(rejoinWithStores). \(DiskAdvice.salvageFirst)"
        case .nonVoterLacksEpochKey: return "\(rejoinWithStores). \(DiskAdvice.salvageFirst)"
        default: return ""
        }
    }

    private static let orRecover = "; or run `claviger recover`, which takes all steps"

    private static let rejoinWithStores = ". A fenced node rejoins with `claviger node rejoin NODE --keep-stores`"

    private static let skipRevocation =
        "if the revocation was withdrawn later, retry the command with --skip-revocation"

    private static func suffix(for refusal: Refusal) -> String {
        refusal.reason.flatMap { refusalTemplates[$0] }.map(refusal.filling) ?? ""
    }

    /// `{0}` stands for the first argument of the refusal.
    private static let refusalTemplates: [Refusal.Reason: String] = [
        .importedKeyCannotRotate: ": give it new material with `claviger key import {0} --new-version`",
        .versionRecentlyUsed:
            ": see `claviger key usage {1}`, and retry with --even-if-used to destroy it anyway",
        .partnerSilent: ": see `claviger publication list {2}`, and retry with --even-if-used to destroy it anyway",
        .publicationWithoutApprovers: ", with `claviger approval configure {0}`",
        .wipeStillReported: " (`claviger subscription remove {0} --without-report`)",
        .versionNeededByCluster: "; to give up that data instead, add --override-cluster with each cluster's name",
        .versionStillCached: ", or stop or restart every cache of the key and add --even-if-cached",
        .placementHasApprovers: ": run `claviger approval configure {0} --off` first",
        .pruneWithoutApprovers:
            ": shorten the retention with `claviger placement configure {0} --audit-retention TIME`",
        .placementAwaitsRedo: ": run `claviger placement open {0} --redo --audit FILE`",
        .placementBeingDiscarded: ": if that has stopped, run `claviger restore {0} --abandon`",
        .restoreHasNewKeys: ": open it, and add the missing keys with `claviger restore --tenant`",
    ]
}
