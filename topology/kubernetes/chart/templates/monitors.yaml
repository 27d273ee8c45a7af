{{- $monitor := .Values.serviceMonitor | default dict }}
{{- $targets := list }}
{{- /* The alerts find the programs by these names of jobs. */}}
{{- if and $monitor.enabled .Values.nodes }}
{{- $targets = append $targets (dict "name" "nodes" "job" "claviger" "port" .Values.ports.metrics
  "pods" (include "claviger.nodeLabels" .) "instance" "__meta_kubernetes_pod_label_claviger_node") }}
{{- end }}
{{- if and $monitor.enabled .Values.plugin.enabled .Values.plugin.metricsPort }}
{{- $targets = append $targets (dict "name" "plugin" "job" "claviger-plugin" "port" .Values.plugin.metricsPort
  "pods" (include "claviger.pluginLabels" .) "instance" "__meta_kubernetes_pod_node_name") }}
{{- end }}
{{- range $targets }}
{{- $name := printf "%s-%s-metrics" $.Release.Name .name }}
{{- $labels := printf "{%s, app.kubernetes.io/component: metrics}" .pods }}
---
# The metrics have no authentication, so they stay off the Services that may have a load balancer.
apiVersion: v1
kind: Service
{{ include "claviger.metadata" (dict "root" $ "name" $name "labels" $labels) }}
spec:
  clusterIP: None
  # The metrics of a pod that is not ready matter most.
  publishNotReadyAddresses: true
  selector: { {{- .pods -}} }
  ports:
    - {name: metrics, port: {{ .port }}}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "claviger.metadata" (dict "root" $ "name" $name "labels" (toJson ($monitor.labels | default dict))) }}
spec:
  selector:
    matchLabels: {{ $labels }}
  endpoints:
    - port: metrics
      {{- with $monitor.interval }}
      interval: {{ . }}
      {{- end }}
      relabelings:
        - {targetLabel: job, replacement: {{ .job }}}
        # A pod's address changes with each restart.
        - {targetLabel: instance, sourceLabels: [{{ .instance }}]}
{{- end }}
