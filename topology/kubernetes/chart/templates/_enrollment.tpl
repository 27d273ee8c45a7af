{{/* Is not empty if pods enroll. Fails if they could not. */}}
{{- define "claviger.enrolls" -}}
{{- $enrollment := .Values.enrollment | default dict }}
{{- if $enrollment.enabled }}
{{- $port := regexFind "[0-9]+$" (.Values.signer | default "") | atoi }}
{{- if not (and (regexMatch "^[^/ ]+:[0-9]+$" (.Values.signer | default "")) (le 1 $port) (le $port 65535)) }}
{{- fail "enrollment needs `signer`, the HOST:PORT of the signer, with a port from 1 to 65535" }}
{{- end }}
{{- if not $enrollment.trustDomain }}{{ fail "enrollment needs enrollment.trustDomain, as in the topology" }}{{ end }}
{{- if not (contains "-----BEGIN CERTIFICATE-----" ($enrollment.authorities | default "")) }}
{{- fail "enrollment needs the signer's ca.pem: add --set-file enrollment.authorities=FILE" }}
{{- end -}}
true
{{- end }}
{{- end }}

{{/* The arguments with which a pod enrolls. Takes `root`, and the identity's `name` and `folder`. */}}
{{- define "claviger.enrollmentArguments" -}}
- --identity={{ .folder }}
- --signer={{ .root.Values.signer }}
- --ca=/etc/claviger/enrollment/ca.pem
- --name={{ .name }}
- --token-file=/etc/claviger/enrollment/token
{{- end }}

{{/*
A container that enrolls. Takes what the arguments take, the `mount` of the volume with the folder, and whether it
`follows` the certificate as a sidecar.
*/}}
{{- define "claviger.enrollmentContainer" -}}
- name: {{ ternary "renew" "enroll" (not (empty .follows)) }}
  command: [claviger, ca, enroll]
  args:
    {{- include "claviger.enrollmentArguments" . | nindent 4 }}
    {{- if .follows }}
    - --follow
  restartPolicy: Always
    {{- else }}
    # The kubelet repeats a container that has failed, and the pod's status then tells why.
    - --wait=1m
    {{- end }}
  {{- include "claviger.container" .root | nindent 2 }}
  terminationMessagePolicy: FallbackToLogsOnError
  resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}
  volumeMounts:
    - {{ .mount }}
    - {name: enrollment, mountPath: /etc/claviger/enrollment, readOnly: true}
{{- end }}

{{- define "claviger.signerAudience" -}}
{{ .Values.enrollment.audience | default "claviger-signer" }}
{{- end }}

{{/* The signer's authorities, and a token that only the signer accepts. */}}
{{- define "claviger.enrollmentVolume" -}}
- name: enrollment
  projected:
    defaultMode: 288
    sources:
      - configMap: {name: {{ .Release.Name }}-authorities}
      - serviceAccountToken:
          path: token
          audience: {{ include "claviger.signerAudience" . | quote }}
          expirationSeconds: 600
{{- end }}
