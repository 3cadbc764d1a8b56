# Gives each node a name that stays the same when its pod gets a new address.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "warder.labels" . }}
spec:
  clusterIP: None
  # A node becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector: {{ include "warder.labels" . }}
  ports:
    - {name: api, port: 8443}
    - {name: cluster, port: 8444}
    - {name: metrics, port: 8445}
{{- if (.Values.service).enabled }}
---
# One address for callers, which leads to the ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
  annotations: {{ .Values.service.annotations | default dict | toJson }}
spec:
  type: {{ .Values.service.type | default "ClusterIP" }}
  {{- range $key, $value := pick .Values.service "externalTrafficPolicy" "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector: {{ include "warder.labels" . }}
  ports:
    - {name: api, port: 8443}
{{- end }}
