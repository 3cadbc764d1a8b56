package config

import (
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/kmsnames"
	"warder/internal/lazy"
	"warder/internal/s3location"
)

var hostName = lazy.Regexp(`^(?i)([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.)*[a-z]([-a-z0-9]{0,61}[a-z0-9])?$`)

// validator checks a configuration after its defaults are set, and collects all mistakes.
type validator struct {
	lines    map[string]int
	problems []error
}

// check records a validation error unless ok is true. The message says how to correct it, and never repeats the value.
func (v *validator) check(ok bool, path, format string, args ...any) {
	if !ok {
		v.problems = append(v.problems, fieldError(v.lines[path], path, fmt.Sprintf(format, args...)))
	}
}

func (v *validator) checkConfig(c *Config) {
	v.check(len(c.Node) <= 63 && nodeName().MatchString(c.Node), "node",
		"must have 1 to 63 of a-z, 0-9 and single dashes between them, such as node-1")
	v.checkPath("data_dir", c.DataDir)
	v.check(trustDomain().MatchString(c.TrustDomain), "trust_domain",
		"must have 1 to 255 of a-z, 0-9, dot, dash and underscore, such as example.org")
	v.check(len(c.API.Listen) <= 16, "api.listen", "must have at most 16 addresses")
	for i, address := range c.API.Listen {
		v.checkAddress(fmt.Sprintf("api.listen[%d]", i), address)
	}
	v.check(validAddress(c.API.Advertise) && hasSpecificHost(c.API.Advertise), "api.advertise",
		"must be the host:port to which callers connect, such as 10.0.0.1:8443; nobody can connect to 0.0.0.0 or [::]")
	v.check(len(c.API.Names) <= 8, "api.names", "must have at most 8 names")
	for i, name := range c.API.Names {
		isHost := hostName().MatchString(name) || net.ParseIP(name) != nil && !net.ParseIP(name).IsUnspecified()
		v.check(isHost, fmt.Sprintf("api.names[%d]", i), "must be a DNS name or an IP address, without a port or a wildcard")
	}
	v.checkAddress("cluster.listen", c.Cluster.Listen)
	v.check(validAddress(c.Cluster.Advertise) && hasSpecificHost(c.Cluster.Advertise), "cluster.advertise",
		"must be the host:port to which the other nodes connect, such as 10.0.0.1:8444; nobody can connect to 0.0.0.0 or [::]")
	v.checkDuration("cluster.round_trip", c.Cluster.RoundTrip, 30*time.Millisecond, time.Second)
	v.checkNumber("cluster.snapshot_entries", int64(c.Cluster.SnapshotEntries), 64, 1<<20)
	v.checkMoved(c)
	v.checkHSMOrDev(c)
	v.checkOneOf("tls.min_version", c.TLS.MinVersion, "1.2", "1.3")
	v.checkNetworks("issuers.private_networks", c.Issuers.PrivateNetworks, "10.96.0.0/12")
	v.checkNetworks("brokers.private_networks", c.Brokers.PrivateNetworks, "10.20.0.0/16")
	v.checkNetworks("databases.private_networks", c.Databases.PrivateNetworks, "10.0.1.0/24")
	v.checkNetworks("notify.private_networks", c.Notify.PrivateNetworks, "10.0.0.0/24")
	if c.Issuers.Proxy != "" {
		v.check(validAddress(c.Issuers.Proxy) && hasSpecificHost(c.Issuers.Proxy), "issuers.proxy",
			"must be the proxy's host:port, such as 10.0.0.1:3128")
	}
	if c.Brokers.Proxy != "" {
		v.check(validAddress(c.Brokers.Proxy) && hasSpecificHost(c.Brokers.Proxy), "brokers.proxy", "must be the proxy's host:port, such as 10.0.0.1:3128")
	}
	v.checkOptionalPath("brokers.ca_file", c.Brokers.CAFile)
	v.checkLimits(&c.Limits)
	v.checkBackup(c)
	v.checkAudit(c)
	v.checkDuration("staleness_bound", c.Staleness, 100*time.Millisecond, time.Hour)
	v.checkDuration("clock_skew_bound", c.ClockSkew, time.Second, 30*time.Second)
	v.checkOneOf("log.level", c.Log.Level, "debug", "info", "warn", "error")
	v.checkOneOf("log.format", c.Log.Format, "text", "json")
	if c.Metrics.Listen != "" {
		v.checkAddress("metrics.listen", c.Metrics.Listen)
	}
}

