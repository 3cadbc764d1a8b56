{{- with .Values.networkPolicy }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $.Release.Name }}
  labels: {{ include "warder.labels" $ }}
spec:
  podSelector:
    matchLabels: {{ include "warder.labels" $ }}
  policyTypes: [Ingress{{ if .egress }}, Egress{{ end }}]
  ingress:
    # A node joins through the API.
    - ports: [{port: 8443}, {port: 8444}]
      from:
        - podSelector:
            matchLabels: {{ include "warder.labels" $ }}
    {{- if include "warder.hasHooks" $ }}
    # The hook asks a node why it is not ready.
    - ports: [{port: 8445}]
      from:
        - podSelector:
            matchLabels: {{ include "warder.hookLabels" $ }}
    {{- end }}
    {{- if ($.Values.vaultEndpoint).enabled }}
    - ports: [{port: 8443}]
      from:
        - podSelector:
            matchLabels: {{ include "warder.vaultLabels" $ }}
    {{- end }}
    {{- with .apiFrom }}
    - ports: [{port: 8443}]
      from: {{ toJson . }}
    {{- end }}
    {{- with .metricsFrom }}
    - ports: [{port: 8445}]
      from: {{ toJson . }}
    {{- end }}
  {{- with .egress }}
  egress:
    - to:
        - podSelector:
            matchLabels: {{ include "warder.labels" $ }}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
