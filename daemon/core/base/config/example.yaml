# The configuration of one Warder node, with every key. Each key has its default value, unless it is marked as required.
# In a text value, ${NAME} stands for the environment variable NAME.

# The node's name in the cluster: 1 to 63 of a-z, 0-9 and single dashes between them. Required.
node: node-1
# The directory with the node's state. Other users cannot read it. Everything in it is encrypted, except for the audit log.
data_dir: /var/lib/warder
# The trust domain of all SPIFFE IDs in the cluster (spiffe://<trust domain>/...). Required.
trust_domain: example.org

api:
  # The addresses at which the node accepts callers: 1 to 16.
  listen:
    - 127.0.0.1:8443
  # The address to which callers connect. Required if the first address of listen is 0.0.0.0 or [::].
  advertise: 127.0.0.1:8443
  # Further DNS names or IP addresses for the node's certificate, such as those of a load balancer.
  names: []

cluster:
  # The address at which the node accepts other nodes, with mutual TLS.
  listen: 127.0.0.1:8444
  # The address to which the other nodes connect. Required if listen is 0.0.0.0 or [::].
  advertise: 127.0.0.1:8444
  # The longest round trip between two nodes: 30ms to 1s. It must be the same on all nodes. The cluster elects a new leader after ten
  # round trips without the old one. A leader steps down after five round trips without a majority.
  round_trip: 30ms
  # true: the node never votes. It serves requests, but the cluster works without it, however slow its network is. Use this for an additional
  # node near an exchange. Set it before the node joins.
  non_voting: false
  # The nodes whose advertise has changed, with their new addresses, such as [node-2=10.1.0.2:8444]. See docs/operate/set-up.md#move-nodes.
  moved: []
  # The node takes a snapshot of its state after this many log entries, and then deletes most of the older ones. A node that was down
  # for longer than the remaining entries receives a whole snapshot. 64 to 1048576.
  snapshot_entries: 8192

# The hardware security module (HSM) that unseals this node.
hsm:
  # The vendor's PKCS#11 library. Required.
  module: /usr/lib/softhsm/libsofthsm2.so
  # The label or the serial number of the token, or both. One of them is required.
  label: warder-node-1
  serial: ""
  # The source of the PIN: file:/path, env:NAME, credential:NAME (systemd), fd:N or prompt. Never write the PIN itself here. Required.
  pin: credential:warder-pin
  # The number of parallel sessions. If one call takes longer than the timeout, Warder restarts the process with the library.
  sessions: 8
  timeout: 10s
  # The time between two test decryptions. Raise it if the HSM logs or bills each operation.
  check_interval: 1m
  # Arguments for the initialisation, which some libraries need (NSS).
  init_args: ""
  # The size of new root keys. Many TPMs hold only 2048 bits. The weakest node sets the strength of the whole cluster.
  root_key_bits: 3072
  # To keep the keys in AWS KMS, set a region, and remove module, label and pin.
  aws_kms:
    region: ""
    # https://HOST of a VPC or FIPS endpoint.
    endpoint: ""
    # A file like ~/.aws/credentials. Without it, the node uses the environment or its IAM role.
    credentials_file: ""

# Use a software token in data_dir instead of an HSM. This is for tests only. Remove hsm if you set it to true.
dev: false

tls:
  # 1.2 or 1.3.
  min_version: "1.2"

# How the node reaches exchanges, such as api.binance.com. Bots never see the credentials that it uses there.
brokers:
  # The host:port of an HTTP proxy that allows CONNECT. Empty: the node connects directly, and only to public addresses.
  proxy: ""
  # A PEM file with the certificate authorities of the exchanges. Only a proxy that reads the traffic needs it. Empty: those of the system.
  ca_file: ""

# How the node fetches the keys of the issuers that `warder issuer add` registers.
issuers:
  # Address ranges that the node may connect to besides public addresses, such as [10.96.0.0/12].
  private_networks: []

# Where the node may send the notifications that `warder notify add` sets up.
notify:
  # Address ranges that the node may connect to besides public addresses, such as [10.0.0.0/24].
  private_networks: []

# Where the databases may be that `warder database put` registers.
databases:
  # Address ranges that the node may connect to besides public addresses, such as [10.0.1.0/24].
  private_networks: []

limits:
  # The number of open connections, in total and from one address, and of parallel streams of one HTTP/2 connection.
  connections: 4096
  connections_per_address: 256
  streams: 128
  # The size of one request, in bytes.
  body_bytes: 2097152
  header_bytes: 32768
  # The memory for all requests together, and for the requests from one address, in bytes.
  memory: 536870912
  memory_per_address: 33554432
  # The time from the connection to the end of the headers; for one request; for a connection without requests; and for running
  # requests when the node stops.
  header_timeout: 5s
  request_timeout: 30s
  idle_timeout: 2m
  shutdown_timeout: 10s

audit:
  # durable: the node responds only after the audit record is on disk. relaxed: a crash can lose the records of the last 5 ms.
  mode: durable
  # How often the node stores a checkpoint of its audit log in the replicated state.
  anchor_interval: 5s
  # Which records the node deletes, such as max_age: 90d and max_bytes: 10GiB. 0: none. See docs/operate/audit.md.
  retention:
    max_age: 0s
    max_bytes: 0
  # Receivers of every record: a file's path, HOST:PORT after relp+tls://, relp://, tls:// or tcp://, and https://HOST:4318/v1/logs.
  ship:
    file: ""
    syslog: ""
    otlp: ""
    # A file with HTTP headers for the collector, and a PEM file with the authorities of the receivers' certificates.
    otlp_headers_file: ""
    ca_file: ""
    # PEM files with a client certificate and its key, if a receiver demands one.
    certificate_file: ""
    key_file: ""
  # Servers that cosign the log's checkpoints, such as [{url: "https://witness.example.org", key: "NAME+ID+KEY"}].
  witnesses: []

backup:
  # Where the node writes backups; use the same on all nodes. A shared folder, or s3://BUCKET/PREFIX. For other servers than
  # Amazon's, add ?endpoint=https://HOST:PORT. Empty: the node makes no scheduled backups.
  destination: ""
  # The S3 credentials, in the format of ~/.aws/credentials. Empty: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the IAM role.
  credentials_file: ""

# If a node may have missed changes for longer than this, it refuses requests.
staleness_bound: 5s
# The allowed difference between clocks when certificates and tokens are checked.
clock_skew_bound: 30s

log:
  # level: debug, info, warn or error. format: text or json.
  level: info
  format: text

metrics:
  # The address for Prometheus metrics, over plain HTTP. Use a loopback or private address. Empty: no metrics.
  listen: ""
