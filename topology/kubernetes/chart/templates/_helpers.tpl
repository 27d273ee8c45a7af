{{/*
`helm upgrade --reuse-values` brings no defaults for values that the former chart lacked. So every template must work
without the values that came after the first chart, and repeats their defaults.
*/}}

{{- define "claviger.image" -}}
{{- $image := .Values.image }}
{{- $tag := $image.tag | default .Chart.AppVersion }}
{{- if not $image.digest }}
{{- printf "%s:%s" $image.repository $tag | quote }}
{{- else if $image.tag }}
{{- printf "%s:%s@%s" $image.repository $tag $image.digest | quote }}
{{- else }}
{{- printf "%s@%s" $image.repository $image.digest | quote }}
{{- end }}
{{- end }}

{{- define "claviger.nodeLabels" -}}
app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "claviger.proxyLabels" -}}
app.kubernetes.io/name: claviger-proxy, app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "claviger.pluginLabels" -}}
app.kubernetes.io/name: claviger-kms-plugin, app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The metadata of an object. Takes `root`, `name`, and optionally `labels` as YAML and `annotations`. */}}
{{- define "claviger.metadata" -}}
{{- $labels := merge (.labels | default "" | fromYaml) (.root.Values.commonLabels | default dict) }}
{{- $annotations := merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) -}}
metadata:
  name: {{ quote .name }}
  {{- if or $labels (hasKey . "labels") }}
  labels: {{ toJson $labels }}
  {{- end }}
  {{- if or $annotations (hasKey . "annotations") }}
  annotations: {{ toJson $annotations }}
  {{- end }}
{{- end }}

{{/* The text of a file for a ConfigMap, which is no place for a key. Takes a list of the value's name and the text. */}}
{{- define "claviger.publicText" -}}
{{- if regexMatch "-----BEGIN [A-Z ]*PRIVATE KEY" (last .) }}
{{- fail (printf "%s goes into a ConfigMap, but contains a private key: name a file without one" (first .)) }}
{{- end }}
{{- toJson (last .) }}
{{- end }}

{{/*
The account of a pod. Takes its name, which is empty for the namespace's default. The API server copies the name to the
deprecated field, and would copy it back when an upgrade only leaves it out.
*/}}
{{- define "claviger.podAccount" -}}
serviceAccountName: {{ quote . }}
serviceAccount: {{ quote . }}
{{- end }}

{{/* An account whose pods get only the tokens that they ask for. Takes what the metadata takes. */}}
{{- define "claviger.account" -}}
apiVersion: v1
kind: ServiceAccount
{{ include "claviger.metadata" . }}
automountServiceAccountToken: false
{{- end }}

{{/* The fields of a Service that say how it is reached. Takes `service`, and its `name` for errors. */}}
{{- define "claviger.exposure" -}}
{{- $type := .service.type | default "ClusterIP" }}
{{- if and (eq $type "ClusterIP") (or .service.nodePort .service.nodePorts) }}
{{- fail (printf "%s: a node port needs the service type NodePort or LoadBalancer" .name) }}
{{- end -}}
type: {{ $type }}
{{- if ne $type "ClusterIP" }}
{{- with .service.externalTrafficPolicy }}
externalTrafficPolicy: {{ . }}
{{- end }}
{{- end }}
{{- if eq $type "LoadBalancer" }}
{{- with pick .service "loadBalancerClass" "loadBalancerSourceRanges" }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}

{{/* A claim that outlasts the release. Takes `root`, `name`, `labels` and `size`. */}}
{{- define "claviger.keptClaim" -}}
apiVersion: v1
kind: PersistentVolumeClaim
{{- $kept := dict "helm.sh/resource-policy" "keep" }}
{{ include "claviger.metadata" (dict "root" .root "name" .name "labels" .labels "annotations" $kept) }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .root.Values.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ .size }}}
{{- end }}

{{/* Shows a Secret of the type kubernetes.io/tls as cert.pem and key.pem, with mode 0440. */}}
{{- define "claviger.certificateVolume" -}}
secret:
  secretName: {{ quote . }}
  defaultMode: 288
  items: [{key: tls.crt, path: cert.pem}, {key: tls.key, path: key.pem}]
{{- end }}

{{/* The API ports of this release's nodes, with commas between them. */}}
{{- define "claviger.endpoints" -}}
{{- $endpoints := list }}
{{- range .Values.nodes }}
{{- $host := printf "%s-%s.%s.svc" $.Release.Name .name $.Release.Namespace }}
{{- $endpoints = append $endpoints (printf "%s:%d" $host (int $.Values.ports.api)) }}
{{- end }}
{{- join "," $endpoints }}
{{- end }}
