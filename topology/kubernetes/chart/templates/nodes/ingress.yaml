{{- $policy := (.Values.http | default dict).networkPolicy | default dict }}
{{- if and $policy.enabled .Values.nodes }}
{{- if not .Values.ports.http }}{{ fail "http.networkPolicy needs ports.http" }}{{ end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-nodes" .Release.Name)) }}
spec:
  podSelector:
    matchLabels: { {{- include "claviger.nodeLabels" . -}} }
  policyTypes: [Ingress]
  ingress:
    # A policy closes every port that it does not name.
    - ports: [{port: {{ .Values.ports.peer }}}, {port: {{ .Values.ports.api }}}, {port: {{ .Values.ports.metrics }}}]
    - ports: [{port: {{ .Values.ports.http }}}]
      from:
        - podSelector:
            matchLabels: { {{- include "claviger.proxyLabels" . -}} }
        {{- with $policy.from }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- range (.Values.kmip | default dict).ports }}
    - ports: [{port: {{ . }}}]
    {{- end }}
{{- end }}
