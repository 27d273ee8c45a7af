# For `promtool test rules`. Each case lists all alerts that fire at its times, so silence is tested too.
rule_files: [jobs.yaml]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - {series: 'claviger_drill_success{drill="region-loss-hard",region="eu-west"}', values: 1x9 0x9}
      - {series: 'claviger_drill_success{drill="restore",placement="eu"}', values: 0x19}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClavigerLossDrillFailed"}', eval_time: 9m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClavigerLossDrillFailed",alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{}', value: 1}]
  - name: A backup that fails once and is retried alerts nobody
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="backup",placement="eu"}', values: 3600x48}
      - {series: 'claviger_unit_success{task="backup",placement="eu"}', values: 1x11 0 0 1x35}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="backup",placement="eu"}', values: 1x13 4200+300x35}
      - {series: 'claviger_job_success{task="backup",placement="eu"}', values: 1x11 0 0 1x35}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 65m, exp_samples: []}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 4h, exp_samples: []}
  - name: A prune that keeps failing gives one alert, by either metric
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="prune",placement="eu"}', values: 86400x48}
      - {series: 'claviger_unit_success{task="prune",placement="eu"}', values: 1x11 0x36}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="prune",placement="eu"}', values: 1x48}
      - {series: 'claviger_job_success{task="prune",placement="eu"}', values: 1x11 0x36}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 85m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 95m
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailing"}', value: 1}
  - name: A wipe that runs without a unit fails
    interval: 5m
    input_series:
      - {series: 'claviger_job_success{task="wipe",placement="eu"}', values: 1x11 0x36}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailing"}', value: 1}
  - name: A killed wipe leaves the command's last success behind
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="wipe",placement="eu"}', values: 86400x48}
      - {series: 'claviger_unit_success{task="wipe",placement="eu"}', values: 1x11 0x36}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="wipe",placement="eu"}', values: 1x48}
      - {series: 'claviger_job_success{task="wipe",placement="eu"}', values: 1x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailing"}', value: 1}
  - name: A drill may fail until the next backup, and no longer
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="drill",placement="eu"}', values: 86400x48}
      - {series: 'claviger_unit_success{task="drill",placement="eu"}', values: 1x11 0x36}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="drill",placement="eu"}', values: 1x48}
      - {series: 'claviger_drill_success{drill="restore",placement="eu"}', values: 1x11 0x36}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 150m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 190m
        exp_samples:
          - {labels: '{alertname="ClavigerRestoreDrillFailing"}', value: 1}
  - name: A drill of a region loss is not a restore drill
    interval: 5m
    input_series:
      - {series: 'claviger_drill_success{drill="region-loss"}', values: 0x48}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{alertname="ClavigerLossDrillFailed"}', value: 1}
  - name: A timer is stopped
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="backup",placement="eu"}', values: 3600x48}
      - {series: 'claviger_unit_success{task="backup",placement="eu"}', values: 1x48}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="backup",placement="eu"}', values: 1x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 150m
        exp_samples:
          - {labels: '{alertname="ClavigerJobOverdue"}', value: 1}
  - name: Jobs without a unit are expected daily
    interval: 5m
    input_series:
      - {series: 'claviger_drill_last_run_timestamp_seconds{drill="restore",placement="eu"}', values: -165600x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 110m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 140m
        exp_samples:
          - {labels: '{alertname="ClavigerJobOverdue"}', value: 1}
  - name: A weekly job is not overdue after two days
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="prune",placement="eu"}', values: 604800x48}
      - {series: 'claviger_unit_success{task="prune",placement="eu"}', values: 1x48}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="prune",placement="eu"}', values: 1x48}
      - {series: 'claviger_job_last_run_timestamp_seconds{task="prune",placement="eu"}', values: -200000x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 4h, exp_samples: []}
  - name: The first backup hangs
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="backup",placement="eu"}', values: 3600x48}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="backup",placement="eu"}', values: 0x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="ClavigerJobNeverSucceeded"}', value: 1}
  - name: An exporter never starts
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="audit-export",placement="eu"}', values: 3600x48}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="audit-export",placement="eu"}', values: 0x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="ClavigerJobNeverSucceeded"}', value: 1}
  - name: An exporter works for two hours and stops
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="audit-export",placement="eu"}', values: 3600x48}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="audit-export",placement="eu"}', values: 0x48}
      - series: 'claviger_audit_export_caught_up_timestamp_seconds{node="eu-1",placement="eu"}'
        values: 1+300x24 7201x23
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="ClavigerAuditExportBehind"}', value: 1}
  - name: The job's machine is gone
    interval: 5m
    input_series:
      - {series: 'claviger_unit_interval_seconds{task="backup",placement="eu"}', values: 3600x11}
      - {series: 'claviger_unit_success{task="backup",placement="eu"}', values: 1x11}
      - {series: 'claviger_unit_last_success_timestamp_seconds{task="backup",placement="eu"}', values: 1x11}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ClavigerJobMetricsMissing"}', value: 1}
  - name: A CronJob that succeeds alerts nobody
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{namespace="keys",cronjob="claviger-backup-eu"}', values: 0x48}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="keys",cronjob="claviger-backup-eu"}'
        values: 0+300x48
      - {series: 'kube_cronjob_next_schedule_time{namespace="keys",cronjob="claviger-backup-eu"}', values: 300+300x48}
      - series: 'kube_cronjob_status_last_successful_time{namespace="keys",cronjob="claviger-backup-eu"}'
        values: 10+300x48
      - {series: 'kube_cronjob_status_active{namespace="keys",cronjob="claviger-backup-eu"}', values: 0x48}
      - {series: 'kube_cronjob_spec_suspend{namespace="keys",cronjob="claviger-backup-eu"}', values: 0x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 4h, exp_samples: []}
  - name: A run fails after its retries
    interval: 5m
    input_series:
      - series: 'kube_cronjob_status_last_schedule_time{namespace="keys",cronjob="shop-claviger-drill-eu"}'
        values: 0x11 3600x36
      - {series: 'kube_cronjob_next_schedule_time{namespace="keys",cronjob="shop-claviger-drill-eu"}', values: 90000x48}
      - series: 'kube_cronjob_status_last_successful_time{namespace="keys",cronjob="shop-claviger-drill-eu"}'
        values: 10x48
      - series: 'kube_cronjob_status_active{namespace="keys",cronjob="shop-claviger-drill-eu"}'
        values: 0x11 1x11 0x24
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 115m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 135m
        exp_samples:
          - {labels: '{alertname="ClavigerCronJobFailing"}', value: 1}
  - name: A run hangs
    interval: 5m
    input_series:
      - series: 'kube_cronjob_status_last_schedule_time{namespace="keys",cronjob="claviger-backup-eu"}'
        values: 0x11 3600x36
      - series: 'kube_cronjob_next_schedule_time{namespace="keys",cronjob="claviger-backup-eu"}'
        values: 3600x11 7200x36
      - series: 'kube_cronjob_status_last_successful_time{namespace="keys",cronjob="claviger-backup-eu"}'
        values: 10x48
      - {series: 'kube_cronjob_status_active{namespace="keys",cronjob="claviger-backup-eu"}', values: 0x11 1x36}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 150m
        exp_samples:
          - {labels: '{alertname="ClavigerCronJobOverdue"}', value: 1}
  - name: No run has succeeded since the first was due
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{namespace="keys",cronjob="claviger-audit-export-eu"}', values: 0x48}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="keys",cronjob="claviger-audit-export-eu"}'
        values: _x12 3600x36
      - series: 'kube_cronjob_next_schedule_time{namespace="keys",cronjob="claviger-audit-export-eu"}'
        values: 3600x11 90000x36
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 115m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - {labels: '{alertname="ClavigerCronJobNeverSucceeded"}', value: 1}
  - name: No run was ever started
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{namespace="keys",cronjob="claviger-wipe-eu"}', values: 0x48}
      - {series: 'kube_cronjob_next_schedule_time{namespace="keys",cronjob="claviger-wipe-eu"}', values: 3600x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 115m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="ClavigerCronJobNeverSucceeded"}', value: 1}
  - name: A CronJob stays suspended
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_spec_suspend{namespace="keys",cronjob="claviger-prune-eu"}', values: 1x84}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 5h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7h
        exp_samples:
          - {labels: '{alertname="ClavigerCronJobSuspended"}', value: 1}
  - name: CronJobs of other programs are left alone
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{namespace="keys",cronjob="postgres-backup-eu"}', values: 0x48}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="keys",cronjob="postgres-backup-eu"}', values: 0x48}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 4h, exp_samples: []}
