# A service whose sidecar keeps a file in memory, and tells the program to read it again. It needs Kubernetes 1.29 or later.
# Change the lines that say CHANGE. See docs/guides/kubernetes.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 3
  # An old pod ends only when a new one has been ready for a while.
  minReadySeconds: 10
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: web
  template:
    metadata:
      labels:
        app.kubernetes.io/name: web
    spec:
      serviceAccountName: web
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # The program starts only when this has written the file.
        - name: warder-init
          image: registry.example.org/warder:0.10.0 # CHANGE
          args:
            - agent
            - secrets
            - --file=/run/web/database-url=shop/db:DATABASE_URL # CHANGE, in both containers
            - --ephemeral
            - --once
            - --wait
            - --sign-in=shop/k8s # CHANGE
            - --proof=@/run/token/token
            - --ca=/etc/warder-ca/ca.pem
          env:
            - name: WARDER_ENDPOINT # CHANGE
              value: https://warder-0.warder-nodes.warder.svc:8443,https://warder-1.warder-nodes.warder.svc:8443,https://warder-2.warder-nodes.warder.svc:8443
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: ca, mountPath: /etc/warder-ca, readOnly: true}
            - {name: files, mountPath: /run/web}
        - name: warder-agent
          image: registry.example.org/warder:0.10.0 # CHANGE
          # This makes the container a sidecar, which is stopped after the program.
          restartPolicy: Always
          args:
            - agent
            - secrets
            - --file=/run/web/database-url=shop/db:DATABASE_URL # CHANGE, in both containers
            - --ephemeral
            - --reload=http://127.0.0.1:8080/reload # CHANGE: this POST must fail unless the program now uses the file
            - --ready=http://127.0.0.1:8080/ready # CHANGE
            - --sign-in=shop/k8s # CHANGE
            - --proof=@/run/token/token
            - --ca=/etc/warder-ca/ca.pem
          env:
            - name: WARDER_ENDPOINT # CHANGE
              value: https://warder-0.warder-nodes.warder.svc:8443,https://warder-1.warder-nodes.warder.svc:8443,https://warder-2.warder-nodes.warder.svc:8443
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: ca, mountPath: /etc/warder-ca, readOnly: true}
            - {name: files, mountPath: /run/web}
      containers:
        - name: web
          image: registry.example.org/web:1.0 # CHANGE
          env:
            - {name: DATABASE_URL_FILE, value: /run/web/database-url} # CHANGE
          readinessProbe:
            httpGet: {path: /ready, port: 8080} # CHANGE: it must fail until the program has logged in with its secret
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: files, mountPath: /run/web, readOnly: true}
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  audience: https://prod.example.org # CHANGE: https:// and Warder's trust domain
                  expirationSeconds: 600
        - name: ca
          configMap: {name: warder-ca}
        - name: files
          emptyDir: {medium: Memory, sizeLimit: 8Mi}
