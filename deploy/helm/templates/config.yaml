apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
data:
  warder.yaml: |
    {{- $config := mergeOverwrite (include "warder.config" . | fromYaml) (deepCopy .Values.config) }}
    {{- if (.Values.service).enabled }}
      {{- $own := list (printf "%s.%s.svc" .Release.Name .Release.Namespace) }}
      {{- $_ := concat $own (.Values.service.names | default list) ($config.api.names | default list) | uniq | set $config.api "names" }}
    {{- end }}
    {{- toYaml $config | nindent 4 }}
