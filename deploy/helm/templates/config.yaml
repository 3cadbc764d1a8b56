apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
data:
  warder.yaml: |
    {{- mergeOverwrite (include "warder.config" . | fromYaml) .Values.config | toYaml | nindent 4 }}
