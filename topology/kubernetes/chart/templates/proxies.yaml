{{- $seen := dict }}
{{- range .Values.proxies }}
{{- $name := printf "%s-proxy-%s" $.Release.Name .placement }}
{{- if gt (len $name) 63 }}{{ fail (printf "%s: a Service's name has 63 characters at most" $name) }}{{ end }}
{{- if hasKey $seen $name }}{{ fail (printf "the proxy of %s is there twice" .placement) }}{{ end }}
{{- $_ := set $seen $name true }}
{{- $labels := printf "{%s, claviger/placement: %q}" (include "claviger.proxyLabels" $) .placement }}
{{- $service := .service | default dict }}
---
apiVersion: v1
kind: Service
{{ include "claviger.metadata" (dict "root" $ "name" $name "labels" $labels "annotations" $service.annotations) }}
spec:
  {{- include "claviger.exposure" (dict "service" $service "name" $name) | nindent 2 }}
  selector: {{ $labels }}
  ports:
    - {name: https, port: 443, targetPort: https{{ with $service.nodePort }}, nodePort: {{ . }}{{ end }}}
---
apiVersion: apps/v1
kind: Deployment
{{ include "claviger.metadata" (dict "root" $ "name" $name "labels" $labels) }}
spec:
  replicas: {{ dig "replicas" 2 . }}
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- $template := include "claviger.proxyPod" (dict "root" $ "proxy" . "labels" $labels) }}
    {{- include "claviger.pod" (dict "root" $ "kind" "proxies" "own" .pod "template" $template) | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "claviger.metadata" (dict "root" $ "name" $name) }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ $labels }}
{{- end }}

{{- define "claviger.proxyPod" -}}
{{- $root := .root }}
{{- $labels := .labels }}
{{- with .proxy -}}
metadata:
  labels: {{ $labels }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
  tolerations: {{ toJson (.tolerations | default list) }}
  nodeSelector: {{ toJson (.nodeSelector | default dict) }}
  # Plaintext passes the proxy, so it runs only where its jurisdictions are true.
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - {key: topology.kubernetes.io/region, operator: In, values: {{ toJson .regions }}}
  topologySpreadConstraints:
    {{- range list "topology.kubernetes.io/region" "kubernetes.io/hostname" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{ $labels }}
    {{- end }}
  securityContext: {{- include "claviger.podUser" . | nindent 4 }}
  containers:
    - name: proxy
      command: [claviger, proxy, {{ quote .placement }}]
      args:
        - --listen=0.0.0.0:7700
        - --ca=/etc/claviger/authority/ca.pem
        - --certificate=/etc/claviger/certificate
        {{- with .balance }}
        - --balance={{ . }}
        {{- end }}
        {{- range .jurisdictions }}
        - {{ printf "--jurisdiction=%s" . | quote }}
        {{- end }}
        - --node
        {{- range .nodes }}
        - {{ quote . }}
        {{- end }}
      {{- include "claviger.container" $root | nindent 6 }}
      {{- with .resources }}
      resources: {{ toJson . }}
      {{- else }}
      resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 512Mi}}
      {{- end }}
      volumeMounts:
        - {name: authority, mountPath: /etc/claviger/authority, readOnly: true}
        - {name: certificate, mountPath: /etc/claviger/certificate, readOnly: true}
      ports:
        - {name: https, containerPort: 7700}
      # A restart does not help while the nodes are away, so only readiness depends on them.
      livenessProbe: {tcpSocket: {port: https}, timeoutSeconds: 5, failureThreshold: 6}
      readinessProbe: {httpGet: {path: /healthz/{{ .placement }}, port: https, scheme: HTTPS}, periodSeconds: 2}
      # The Service sends new connections for a moment after the pod is told to stop.
      lifecycle: {preStop: {sleep: {seconds: 5}}}
  volumes:
    - name: authority
      configMap: {name: {{ quote .caConfigMap }}}
    - name: certificate
      {{- include "claviger.certificateVolume" .certificateSecret | nindent 6 }}
{{- end }}
{{- end }}
