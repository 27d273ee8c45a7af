{{- range include "claviger.nodes" . | fromJsonArray }}
{{- if (.seals.networkPolicy | default dict).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-egress" .fullName)) }}
spec:
  podSelector:
    matchLabels: {{ .labels }}
  policyTypes: [Egress]
  egress:
    # A policy closes every destination that it does not name.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        - {port: {{ $.Values.ports.peer }}}
        {{- with $.Values.signer }}
        - {port: {{ splitList ":" . | last | int }}}
        {{- end }}
    {{- with .seals.networkPolicy.egress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
