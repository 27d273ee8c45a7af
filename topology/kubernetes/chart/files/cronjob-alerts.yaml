# Made from monitoring/jobs.yaml by packaging/test-kubernetes --update.
groups:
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
