# Prometheus alert rules for nodes that are scraped as the job `claviger`. The guide is docs/guides/monitoring.md,
# and docs/reference/health.md explains the metric claviger_health. That page also names the doctor's check for each
# rule. A new rule needs one too.
groups:
  - name: claviger
    rules:
      - alert: ClavigerNodeDown
        expr: up{job="claviger"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          reason: A restart takes seconds. After two minutes its groups are a voter short for some other cause.
          action: Run claviger doctor, and stop no other node.

      - alert: ClavigerNoNodes
        expr: absent(up{job="claviger"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node answers"
          reason: Every other rule needs a node's metrics.
          action: Look at the nodes, and whether their scrape job is called claviger.

      - alert: ClavigerNodeRestarting
        expr: changes(process_start_time_seconds{job="claviger"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} starts again and again"
          reason: An upgrade and its way back are two starts. A node ends when its store or audit log fails.
          action: Read journalctl -u clavigerd.

      - alert: ClavigerNoLeader
        expr: max by (job, group) (claviger_group_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no leader"
          reason: Elections take a second or two. Writes fail now, and Encrypt and Decrypt after maxStaleness.
          action: Bring a majority of its voters back; claviger doctor names them.

      - alert: ClavigerRivalLeaders
        expr: max by (job, group) (claviger_group_leader > 0) != min by (job, group) (claviger_group_leader > 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The replicas of group {{ $labels.group }} follow different leaders"
          reason: After an election they agree within seconds. Two leaders for longer may write two histories.
          action: Run claviger doctor, and keep every disk.

      - alert: ClavigerRegionAlone
        expr: max by (job, placement, region) (claviger_region_alone) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Placement {{ $labels.placement }} is alone in {{ $labels.region }}"
          reason: The loss of that region would stop it. Five minutes outlast a restart and the return to both regions.
          action: Run claviger doctor. Bring the other region back or replace it, and stop no other node.

      - alert: ClavigerNoFailover
        expr: >-
          min by (job, placement) (claviger_region_failover) == 0
          unless on (job, placement) claviger_region_alone == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Neither region of placement {{ $labels.placement }} may go on alone"
          reason: The loss of either would stop writes. After a conversion or a recovery, this ends within seconds.
          action: Run claviger doctor, and get a majority of the voters working in each region.

      - alert: ClavigerUnsharedWrites
        expr: max by (job, placement) (claviger_unshared_writes) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Keys or secrets of placement {{ $labels.placement }} are in one region only, and in no backup"
          reason: The loss of that region would take them along, and all data under them.
          action: Run claviger backup create, and keep the backup outside that region.

      - alert: ClavigerPlacementNotServing
        expr: min by (job, placement) (claviger_health{check="serving"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No holder serves placement {{ $labels.placement }}"
          reason: Every holder that answers would refuse an Encrypt, as its /healthz says.
          action: Run claviger doctor, which names the cause and the next command.

      - alert: ClavigerHealthFailure
        expr: claviger_health == 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} fails the check {{ $labels.check }} {{ $labels.placement }}"
          reason: The node reports what makes claviger doctor exit with 1. Two minutes outlast a join or a rejoin.
          action: Run claviger doctor, which names the cause and the next command.

      - alert: ClavigerSourceUnmerged
        expr: max by (job, placement) (claviger_health{check="remnant"}) == 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A remnant or a backup may have keys that placement {{ $labels.placement }} lacks"
          reason: Data under those keys cannot be read, and destroyed keys stay alive there, until it is merged or discarded.
          action: Keep all disks and backups, and run claviger recover.

      - alert: ClavigerHealthWarning
        expr: claviger_health{check!~"disk|limits|certificate|epoch|compliance|anomaly"} == 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} warns in the check {{ $labels.check }} {{ $labels.placement }}"
          reason: A quarter of an hour outlasts a drill or a first backup. Other rules watch the checks left out.
          action: Run claviger doctor, which names the cause and the next command.

      - alert: ClavigerReplicaStale
        expr: claviger_group_freshness_seconds > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is cut off from group {{ $labels.group }}"
          reason: A quorum confirms twice a second. At 60 s, the usual maxStaleness, the replica refuses calls.
          action: Look at the network between the peer ports.

      - alert: ClavigerReplicaStopped
        expr: claviger_group_halted == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has stopped on {{ $labels.instance }}"
          reason: A replica stops on damage, on a fence, or on a feature level that it does not know.
          action: Keep its disk, and run claviger doctor. After a fence, claviger recover takes the node back.

      - alert: ClavigerFrequentElections
        expr: max by (job, group) (delta(claviger_group_term[15m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} keeps electing"
          reason: A rolling restart of five nodes takes fewer than ten terms. Each election holds writes up.
          action: Look for packet loss and slow disks, or raise timing.election.

      - alert: ClavigerCallsFailing
        expr: >-
          sum by (job, instance) (rate(claviger_errors_total{
          code=~"overloaded|noLeader|sealed|auditUnavailable|stale|outcomeUnknown|deadlineExceeded|internalError"}[5m]))
          / sum by (job, instance) (rate(claviger_operations_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails more than 1% of its calls"
          reason: Mistakes of callers do not count, and the errors of one failover are gone within five minutes.
          action: See the codes on the dashboard, and run claviger doctor.

      - alert: ClavigerCorruption
        expr: increase(claviger_errors_total{code="corruption"}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has read damaged data"
          reason: Once is too often for key material.
          action: Read its log. Treat it as a lost disk only if claviger doctor shows that the other holders work.

      - alert: ClavigerAuditSlow
        expr: histogram_quantile(0.99, rate(claviger_audit_commit_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The audit disk of {{ $labels.instance }} is slow"
          reason: Every reply waits for this commit, which a sound disk makes in a few milliseconds.
          action: Give the audit log a faster disk of its own.

      - alert: ClavigerAuditRefusing
        expr: increase(claviger_audit_refused_records_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write audit records"
          reason: A call without its record fails, Encrypt and Decrypt included.
          action: Look at the space and the errors of its audit disk.

      - alert: ClavigerAuditDiskFilling
        expr: claviger_audit_free_bytes < 2 * 2^30 or predict_linear(claviger_audit_free_bytes[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The audit disk of {{ $labels.instance }} is filling up"
          reason: There is room for less than two more files, or for less than a day.
          action: Move audit files away, or run claviger audit prune once they are exported.

      - alert: ClavigerAuditUnanchored
        expr: claviger_audit_unanchored_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Audit records of {{ $labels.instance }} get no signed head"
          reason: Until then a change of them is not found. A placement has no quorum, or the log was set back.
          action: Run claviger doctor, which names the cause and the next step, and claviger audit verify.

      - alert: ClavigerAuditRPOExceeded
        expr: claviger_audit_unexported_seconds{exporter="following"} > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Audit records of {{ $labels.placement }} on {{ $labels.instance }} are exported late"
          reason: A loss of this node would take more than a second of records along. Five minutes outlast a restart.
          action: Read the log of claviger audit export, and check its destination.

      - alert: ClavigerStoreDiskLow
        expr: claviger_storage_free_bytes < 2 * 2^30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The store of {{ $labels.instance }} has less than 2 GiB left"
          reason: Compactions need twice the room of what they merge, and pause without it.
          action: Enlarge the disk.

      - alert: ClavigerStoreDiskFull
        expr: claviger_storage_space_level > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes for want of space"
          reason: At level 2 it takes no entries either, and its groups are a replica short.
          action: Free space now; the node recovers by itself.

      - alert: ClavigerRenewalFailing
        expr: claviger_certificate_renewal_failures > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets nothing from its signer"
          reason: A signer may be away for a reboot. While it is, no certificate is renewed.
          action: Read the logs of node and signer.

      - alert: ClavigerCertificateEnding
        expr: claviger_certificate_days_left < 7
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within a week"
          reason: Nodes that joined together end together. Lower this for terms of less than a month.
          action: Run claviger ca renew there. Once it has expired, issue a new one.

      - alert: ClavigerAuthorityEnding
        expr: min by (job) (claviger_authority_days_left) < 90
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "An authority ends within 90 days"
          reason: A rollover has to reach every node, plugin and caller.
          action: Roll the authority over.

      - alert: ClavigerDescriptorsShort
        expr: process_open_fds{job="claviger"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its descriptors"
          reason: Connections are refused before the limit, so that files can still be opened.
          action: Raise LimitNOFILE.

      - alert: ClavigerMemoryHigh
        expr: >-
          process_resident_memory_bytes{job="claviger"} > 0.75 * claviger_memory_limit_bytes
          or (process_resident_memory_bytes{job="claviger"} > 3 * 2^30 unless claviger_memory_limit_bytes)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than three quarters of its memory"
          reason: A node is ended at its limit. Before 0.4 it reports none, and the unit and the chart set 4 GiB.
          action: Raise MemoryMax or the pod's memory limit.

      - alert: ClavigerCallsThrottled
        expr: sum by (job, group, scope) (rate(claviger_throttled_total[5m])) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.scope }} of group {{ $labels.group }} keeps reaching its rate limit"
          reason: Clients wait out a burst. After a quarter of an hour the limit is too low or a caller is in a loop.
          action: Look for quotaExceeded in the audit log, and run claviger limit list.

      - alert: ClavigerCallsShed
        expr: rate(claviger_fair_queue_shed_total[5m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A tenant keeps sending {{ $labels.instance }} more than its share"
          reason: Clients go on to another holder, which hides a short flood.
          action: Give the tenant a rate limit, or spread its callers over the holders.

      - alert: ClavigerCompromisedVersionUsed
        expr: increase(claviger_compromised_uses_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} served a call with a compromised version"
          reason: Only a planned recovery of data should ask for that.
          action: Find the caller in the audit log or with claviger key usage.

      - alert: ClavigerEpochOverdue
        expr: claviger_epoch_age_seconds > (claviger_epoch_period_seconds > 0) + 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The epoch key of group {{ $labels.group }} is an hour past its period"
          reason: A new epoch takes seconds once a majority of the holders has its key.
          action: Run claviger placement epochs, and start the nodes that it waits for.

      - alert: ClavigerOldEpochNotWiped
        expr: max by (job, group) (claviger_old_epochs) > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "An old epoch of group {{ $labels.group }} waits for a holder"
          reason: A holder may be away for a reboot. Until it has wiped the key, no destruction is complete.
          action: Run claviger placement epochs, and start or remove the nodes that it waits for.

      - alert: ClavigerFormerHolderNotWiped
        expr: max by (job, group) (claviger_former_holders_unwiped) > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "A disk that left group {{ $labels.group }} may still have its keys"
          reason: That disk opens what existed when it left, so receipts stay open.
          action: Destroy the disk and run claviger placement attest-wipe.

      - alert: ClavigerDestructionScheduled
        expr: max by (job, group) (delta(claviger_versions_pending_destruction[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "More versions of group {{ $labels.group }} are scheduled for destruction"
          reason: The waiting period only helps if somebody knows that it runs.
          action: Find the keys in the audit log. If it is a mistake, run claviger key cancel-destroy.

      - alert: ClavigerSealFailing
        expr: claviger_seal_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The seal {{ $labels.seal }} of {{ $labels.instance }} does not answer"
          reason: The node serves on, but its next start may need this seal. Five minutes outlast the restart of an HSM.
          action: Run claviger seal list on that machine. Restart no node there until a seal answers.

      - alert: ClavigerSealNotRewrapped
        expr: claviger_seal_rewrap_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The seal {{ $labels.seal }} of {{ $labels.instance }} cannot follow the rotation of its key"
          reason: The node may still need an old version of the key. It retries every five minutes.
          action: Destroy no version of that key. Run claviger seal rewrap on that machine for the cause.

      - alert: ClavigerNodeSealed
        expr: claviger_sealed == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is sealed and serves nothing"
          reason: None of its seals answers, and each further holder that restarts may fare the same.
          action: Run claviger seal list on that machine. Bring a seal back, or run claviger seal unlock.

      - alert: ClavigerDepartsFromDeclaration
        expr: max by (job, group, check) (claviger_compliance_departures) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} fails the check {{ $labels.check }}"
          reason: The placement is not as it was declared. A quarter of an hour outlasts the move of a replica.
          action: A holder's log names the subjects, and so do claviger report residency and claviger report keys.

      - alert: ClavigerLeaseRunningOut
        expr: max by (job, group) (claviger_subscription_lease_left_ratio) < 0.5
        labels: {severity: critical}
        annotations:
          summary: "Half of the lease of a partner's key has passed in group {{ $labels.group }}"
          reason: A lease is renewed after a tenth, and the copy stops at its end. One holder that lags does not count.
          action: Run claviger subscription list. Repair the link, or re-encrypt the data before the lease ends.

      - alert: ClavigerLeasesOverdue
        expr: min by (job, placement) (claviger_leases_overdue) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Database accounts of placement {{ $labels.placement }} outlive their leases"
          reason: An ended lease's password may work until its account is removed. One holder that lags does not count.
          action: Run claviger lease list. Start claviger-database, or repair its way to the database.

      - alert: ClavigerPrincipalFlagged
        expr: max by (job, group) (claviger_anomaly_flagged_principals) > 0
        labels: {severity: warning}
        annotations:
          summary: "A principal uses the keys of group {{ $labels.group }} as it has not before"
          reason: A stolen identity looks like this, and so does a new job.
          action: Find the action anomaly in the audit log. If nobody expected it, revoke the principal's certificate.
