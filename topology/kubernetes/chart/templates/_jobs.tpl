{{/*
What the tasks differ in. `minute` and `hour` keep them apart when they run hourly or daily. The drill fails between a
turnover and the next backup, so its retries last more than an hour.
*/}}
{{- define "claviger.tasks" -}}
backup: {name: backup, every: 1h, minute: 0, hour: 0, retries: 6, locations: [to, shares]}
prune: {name: prune, every: 1d, minute: 20, hour: 3, retries: 6, locations: [to]}
drill: {name: drill, every: 1d, minute: 20, hour: 4, retries: 16, locations: [to]}
wipe: {name: wipe, every: 1d, minute: 20, hour: 5, retries: 6, locations: [shares]}
auditExport: {name: audit-export, every: 5m, minute: 0, hour: 0, retries: 1, locations: []}
renew: {name: renew, every: 1h, minute: 40, hour: 0, retries: 2, locations: []}
{{- end }}

{{/* The cron schedule for `every`. Only intervals that divide an hour or a day give even gaps. */}}
{{- define "claviger.schedule" -}}
{{- $count := regexFind "[0-9]+" .every | int }}
{{- $minutes := mul $count (get (dict "m" 1 "h" 60 "d" 1440) (regexFind "[mhd]" .every)) }}
{{- if and (lt $minutes 60) (eq (mod 60 $minutes) 0) -}}
*/{{ $minutes }} * * * *
{{- else if eq $minutes 1440 -}}
{{ .minute }} {{ .hour }} * * *
{{- else if and (eq (mod $minutes 60) 0) (eq (mod 1440 $minutes) 0) -}}
{{ .minute }} */{{ div $minutes 60 }} * * *
{{- else }}
{{- fail (printf "%s: every: %s divides neither an hour nor a day; add a `schedule`" .place .every) }}
{{- end }}
{{- end }}

{{/* The arguments of `claviger` for a task, as JSON. */}}
{{- define "claviger.taskArguments" -}}
{{- $placement := .job.placement }}
{{- $from := printf "--from=%s" .job.to }}
{{- $shares := printf "--shares=%s" .job.shares }}
{{- $all := dict
  "backup" (list "backup" "create" $placement (printf "--to=%s" .job.to) $shares (printf "--every=%s" .task.every))
  "prune" (list "backup" "prune" $placement $from)
  "drill" (list "drill" "restore" $placement $from)
  "wipe" (list "custodian" "wipe" $placement $shares)
  "audit-export" (list "audit" "export" $placement "--cursor=/var/lib/claviger/cursor")
  "renew" (list "ca" "renew" (printf "--signer=%s" .signer) "--if-due") }}
{{- $follow := ternary (list) (list "--follow") (empty .task.follow) }}
{{- concat (get $all .task.name) $follow (.task.args | default list) | toJson }}
{{- end }}

{{/* Fails for a task that could never succeed, or whose success would mean nothing. */}}
{{- define "claviger.checkTask" -}}
{{- $job := .job }}
{{- $place := .task.place }}
{{- if ne (list $job.identitySecret $job.identityClaim $job.identityName | compact | len) 1 }}
{{- fail (printf "%s: set one of identitySecret and identityClaim, or identityName with `enrollment`" $place) }}
{{- end }}
{{- if and $job.identityName (not (include "claviger.enrolls" .root)) }}
{{- fail (printf "%s: identityName needs `enrollment`" $place) }}
{{- end }}
{{- range .task.locations }}
{{- if not (get $job .) }}{{ fail (printf "%s: set the location `%s`" $place .) }}{{ end }}
{{- end }}
{{- $arguments := .task.args | default list | join " " }}
{{- if eq .task.name "audit-export" }}
{{- if not (regexMatch "(^| )--(file|syslog|https)[ =]" $arguments) }}
{{- fail (printf "%s: args needs a destination: --https, --syslog or --file" $place) }}
{{- end }}
{{- if not (regexMatch "(^| )--jurisdiction[ =]" $arguments) }}
{{- fail (printf "%s: args needs the destination's --jurisdiction" $place) }}
{{- end }}
{{- end }}
{{- if and .task.follow (ne .task.name "audit-export") }}
{{- fail (printf "%s: only auditExport can `follow`" $place) }}
{{- end }}
{{- if regexMatch "(^| )--(follow|every)($|[ =])" $arguments }}
{{- fail (printf "%s: take --follow and --every out of args; `every` repeats the task" $place) }}
{{- end }}
{{- if and (eq .task.name "renew") (not (and .signer $job.identityClaim)) }}
{{- fail (printf "%s: renewing needs `signer`, and an identityClaim since a pod cannot write to a Secret" $place) }}
{{- end }}
{{- end }}

