# A cluster of three Warder nodes. Change the lines that say CHANGE. docs/reference/helm.md explains how to create the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: warder
data:
  warder.yaml: |
    node: ${POD_NAME}
    trust_domain: prod.example.org # CHANGE
    api:
      listen: [":8443"]
      advertise: ${POD_NAME}.warder-nodes.${POD_NAMESPACE}.svc:8443
    cluster:
      listen: ":8444"
      advertise: ${POD_NAME}.warder-nodes.${POD_NAMESPACE}.svc:8444
    metrics:
      listen: ":8445"
    hsm:
      module: /usr/lib/vendor/libpkcs11.so # CHANGE
      label: ${POD_NAME}
      pin: credential:warder-pin
    log:
      format: json
---
# Gives each node a name that stays the same when its pod gets a new address.
apiVersion: v1
kind: Service
metadata:
  name: warder-nodes
spec:
  clusterIP: None
  # A node becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: warder
  ports:
    - {name: api, port: 8443}
    - {name: cluster, port: 8444}
    - {name: metrics, port: 8445}
---
# Three nodes keep their majority while one is down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: warder
spec:
  maxUnavailable: 1
  # Before the set-up, no pod is ready, and a drain would wait forever.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: warder
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warder
spec:
  serviceName: warder-nodes
  replicas: 3
  # After all nodes have stopped, the first one cannot become ready without a second one.
  podManagementPolicy: Parallel
  # A rolling update would stop a healthy pod while another is down. Evict the pods instead: see docs/reference/helm.md.
  # Before you apply this file over that of 0.5.0 or earlier, run:
  #   kubectl patch statefulset warder --patch '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
  updateStrategy:
    type: OnDelete
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: warder
  template:
    metadata:
      labels:
        app.kubernetes.io/name: warder
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # By default, each start opens all files to the group. The node refuses a node.json with such a mode.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: warder
      containers:
        - name: warder
          image: registry.example.org/warder-with-hsm:0.10.0 # CHANGE
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: CREDENTIALS_DIRECTORY
              value: /run/credentials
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
          resources:
            requests: {cpu: 500m, memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/warder}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/warder, readOnly: true}
            - {name: ca, mountPath: /etc/warder-ca, readOnly: true}
            # Each container sees only the PIN of its own HSM.
            - {name: pins, mountPath: /run/credentials/warder-pin, subPathExpr: $(POD_NAME), readOnly: true}
      volumes:
        # The node restores each backup here to verify it.
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: warder}
        # The cluster's CA certificate, for nodes that join. It exists only after "warder operator init".
        - name: ca
          configMap: {name: warder-ca, optional: true}
        - name: pins
          secret: {secretName: warder-pins}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
