{{/* Is not empty if the release checks and restarts its nodes by hooks. */}}
{{- define "claviger.hasHooks" -}}
{{- if and (.Values.upgrade | default dict).enabled .Values.nodes }}true{{ end }}
{{- end }}

{{/*
The annotations of a hook as JSON. Takes its `phase`, which is before or after, and its `weight`. Flux runs the hooks of
Helm. Argo CD would run the later one only when all pods are ready, and so would never replace a broken one. There it
is a Sync hook, which starts after the StatefulSets because Argo CD applies Jobs after them.
*/}}
{{- define "claviger.hookAnnotations" -}}
{{- $isBefore := eq .phase "before" }}
{{- dict
  "helm.sh/hook" (ternary "pre-install,pre-upgrade,pre-rollback" "post-install,post-upgrade,post-rollback" $isBefore)
  "helm.sh/hook-weight" (toString .weight)
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
  "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed"
  "argocd.argoproj.io/hook" (ternary "PreSync" "Sync" $isBefore)
  "argocd.argoproj.io/sync-wave" (toString .weight)
  "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation,HookSucceeded"
  | toJson }}
{{- end }}

{{- define "claviger.hookLabels" -}}
{app.kubernetes.io/name: claviger-hook, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{/* An account with a Role of the same name. Takes what the metadata takes, and the `rules` as YAML. */}}
{{- define "claviger.hookAccount" -}}
{{ include "claviger.account" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "claviger.metadata" . }}
rules: {{- .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "claviger.metadata" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ .name }}, namespace: {{ quote .root.Release.Namespace }}}
{{- end }}

{{/* The Job of a hook. Takes `root`, `name`, `phase`, `weight`, and the `parts` of its pod as YAML. */}}
{{- define "claviger.hookJob" -}}
{{- $annotations := include "claviger.hookAnnotations" . | fromJson -}}
apiVersion: batch/v1
kind: Job
{{ include "claviger.metadata" (dict "root" .root "name" .name "labels" (include "claviger.hookLabels" .root) "annotations" $annotations) }}
spec:
  backoffLimit: 0
  # The commands have limits of their own. This one ends a Job whose pod never starts.
  activeDeadlineSeconds: {{ ternary 1800 86400 (eq .phase "before") }}
  # A hook keeps no state, so a new pod goes on where an evicted one has ended.
  podFailurePolicy:
    rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
  template: {{- include "claviger.hookPod" . | nindent 4 }}
{{- end }}

{{/* Takes `root`, and the `parts` in which hooks differ: `spec`, and the fields of the one `container`. */}}
{{- define "claviger.hookPod" -}}
{{- $parts := fromYaml .parts }}
{{- with $parts.Error }}{{ fail . }}{{ end }}
{{- $pod := include "claviger.commonHookPod" .root | fromYaml }}
{{- include "claviger.merge" (dict "into" (first $pod.spec.containers) "from" $parts.container) }}
{{- include "claviger.merge" (dict "into" $pod.spec "from" $parts.spec) }}
{{- include "claviger.pod" (dict "root" .root "kind" "hooks" "template" (toYaml $pod)) }}
{{- end }}

{{- define "claviger.commonHookPod" -}}
metadata:
  labels: {{ include "claviger.hookLabels" . }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
  securityContext: {{- include "claviger.podUser" . | nindent 4 }}
  containers:
    - terminationMessagePolicy: FallbackToLogsOnError
      {{- include "claviger.container" . | nindent 6 }}
      resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 512Mi}}
{{- end }}

{{/* The volumes with the identity of RELEASE-upgrade. Fails if it has none. */}}
{{- define "claviger.hookIdentityVolumes" -}}
{{- $upgrade := .Values.upgrade }}
{{- if and $upgrade.identitySecret $upgrade.name }}
{{- fail "upgrade: set only one of `name` and `identitySecret`" }}
{{- else if $upgrade.identitySecret -}}
- name: identity
  secret: {secretName: {{ quote $upgrade.identitySecret }}, defaultMode: 288}
{{- else if and $upgrade.name (include "claviger.enrolls" .) -}}
- name: identity
  emptyDir: {medium: Memory, sizeLimit: 1Mi}
{{ include "claviger.enrollmentVolume" . }}
{{- else }}
{{- fail "upgrade: the hooks need an identity; set upgrade.identitySecret, or upgrade.name and `enrollment`" }}
{{- end }}
{{- end }}
