{{/* The template of a node's pod. Takes `root` and `node`. */}}
{{- define "claviger.nodePod" -}}
{{- $values := .root.Values }}
{{- $node := .node }}
{{- $seals := $node.seals -}}
metadata:
  labels: {{ merge (fromYaml $node.labels) ($seals.podLabels | default dict) | toJson }}
  {{- if and (include "claviger.hasHooks" .root) $values.topology }}
  # A node reads its topology only when it starts, so another topology makes the pod out of date.
  annotations: {claviger/topology-sha256: {{ sha256sum $values.topology | quote }}}
  {{- end }}
spec:
  {{- include "claviger.podAccount" $node.account.name | nindent 2 }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 60
  imagePullSecrets: {{ toJson $values.image.pullSecrets }}
  tolerations: {{ toJson ($node.tolerations | default list) }}
  nodeSelector:
    topology.kubernetes.io/region: {{ quote $node.region }}
    {{- with $node.zone }}
    topology.kubernetes.io/zone: {{ quote . }}
    {{- end }}
    {{- with $node.nodeSelector }}{{ toYaml . | nindent 4 }}{{ end }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: { {{- include "claviger.nodeLabels" .root -}} }
  securityContext:
    {{- include "claviger.podUser" . | nindent 4 }}
    # Otherwise each start would open the node's files to the group.
    fsGroupChangePolicy: OnRootMismatch
    {{- with $seals.supplementalGroups }}
    supplementalGroups: {{ toJson . }}
    {{- end }}
  {{- if or (has $node.identity (list "join" "enroll")) $seals.initContainers }}
  initContainers:
    {{- with $seals.initContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- end }}
  {{- if eq $node.identity "join" }}
    - name: join
      command: [claviger, node, join]
      args:
        - --token-file=/etc/claviger/secret/token
        - --identity=/var/lib/claviger/identity
        - --signer={{ $values.signer }}
      {{- include "claviger.nodeContainer" .root | nindent 6 }}
  {{- else if eq $node.identity "enroll" }}
    {{- $enrollment := dict "root" .root "name" $node.uri "folder" "/var/lib/claviger/identity"
      "mount" "{name: data, mountPath: /var/lib/claviger}" }}
    {{- include "claviger.enrollmentContainer" $enrollment | nindent 4 }}
  {{- end }}
  containers:
    - name: node
      command: [clavigerd]
      args: {{- include "claviger.nodeArguments" . | nindent 8 }}
      {{- include "claviger.nodeContainer" .root | nindent 6 }}
        {{- include "claviger.nodeMounts" . | nindent 8 }}
      ports:
        {{- range $port, $number := $values.ports }}
        - {name: {{ $port }}, containerPort: {{ $number }}}
        {{- end }}
        {{- range ($values.kmip | default dict).ports }}
        - {name: kmip-{{ . }}, containerPort: {{ . }}}
        {{- end }}
      startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, failureThreshold: 150}
      livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
      {{- $path := ternary "/readyz" "/quorumz" (empty ($values.disruptionBudget | default dict).probe) }}
      readinessProbe: {httpGet: {path: {{ $path }}, port: metrics}, periodSeconds: 2}
  volumes: {{- include "claviger.nodeVolumes" . | nindent 4 }}
{{- end }}

{{/* What the container that joins and the node's own have in common. It ends in the list of mounts. */}}
{{- define "claviger.nodeContainer" -}}
{{ include "claviger.container" . }}
{{- if include "claviger.hasHooks" . }}
# The hook quotes this message, and so needs no right to read logs.
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /var/lib/claviger}
  - {name: audit, mountPath: /var/lib/claviger/audit}
  - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
  - {name: secret, mountPath: /etc/claviger/secret, readOnly: true}
{{- end }}

