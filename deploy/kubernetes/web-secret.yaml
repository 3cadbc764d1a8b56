# A service that gets its variables from the Secret of agent-secrets.yaml.
# Change the lines that say CHANGE. See docs/guides/kubernetes.md.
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
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: web
          image: registry.example.org/web:1.0 # CHANGE
          envFrom:
            - secretRef: {name: db} # CHANGE
          readinessProbe:
            httpGet: {path: /ready, port: 8080} # CHANGE: it must fail until the program has logged in with its secret
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
