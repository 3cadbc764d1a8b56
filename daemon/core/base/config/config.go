package config

import (
	"bytes"
	"cmp"
	"crypto/x509"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/internal/slicesx"
	"warder/internal/usertext"
)

// Config is the configuration of a node. A field with its zero value gets the default that its comment names. example.yaml shows all
// defaults.
type Config struct {
	Node        string `yaml:"node"`         // this node's name in the cluster: 1 to 63 of a-z, 0-9 and single dashes between them
	DataDir     string `yaml:"data_dir"`     // absolute path; default /var/lib/warder
	TrustDomain string `yaml:"trust_domain"` // trust domain of all SPIFFE IDs (SPIFFE-ID, section 2.1): 1 to 255 of a-z, 0-9, dot, dash and underscore

	API     API     `yaml:"api"`
	Cluster Cluster `yaml:"cluster"`

	HSM HSM  `yaml:"hsm"`
	Dev bool `yaml:"dev"` // use a software token in data_dir instead of an HSM; for tests only

	TLS       TLS       `yaml:"tls"`
	Brokers   Brokers   `yaml:"brokers"`
	Issuers   Issuers   `yaml:"issuers"`
	Notify    Notify    `yaml:"notify"`
	Databases Databases `yaml:"databases"`
	Limits    Limits    `yaml:"limits"`
	Audit     Audit     `yaml:"audit"`
	Backup    Backup    `yaml:"backup"`

	Staleness time.Duration `yaml:"staleness_bound"`  // a node that may have missed changes for longer than this refuses requests, except exits without quorum; default 5s
	ClockSkew time.Duration `yaml:"clock_skew_bound"` // allowed difference between clocks when certificates and tokens are checked; default 30s

	Log     Log     `yaml:"log"`
	Metrics Metrics `yaml:"metrics"`
}

// API says where callers reach the node.
type API struct {
	Listen    []string `yaml:"listen"`    // 1 to 16 addresses, host:port; default 127.0.0.1:8443
	Advertise string   `yaml:"advertise"` // host:port to which callers connect; default: the first address of listen, if it names a host
	Names     []string `yaml:"names"`     // up to 8 further DNS names or IP addresses for the node's certificate; default: none
}

// Cluster says where the other nodes reach this node.
type Cluster struct {
	Listen    string        `yaml:"listen"`     // host:port; default 127.0.0.1:8444
	Advertise string        `yaml:"advertise"`  // host:port to which the other nodes connect; default: listen, if it names a host
	RoundTrip time.Duration `yaml:"round_trip"` // longest round trip to another node, 30ms to 1s; a new leader is elected after 11 round trips; default 30ms
	NonVoting bool          `yaml:"non_voting"` // the node never votes, so the cluster does not need it; set it before the node joins
	// Moved is the list of nodes whose advertised address has changed, each as NODE=HOST:PORT with its new address; default: none.
	Moved []string `yaml:"moved"`
	// SnapshotEntries is the number of log entries between two snapshots of the replicated state, 64 to 1048576; default 8192.
	SnapshotEntries int `yaml:"snapshot_entries"`
}

// MovedTo returns the new address that Moved has for a node, or "".
func (c Cluster) MovedTo(node string) string {
	for _, entry := range c.Moved {
		if address, found := strings.CutPrefix(entry, node+"="); found {
			return address
		}
	}
	return ""
}

// HSM is the PKCS#11 token, or the cloud's key service, that unseals this node. A token is found by its label or serial number, not by its slot.
type HSM struct {
	Module   string        `yaml:"module"`    // absolute path of the vendor's PKCS#11 library
	Label    string        `yaml:"label"`     // label of the token, at most 32 bytes (PKCS#11 CK_TOKEN_INFO)
	Serial   string        `yaml:"serial"`    // serial number of the token, at most 16 bytes
	PIN      string        `yaml:"pin"`       // source of the PIN: file:/path, env:NAME, credential:NAME, fd:N or prompt; never the PIN itself
	Sessions int           `yaml:"sessions"`  // parallel sessions, 1 to 64; default 8
	Timeout  time.Duration `yaml:"timeout"`   // a slower HSM call restarts the PKCS#11 process; default 10s
	InitArgs string        `yaml:"init_args"` // arguments of C_Initialize, which some libraries need (NSS)

	CheckInterval time.Duration `yaml:"check_interval"` // time between two test decryptions, which an HSM may log or bill, 1s to 24h; default 1m
	RootKeyBits   int           `yaml:"root_key_bits"`  // size of new root keys: 3072, or the weaker 2048 for a TPM that holds no larger key; default 3072

	AWSKMS AWSKMS `yaml:"aws_kms"`
}

