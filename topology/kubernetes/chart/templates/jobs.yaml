{{- /* The alerts find the CronJobs by "claviger" and the task in their names. */}}
{{- $prefix := ternary .Release.Name (printf "%s-claviger" .Release.Name) (contains "claviger" .Release.Name) }}
{{- $nodes := list }}
{{- range .Values.nodes }}
{{- $host := printf "%s-%s.%s.svc" $.Release.Name .name $.Release.Namespace }}
{{- $nodes = append $nodes (printf "%s:%d" $host (int $.Values.ports.api)) }}
{{- end }}
{{- $names := dict }}
{{- range $job := .Values.jobs }}
{{- $entry := $job.name | default $job.placement }}
{{- range $key, $defaults := include "claviger.tasks" $ | fromYaml }}
{{- $given := get $job $key | default dict }}
{{- if $given.enabled }}
{{- $task := merge (dict "place" (printf "jobs: %s of %s" $key $entry)) $given $defaults }}
{{- $context := dict "job" $job "task" $task "signer" $.Values.signer }}
{{- include "claviger.checkTask" $context }}
{{- if and (eq $key "backup") $given.schedule (not $given.every) }}
{{- fail (printf "%s: with a `schedule`, set `every` to its longest gap, which the nodes watch" $task.place) }}
{{- end }}
{{- $name := printf "%s-%s-%s" $prefix $task.name $entry }}
{{- if gt (len $name) 52 }}{{ fail (printf "%s: the name has more than 52 characters; set `name`" $name) }}{{ end }}
{{- if hasKey $names $name }}{{ fail (printf "%s: it is there twice; give one entry a `name`" $task.place) }}{{ end }}
{{- $_ := set $names $name true }}
{{- $endpoints := $job.endpoints | default $nodes }}
{{- if not $endpoints }}{{ fail (printf "%s: set `endpoints`, since this release has no nodes" $task.place) }}{{ end }}
{{- $credentials := dict }}
{{- if and (has "to" $task.locations) $job.backupsCredentials }}
{{- $_ := set $credentials "backups" $job.backupsCredentials }}
{{- end }}
{{- $usesShares := or (has "shares" $task.locations) (regexMatch "--shares[ =]" (join " " $task.args)) }}
{{- if and $usesShares $job.sharesCredentials }}
{{- $_ := set $credentials "shares" $job.sharesCredentials }}
{{- end }}
{{- $labels := dict "app.kubernetes.io/name" "claviger-job" "app.kubernetes.io/instance" $.Release.Name
  "claviger/task" $task.name "claviger/placement" $job.placement }}
{{- /* Two exporters of one placement must not select each other's pods. */}}
{{- if $task.follow }}{{ $_ := set $labels "claviger/job" $name }}{{ end }}
{{- $labels = toJson $labels }}
{{- if eq $key "auditExport" }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  # Without its cursor the export would deliver every record again.
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $.Values.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: 1Gi}
{{- end }}
---
{{- if $task.follow }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
{{- /* The fields are indented as far as those of a Job, so that both kinds share the template of the pod. */}}
spec:
      replicas: 1
      # Only one exporter can hold the cursor.
      strategy: {type: Recreate}
      selector:
        matchLabels: {{ $labels }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  schedule: {{ or $given.schedule (include "claviger.schedule" $task) | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: {{ $labels }}
    spec:
      backoffLimit: {{ $task.retries }}
      # A run that hangs would keep all later ones from starting.
      activeDeadlineSeconds: 14400
      # A pod that is being evicted still runs, so its successor waits for its end.
      podReplacementPolicy: Failed
{{- end }}
      template:
        metadata:
          labels: {{ $labels }}
        spec:
          restartPolicy: {{ if $task.follow }}Always{{ else }}Never{{ end }}
          # `backup destination` binds a directory to the host's name, so all runs need the same one.
          hostname: {{ $prefix }}-jobs
          automountServiceAccountToken: false
          enableServiceLinks: false
          imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
          nodeSelector: {{ toJson ($job.nodeSelector | default dict) }}
          tolerations: {{ toJson ($job.tolerations | default list) }}
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: {{ $task.name }}
              image: {{ include "claviger.image" $ }}
              command: [claviger]
              args: {{ include "claviger.taskArguments" $context }}
              terminationMessagePolicy: FallbackToLogsOnError
              env:
                - {name: CLAVIGER_ENDPOINT, value: {{ join "," $endpoints | quote }}}
                - {name: CLAVIGER_IDENTITY, value: /etc/claviger/identity}
                {{- range $kind, $secret := $credentials }}
                - {name: CLAVIGER_{{ upper $kind }}_CREDENTIALS, value: /etc/claviger/{{ $kind }}/credentials}
                {{- end }}
                {{- with $job.env }}{{ toYaml . | nindent 16 }}{{ end }}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              {{- with $job.resources }}
              resources: {{ toJson . }}
              {{- else }}
              resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
              {{- end }}
              volumeMounts:
                - {name: identity, mountPath: /etc/claviger/identity, readOnly: {{ ne $key "renew" }}}
                {{- range $kind, $secret := $credentials }}
                - {name: {{ $kind }}-credentials, mountPath: /etc/claviger/{{ $kind }}, readOnly: true}
                {{- end }}
                {{- if eq $key "auditExport" }}
                - {name: cursor, mountPath: /var/lib/claviger}
                {{- end }}
                {{- with $job.volumeMounts }}{{ toYaml . | nindent 16 }}{{ end }}
          volumes:
            - name: identity
              {{- if $job.identityClaim }}
              persistentVolumeClaim: {claimName: {{ quote $job.identityClaim }}}
              {{- else }}
              secret: {secretName: {{ quote $job.identitySecret }}, defaultMode: 288}
              {{- end }}
            {{- range $kind, $secret := $credentials }}
            - name: {{ $kind }}-credentials
              secret: {secretName: {{ quote $secret }}, defaultMode: 288}
            {{- end }}
            {{- if eq $key "auditExport" }}
            - name: cursor
              persistentVolumeClaim: {claimName: {{ $name }}}
            {{- end }}
            {{- with $job.volumes }}{{ toYaml . | nindent 12 }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
