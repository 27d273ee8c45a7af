# Prometheus alert rules for the recurring jobs. The runbook is docs/reference/jobs.md.
groups:
  # From the textfile collector of a node exporter. The commands write claviger_job_*, claviger_drill_* and
  # claviger_audit_export_*. The packaged units add claviger_unit_*, also when a command writes nothing.
  - name: claviger-jobs
    rules:
      - alert: ClavigerJobFailing
        expr: >-
          min by (instance, task, placement) (claviger_job_success) == 0
          or min by (instance, task, placement) (claviger_unit_success{task!="drill"}) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.task }} job of {{ $labels.placement }} fails on {{ $labels.instance }}"
          reason: Its unit has retried at least twice by now.
          action: "Read journalctl -u claviger-{{ $labels.task }}@{{ $labels.placement }} there."

      - alert: ClavigerRestoreDrillFailing
        expr: >-
          min by (instance, placement) (claviger_drill_success{drill="restore"}) == 0
          or min by (instance, placement) (claviger_unit_success{task="drill"}) == 0
        for: 2h
        labels: {severity: critical}
        annotations:
          summary: "The newest backup of {{ $labels.placement }} fails its restore drill"
          reason: A drill also fails between a turnover and the next backup. Raise this for backups rarer than hourly.
          action: "Read journalctl -u claviger-drill@{{ $labels.placement }} on {{ $labels.instance }}."

      - alert: ClavigerLossDrillFailed
        expr: claviger_drill_success{drill!="restore"} == 0
        labels: {severity: warning}
        annotations:
          summary: "The last drill of the loss of {{ $labels.region }} has failed"
          reason: It missed an objective, or a node did not leave or return. Only a drill that passes ends this alert.
          action: Read the drill's report, remove the cause, and run the drill again.

      - alert: ClavigerJobOverdue
        expr: >-
          max by (instance, task, placement) (
          time() - (claviger_unit_last_success_timestamp_seconds > 0) > 2 * claviger_unit_interval_seconds + 900)
          or (max by (instance, task, placement) (time() - (claviger_job_last_run_timestamp_seconds or label_replace(
          claviger_drill_last_run_timestamp_seconds{drill="restore"}, "task", "drill", "", ""))) > 2 * 86400
          unless on (instance, task, placement) claviger_unit_interval_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.task }} job of {{ $labels.placement }} has missed two runs"
          reason: Its timer is off, or it hangs or fails. A job without a unit is expected every day.
          action: "Run systemctl list-timers --all 'claviger-*' on {{ $labels.instance }}."

      - alert: ClavigerJobNeverSucceeded
        expr: >-
          max by (instance, task, placement) (claviger_unit_last_success_timestamp_seconds) == 0
          unless on (instance, task, placement)
          label_replace(claviger_audit_export_caught_up_timestamp_seconds > 0, "task", "audit-export", "", "")
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.task }} job of {{ $labels.placement }} has never succeeded"
          reason: It was started an hour ago, so its settings, identity or rights are wrong.
          action: "Read journalctl -u claviger-{{ $labels.task }}@{{ $labels.placement }} on {{ $labels.instance }}."

      - alert: ClavigerAuditExportBehind
        expr: time() - claviger_audit_export_caught_up_timestamp_seconds > 600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Audit records of {{ $labels.placement }} on {{ $labels.node }} are not exported"
          reason: The exporter, the node or the collector is away. A lost disk would take these records along.
          action: "Read journalctl -u claviger-audit-export@{{ $labels.placement }} on {{ $labels.instance }}."

      - alert: ClavigerJobMetricsMissing
        expr: >-
          max by (instance, task, placement) (max_over_time(claviger_unit_last_success_timestamp_seconds[1d]))
          unless on (instance, task, placement) claviger_unit_last_success_timestamp_seconds
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Nothing reports on the {{ $labels.task }} job of {{ $labels.placement }} any more"
          reason: The other rules need these metrics. This alert ends a day after they were last seen.
          action: Look at the job's machine and its node exporter. Silence this if you have retired the job.

  # From kube-state-metrics, for the CronJobs of the chart.
  - name: claviger-cronjobs
    rules:
      - alert: ClavigerCronJobFailing
        expr: >-
          kube_cronjob_status_last_schedule_time{
          cronjob=~".*claviger.*-(backup|prune|drill|wipe|audit-export|renew)-.+"}
          > on (namespace, cronjob) kube_cronjob_status_last_successful_time
          unless on (namespace, cronjob) kube_cronjob_status_active > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last run of {{ $labels.cronjob }} has failed"
          reason: Its Job has used up its retries or its time.
          action: "Read the logs of its last Job in the namespace {{ $labels.namespace }}."

      - alert: ClavigerCronJobOverdue
        # The next time is counted from the last one, so their difference is the interval.
        expr: >-
          time() -
          kube_cronjob_status_last_successful_time{
          cronjob=~".*claviger.*-(backup|prune|drill|wipe|audit-export|renew)-.+"}
          > on (namespace, cronjob) 900 +
          2 * (kube_cronjob_next_schedule_time - on (namespace, cronjob) kube_cronjob_status_last_schedule_time)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cronjob }} has missed two runs"
          reason: Its runs fail, or a pod hangs or cannot start.
          action: "Run kubectl -n {{ $labels.namespace }} describe cronjob {{ $labels.cronjob }}."

      - alert: ClavigerCronJobNeverSucceeded
        expr: >-
          kube_cronjob_created{cronjob=~".*claviger.*-(backup|prune|drill|wipe|audit-export|renew)-.+"}
          and on (namespace, cronjob)
          (kube_cronjob_status_last_schedule_time or kube_cronjob_next_schedule_time < time())
          unless on (namespace, cronjob) kube_cronjob_status_last_successful_time
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cronjob }} has never succeeded"
          reason: Its first run was due an hour ago, so its values, Secrets or rights are wrong.
          action: "Describe its pods in the namespace {{ $labels.namespace }}, and read their logs."

      - alert: ClavigerCronJobSuspended
        expr: kube_cronjob_spec_suspend{cronjob=~".*claviger.*-(backup|prune|drill|wipe|audit-export|renew)-.+"} == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cronjob }} is suspended"
          reason: A suspended CronJob is never overdue. Six hours outlast a maintenance.
          action: Resume it, or disable the task in the chart's values.
