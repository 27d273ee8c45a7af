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
