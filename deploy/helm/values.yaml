# docs/operate/install.md explains how to install this chart, and how to create the cluster.

image:
  repository: "" # required: your copy of the release's image
  tag: "" # default: the chart's release
  pullSecrets: [] # names of Secrets

trustDomain: "" # required, such as prod.example.org; it cannot change later
replicas: 3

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
  claim: "" # an existing PersistentVolumeClaim with ReadWriteMany, which all nodes share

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

resources:
  requests: {cpu: 500m, memory: 2Gi}
spreadBy: kubernetes.io/hostname # no two pods share a value of this label of machines; "" allows it, for a trial
nodeSelector: {}
tolerations: []
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
