{{- range include "claviger.nodes" . | fromJsonArray }}
{{- $nodePorts := .service.nodePorts | default dict }}
---
apiVersion: v1
kind: Service
{{ include "claviger.metadata" (dict "root" $ "name" .fullName "labels" .labels "annotations" .service.annotations) }}
spec:
  {{- include "claviger.exposure" (dict "service" .service "name" .fullName) | nindent 2 }}
  # A node becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector: {{ .labels }}
  ports:
    - {name: peer, port: {{ $.Values.ports.peer }}{{ with $nodePorts.peer }}, nodePort: {{ . }}{{ end }}}
    - {name: api, port: {{ $.Values.ports.api }}{{ with $nodePorts.api }}, nodePort: {{ . }}{{ end }}}
    {{- with $.Values.ports.http }}
    # Meshes and load balancers take a port named http for plaintext.
    - {name: https, port: {{ . }}{{ with $nodePorts.http }}, nodePort: {{ . }}{{ end }}}
    {{- end }}
    {{- range ($.Values.kmip | default dict).ports }}
    - {name: kmip-{{ . }}, port: {{ . }}}
    {{- end }}
{{- end }}
