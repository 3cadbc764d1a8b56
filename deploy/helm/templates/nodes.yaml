apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
spec:
  maxUnavailable: 1
  # Before the set-up, no pod is ready, and a drain would wait forever.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "warder.labels" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "warder.labels" . }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # After all nodes have stopped, the first one cannot become ready without a second one.
  podManagementPolicy: Parallel
  # A rolling update would stop a healthy pod while another is down. Evict the pods instead: see docs/reference/helm.md.
  updateStrategy: {{ include "warder.updateStrategy" . }}
  minReadySeconds: 10
  selector:
    matchLabels: {{ include "warder.labels" . }}
  template:
    metadata:
      labels: {{ merge (include "warder.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations:
        # A changed configuration makes the pods out of date.
        checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum | quote }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ $name }}: {{ quote $value }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      {{- include "warder.podSettings" . | nindent 6 }}
      {{- with .Values.spreadBy }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ quote . }}
              labelSelector:
                matchLabels: {{ include "warder.labels" $ }}
      {{- end }}
      {{- if (.Values.repair).pod }}
      initContainers:
        - name: repair
          image: {{ .Values.repair.image | default "busybox:1.37" | quote }}
          command: [sh, -c, 'trap "exit 1" TERM; while [ "$POD_NAME" = {{ .Values.repair.pod }} ]; do sleep 1; done']
          env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          resources: {{ toJson .Values.resources }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/warder}]
      {{- end }}
      containers:
        - name: warder
          image: {{ include "warder.image" . | quote }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CREDENTIALS_DIRECTORY, value: /run/credentials}
            {{- $sealNeedsRole := and .Values.seal.awsKMS.region (not .Values.seal.awsKMS.credentialsSecret) }}
            {{- if or $sealNeedsRole (not .Values.backup.s3) .Values.backup.credentialsSecret }}
            # The seal must not fall back to the role of the machine, which other pods have too. Backups may.
            - {name: AWS_EC2_METADATA_DISABLED, value: "true"}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: api, containerPort: 8443}
            - {name: cluster, containerPort: 8444}
            - {name: metrics, containerPort: 8445}
          # The probes use the metrics port, because a node opens the other ports only when it belongs to a cluster.
          # A node checks its data before it opens any port, so the start may take up to 30 minutes.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/warder}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/warder, readOnly: true}
            {{- if .Values.seal.pkcs11.module }}
            # Each container sees only the PIN of its own token.
            - {name: pins, mountPath: /run/credentials/warder-pin, subPathExpr: $(POD_NAME), readOnly: true}
            {{- end }}
            {{- if .Values.seal.awsKMS.credentialsSecret }}
            - {name: kms, mountPath: /run/kms, readOnly: true}
            {{- end }}
            {{- if .Values.backup.credentialsSecret }}
            - {name: s3, mountPath: /run/s3, readOnly: true}
            {{- end }}
            {{- if .Values.backup.claim }}
            - {name: backups, mountPath: /var/backups/warder}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: {{ .Release.Name }}}
        {{- if .Values.seal.pkcs11.module }}
        - name: pins
          secret: {secretName: {{ required "set seal.pkcs11.pinSecret" .Values.seal.pkcs11.pinSecret | quote }}}
        {{- end }}
        {{- with .Values.seal.awsKMS.credentialsSecret }}
        - name: kms
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.backup.credentialsSecret }}
        - name: s3
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.backup.claim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