// AWSKMS keeps the node's keys in AWS Key Management Service instead of a PKCS#11 token.
type AWSKMS struct {
	Region          string `yaml:"region"`           // such as eu-west-1; cannot be combined with the PKCS#11 settings
	Endpoint        string `yaml:"endpoint"`         // https://HOST of a VPC or FIPS endpoint; default: that of the region
	CredentialsFile string `yaml:"credentials_file"` // absolute path of a file like ~/.aws/credentials; default: the environment or the IAM role
}

// TLS says how callers can connect. The cluster's own CA always issues the certificate.
type TLS struct {
	MinVersion string `yaml:"min_version"` // "1.2" or "1.3"; default 1.2
}

// Brokers says how the gateway reaches exchanges.
type Brokers struct {
	Proxy           string   `yaml:"proxy"`            // host:port of an HTTP proxy; no proxy if empty
	CAFile          string   `yaml:"ca_file"`          // absolute path of a PEM file with the authorities that issue exchanges' certificates; default: the system's
	PrivateNetworks []string `yaml:"private_networks"` // private ranges allowed for exchanges, such as 10.20.0.0/16; default: none
}

// Issuers says from where the node may fetch the keys of issuers.
type Issuers struct {
	PrivateNetworks []string `yaml:"private_networks"` // private ranges allowed for issuers, such as 10.96.0.0/12; default: none
	Proxy           string   `yaml:"proxy"`            // host:port of an HTTP proxy for issuers outside private_networks; default: none
}

// Notify says where the node may send notifications.
type Notify struct {
	PrivateNetworks []string `yaml:"private_networks"` // private ranges allowed for receivers, such as 10.0.0.0/24; default: none
}

// Databases says where the databases may be in which the node creates users.
type Databases struct {
	PrivateNetworks []string `yaml:"private_networks"` // private ranges allowed for databases, such as 10.0.1.0/24; default: none
}

// Limits protect the node from callers that use too many resources.
type Limits struct {
	Connections           int           `yaml:"connections"`             // open connections, 1 to 1000000; default 4096
	ConnectionsPerAddress int           `yaml:"connections_per_address"` // open connections from one address; default 256
	Streams               int           `yaml:"streams"`                 // parallel streams of one HTTP/2 connection, 1 to 10000; default 128
	BodyBytes             int64         `yaml:"body_bytes"`              // body of one request, 1 KiB to 64 MiB; default 2 MiB, or 1 MiB if the memory does not allow that
	HeaderBytes           int           `yaml:"header_bytes"`            // headers of one request, 1 KiB to 1 MiB; default 32 KiB
	Memory                int64         `yaml:"memory"`                  // bytes for the headers and bodies of all requests together, from the size of one request to 64 GiB; default 512 MiB
	MemoryPerAddress      int64         `yaml:"memory_per_address"`      // bytes for the headers and bodies of all requests from one address; default 32 MiB
	HeaderTimeout         time.Duration `yaml:"header_timeout"`          // longest time from the start of a connection to the end of the headers; default 5s
	RequestTimeout        time.Duration `yaml:"request_timeout"`         // longest time for one request, except for streams; default 30s
	IdleTimeout           time.Duration `yaml:"idle_timeout"`            // how long a connection without requests stays open; default 2m
	ShutdownTimeout       time.Duration `yaml:"shutdown_timeout"`        // how long a stopping node waits for its running requests; default 10s
}

// maxRequestMemory returns how much memory the largest allowed request needs, in bytes. Many short headers need much more memory than their
// text.
func (l *Limits) maxRequestMemory() int64 { return l.BodyBytes + 32*int64(l.HeaderBytes) + 64<<10 }

// Audit configures the node's audit log.
type Audit struct {
	Mode           string        `yaml:"mode"`            // durable, or relaxed: responses are sent up to 5 ms before their record is on disk; default durable
	AnchorInterval time.Duration `yaml:"anchor_interval"` // how often the log's checkpoint is stored in the replicated state; default 5s
	Retention      Retention     `yaml:"retention"`
	Ship           Ship          `yaml:"ship"`
	// Witnesses is a list of servers that cosign the log's checkpoints (C2SP tlog-witness), each with `url` and `key`; at most 8.
	Witnesses []Witness `yaml:"witnesses"`
}

