/// Behaviour of the replicated state machines that older programs do not have. It is switched on by a command in the
/// log, after every node that could apply the log knows it: until then all replicas decide as the older programs do.
package enum FeatureLevel {
    /// What the first release does.
    package static let first: UInt32 = 1
    /// Expected generations in all commands, times of policies, the directory's own policies, changes of its operators.
    package static let guardedCommands: UInt32 = 2
    /// Nodes, voters and replicas that come and go, and the list of refused certificates.
    package static let reconfiguration: UInt32 = 3
    /// All algorithms, states and destruction, turnover of epochs, usage, approvals, grants and limits.
    package static let keyLifecycle: UInt32 = 4
    /// Idempotency records hold a refusal as a number with arguments, not as a sentence.
    package static let codedRefusals: UInt32 = 5
    /// Claims of groups, restores that can be held, abandoned or partial, and custodians' reports on their shares.
    package static let safeRestores = codedRefusals
    /// New versions of imported keys.
    package static let importedVersions = codedRefusals
    /// A minimum audit retention that can be set, approved prunes, and approvers who keep their placement from removal.
    package static let guardedEvidence = codedRefusals
    /// Older idempotency records stay beside the newest ones, and the principal with most of them loses one first.
    package static let sharedIdempotency = codedRefusals
    /// Versions keep a record of their exports.
    package static let exportRecords = codedRefusals
    /// Resources: replicated objects other than keys, policies and grants.
    package static let resources = codedRefusals
    /// Names, dates and retiring principals of grants.
    package static let namedGrants = codedRefusals
    /// Changes of single tags, cancelling a destruction into a disabled key, and the mark on automatic rotations.
    package static let partialKeyChanges = codedRefusals
    /// Encryption contexts whose names and values are bounded only in their sum.
    package static let longContexts = codedRefusals
    /// Actions on secrets, mounts and secret ids, and the selector of secrets in policies.
    package static let secretRights = codedRefusals
    /// Placements that survive the loss of a cloud. A change of a region's cloud reaches the placements' own rows.
    package static let cloudSurvival = codedRefusals
    /// Settings of transit keys, deleted keys that give up their names, and versions from Vault.
    package static let transitKeys = codedRefusals
    /// Records of the versions that Kubernetes clusters need, and commands that override them.
    package static let clusterRecords = codedRefusals
    /// Raw keys and secrets, their release, the pre-active state and the attributes of KMIP.
    package static let managedObjects = codedRefusals
    /// Keys that are published to partners, subscriptions, and the copies that those make.
    package static let publications = codedRefusals
    /// Audit records, also those in log entries, have the `traceparent` of their request.
    package static let traces = codedRefusals
    /// Cache policies of keys and tenants.
    package static let cachedDataKeys = codedRefusals
    /// Holders of a placement that have no vote.
    package static let nonVoters = codedRefusals
    /// Partial answers for clients that do not say that they see the mark.
    package static let partialAnswers = codedRefusals
    /// Trails, the ledger of other histories, merges, and audit records that say what a redo must do.
    package static let markedHistories: UInt32 = 6
    /// The selector of transit mounts in policies.
    package static let mountSelectors = markedHistories
    /// Rotations that leave the schedule as it is, and grants whose context does not bind `describeKey`.
    package static let awsSchedulesAndGrants = markedHistories
    /// Revocations of names that only one placement stores.
    package static let revokedNames = markedHistories
    /// Labels and other attributes of key pairs, labels of certificates, and the certificates of issuers.
    package static let pairLabels = markedHistories
    /// Dates, reasons of revocations, opaque objects, templates and Re-key of KMIP, and bindings that protect pairs.
    package static let objectProfiles = markedHistories
    /// Placements in two regions, with the directory as their witness.
    package static let twoRegions = markedHistories
    /// The newest behaviour which this program knows.
    package static let highest = markedHistories

    /// Throws unless the level in force has the behaviour.
    static func validate(_ wanted: UInt32, inForce level: UInt32) throws(Refusal) {
        guard level >= wanted else {
            throw Refusal(.upgradeNotFinished)
        }
    }
}
