# An agent that keeps Kubernetes Secrets in its namespace, and restarts the workloads that have old values.
# Change the lines that say CHANGE. See docs/guides/kubernetes.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: warder-secrets
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: warder-secrets
rules:
  # Kubernetes cannot restrict "create" to names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, update, delete], resourceNames: [db]} # CHANGE
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list]}
  # Only --restart needs this. It lets the agent change anything in these workloads; resourceNames can narrow it.
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: warder-secrets
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: warder-secrets}
subjects:
  - {kind: ServiceAccount, name: warder-secrets}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: warder-secrets
spec:
  # Two agents would write different users of a database to one Secret.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      app.kubernetes.io/name: warder-secrets
  template:
    metadata:
      labels:
        app.kubernetes.io/name: warder-secrets
    spec:
      serviceAccountName: warder-secrets
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: warder-agent
          image: registry.example.org/warder:0.10.0 # CHANGE
          args:
            - agent
            - kubernetes
            - --secret=db=shop/db # CHANGE
            - --restart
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
