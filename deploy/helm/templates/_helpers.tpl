{{- define "warder.labels" -}}
{app.kubernetes.io/name: warder, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{/* The Services and the disruption budget must not take a hook for a node. */}}
{{- define "warder.hookLabels" -}}
{app.kubernetes.io/name: warder-upgrade, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "warder.vaultLabels" -}}
{app.kubernetes.io/name: warder-vault, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "warder.hasHooks" -}}
{{ if and (.Values.upgradeHooks).enabled (eq (.Values.updateStrategy | default "OnDelete") "OnDelete") }}true{{ end }}
{{- end }}

{{- define "warder.image" -}}
{{ required "set image.repository" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* What all pods share. */}}
{{- define "warder.podSettings" -}}
enableServiceLinks: false
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
imagePullSecrets: [{{ range .Values.image.pullSecrets }}{name: {{ quote . }}}, {{ end }}]
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  {{- /* Values that are reused from the chart of 0.5.0 lack the key. */}}
  {{- $ids := dig "podSecurityContext" (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) .Values.AsMap }}
  {{- range $name, $id := $ids }}
  {{ $name }}: {{ toJson $id }}
  {{- end }}
  # By default, each start opens all files to the group. The node refuses a node.json with such a mode.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- end }}

{{/* The nodes' configuration, without the value "config". Each node fills in ${POD_NAME}. */}}
{{- define "warder.config" -}}
{{- if contains "." .Release.Name | or (contains "--" .Release.Name) }}
  {{- fail "the release's name begins the nodes' names, so use only letters, digits and single dashes" }}
{{- end }}
{{- if eq (empty .Values.seal.awsKMS.region) (empty .Values.seal.pkcs11.module) }}
  {{- fail "set either seal.awsKMS.region or seal.pkcs11.module" }}
{{- end }}
{{- if eq (empty .Values.backup.s3) (empty .Values.backup.claim) }}
  {{- fail "set either backup.s3 or backup.claim" }}
{{- end }}
node: ${POD_NAME}
trust_domain: {{ required "set trustDomain" .Values.trustDomain | quote }}
api:
  listen: [":8443"]
  advertise: ${POD_NAME}.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc:8443
cluster:
  listen: ":8444"
  advertise: ${POD_NAME}.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc:8444
metrics:
  listen: ":8445"
log:
  format: json
hsm:
  {{- with .Values.seal.pkcs11.module }}
  module: {{ quote . }}
  label: ${POD_NAME}
  pin: credential:warder-pin
  {{- else }}
  aws_kms:
    region: {{ quote .Values.seal.awsKMS.region }}
    {{- with .Values.seal.awsKMS.endpoint }}
    endpoint: {{ quote . }}
    {{- end }}
    {{- if .Values.seal.awsKMS.credentialsSecret }}
    credentials_file: /run/kms/credentials
    {{- end }}
  {{- end }}
backup:
  destination: {{ .Values.backup.s3 | default "/var/backups/warder" | quote }}
  {{- if .Values.backup.credentialsSecret }}
  credentials_file: /run/s3/credentials
  {{- end }}
{{- end }}

{{/*
The StatefulSet of 0.5.0 has a default "rollingUpdate". OnDelete forbids that field, and server-side apply removes only fields that it has
set. So without the hooks, the first upgrade sets a partition that holds all pods, and the second one removes it.
*/}}
{{- define "warder.updateStrategy" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if eq (.Values.updateStrategy | default "OnDelete") "RollingUpdate" }}
  {{- $ready := dig "status" "readyReplicas" 0 $live | int }}
  {{- $all := dig "spec" "replicas" 0 $live | int }}
  {{- if (.Values.repair).pod }}
    {{- fail "repair.pod needs updateStrategy=OnDelete" }}
  {{- else if lt $ready $all }}
    {{- fail (printf "only %d of %d pods are ready, so a rolling update could take the quorum: set updateStrategy=OnDelete" $ready $all) }}
  {{- end -}}
  {type: RollingUpdate}
{{- else if and (not (include "warder.hasHooks" .)) (dig "spec" "updateStrategy" "rollingUpdate" "partition" 1000 $live | int | ne 1000) -}}
  {type: RollingUpdate, rollingUpdate: {partition: 1000}}
{{- else -}}
  {type: OnDelete, rollingUpdate: null}
{{- end }}
{{- end }}
