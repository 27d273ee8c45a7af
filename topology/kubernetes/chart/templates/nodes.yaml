{{- /* `helm upgrade --reuse-values` brings no defaults for values that the former chart lacked. */}}
{{- $seals := .Values.seals | default dict }}
{{- $accounts := dict }}
{{- $kmip := .Values.kmip | default dict }}
{{- $taken := values .Values.ports | toStrings }}
{{- range $placement, $port := $kmip.ports }}
{{- if has (toString $port) $taken }}{{ fail (printf "kmip.ports.%s: the port %v has another use" $placement $port) }}{{ end }}
{{- $taken = append $taken (toString $port) }}
{{- end }}
{{- range .Values.nodes }}
{{- $name := printf "%s-%s" $.Release.Name .name }}
{{- if gt (len $name) 52 }}{{ fail (printf "%s: a StatefulSet's name has 52 characters at most" $name) }}{{ end }}
{{- $labels := printf "{%s, claviger/node: %q}" (include "claviger.nodeLabels" $) .name }}
{{- $own := deepCopy (.seals | default dict) }}
{{- /* A node's own value replaces the common one whole, so that an empty one switches the common one off. */}}
{{- range $key, $value := $seals }}{{ if not (hasKey $own $key) }}{{ $_ := set $own $key $value }}{{ end }}{{ end }}
{{- $usesPassphrase := dig "passphrase" true $own }}
{{- $definitions := $own.definitions | default dict }}
{{- $startsAlone := $usesPassphrase }}
{{- range $definitions }}{{ if not .escrow }}{{ $startsAlone = true }}{{ end }}{{ end }}
{{- if not $startsAlone }}
{{- fail (printf "node %s: without seals.passphrase, seals.definitions needs a pkcs11 or a passphraseFile, or a key service" .name) }}
{{- end }}
{{- $account := $own.serviceAccount | default dict }}
{{- $accountName := $account.name | default (ternary "" $name (empty $account.create)) }}
{{- if and $account.annotations (not $account.create) }}
{{- fail (printf "node %s: seals.serviceAccount.annotations needs seals.serviceAccount.create" .name) }}
{{- end }}
{{- range $seal, $kinds := $definitions }}{{ range $kinds }}{{ if kindIs "map" . }}
{{- $file := .tokenFile | default "" }}
{{- if and (hasPrefix "/etc/claviger/tokens/" $file) (not (hasKey ($own.tokens | default dict) (base $file))) }}
{{- fail (printf "seal %s: seals.tokens has no audience for %s" $seal (base $file)) }}
{{- end }}
{{- end }}{{ end }}{{ end }}
{{- $certificate := dig "httpCertificateSecret" ($.Values.http | default dict).certificateSecret . }}
{{- if and $certificate (not $.Values.ports.http) }}
{{- fail (printf "node %s: a certificate for the HTTP port needs ports.http" .name) }}
{{- end }}
{{- $kmipCertificate := dig "kmipCertificateSecret" $kmip.certificateSecret . }}
{{- if and $kmipCertificate (not $kmip.ports) }}
{{- fail (printf "node %s: a certificate for KMIP needs kmip.ports" .name) }}
{{- end }}
{{- if and $account.create (not (hasKey $accounts $accountName)) }}
{{- $_ := set $accounts $accountName true }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $accountName }}
  annotations: {{ toJson ($account.annotations | default dict) }}
