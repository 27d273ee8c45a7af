{{- if .Values.nodes }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "claviger.metadata" (dict "root" . "name" (printf "%s-nodes" .Release.Name)) }}
spec:
  # All nodes in this cluster but one. maxUnavailable would not count a node whose StatefulSet is scaled to zero.
  minAvailable: {{ include "claviger.minAvailable" . }}
  selector:
    matchLabels: { {{- include "claviger.nodeLabels" . -}} }
{{- end }}