// Witness is a server that refuses to cosign a log that was rolled back or rewritten.
type Witness struct {
	URL string `yaml:"url"` // its prefix for submissions
	Key string `yaml:"key"` // NAME+ID+KEY
}

// Retention says which audit records the node deletes. With backup.destination, it deletes only those of which it has verified a copy there.
type Retention struct {
	MaxAge   time.Duration `yaml:"max_age"`   // older records are deleted; at least 1h, such as 90d; default: no limit
	MaxBytes int64         `yaml:"max_bytes"` // the oldest records of a larger log are deleted; at least 1MiB; needs backup.destination; default: no limit
}

// Ship names the receivers to which the node sends each audit record.
type Ship struct {
	File            string `yaml:"file"`              // absolute path of a file outside data_dir, for lines of JSON
	Syslog          string `yaml:"syslog"`            // HOST:PORT of a syslog server, after relp://, relp+tls://, tcp:// or tls://
	OTLP            string `yaml:"otlp"`              // URL of an OTLP/HTTP collector, such as https://HOST:4318/v1/logs
	OTLPHeadersFile string `yaml:"otlp_headers_file"` // absolute path of a file with HTTP headers for the collector, one "Name: value" on each line
	CAFile          string `yaml:"ca_file"`           // absolute path of a PEM file with the authorities of the receivers' certificates; default: the system's
	CertificateFile string `yaml:"certificate_file"`  // absolute path of a PEM file with a client certificate for the receivers; read for each connection
	KeyFile         string `yaml:"key_file"`          // absolute path of a PEM file with that certificate's private key
}

// Backup says where the node writes backups.
type Backup struct {
	Destination     string `yaml:"destination"`      // absolute path of a folder outside data_dir, or s3://BUCKET/PREFIX; no backups if empty
	CredentialsFile string `yaml:"credentials_file"` // absolute path of a file like ~/.aws/credentials; default: the environment or the IAM role
}

// Log configures the log of the program.
type Log struct {
	Level  string `yaml:"level"`  // debug, info, warn or error; default info
	Format string `yaml:"format"` // text or json; default text
}

// Metrics configures the metrics for Prometheus.
type Metrics struct {
	Listen string `yaml:"listen"` // host:port; no metrics if empty
}

// MaxFile is the largest size of the configuration file, in bytes.
const MaxFile = 64 << 10

// ErrInvalid is returned for an invalid configuration. The message lists all mistakes.
var ErrInvalid = problem.Internal("invalid configuration")

//go:embed example.yaml
var example string

// Example returns a file that explains every key and shows its default.
func Example() string { return example }

