{{/*
The entries of `nodes` as JSON, completed from the common values. Fails for a node that could not start. Each has also:
  fullName  RELEASE-NAME
  labels    as YAML
  identity  how it gets its certificate: enroll, join, ownSecret (identitySecret) or secret
  uri       its SPIFFE URI, if it enrolls
  account   {name, create, annotations}; the name is empty for the namespace's default account
*/}}
{{- define "claviger.nodes" -}}
{{- $kmip := .Values.kmip | default dict }}
{{- $taken := values .Values.ports | toStrings }}
{{- range $placement, $port := $kmip.ports }}
{{- if has (toString $port) $taken }}{{ fail (printf "kmip.ports.%s: the port %v has another use" $placement $port) }}{{ end }}
{{- $taken = append $taken (toString $port) }}
{{- end }}
{{- $nodes := list }}
{{- $names := list }}
{{- range .Values.nodes }}
{{- if has .name $names }}{{ fail (printf "nodes: %s is listed twice" .name) }}{{ end }}
{{- $names = append $names .name }}
{{- $node := deepCopy . }}
{{- $context := dict "root" $ "node" $node }}
{{- $name := printf "%s-%s" $.Release.Name .name }}
{{- if gt (len $name) 52 }}{{ fail (printf "%s: a StatefulSet's name has 52 characters at most" $name) }}{{ end }}
{{- if not (regexMatch "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" $name) }}
{{- fail (printf "%s cannot name a Service: use only a to z, digits and dashes in the names of the release and the node" $name) }}
{{- end }}
{{- $_ := set $node "fullName" $name }}
{{- $_ := set $node "labels" (printf "{%s, claviger/node: %q}" (include "claviger.nodeLabels" $) .name) }}
{{- include "claviger.completeSeals" $context }}
{{- include "claviger.completeIdentity" $context }}
{{- include "claviger.completePorts" $context }}
{{- $_ := set $node "storage" (mergeOverwrite (deepCopy $.Values.storage) ($node.storage | default dict)) }}
{{- $nodes = append $nodes $node }}
{{- end }}
{{- toJson $nodes }}
{{- end }}

{{- define "claviger.completeSeals" -}}
{{- $name := .node.name }}
{{- $own := .node.seals | default dict }}
{{- /* A node's own value replaces the common one whole, so that an empty one switches the common one off. */}}
{{- range $key, $value := .root.Values.seals }}{{ if not (hasKey $own $key) }}{{ $_ := set $own $key $value }}{{ end }}{{ end }}
{{- $_ := set $own "passphrase" (dig "passphrase" true $own) }}
{{- $_ := set $own "definitions" ($own.definitions | default dict) }}
{{- $_ := set .node "seals" $own }}
{{- $startsAlone := $own.passphrase }}
{{- range $own.definitions }}{{ if not .escrow }}{{ $startsAlone = true }}{{ end }}{{ end }}
{{- if not $startsAlone }}
{{- fail (printf "node %s: without seals.passphrase, seals.definitions needs a pkcs11 or a passphraseFile, or a key service" $name) }}
{{- end }}
{{- range $seal, $kinds := $own.definitions }}{{ range $kinds }}{{ if kindIs "map" . }}
{{- $file := .tokenFile | default "" }}
{{- if and (hasPrefix "/etc/claviger/tokens/" $file) (not (hasKey ($own.tokens | default dict) (base $file))) }}
{{- fail (printf "seal %s: seals.tokens has no audience for %s" $seal (base $file)) }}
{{- end }}
{{- end }}{{ end }}{{ end }}
{{- end }}

{{- define "claviger.completeIdentity" -}}
{{- $values := .root.Values }}
{{- $node := .node }}
{{- $identity := "secret" }}
{{- if $node.identitySecret }}{{ $identity = "ownSecret" }}
{{- else if include "claviger.enrolls" .root }}{{ $identity = "enroll" }}
{{- else if $values.signer }}{{ $identity = "join" }}
{{- end }}
{{- $_ := set $node "identity" $identity }}
{{- $account := deepCopy ($node.seals.serviceAccount | default dict) }}
{{- if eq $identity "enroll" }}
{{- if regexMatch "^(upgrade|departures|passphrases|job-.*)$" $node.name }}
{{- fail (printf "node %s: %s is the account of a hook or a job; give the node another name" $node.name $node.fullName) }}
{{- end }}
{{- if not $account.name }}{{ $_ := set $account "create" true }}{{ end }}
{{- $region := include "claviger.topologyRegion" . }}
{{- $_ := set $node "uri" (printf "spiffe://%s/region/%s/node/%s" $values.enrollment.trustDomain $region $node.name) }}
{{- end }}
{{- if and $account.annotations (not $account.create) }}
{{- fail (printf "node %s: seals.serviceAccount.annotations needs seals.serviceAccount.create" $node.name) }}
{{- end }}
{{- $_ := set $account "name" ($account.name | default (ternary "" $node.fullName (empty $account.create))) }}
{{- $_ := set $node "account" $account }}
{{- end }}

{{/* A node's region in the topology, which need not be the label of its machines. */}}
{{- define "claviger.topologyRegion" -}}
{{- $region := .node.region }}
{{- $listed := (.root.Values.topology | default "" | fromYaml).nodes }}
{{- /* The topology may be faulty in any way. Its check says so more precisely than an error here. */}}
{{- if kindIs "slice" $listed }}{{ range $listed }}{{ if kindIs "map" . }}
{{- if and (eq (toString .name) $.node.name) (kindIs "string" .region) }}{{ $region = .region }}{{ end }}
{{- end }}{{ end }}{{ end }}
{{- .node.topologyRegion | default $region }}
{{- end }}

{{- define "claviger.completePorts" -}}
{{- $values := .root.Values }}
{{- $node := .node }}
{{- $kmip := $values.kmip | default dict }}
{{- $_ := set $node "httpCertificateSecret" (dig "httpCertificateSecret" ($values.http | default dict).certificateSecret $node) }}
{{- if and $node.httpCertificateSecret (not $values.ports.http) }}
{{- fail (printf "node %s: a certificate for the HTTP port needs ports.http" $node.name) }}
{{- end }}
{{- $_ := set $node "kmipCertificateSecret" (dig "kmipCertificateSecret" $kmip.certificateSecret $node) }}
{{- if and $node.kmipCertificateSecret (not $kmip.ports) }}
{{- fail (printf "node %s: a certificate for KMIP needs kmip.ports" $node.name) }}
{{- end }}
{{- $_ := set $node "service" (mergeOverwrite (deepCopy $values.service) ($node.service | default dict)) }}
{{- if and ($node.service.nodePorts | default dict).http (not $values.ports.http) }}
{{- fail (printf "node %s: service.nodePorts.http needs ports.http" $node.name) }}
{{- end }}
{{- end }}

{{/* The text of a node's seals file. */}}
{{- define "claviger.sealsFile" -}}
{{ dict "seals" .seals.definitions | toYaml }}
{{- end }}

{{/* How many nodes the disruption budget keeps. */}}
{{- define "claviger.minAvailable" -}}
{{- $minimum := (.Values.disruptionBudget | default dict).minAvailable }}
{{- if kindIs "invalid" $minimum }}{{ $minimum = sub (len .Values.nodes) 1 }}{{ end }}
{{- int $minimum }}
{{- end }}