func (v *validator) checkMoved(c *Config) {
	for i, entry := range c.Cluster.Moved {
		path := fmt.Sprintf("cluster.moved[%d]", i)
		node, address, _ := strings.Cut(entry, "=")
		if !nodeName().MatchString(node) || !validAddress(address) || !hasSpecificHost(address) {
			v.check(false, path, "must be a node's name with its new cluster.advertise, such as node-2=10.1.0.2:8444")
			continue
		}
		v.check(c.Cluster.MovedTo(node) == address, path, "names a node a second time: keep only its newest address")
	}
}

// checkHSMOrDev checks that the configuration has either an HSM or, with dev, a software token.
func (v *validator) checkHSMOrDev(c *Config) {
	if c.Dev {
		v.check(c.HSM == (HSM{}), "dev", "dev and hsm exclude each other: remove one of them")
		return
	}
	if c.HSM == (HSM{}) {
		v.check(false, "hsm", "is required: configure module, label and pin of this node's HSM, or aws_kms; or set dev to true to test Warder without an HSM")
		return
	}
	h := &c.HSM
	v.checkDuration("hsm.timeout", h.Timeout, 100*time.Millisecond, 5*time.Minute)
	v.checkDuration("hsm.check_interval", h.CheckInterval, time.Second, 24*time.Hour)
	if h.AWSKMS != (AWSKMS{}) {
		v.checkKMS(h, c.TrustDomain)
		return
	}
	v.checkPath("hsm.module", h.Module)
	v.check(h.Label != "" || h.Serial != "", "hsm.label", "is required, unless serial is set")
	v.check(len(h.Label) <= 32 && isPrintableASCII(h.Label), "hsm.label", "must have at most 32 printable characters")
	v.check(len(h.Serial) <= 16 && isPrintableASCII(h.Serial), "hsm.serial", "must have at most 16 printable characters")
	v.check(pinSource().MatchString(h.PIN), "hsm.pin",
		"must name the source of the PIN: file:/absolute/path, env:NAME, credential:NAME, fd:N or prompt; if you wrote the PIN itself here, change the PIN")
	v.checkNumber("hsm.sessions", int64(h.Sessions), 1, 64) // as in hsm/pkcs11
	v.check(h.RootKeyBits == 3072 || h.RootKeyBits == 2048, "hsm.root_key_bits", "must be 3072 or 2048")
	v.check(len(h.InitArgs) <= 1024 && isPrintableASCII(h.InitArgs), "hsm.init_args", "must have at most 1024 printable characters")
}

func (v *validator) checkKMS(h *HSM, trustDomain string) {
	v.check(h.Module+h.Label+h.Serial+h.PIN+h.InitArgs == "", "hsm.aws_kms", "excludes module, label, serial, pin and init_args: remove them")
	v.check(h.RootKeyBits == 3072, "hsm.root_key_bits", "must be 3072 with aws_kms")
	v.check(kmsnames.IsName(h.AWSKMS.Region), "hsm.aws_kms.region", "must name a region, such as eu-west-1")
	v.check(kmsnames.IsEndpoint(h.AWSKMS.Endpoint), "hsm.aws_kms.endpoint", kmsnames.EndpointRule)
	v.checkOptionalPath("hsm.aws_kms.credentials_file", h.AWSKMS.CredentialsFile)
	v.check(len(trustDomain) <= kmsnames.MaxTrustDomain, "trust_domain", "must have at most %d characters with hsm.aws_kms", kmsnames.MaxTrustDomain)
}