automountServiceAccountToken: false
{{- end }}
{{- if ($own.networkPolicy | default dict).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-egress
spec:
  podSelector:
    matchLabels: {{ $labels }}
  policyTypes: [Egress]
  egress:
    # A policy closes every destination that it does not name.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        - {port: {{ $.Values.ports.peer }}}
        {{- with $.Values.signer }}
        - {port: {{ splitList ":" . | last | int }}}
        {{- end }}
    {{- with $own.networkPolicy.egress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-seals
  labels: {{ $labels }}
data:
  seals.yaml: {{ dict "seals" $definitions | toYaml | toJson }}
  {{- range $file, $text := $own.files }}
  {{ quote $file }}: {{ toJson $text }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  annotations: {{ toJson $.Values.service.annotations }}
spec:
  type: {{ $.Values.service.type }}
  # A node becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: peer, port: {{ $.Values.ports.peer }}}
    - {name: api, port: {{ $.Values.ports.api }}}
    {{- with $.Values.ports.http }}
    # Meshes and load balancers take a port named http for plaintext.
    - {name: https, port: {{ . }}}
    {{- end }}
    {{- range $kmip.ports }}
    - {name: kmip-{{ . }}, port: {{ . }}}
    {{- end }}
---
# One for each node: a node has its own region and Secret, and any one of them may be removed.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  # A new image would restart all nodes at once. Delete their pods one after the other.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      {{- with $own.podLabels }}
      labels: {{ merge (printf "labels: %s" $labels | fromYaml).labels . | toJson }}
      {{- else }}
      labels: {{ $labels }}
      {{- end }}
    spec:
      {{- with $accountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
      tolerations: {{ toJson (.tolerations | default list) }}
      nodeSelector:
        topology.kubernetes.io/region: {{ quote .region }}
        {{- with .zone }}
        topology.kubernetes.io/zone: {{ quote . }}
        {{- end }}
        {{- with .nodeSelector }}{{ toYaml . | nindent 8 }}{{ end }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { {{- include "claviger.nodeLabels" $ -}} }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise each start would open the node's files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        {{- with $own.supplementalGroups }}
        supplementalGroups: {{ toJson . }}
        {{- end }}
      {{- if or $.Values.signer $own.initContainers }}
      initContainers:
        {{- with $own.initContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      {{- if $.Values.signer }}
        - name: join
          command: [claviger, node, join]
          args:
            - --token-file=/etc/claviger/secret/token
            - --identity=/var/lib/claviger/identity
            - --signer={{ $.Values.signer }}
          {{- include "claviger.nodeContainer" $ | nindent 10 }}
      {{- end }}
      containers:
        - name: node
          command: [clavigerd]
          args:
            - --topology=/etc/claviger/topology/topology.yaml
            - --node={{ .name }}
            - --data=/var/lib/claviger
            {{- if $usesPassphrase }}
            - --seal-passphrase-file=/etc/claviger/secret/passphrase
            {{- end }}
            - --seals=/etc/claviger/seals/seals.yaml
            - --profile=production
            {{- if $certificate }}
            - --http-certificate=/etc/claviger/http
            {{- end }}
            {{- range $placement, $port := $kmip.ports }}
            - {{ printf "--kmip=%s=%s:%v" $placement (ternary "[::]" "0.0.0.0" (not (empty $kmip.ipv6))) $port | quote }}
            {{- end }}
            {{- if $kmipCertificate }}
            - --kmip-identity=/etc/claviger/kmip
            {{- end }}
            {{- if $.Values.signer }}
            - --identity=/var/lib/claviger/identity
            - --signer={{ $.Values.signer }}
            {{- else }}
            - --identity=/etc/claviger/secret
            {{- end }}
          {{- include "claviger.nodeContainer" $ | nindent 10 }}
            # No subPath: a kubelet brings changes only to a whole directory, and `claviger seal add` needs them.
            - {name: seals, mountPath: /etc/claviger/seals, readOnly: true}
            {{- if $own.tokens }}
            - {name: tokens, mountPath: /etc/claviger/tokens, readOnly: true}
            {{- end }}
            {{- if $certificate }}
            - {name: http-certificate, mountPath: /etc/claviger/http, readOnly: true}
            {{- end }}
            {{- if $kmipCertificate }}
            - {name: kmip-certificate, mountPath: /etc/claviger/kmip, readOnly: true}
            {{- end }}
            {{- with $own.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            {{- range $port, $number := $.Values.ports }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
            {{- range $kmip.ports }}
            - {name: kmip-{{ . }}, containerPort: {{ . }}}
            {{- end }}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, failureThreshold: 150}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2}
      volumes:
        - name: topology
          configMap: {name: {{ $.Release.Name }}-topology}
        - name: seals
          configMap: {name: {{ $name }}-seals}
        - name: secret
          # Mode 0440.
          {{- if $.Values.signer }}
          # Optional: a node that has joined can start without it, by another seal.
          secret: {secretName: {{ $name }}, defaultMode: 288, optional: true}
          {{- else }}
          secret: {secretName: {{ $name }}, defaultMode: 288}
          {{- end }}
        {{- with $certificate }}
        - name: http-certificate
          {{- include "claviger.certificateVolume" . | nindent 10 }}
        {{- end }}
        {{- with $kmipCertificate }}
        - name: kmip-certificate
          {{- include "claviger.certificateVolume" . | nindent 10 }}
        {{- end }}
        {{- with $own.tokens }}
        - name: tokens
          projected:
            defaultMode: 288
            sources:
              {{- range $file, $audience := . }}
              - serviceAccountToken: {path: {{ quote $file }}, audience: {{ quote $audience }}, expirationSeconds: 3600}
              {{- end }}
        {{- end }}
        {{- with $own.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    {{- range list "data" "audit" }}
    - metadata: {name: {{ . }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ get $.Values.storage . }}}
    {{- end }}
{{- end }}
{{- if .Values.nodes }}
{{- $minimum := (.Values.disruptionBudget | default dict).minAvailable }}
{{- if kindIs "invalid" $minimum }}{{ $minimum = sub (len .Values.nodes) 1 }}{{ end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-nodes
spec:
  # All nodes in this cluster but one. maxUnavailable would not count a node whose StatefulSet is scaled to zero.
  minAvailable: {{ int $minimum }}
  selector:
    matchLabels: { {{- include "claviger.nodeLabels" . -}} }
{{- end }}
{{- with .Values.topology }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-topology
data:
  topology.yaml: {{ toJson . }}
{{- end }}
