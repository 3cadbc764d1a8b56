# docs/reference/helm.md explains how to install this chart, and how to create the cluster.

image:
  repository: "" # required: your copy of the release's image
  tag: "" # default: the chart's release
  digest: "" # sha256:…; it decides instead of the tag
  pullSecrets: [] # names of Secrets

trustDomain: "" # required, such as prod.example.org; it cannot change later
replicas: 3
# With OnDelete, you or the hooks evict the pods. RollingUpdate needs neither, but takes the quorum if a pod fails meanwhile.
updateStrategy: OnDelete

# With the hooks, "helm upgrade" replaces the pods one by one. Whoever runs it must be allowed to create Jobs, Roles and RoleBindings.
upgradeHooks:
  enabled: false
  deadlineSeconds: 600 # for all pods together; give Helm a longer --timeout
  image: "" # of 0.7.0 or later; default: that of the nodes, or the chart's release if image.tag names an earlier one
  podLabels: {}

# One address for callers, with port 8443. A load balancer must pass TLS through. Admit its callers in networkPolicy.apiFrom.
service:
  enabled: false
  type: ClusterIP # or LoadBalancer, or NodePort
  names: [] # DNS names and IP addresses for the nodes' certificates, besides RELEASE.NAMESPACE.svc
  annotations: {}
  externalTrafficPolicy: "" # with Local, the audit log and the network policy see the callers' addresses
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# Vault's API at https://RELEASE-vault.NAMESPACE.svc:8200. See docs/guides/serve-vault.md.
vaultEndpoint:
  enabled: false
  replicas: 2
  issuer: "" # NAMESPACE/NAME in Warder, where the service account RELEASE-vault signs in; the ConfigMap warder-ca has the key ca.pem
  tlsSecret: "" # a Secret with tls.crt and tls.key
  args: [] # the mounts, such as --vault-auth=approle=shop and --vault-path=secret/=shop
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# Choose one seal.
seal:
  awsKMS:
    region: ""
    endpoint: "" # default: that of the region
    credentialsSecret: "" # a Secret whose key "credentials" is like ~/.aws/credentials; default: the service account's role
  pkcs11: # each pod uses the token whose label is the pod's name
    module: "" # path of the vendor's library, in an image of your own or in extraVolumes
    pinSecret: "" # a Secret with one key for each pod's name

# Choose one destination.
backup:
  s3: "" # s3://BUCKET/PREFIX?region=REGION
  credentialsSecret: "" # for s3; as above
  # An existing PersistentVolumeClaim with ReadWriteMany, which all nodes share. Most CSI drivers apply no fsGroup to such a volume,
  # so make its root writable for podSecurityContext.runAsUser yourself, for example with an access point of EFS.
  claim: ""

storage:
  size: 20Gi
  className: "" # needs ext4 or xfs, and a driver that respects fsGroupChangePolicy

serviceAccount: # has the name of the Helm release
  annotations: {} # for IRSA: eks.amazonaws.com/role-arn

# Only nodes reach the cluster port. The lists have NetworkPolicy peers; an empty list admits nobody.
networkPolicy:
  enabled: true
  apiFrom:
    - namespaceSelector: {} # all pods
  metricsFrom:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
  egress: [] # if there are rules, nodes reach only each other and these; remember DNS, the seal and the backups

# These objects need the Prometheus Operator.
monitoring:
  podMonitor: false
  rules: "" # give --set-file monitoring.rules=deploy/monitoring/alerts.yaml
  labels: {} # by which your Prometheus selects both

config: {} # further keys of docs/reference/configuration.md

# On OpenShift, set all three to null. Do not change them later: the nodes' files belong to this user.
podSecurityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}

repair:
  pod: "" # when this pod starts again, it runs a container "repair" with a shell and its data, and no node
  image: "" # default: busybox:1.37

resources:
  requests: {cpu: 500m, memory: 2Gi}
spreadBy: kubernetes.io/hostname # no two pods share a value of this label of machines; "" allows it, for a trial
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
