{{- /* The alerts find the CronJobs by "claviger" and the task in their names. */}}
{{- $prefix := ternary .Release.Name (printf "%s-claviger" .Release.Name) (contains "claviger" .Release.Name) }}
{{- $names := dict }}
{{- $accounts := dict }}
{{- range $job := .Values.jobs }}
{{- $entry := $job.name | default $job.placement }}
{{- range $key, $defaults := include "claviger.tasks" $ | fromYaml }}
{{- $given := get $job $key | default dict }}
{{- if $given.enabled }}
{{- $task := merge (dict "place" (printf "jobs: %s of %s" $key $entry)) $given $defaults }}
{{- $context := dict "job" $job "task" $task "signer" $.Values.signer "root" $ }}
{{- include "claviger.checkTask" $context }}
{{- if and (eq $key "backup") $given.schedule (not $given.every) }}
{{- fail (printf "%s: with a `schedule`, set `every` to its longest gap, which the nodes watch" $task.place) }}
{{- end }}
{{- $name := printf "%s-%s-%s" $prefix $task.name $entry }}
{{- if gt (len $name) 52 }}{{ fail (printf "%s: the name has more than 52 characters; set `name`" $name) }}{{ end }}
{{- if hasKey $names $name }}{{ fail (printf "%s: it is there twice; give one entry a `name`" $task.place) }}{{ end }}
{{- $_ := set $names $name true }}
{{- $endpoints := $job.endpoints | default list | join "," | default (include "claviger.endpoints" $) }}
{{- if not $endpoints }}{{ fail (printf "%s: set `endpoints`, since this release has no nodes" $task.place) }}{{ end }}
{{- $labels := dict "app.kubernetes.io/name" "claviger-job" "app.kubernetes.io/instance" $.Release.Name
  "claviger/task" $task.name "claviger/placement" $job.placement }}
{{- /* Two exporters of one placement must not select each other's pods. */}}
{{- if $task.follow }}{{ $_ := set $labels "claviger/job" $name }}{{ end }}
{{- $labels = toJson $labels }}
{{- $object := dict "root" $ "name" $name "labels" $labels }}
{{- $account := ternary "" (printf "%s-job-%s" $.Release.Name $entry) (empty $job.identityName) }}
{{- if and $account (ne (get $accounts $account | default $job.identityName) $job.identityName) }}
{{- fail (printf "%s: two identities would share the account %s; give one entry a `name`" $task.place $account) }}
{{- else if and $account (not (hasKey $accounts $account)) }}
{{- $_ := set $accounts $account $job.identityName }}
---
{{ include "claviger.account" (dict "root" $ "name" $account) }}
{{- end }}
{{- if eq $key "auditExport" }}
---
# Without its cursor the export would deliver every record again.
{{ include "claviger.keptClaim" (dict "root" $ "name" $name "labels" $labels "size" "1Gi") }}
{{- end }}
{{- $template := include "claviger.taskPod" (dict "root" $ "job" $job "task" $task "signer" $.Values.signer
  "name" $name "labels" $labels "prefix" $prefix "endpoints" $endpoints "account" $account) }}
{{- $pod := include "claviger.pod" (dict "root" $ "kind" "jobs" "own" $job.pod "template" $template) }}
---
{{- if $task.follow }}
apiVersion: apps/v1
kind: Deployment
{{ include "claviger.metadata" $object }}
spec:
  replicas: 1
  # Only one exporter can hold the cursor.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ $labels }}
  template: {{- $pod | nindent 4 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
{{ include "claviger.metadata" $object }}
spec:
  schedule: {{ or $given.schedule (include "claviger.schedule" $task) | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: {{ merge (fromJson $labels) ($.Values.commonLabels | default dict) | toJson }}
    spec:
      backoffLimit: {{ $task.retries }}
      # A run that hangs would keep all later ones from starting.
      activeDeadlineSeconds: 14400
      # A pod that is being evicted still runs, so its successor waits for its end.
      podReplacementPolicy: Failed
      template: {{- $pod | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
