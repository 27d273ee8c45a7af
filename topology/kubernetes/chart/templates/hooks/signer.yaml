{{- $signer := .Values.signerServer | default dict }}
{{- if and $signer.enabled $signer.callers }}
{{- $name := printf "%s-signer-check" .Release.Name }}
{{- $annotations := include "claviger.hookAnnotations" (dict "phase" "before" "weight" -4) | fromJson }}
# A signer that runs keeps its former callers while the new file is faulty, and would fail only at its next start.
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" . "name" $name "annotations" $annotations) }}
data: {{- include "claviger.signerFiles" $signer | nindent 2 }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $name "phase" "before" "weight" -3 "parts" (include "claviger.signerCheckParts" .)) }}
{{- end }}

{{- define "claviger.signerCheckParts" -}}
container:
  name: check
  command: [claviger, kubernetes, release, check-signer]
  args:
    - --ca=/etc/claviger/authority
    - --callers=/etc/claviger/callers/callers.yaml
    {{- range .Values.signerServer.endpoints }}
    - {{ printf "--endpoint=%s" . | quote }}
    {{- end }}
  volumeMounts:
    - {name: authority, mountPath: /etc/claviger/authority, readOnly: true}
    - {name: callers, mountPath: /etc/claviger/callers, readOnly: true}
spec:
  volumes:
    - name: authority
      secret: {secretName: {{ quote .Values.signerServer.authoritySecret }}, defaultMode: 288}
    - name: callers
      configMap: {name: {{ .Release.Name }}-signer-check}
{{- end }}
