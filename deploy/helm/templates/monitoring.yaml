{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: {{ include "warder.labels" . }}
  podMetricsEndpoints:
    - port: metrics
      # The alert rules need a job for each cluster, whose name starts with "warder".
      relabelings:
        - {targetLabel: job, replacement: warder/{{ .Release.Namespace }}/{{ .Release.Name }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- with .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $.Release.Name }}
  labels: {{ toJson $.Values.monitoring.labels }}
spec:
  groups: {{ (fromYaml .).groups | required "monitoring.rules has no groups; give the file with --set-file" | toJson }}
{{- end }}