// Load reads the configuration from a file. It returns [ErrInvalid] or an I/O error.
func Load(path string) (Config, error) {
	f, err := os.Open(path)
	if err != nil {
		return Config{}, fmt.Errorf("reading the configuration: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Config{}, fmt.Errorf("reading the configuration: %w", err)
	}
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return Config{}, fmt.Errorf("%w: other users can write %s (mode %04o): run chmod go-w on it", ErrInvalid, path, mode)
	}
	text, err := io.ReadAll(io.LimitReader(f, MaxFile+1))
	if err != nil {
		return Config{}, fmt.Errorf("reading the configuration: %w", err)
	}
	c, err := Parse(text)
	if err != nil {
		return Config{}, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// Parse parses the text of a configuration file. In a text value, it replaces ${NAME} by that environment variable. Its error is
// [ErrInvalid].
func Parse(text []byte) (Config, error) {
	if len(text) > MaxFile {
		return Config{}, fmt.Errorf("%w: the file is longer than 64 KiB", ErrInvalid)
	}
	text = usertext.Normalize(text)
	if err := usertext.Check(text); err != nil {
		return Config{}, fmt.Errorf("%w: %w: save the file as UTF-8", ErrInvalid, err)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return Config{}, fmt.Errorf("%w: the file is empty: start with the output of `warder server --example-config`", ErrInvalid)
	}
	c, lines, err := decode(text)
	if err != nil {
		return Config{}, err
	}
	return c.setDefaultsAndValidate(lines)
}

// ValidateWithDefaults returns a validated copy with the defaults filled in. Its error is [ErrInvalid].
func (c Config) ValidateWithDefaults() (Config, error) { return c.setDefaultsAndValidate(nil) }

func (c Config) setDefaultsAndValidate(lines map[string]int) (Config, error) {
	c.setDefaults()
	v := validator{lines: lines}
	v.checkConfig(&c)
	if err := errors.Join(v.problems...); err != nil {
		return Config{}, fmt.Errorf("%w:\n%w", ErrInvalid, err)
	}
	return c, nil
}

// setDefaults replaces zero values by defaults.
func (c *Config) setDefaults() {
	c.API.Listen = slices.Clone(c.API.Listen) // the caller keeps its own slice
	if len(c.API.Listen) == 0 {
		c.API.Listen = []string{"127.0.0.1:8443"}
	}
	if c.API.Advertise == "" && hasSpecificHost(c.API.Listen[0]) {
		c.API.Advertise = c.API.Listen[0]
	}
	c.Brokers.PrivateNetworks = append([]string(nil), c.Brokers.PrivateNetworks...)
	c.Issuers.PrivateNetworks = append([]string(nil), c.Issuers.PrivateNetworks...) // an empty list becomes nil
	c.Databases.PrivateNetworks = append([]string(nil), c.Databases.PrivateNetworks...)
	c.Notify.PrivateNetworks = append([]string(nil), c.Notify.PrivateNetworks...)
	c.Audit.Witnesses = append([]Witness(nil), c.Audit.Witnesses...)
	c.API.Names = append([]string(nil), c.API.Names...)
	c.Cluster.Moved = append([]string(nil), c.Cluster.Moved...)
	setDefault(&c.DataDir, "/var/lib/warder")
	setDefault(&c.Cluster.Listen, "127.0.0.1:8444")
	if c.Cluster.Advertise == "" && hasSpecificHost(c.Cluster.Listen) {
		c.Cluster.Advertise = c.Cluster.Listen
	}
	setDefault(&c.Cluster.RoundTrip, 30*time.Millisecond)
	setDefault(&c.Cluster.SnapshotEntries, 8192)
	if c.HSM != (HSM{}) {
		setDefault(&c.HSM.Sessions, 8)
		setDefault(&c.HSM.RootKeyBits, 3072)
		setDefault(&c.HSM.Timeout, 10*time.Second)
		setDefault(&c.HSM.CheckInterval, time.Minute)
	}
	setDefault(&c.TLS.MinVersion, "1.2")
	c.Limits.SetDefaults()
	setDefault(&c.Audit.Mode, "durable")
	setDefault(&c.Audit.AnchorInterval, 5*time.Second)
	setDefault(&c.Staleness, 5*time.Second)
	setDefault(&c.ClockSkew, 30*time.Second)
	setDefault(&c.Log.Level, "info")
	setDefault(&c.Log.Format, "text")
}

// SetDefaults replaces zero values by defaults.
func (l *Limits) SetDefaults() {
	setDefault(&l.Connections, 4096)
	setDefault(&l.ConnectionsPerAddress, 256)
	setDefault(&l.Streams, 128)
	setDefault(&l.HeaderBytes, 32<<10)
	if l.BodyBytes == 0 {
		l.BodyBytes = 2 << 20
		if memory := cmp.Or(l.MemoryPerAddress, l.Memory); memory != 0 && memory < l.maxRequestMemory() {
			l.BodyBytes = 1 << 20 // the default of release 0.1.0, whose configuration files must stay valid
		}
	}
	setDefault(&l.Memory, max(512<<20, l.maxRequestMemory(), l.MemoryPerAddress))
	setDefault(&l.MemoryPerAddress, min(l.Memory, max(32<<20, l.maxRequestMemory())))
	setDefault(&l.HeaderTimeout, 5*time.Second)
	setDefault(&l.RequestTimeout, 30*time.Second)
	setDefault(&l.IdleTimeout, 2*time.Minute)
	setDefault(&l.ShutdownTimeout, 10*time.Second)
}

func setDefault[T comparable](field *T, value T) { *field = cmp.Or(*field, value) }

// ParseNetworks returns the address ranges of a key private_networks. The configuration must be validated.
func ParseNetworks(texts []string) []netip.Prefix {
	return slicesx.Map(texts, netip.MustParsePrefix)
}

// ErrFile means that a file which the configuration names is missing or wrong.
var ErrFile = problem.Public(problem.IllegalState, "cannot use a file of the node's configuration", problem.Hint("correct the file or its path, and restart the node"))

// ReadAuthorities returns the certificates in the file that a key names. Without a file it returns nil, which means those of the system.
func ReadAuthorities(key, file string) (roots *x509.CertPool, err error) {
	if file == "" {
		return roots, nil
	}
	text, err := usertext.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrFile, key, err)
	}
	if roots = x509.NewCertPool(); !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%w: %s: %s contains no certificate in PEM format", ErrFile, key, file)
	}
	return roots, nil
}
