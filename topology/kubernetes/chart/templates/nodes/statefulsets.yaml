{{- range $node := include "claviger.nodes" . | fromJsonArray }}
---
# One for each node: a node has its own region and Secret, and any one of them may be removed.
apiVersion: apps/v1
kind: StatefulSet
{{ include "claviger.metadata" (dict "root" $ "name" .fullName "labels" .labels) }}
spec:
  replicas: 1
  serviceName: {{ .fullName }}
  # A new image would restart all nodes at once. Delete their pods one after the other.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{ .labels }}
  template:
    {{- $template := include "claviger.nodePod" (dict "root" $ "node" .) }}
    {{- include "claviger.pod" (dict "root" $ "kind" "nodes" "own" .pod "template" $template) | nindent 4 }}
  volumeClaimTemplates:
    {{- range list "data" "audit" }}
    - metadata: {name: {{ . }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $node.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ get $node.storage . }}}
    {{- end }}
{{- end }}