{{- define "claviger.nodeArguments" -}}
{{- $node := .node }}
{{- $kmip := .root.Values.kmip | default dict -}}
- --topology=/etc/claviger/topology/topology.yaml
- --node={{ $node.name }}
- --data=/var/lib/claviger
{{- if $node.seals.passphrase }}
- --seal-passphrase-file=/etc/claviger/secret/passphrase
{{- end }}
- --seals=/etc/claviger/seals/seals.yaml
- --profile=production
{{- if $node.httpCertificateSecret }}
- --http-certificate=/etc/claviger/http
{{- end }}
{{- range $placement, $port := $kmip.ports }}
- {{ printf "--kmip=%s=%s:%v" $placement (ternary "[::]" "0.0.0.0" (not (empty $kmip.ipv6))) $port | quote }}
{{- end }}
{{- if $node.kmipCertificateSecret }}
- --kmip-identity=/etc/claviger/kmip
{{- end }}
{{- if eq $node.identity "secret" }}
- --identity=/etc/claviger/secret
{{- else if eq $node.identity "ownSecret" }}
- --identity=/etc/claviger/identity
{{- else }}
- --identity=/var/lib/claviger/identity
- --signer={{ .root.Values.signer }}
{{- end }}
{{- range $node.salvage }}
- --salvage=/salvage/{{ . }}
{{- end }}
{{- end }}

{{- define "claviger.nodeMounts" -}}
{{- $node := .node -}}
# No subPath: a kubelet brings changes only to a whole directory, and `claviger seal add` needs them.
- {name: seals, mountPath: /etc/claviger/seals, readOnly: true}
{{- if $node.identitySecret }}
- {name: identity, mountPath: /etc/claviger/identity, readOnly: true}
{{- end }}
{{- if $node.seals.tokens }}
- {name: tokens, mountPath: /etc/claviger/tokens, readOnly: true}
{{- end }}
{{- if $node.httpCertificateSecret }}
- {name: http-certificate, mountPath: /etc/claviger/http, readOnly: true}
{{- end }}
{{- if $node.kmipCertificateSecret }}
- {name: kmip-certificate, mountPath: /etc/claviger/kmip, readOnly: true}
{{- end }}
{{- range $index, $claim := $node.salvage }}
- {name: salvage-{{ $index }}, mountPath: /salvage/{{ $claim }}, readOnly: true}
{{- end }}
{{- with $node.seals.volumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "claviger.nodeVolumes" -}}
{{- $node := .node -}}
- name: topology
  configMap: {name: {{ .root.Release.Name }}-topology}
- name: seals
  configMap: {name: {{ $node.fullName }}-seals}
- name: secret
  # Mode 0440.
  {{- if eq $node.identity "secret" }}
  secret: {secretName: {{ $node.fullName }}, defaultMode: 288}
  {{- else }}
  # Optional: a node that has its identity can start without it, by another seal.
  secret: {secretName: {{ $node.fullName }}, defaultMode: 288, optional: true}
  {{- end }}
{{- with $node.identitySecret }}
- name: identity
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}
{{- if eq $node.identity "enroll" }}
{{ include "claviger.enrollmentVolume" .root }}
{{- end }}
{{- with $node.httpCertificateSecret }}
- name: http-certificate
  {{- include "claviger.certificateVolume" . | nindent 2 }}
{{- end }}
{{- with $node.kmipCertificateSecret }}
- name: kmip-certificate
  {{- include "claviger.certificateVolume" . | nindent 2 }}
{{- end }}
{{- with $node.seals.tokens }}
- name: tokens
  projected:
    defaultMode: 288
    sources:
      {{- range $file, $audience := . }}
      - serviceAccountToken: {path: {{ quote $file }}, audience: {{ quote $audience }}, expirationSeconds: 3600}
      {{- end }}
{{- end }}
{{- range $index, $claim := $node.salvage }}
- name: salvage-{{ $index }}
  persistentVolumeClaim: {claimName: {{ quote $claim }}}
{{- end }}
{{- with $node.seals.volumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
