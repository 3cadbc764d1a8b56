{{- if (.Values.vaultEndpoint).enabled }}
{{- $name := printf "%s-vault" .Release.Name }}
{{- $labels := include "warder.vaultLabels" . }}
{{- $nodes := list }}
{{- range until (int .Values.replicas) }}
  {{- $nodes = append $nodes (printf "https://%s-%d.%s-nodes.%s.svc:8443" $.Release.Name . $.Release.Name $.Release.Namespace) }}
{{- end }}
{{- with .Values.vaultEndpoint }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports: [{name: https, port: 8200}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ $labels }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: {{ dig "replicas" 2 . }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      {{- include "warder.podSettings" $ | nindent 6 }}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $labels }}}}
      containers:
        - name: endpoint
          image: {{ include "warder.image" $ | quote }}
          args:
            - agent
            - vault
            - --listen=:8200
            - --metrics-listen=:8445
            - --tls-cert=/run/tls/tls.crt
            - --tls-key=/run/tls/tls.key
            - --sign-in={{ required "set vaultEndpoint.issuer" .issuer }}
            - --proof=@/run/token/token
            - --ca=/etc/warder-ca/ca.pem
            {{- if not .args }}{{ fail "set vaultEndpoint.args" }}{{ end }}
            {{- toYaml .args | nindent 12 }}
          env:
            - {name: WARDER_ENDPOINT, value: {{ join "," $nodes | quote }}}
          ports:
            - {name: https, containerPort: 8200}
            - {name: metrics, containerPort: 8445}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            failureThreshold: 6
          resources: {{ toJson (.resources | default dict) }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: tls, mountPath: /run/tls, readOnly: true}
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: ca, mountPath: /etc/warder-ca, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: {{ required "set vaultEndpoint.tlsSecret" .tlsSecret | quote }}}
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token, audience: "https://{{ $.Values.trustDomain }}", expirationSeconds: 600}
        - name: ca
          configMap: {name: warder-ca}
{{- end }}
{{- end }}
