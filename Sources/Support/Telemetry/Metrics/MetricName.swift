/// Names of the metrics. Units are in the names, as Prometheus asks: seconds, bytes, `_total` for counters.
///
/// Labels never carry tenants, key names or key ids: those belong to their placement and there are too many of them.
package enum MetricName {
    /// Calls answered. The only label is `operation`.
    package static let operations = "claviger_operations_total"
    /// Time from decoded call to encoded reply, by action.
    package static let operationDuration = "claviger_operation_duration_seconds"
    /// Calls refused or failed, by code.
    package static let errors = "claviger_errors_total"
    package static let compromisedUses = "claviger_compromised_uses_total"

    /// The worst finding of each check and placement: 0 ok, 1 note, 2 warning, 3 failure.
    package static let health = "claviger_health"

    /// Uses of keys that a rate limit refused, by its scope.
    package static let throttled = "claviger_throttled_total"
    /// Calls that fair queueing made wait.
    package static let heldCalls = "claviger_fair_queue_held_total"
    /// Calls that fair queueing refused.
    package static let shedCalls = "claviger_fair_queue_shed_total"
    /// Requests at the HTTP port whose credentials were refused.
    package static let failedAuthentications = "claviger_http_authentication_failures_total"
    /// Bytes of replies that callers have not read, and of the requests that wait behind them.
    package static let heldReplyBytes = "claviger_unread_replies_bytes"
    /// Calls that waited until their caller had read earlier replies.
    package static let deferredCalls = "claviger_unread_replies_deferred_total"
    /// Calls that a limit on unread replies ended, by that limit.
    package static let droppedCalls = "claviger_unread_replies_dropped_total"

    /// Time since the epoch key that wraps was activated.
    package static let epochAge = "claviger_epoch_age_seconds"
    /// How long an epoch key is to wrap; 0 until the federation is upgraded to turn epochs over.
    package static let epochPeriod = "claviger_epoch_period_seconds"
    /// Replaced epochs whose key a holder may still have.
    package static let oldEpochs = "claviger_old_epochs"
    /// Former holders whose wipe is neither confirmed nor attested.
    package static let unwipedHolders = "claviger_former_holders_unwiped"
    /// Versions whose destruction is scheduled.
    package static let pendingDestruction = "claviger_versions_pending_destruction"
    /// Requests that wait for approvers.
    package static let approvalsPending = "claviger_approvals_pending"
    /// Secrets that get generated versions by themselves.
    package static let secretSchedules = "claviger_secret_schedules"
    /// Those of them whose next version should long be there.
    package static let overdueSchedules = "claviger_secret_schedules_overdue"
    /// The leases of database accounts, by placement and state.
    package static let leases = "claviger_leases"
    /// Ended leases whose accounts should have been removed long ago, by placement.
    package static let leasesOverdue = "claviger_leases_overdue"

    /// The node number of the group's leader, or 0 if there is none.
    package static let groupLeader = "claviger_group_leader"
    /// The group's term as this replica knows it.
    package static let groupTerm = "claviger_group_term"
    /// The group's commit index as this replica knows it.
    package static let groupCommit = "claviger_group_commit_index"
    /// The last index applied to this replica's tables.
    package static let groupApplied = "claviger_group_applied_index"
    /// Entries known to be committed and not applied here.
    package static let groupLag = "claviger_group_lag_entries"
    /// How long ago this replica's state was confirmed by a quorum.
    package static let groupFreshness = "claviger_group_freshness_seconds"
    /// 1 where the group is halted or quarantined on this node.
    package static let groupHalted = "claviger_group_halted"

    /// Free bytes of the disk under the store.
    package static let storageFree = "claviger_storage_free_bytes"
    /// 1 while the node takes no writes of its own for want of space, 2 while it takes no entries either.
    package static let storageLevel = "claviger_storage_space_level"

    /// Audit records that wait for their commit.
    package static let auditBacklog = "claviger_audit_backlog_records"
    /// Audit records made durable.
    package static let auditRecords = "claviger_audit_records_total"
    /// Audit records refused: their calls got no reply but an error.
    package static let auditRefused = "claviger_audit_refused_records_total"
    /// Time of one group commit of the audit, fsync included.
    package static let auditCommitDuration = "claviger_audit_commit_duration_seconds"
    /// 1 while the audit is slow or refuses.
    package static let auditDegraded = "claviger_audit_degraded"
    /// Free bytes of the disk under the audit.
    package static let auditFree = "claviger_audit_free_bytes"
    /// The last sequence number that is durable.
    package static let auditSequence = "claviger_audit_sequence"

    /// 1 while the node waits for a seal.
    package static let sealed = "claviger_sealed"
    /// 1 per seal that gave the root key back when it was last asked.
    package static let sealUp = "claviger_seal_up"

    /// Active publications of a placement.
    package static let publications = "claviger_publications"
    /// Key versions that this node has sealed for partners.
    package static let deliveredVersions = "claviger_versions_delivered_total"
    /// Subscriptions of a placement, by state.
    package static let subscriptions = "claviger_subscriptions"
    /// The least share of a lease that is left among a placement's copies; 1 without copies.
    package static let leaseLeft = "claviger_subscription_lease_left_ratio"
    /// Pulls that this node has sent, by result.
    package static let pulls = "claviger_pulls_total"

    /// Days until this node's certificate ends.
    package static let certificateDays = "claviger_certificate_days_left"
    /// Days until the authority of that certificate ends.
    package static let authorityDays = "claviger_authority_days_left"
    /// Attempts at the signer that failed in a row.
    package static let renewalFailures = "claviger_certificate_renewal_failures"
    /// Entries in the list of revoked certificates.
    package static let revokedCertificates = "claviger_certificates_revoked"
    /// Always 1; the labels say what runs.
    package static let buildInfo = "claviger_build_info"
    /// The number of peers with an open connection.
    package static let peerConnected = "claviger_peer_connected"

    /// Resident memory, under the name that Prometheus clients share.
    package static let residentMemory = "process_resident_memory_bytes"
    /// Open file descriptors, under the name that Prometheus clients share.
    package static let openDescriptors = "process_open_fds"
    /// The most that may be open, under the name that Prometheus clients share.
    package static let descriptorLimit = "process_max_fds"
    /// Start of the process since 1970, under the name that Prometheus clients share.
    package static let startTime = "process_start_time_seconds"
}
