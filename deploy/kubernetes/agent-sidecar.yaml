# A bot whose sidecar signs in with the service account, and stays signed in. It needs Kubernetes 1.29 or later.
# Change the lines that say CHANGE. docs/guides/kubernetes.md explains how to register the cluster with Warder.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: bot
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bot
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: bot
  template:
    metadata:
      labels:
        app.kubernetes.io/name: bot
    spec:
      serviceAccountName: bot
      automountServiceAccountToken: false
      enableServiceLinks: false
      # All containers have the same user ID, because the agent and its files are only for its own user.
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: warder-agent
          image: registry.example.org/warder:0.10.0 # CHANGE
          args:
            - agent
            - --sign-in=trading/kubernetes # CHANGE
            - --proof=@/run/token/token
            - --ca=/etc/warder-ca/ca.pem
            - --out=/run/warder
            - --dir=/run/warder/agent
          # This makes the container a sidecar: it starts before the bot, and stops after it.
          restartPolicy: Always
          # The agent writes the context when it has signed in and listens.
          startupProbe:
            exec:
              command: [/usr/bin/warder, whoami, --context=/run/warder/context.yaml]
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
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
            - {name: context, mountPath: /run/warder}
      containers:
        - name: bot
          image: registry.example.org/bot:1.0 # CHANGE
          env:
            - {name: WARDER_CONTEXT, value: /run/warder/context.yaml}
            - {name: WARDER_AGENT, value: "http://127.0.0.1:8450"}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: context, mountPath: /run/warder, readOnly: true}
      volumes:
        # The kubelet replaces the token before it expires. Its audience makes it useless at the Kubernetes API.
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  audience: https://prod.example.org # CHANGE: https:// and Warder's trust domain
                  expirationSeconds: 600
        - name: ca
          configMap: {name: warder-ca}
        # In memory, so that the session's key reaches no disk.
        - name: context
          emptyDir: {medium: Memory, sizeLimit: 8Mi}