func (v *validator) checkLimits(l *Limits) {
	v.checkNumber("limits.connections", int64(l.Connections), 1, 1_000_000)
	v.checkNumber("limits.connections_per_address", int64(l.ConnectionsPerAddress), 1, 1_000_000)
	v.checkNumber("limits.streams", int64(l.Streams), 1, 10_000)
	v.checkNumber("limits.body_bytes", l.BodyBytes, 1<<10, 64<<20)
	v.checkNumber("limits.header_bytes", int64(l.HeaderBytes), 1<<10, 1<<20)
	v.checkNumber("limits.memory", l.Memory, l.maxRequestMemory(), 64<<30)
	v.checkNumber("limits.memory_per_address", l.MemoryPerAddress, l.maxRequestMemory(), l.Memory)
	v.checkDuration("limits.header_timeout", l.HeaderTimeout, 100*time.Millisecond, time.Minute)
	v.checkDuration("limits.request_timeout", l.RequestTimeout, time.Second, 10*time.Minute)
	v.checkDuration("limits.idle_timeout", l.IdleTimeout, time.Second, time.Hour)
	v.checkDuration("limits.shutdown_timeout", l.ShutdownTimeout, 100*time.Millisecond, 10*time.Minute)
}

var (
	nodeName    = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	trustDomain = lazy.Regexp(`^[a-z0-9._-]{1,255}$`)
	pinSource   = lazy.Regexp(`^(file:/[^\x00]+|env:[A-Za-z_]\w*|credential:\w[\w.-]*|fd:([3-9]|[1-9][0-9]{1,3})|prompt)$`)
)

func (v *validator) checkNetworks(path string, networks []string, example string) {
	for _, network := range networks {
		_, err := netip.ParsePrefix(network)
		v.check(err == nil, path, "must be a list of address ranges, such as [%s]", example)
	}
}

func (v *validator) checkOptionalPath(path, value string) {
	if value != "" {
		v.checkPath(path, value)
	}
}

func (v *validator) checkPath(path, value string) {
	isClean := filepath.IsAbs(value) && filepath.Clean(value) == strings.TrimSuffix(value, "/") && !strings.Contains(value, "\x00") && value != "/"
	v.check(isClean, path, "must be an absolute path without . or ..")
}

func (v *validator) checkAddress(path, address string) {
	v.check(validAddress(address), path, "must be host:port, such as 127.0.0.1:8443")
}

func validAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || len(address) > 300 || strings.ContainsAny(host, " /\\@") || !isPrintableASCII(host) {
		return false
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && strconv.FormatUint(n, 10) == port
}

// hasSpecificHost reports whether a host:port has a host that is neither empty nor a wildcard such as 0.0.0.0.
func hasSpecificHost(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return false
	}
	ip := net.ParseIP(host)
	return ip == nil || !ip.IsUnspecified()
}

func isPrintableASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < 0x20 || r > 0x7e })
}

func (v *validator) checkNumber(path string, n, low, high int64) {
	v.check(n >= low && n <= high, path, "must be a number from %d to %d", low, high)
}

func (v *validator) checkDuration(path string, d, low, high time.Duration) {
	v.check(d >= low && d <= high, path, "must be a duration from %v to %v", low, high)
}

func (v *validator) checkOneOf(path, value string, allowed ...string) {
	v.check(slices.Contains(allowed, value), path, "must be %s", strings.Join(allowed, " or "))
}

func (v *validator) checkBackup(c *Config) {
	switch destination := c.Backup.Destination; {
	case strings.Contains(destination, "://"):
		_, _, _, err := s3location.Parse(destination)
		v.check(err == nil, "backup.destination", "must be a folder, or s3://BUCKET/PREFIX, optionally with ?endpoint=https://HOST:PORT&region=REGION")
	case destination != "":
		v.checkPath("backup.destination", destination)
		relative, err := filepath.Rel(c.DataDir, destination)
		v.check(err != nil || !filepath.IsLocal(relative), "backup.destination", "must be outside data_dir, because it would be lost with that directory")
	}
	v.checkOptionalPath("backup.credentials_file", c.Backup.CredentialsFile)
}
