# For `promtool test rules`: each alert is silent in a first hour that is just well, and fires in the second.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="claviger"}', values: 1x59 0x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerNodeDown"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerNodeDown",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'up{job="claviger"}', values: 1x59 0x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerNoNodes"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerNoNodes",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="claviger"}', values: 1x50 2 3x7 4+1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerNodeRestarting"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerNodeRestarting",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_group_leader{job="claviger"}', values: 2x59 0x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerNoLeader"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerNoLeader",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_group_freshness_seconds{job="claviger"}', values: 30x59 31x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerReplicaStale"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerReplicaStale",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_group_halted{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerReplicaStopped"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerReplicaStopped",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_group_term{job="claviger"}', values: 1x50 7x8 8+1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerFrequentElections"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerFrequentElections",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_operations_total{job="claviger"}', values: 0+100x150}
      - {series: 'claviger_errors_total{job="claviger",code="keyNotFound"}', values: 0+50x150}
      - {series: 'claviger_errors_total{job="claviger",code="stale"}', values: 0x59 2+2x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCallsFailing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCallsFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_errors_total{job="claviger",code="corruption"}', values: 0x110 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCorruption"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCorruption",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_audit_commit_duration_seconds_bucket{job="claviger",le="0.1"}', values: 0+9x59 531x90}
      - {series: 'claviger_audit_commit_duration_seconds_bucket{job="claviger",le="0.2"}', values: 0+9x150}
      - {series: 'claviger_audit_commit_duration_seconds_bucket{job="claviger",le="+Inf"}', values: 0+9x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuditSlow"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuditSlow",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_audit_refused_records_total{job="claviger"}', values: 0x59 1+1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuditRefusing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuditRefusing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_audit_unanchored_seconds{job="claviger"}', values: 10x59 60+60x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuditUnanchored"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuditUnanchored",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_audit_unexported_seconds{job="claviger",exporter="following"}', values: 0.4x59 60+60x90}
      - {series: 'claviger_audit_unexported_seconds{job="claviger",exporter="periodic"}', values: 300x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuditRPOExceeded"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuditRPOExceeded",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_audit_free_bytes{job="claviger"}', values: 9000000000x59 9000000000-30000000x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuditDiskFilling"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuditDiskFilling",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_storage_free_bytes{job="claviger"}', values: 2147483648x59 2147483647x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerStoreDiskLow"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerStoreDiskLow",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_storage_space_level{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerStoreDiskFull"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerStoreDiskFull",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_certificate_renewal_failures{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerRenewalFailing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerRenewalFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_certificate_days_left{job="claviger"}', values: 7x59 6x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCertificateEnding"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCertificateEnding",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_authority_days_left{job="claviger"}', values: 90x59 89x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerAuthorityEnding"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerAuthorityEnding",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="claviger"}', values: 80x59 81x90}
      - {series: 'process_max_fds{job="claviger"}', values: 100x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerDescriptorsShort"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerDescriptorsShort",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes{job="claviger"}', values: 3221225472x59 3221225473x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerMemoryHigh"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerMemoryHigh",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes{job="claviger"}', values: 6442450944x59 6442450945x90}
      - {series: 'claviger_memory_limit_bytes{job="claviger"}', values: 8589934592x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerMemoryHigh"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerMemoryHigh",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_throttled_total{job="claviger"}', values: 0+50x59 3020+70x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCallsThrottled"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCallsThrottled",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_fair_queue_shed_total{job="claviger"}', values: 0+50x59 3020+70x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCallsShed"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCallsShed",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_compromised_uses_total{job="claviger"}', values: 0x89 1x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerCompromisedVersionUsed"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerCompromisedVersionUsed",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_epoch_age_seconds{job="claviger"}', values: 90000x59 90001x90}
      - {series: 'claviger_epoch_period_seconds{job="claviger"}', values: 86400x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerEpochOverdue"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerEpochOverdue",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_old_epochs{job="claviger"}', values: 1x40 0x18 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerOldEpochNotWiped"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerOldEpochNotWiped",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_former_holders_unwiped{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerFormerHolderNotWiped"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerFormerHolderNotWiped",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_versions_pending_destruction{job="claviger"}', values: 2x89 3x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerDestructionScheduled"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerDestructionScheduled",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_seal_up{job="claviger",seal="hsm"}', values: 1x59 0x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerSealFailing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerSealFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_seal_rewrap_up{job="claviger",seal="kms"}', values: 1x9 0x9 1x39 0x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerSealNotRewrapped",alertstate="firing"}', eval_time: 19m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerSealNotRewrapped",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_sealed{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerNodeSealed"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerNodeSealed",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_compliance_departures{job="claviger",check="backupOverdue"}', values: 0x49 1x100}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerDepartsFromDeclaration",alertstate="firing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerDepartsFromDeclaration",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_anomaly_flagged_principals{job="claviger"}', values: 0x59 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerPrincipalFlagged",alertstate="firing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerPrincipalFlagged",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x150}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 0x59 2x90}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerRivalLeaders"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerRivalLeaders",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 1x150}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x59 2x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerPlacementNotServing"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerPlacementNotServing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_health{job="claviger",instance="a",check="shares",placement="eu"}', values: 2x59 3x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerHealthFailure"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerHealthFailure",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_health{job="claviger",instance="a",check="remnant",placement="eu"}', values: 2x59 3x90}
      - {series: 'claviger_health{job="claviger",instance="b",check="remnant",placement="eu"}', values: 2x59 3x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerSourceUnmerged"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerSourceUnmerged",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'claviger_health{job="claviger",instance="a",check="backup",placement="eu"}', values: 1x59 2x90}
      - {series: 'claviger_health{job="claviger",instance="a",check="disk"}', values: 2x150}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerHealthWarning"}', eval_time: 59m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerHealthWarning",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]

  # Outages, with the series that the nodes a, b and c show in them. Each begins after ten minutes, and the test names all
  # alerts that fire five minutes later. Group 1 is the directory, and group 2 the placement eu.
  - name: two of three nodes are dead (majority-loss, majority-lost, fenced-return, power-loss-behind)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="1"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 0x10}
      - {series: 'claviger_group_freshness_seconds{job="claviger",instance="a",group="2"}', values: 0x9 60+60x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="node",placement="eu"}', values: _x10 2x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerNodeDown"}', value: 1}
          - {labels: '{alertname="ClavigerNoLeader"}', value: 1}
          - {labels: '{alertname="ClavigerReplicaStale"}', value: 1}
          - {labels: '{alertname="ClavigerPlacementNotServing"}', value: 1}
  - name: all nodes are down (cold-start, cold-start-crash, power-loss)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerNodeDown"}', value: 1}
          - {labels: '{alertname="ClavigerNoNodes"}', value: 1}
  - name: all holders are dead, and other nodes run (restore, restore-twice)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'up{job="claviger",instance="us"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="us",group="1"}', values: 4x9 4x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerNodeDown"}', value: 1}
  - name: all holders run with empty disks and are turned away (restore)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'claviger_health{job="claviger",instance="a",check="membership"}', values: 0x9 3x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'claviger_health{job="claviger",instance="b",check="membership"}', values: 0x9 3x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="membership"}', values: 0x9 3x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
  - name: all holders have rejoined, and wait for the restore (restore, restore-twice)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 0x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="node",placement="eu"}', values: _x10 2x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 0x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="node",placement="eu"}', values: _x10 2x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 0x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="node",placement="eu"}', values: _x10 2x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 2x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerNoLeader"}', value: 1}
          - {labels: '{alertname="ClavigerPlacementNotServing"}', value: 1}
  - name: a restore is under way or was interrupted (restore, restore-twice)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="restore",placement="eu"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="restore",placement="eu"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="restore",placement="eu"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 2x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
          - {labels: '{alertname="ClavigerPlacementNotServing"}', value: 1}
  - name: all audit disks are full (disk-full-audit-all)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="audit"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'claviger_audit_refused_records_total{job="claviger",instance="a"}', values: 0x9 8+8x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="audit"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'claviger_audit_refused_records_total{job="claviger",instance="b"}', values: 0x9 8+8x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="audit"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 2x10}
      - {series: 'claviger_audit_refused_records_total{job="claviger",instance="c"}', values: 0x9 8+8x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerAuditRefusing"}', value: 1}
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
          - {labels: '{alertname="ClavigerPlacementNotServing"}', value: 1}
  - name: all stores are full, so only writes fail (disk-full-data)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'claviger_storage_space_level{job="claviger",instance="a"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'claviger_storage_space_level{job="claviger",instance="b"}', values: 0x9 2x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="disk"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'claviger_storage_space_level{job="claviger",instance="c"}', values: 0x9 2x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
          - {labels: '{alertname="ClavigerStoreDiskFull"}', value: 1}
  - name: the directory has no voter, so only its changes fail (directory-down, directory-down-restart)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="1"}', values: 4x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="node"}', values: 0x9 2x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="1"}', values: 4x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="node"}', values: 0x9 2x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="1"}', values: 4x9 0x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="node"}', values: 0x9 2x10}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="us"}', values: 1x9 0x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerNodeDown"}', value: 1}
          - {labels: '{alertname="ClavigerNoLeader"}', value: 1}
  - name: one node runs with an empty disk and is turned away (disk-replaced, disk-replaced-leader)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="c"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="c",group="2"}', values: 1x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="serving",placement="eu"}', values: 0x9 stale}
      - {series: 'claviger_health{job="claviger",instance="c",check="membership"}', values: 0x9 3x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
  - name: a fenced node has returned after a recovery (fenced-return)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="a",group="2"}', values: 1x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="a",check="serving",placement="eu"}', values: 0x9 0x10}
      - {series: 'up{job="claviger",instance="b"}', values: 1x9 1x10}
      - {series: 'claviger_group_leader{job="claviger",instance="b",group="2"}', values: 1x9 0x10}
      - {series: 'claviger_group_halted{job="claviger",instance="b",group="2"}', values: 0x9 1x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="membership"}', values: 0x9 3x10}
      - {series: 'claviger_health{job="claviger",instance="b",check="serving",placement="eu"}', values: 0x9 2x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
          - {labels: '{alertname="ClavigerReplicaStopped"}', value: 1}
  - name: the link to the owner of a copy is cut, and its lease of ten minutes runs out (partner-cut)
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x9 1x15}
      - {series: 'claviger_subscription_lease_left_ratio{job="claviger",instance="a",group="2"}', values: 1x9 0.9-0.1x8 0x6}
      - {series: 'claviger_health{job="claviger",instance="a",check="partner",placement="dr"}', values: 0x9 2x8 3x6}
      - {series: 'claviger_subscription_lease_left_ratio{job="claviger",instance="b",group="2"}', values: 0x25}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="ClavigerLeaseRunningOut"}', value: 1}
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 23m
        exp_samples:
          - {labels: '{alertname="ClavigerHealthFailure"}', value: 1}
          - {labels: '{alertname="ClavigerLeaseRunningOut"}', value: 1}
  - name: claviger-database is down for six minutes, and one holder never hears of the removals
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x25}
      - {series: 'claviger_leases_overdue{job="claviger",instance="a",placement="eu"}', values: 0x9 3x5 0x9}
      - {series: 'claviger_leases_overdue{job="claviger",instance="b",placement="eu"}', values: 0x9 3x15}
      - {series: 'claviger_leases_overdue{job="claviger",instance="a",placement="us"}', values: 0x25}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: group by (alertname, placement) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="ClavigerLeasesOverdue",placement="eu"}', value: 1}
      - {expr: ALERTS, eval_time: 18m, exp_samples: []}
  - name: one of two regions is cut off and hears nothing of it, while the other makes keys and then a backup
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x40}
      - {series: 'claviger_region_alone{job="claviger",instance="a",placement="ch",region="zurich"}', values: 0x9 1x19 0x10}
      - {series: 'claviger_region_alone{job="claviger",instance="a",placement="ch",region="geneva"}', values: 0x40}
      - {series: 'claviger_region_failover{job="claviger",instance="a",placement="ch"}', values: 1x9 0x19 1x10}
      - {series: 'claviger_unshared_writes{job="claviger",instance="a",placement="ch"}', values: 0x9 2x9 0x20}
      - {series: 'claviger_region_alone{job="claviger",instance="b",placement="ch",region="zurich"}', values: 0x40}
      - {series: 'claviger_region_alone{job="claviger",instance="b",placement="ch",region="geneva"}', values: 0x40}
      - {series: 'claviger_region_failover{job="claviger",instance="b",placement="ch"}', values: 1x40}
      - {series: 'claviger_unshared_writes{job="claviger",instance="b",placement="ch"}', values: 0x40}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: group by (alertname, placement, region) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="ClavigerRegionAlone",placement="ch",region="zurich"}', value: 1}
          - {labels: '{alertname="ClavigerUnsharedWrites",placement="ch"}', value: 1}
      - expr: group by (alertname, placement, region) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="ClavigerRegionAlone",placement="ch",region="zurich"}', value: 1}
      - {expr: ALERTS, eval_time: 31m, exp_samples: []}
  - name: a placement with two replicas is alone for three minutes of a restart
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x40}
      - {series: 'claviger_region_alone{job="claviger",instance="a",placement="ch",region="zurich"}', values: 0x9 1x2 0x27}
      - {series: 'claviger_region_failover{job="claviger",instance="a",placement="ch"}', values: 1x9 0x2 1x27}
      - {series: 'claviger_unshared_writes{job="claviger",instance="a",placement="ch"}', values: 0x9 1x2 0x27}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: []}
  - name: the directory was recovered, and the two regions of a placement have not committed together since
    interval: 1m
    input_series:
      - {series: 'up{job="claviger",instance="a"}', values: 1x40}
      - {series: 'claviger_region_alone{job="claviger",instance="a",placement="ch",region="zurich"}', values: 0x40}
      - {series: 'claviger_region_alone{job="claviger",instance="a",placement="ch",region="geneva"}', values: 0x40}
      - {series: 'claviger_region_failover{job="claviger",instance="a",placement="ch"}', values: 1x9 0x9 1x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: group by (alertname, placement, region) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="ClavigerNoFailover",placement="ch"}', value: 1}
      - {expr: ALERTS, eval_time: 21m, exp_samples: []}
