/// The sentences that callers get for refusals. No state machine reads them, so they may be reworded at any time.
/// They name no command-line flag: a protocol adds its own advice.
enum RefusalWording {
    /// The sentences of reasons that have no released one, and those that replace a released one. `{0}` stands for the
    /// first argument.
    static let templates: [Refusal.Reason: String] = [
        .importedKeyCannotRotate: "the key {0} is imported",
        .versionRecentlyUsed: "version {0} was used in the last 7 days",
        .approvalPending: "request {0} has {1} of {2} approvals",
        .keyNotImported:
            "the key {0} was generated here, so it takes no imported version: run `claviger key rotate {0}`",
        .versionStillPending:
            "version {0} of the key {1} still waits for a holder: retry when `claviger key show {1}` has it as active",
        .malformedFingerprint: "the fingerprint of imported material has 32 bytes",
        .placementHasApprovers: "placement {0} has approvers, who must agree to its removal",
        .pruneWithoutApprovers:
            "placement {0} has no approvers who could allow a prune inside its minimum audit retention",
        .auditRetentionOutOfRange: "the minimum audit retention is 0 to 36500 days",
        .restoreTakenOver:
            "another restore of this placement has begun meanwhile: let it finish, or repeat the command",
        .restoreInAnotherStage:
            "the restore is not in the stage for this step: `claviger doctor` names the next command",
        .placementAwaitsRedo: "placement {0} is closed until its lost disables and revocations are repeated",
        .placementHeld: """
        placement {0} is held after a restore or recovery, and serves operators only: an operator runs \
        `claviger placement open {0}`
        """,
        .placementBeingDiscarded: "the restore of placement {0} is being abandoned",
        .restoreHasNewKeys: "placement {0} has keys that were made since it was restored, so it cannot be given up",
        .recoveryAheadOfBackup: """
        placement {0} was recovered from a node, and only a backup that is not behind that node may replace \
        it
        """,
        .partialRestoreNotBegun:
            "this restore of a key or tenant has expired, or another has begun: repeat the command",
        .directoryHasPolicies: "the federation has policies already, so those of the backup are not installed",
        .malformedClaim: "the claim of a group is malformed",
        .claimantFenced: "this node is fenced, or holds placement {0} no longer: ask another holder",
        .groupClaimed: """
        node {1} has begun to restore or recover placement {0}: let it finish, or repeat the command at that \
        node
        """,
    ]
}

extension Refusal {
    /// The sentence for the caller. It must never reach a replicated row.
    package var message: String { sentence { RefusalWording.templates[$0] ?? ReleasedSentences.templates[$0] } }

    /// The template with the arguments of this refusal in place of `{0}` to `{9}`.
    package func filling(_ template: String) -> String {
        sentence { $0 == reason ? template : RefusalWording.templates[$0] ?? ReleasedSentences.templates[$0] }
    }
}