{{/* The template of a task's pod. */}}
{{- define "claviger.taskPod" -}}
{{- $job := .job }}
{{- $task := .task }}
{{- $credentials := dict }}
{{- if and (has "to" $task.locations) $job.backupsCredentials }}
{{- $_ := set $credentials "backups" $job.backupsCredentials }}
{{- end }}
{{- $usesShares := or (has "shares" $task.locations) (regexMatch "--shares[ =]" (join " " $task.args)) }}
{{- if and $usesShares $job.sharesCredentials }}
{{- $_ := set $credentials "shares" $job.sharesCredentials }}
{{- end -}}
metadata:
  labels: {{ .labels }}
spec:
  restartPolicy: {{ if $task.follow }}Always{{ else }}Never{{ end }}
  # `backup destination` binds a directory to the host's name, so all runs need the same one.
  hostname: {{ .prefix }}-jobs
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .root.Values.image.pullSecrets }}
  nodeSelector: {{ toJson ($job.nodeSelector | default dict) }}
  tolerations: {{ toJson ($job.tolerations | default list) }}
  securityContext:
    {{- include "claviger.podUser" . | nindent 4 }}
    fsGroupChangePolicy: OnRootMismatch
  {{- include "claviger.podAccount" (ternary "" .account (empty $job.identityName)) | nindent 2 }}
  {{- with $job.identityName }}
  {{- $enrollment := dict "root" $.root "name" . "folder" "/etc/claviger/identity"
    "mount" "{name: identity, mountPath: /etc/claviger/identity}" }}
  initContainers:
    {{- include "claviger.enrollmentContainer" $enrollment | nindent 4 }}
    {{- if $task.follow }}{{ include "claviger.enrollmentContainer" (set $enrollment "follows" true) | nindent 4 }}{{ end }}
  {{- end }}
  containers:
    - name: {{ $task.name }}
      command: [claviger]
      args: {{ include "claviger.taskArguments" . }}
      terminationMessagePolicy: FallbackToLogsOnError
      env:
        - {name: CLAVIGER_ENDPOINT, value: {{ quote .endpoints }}}
        - {name: CLAVIGER_IDENTITY, value: /etc/claviger/identity}
        {{- range $kind, $secret := $credentials }}
        - {name: CLAVIGER_{{ upper $kind }}_CREDENTIALS, value: /etc/claviger/{{ $kind }}/credentials}
        {{- end }}
        {{- with $job.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- include "claviger.container" .root | nindent 6 }}
      {{- with $job.resources }}
      resources: {{ toJson . }}
      {{- else }}
      resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
      {{- end }}
      volumeMounts:
        - {name: identity, mountPath: /etc/claviger/identity, readOnly: {{ ne $task.name "renew" }}}
        {{- range $kind, $secret := $credentials }}
        - {name: {{ $kind }}-credentials, mountPath: /etc/claviger/{{ $kind }}, readOnly: true}
        {{- end }}
        {{- if eq $task.name "audit-export" }}
        - {name: cursor, mountPath: /var/lib/claviger}
        {{- end }}
        {{- with $job.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - name: identity
      {{- if $job.identityClaim }}
      persistentVolumeClaim: {claimName: {{ quote $job.identityClaim }}}
      {{- else if $job.identitySecret }}
      secret: {secretName: {{ quote $job.identitySecret }}, defaultMode: 288}
      {{- else }}
      emptyDir: {medium: Memory, sizeLimit: 1Mi}
    {{- include "claviger.enrollmentVolume" .root | nindent 4 }}
      {{- end }}
    {{- range $kind, $secret := $credentials }}
    - name: {{ $kind }}-credentials
      secret: {secretName: {{ quote $secret }}, defaultMode: 288}
    {{- end }}
    {{- if eq $task.name "audit-export" }}
    - name: cursor
      persistentVolumeClaim: {claimName: {{ .name }}}
    {{- end }}
    {{- with $job.volumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
