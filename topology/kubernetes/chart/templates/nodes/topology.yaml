{{- with .Values.topology }}
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-topology" $.Release.Name)) }}
data:
  topology.yaml: {{ include "claviger.publicText" (list "topology" .) }}
{{- end }}
