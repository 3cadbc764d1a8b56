# A job whose init container signs in once with the service account. The context works until its certificate expires.
# Change the lines that say CHANGE. docs/guides/kubernetes.md explains how to register the cluster with Warder.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: bot
---
apiVersion: batch/v1
kind: Job
metadata:
  name: bot
spec:
  template:
    spec:
      serviceAccountName: bot
      restartPolicy: Never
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
            - --once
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
