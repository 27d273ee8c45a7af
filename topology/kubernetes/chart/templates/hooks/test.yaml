{{- if include "claviger.hasHooks" . }}
{{- /* The pod stays after a success too, so that `helm test --logs` can show the findings. */}}
{{- $annotations := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $pod := include "claviger.hookPod" (dict "root" . "parts" (include "claviger.testParts" .)) | fromYaml }}
{{- $annotations = merge $annotations ($pod.metadata.annotations | default dict) }}
apiVersion: v1
kind: Pod
{{ include "claviger.metadata" (dict "root" . "name" (printf "%s-test" .Release.Name) "labels" (toJson $pod.metadata.labels) "annotations" $annotations) }}
spec: {{- toYaml $pod.spec | nindent 2 }}
{{- end }}

{{- define "claviger.testParts" -}}
{{- $mount := "{name: identity, mountPath: /etc/claviger/identity}" -}}
container:
  name: doctor
  command: [claviger, doctor]
  args: [--identity=/etc/claviger/identity]
  env:
    - {name: CLAVIGER_ENDPOINT, value: {{ include "claviger.endpoints" . | quote }}}
  volumeMounts: [{{ $mount }}]
spec:
  serviceAccountName: {{ .Release.Name }}-upgrade
  {{- with .Values.upgrade.name }}
  initContainers:
    {{- include "claviger.enrollmentContainer" (dict "root" $ "name" . "folder" "/etc/claviger/identity" "mount" $mount) | nindent 4 }}
  {{- end }}
  volumes: {{- include "claviger.hookIdentityVolumes" . | nindent 4 }}
{{- end }}
