{{/*
Every pod of the chart passes through this template, which adds the user's options. It takes:
  root      the chart's context
  kind      the pod's key under `pods`
  own       the `pod` of its entry, if it has one
  template  the chart's template of the pod, as YAML. Its first container is the main one.
*/}}
{{- define "claviger.pod" -}}
{{- $values := .root.Values }}
{{- $options := include "claviger.podOptions" . | fromJson }}
{{- $pod := fromYaml .template }}
{{- with $pod.Error }}{{ fail (printf "pods.%s: %s" $.kind .) }}{{ end }}
{{- $untouched := toJson $pod }}
{{- $spec := $pod.spec }}

{{- if and $values.openShift (ne .kind "plugin") }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}{{ $_ := unset $spec.securityContext . }}{{ end }}
{{- end }}

{{- $image := include "claviger.image" .root | trimAll "\"" }}
{{- range concat ($spec.initContainers | default list) $spec.containers }}
{{- if eq (toString .image) $image }}
{{- $added := dict }}
{{- with $values.image.pullPolicy }}{{ $_ := set $added "imagePullPolicy" . }}{{ end }}
{{- with $options.containerSecurityContext }}{{ $_ := set $added "securityContext" . }}{{ end }}
{{- /* An init container's requests count for the whole pod too, but those of a sidecar would count twice. */}}
{{- if and $options.resources (not .restartPolicy) }}{{ $_ := set $added "resources" $options.resources }}{{ end }}
{{- include "claviger.merge" (dict "into" . "from" $added) }}
{{- end }}
{{- end }}
{{- include "claviger.merge" (dict "into" (first $spec.containers) "from" (pick $options "args" "env" "volumeMounts")) }}

{{- $ofSpec := pick $options "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints"
  "securityContext" "volumes" "initContainers" "containers" }}
{{- /* Selectors, restarts and the regions that may hold keys depend on these, so no option replaces them. */}}
{{- $fixed := deepCopy (dict "metadata" $pod.metadata "spec" (pick $spec "nodeSelector")) }}
{{- include "claviger.merge" (dict "into" $pod "from" (dict "metadata" (pick $options "labels" "annotations") "spec" $ofSpec)) }}
{{- include "claviger.merge" (dict "into" $pod "from" $fixed) }}

{{- /* A template without options keeps its comments. */}}
{{- if eq (toJson $pod) $untouched }}{{ .template }}{{ else }}{{ toYaml $pod }}{{ end }}
{{- end }}

{{/* The options of one pod as JSON, merged from the most general to the most specific. */}}
{{- define "claviger.podOptions" -}}
{{- $values := .root.Values }}
{{- $pods := $values.pods | default dict }}
{{- $general := list (dict "labels" $values.commonLabels "priorityClassName" $values.priorityClassName) $pods.all }}
{{- $options := dict }}
{{- range $layer := $general }}
{{- range $key, $value := $layer }}
{{- /* What is meant for the other pods could take the plugin off the control plane, which then loses its Secrets. */}}
{{- if and $value (or (ne $.kind "plugin") (has $key (list "labels" "annotations"))) }}
{{- include "claviger.merge" (dict "into" $options "from" (dict $key $value)) }}
{{- end }}
{{- end }}
{{- end }}
{{- range list (get $pods .kind) .own }}
{{- include "claviger.merge" (dict "into" $options "from" (. | default dict)) }}
{{- end }}
{{- toJson $options }}
{{- end }}

{{/* Changes the map `into`: maps merge key by key, lists grow, and other values are replaced. It prints nothing. */}}
{{- define "claviger.merge" -}}
{{- range $key, $value := .from }}
{{- $present := get $.into $key }}
{{- if kindIs "invalid" $value }}
{{- $_ := unset $.into $key }}
{{- else if and (kindIs "map" $present) (kindIs "map" $value) }}
{{- include "claviger.merge" (dict "into" $present "from" $value) }}
{{- else if and (eq $key "nodeSelectorTerms") $present $value }}
{{- /* One matching term is enough for the scheduler, so a further term would admit further machines. */}}
{{- $terms := list }}
{{- range $first := $present }}
{{- range $second := $value }}
{{- $term := deepCopy $first }}
{{- include "claviger.merge" (dict "into" $term "from" $second) }}
{{- $terms = append $terms $term }}
{{- end }}
{{- end }}
{{- $_ := set $.into $key $terms }}
{{- else if and (kindIs "slice" $present) (kindIs "slice" $value) }}
{{- $_ := set $.into $key (concat $present (deepCopy $value)) }}
{{- else }}
{{- $_ := set $.into $key (deepCopy $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields of a pod's security context that all but the plugin have. */}}
{{- define "claviger.podUser" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The image and the rights of a container, for all but the plugin. */}}
{{- define "claviger.container" -}}
image: {{ include "claviger.image" . }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}
