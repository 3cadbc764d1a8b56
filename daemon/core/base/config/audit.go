package config

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
)

// String returns the retention's settings, for records and messages.
func (r Retention) String() string {
	var settings []string
	if day := 24 * time.Hour; r.MaxAge != 0 && r.MaxAge%day == 0 {
		settings = append(settings, fmt.Sprintf("max_age %dd", r.MaxAge/day))
	} else if r.MaxAge != 0 {
		settings = append(settings, "max_age "+r.MaxAge.String())
	}
	if r.MaxBytes != 0 {
		settings = append(settings, fmt.Sprint("max_bytes ", r.MaxBytes))
	}
	return strings.Join(settings, ", ")
}

func (v *validator) checkAudit(c *Config) {
	v.checkOneOf("audit.mode", c.Audit.Mode, "durable", "relaxed")
	v.checkDuration("audit.anchor_interval", c.Audit.AnchorInterval, time.Second, 10*time.Minute)
	retention, ship := c.Audit.Retention, c.Audit.Ship
	v.check(retention.MaxAge == 0 || retention.MaxAge >= time.Hour && retention.MaxAge <= 36500*24*time.Hour, "audit.retention.max_age", "must be a duration from 1h to 36500d, such as 90d")
	v.check(retention.MaxBytes == 0 || retention.MaxBytes >= 1<<20, "audit.retention.max_bytes", "must be at least 1MiB, such as 10GiB")
	v.check(retention.MaxBytes == 0 || c.Backup.Destination != "", "audit.retention.max_bytes", "needs backup.destination, so that a flood of requests cannot erase evidence")
	v.checkOptionalPath("audit.ship.file", ship.File)
	v.checkOptionalPath("audit.ship.ca_file", ship.CAFile)
	v.checkOptionalPath("audit.ship.otlp_headers_file", ship.OTLPHeadersFile)
	v.checkOptionalPath("audit.ship.certificate_file", ship.CertificateFile)
	v.checkOptionalPath("audit.ship.key_file", ship.KeyFile)
	v.check((ship.CertificateFile == "") == (ship.KeyFile == ""), "audit.ship.key_file", "and audit.ship.certificate_file need each other")
	relative, err := filepath.Rel(c.DataDir, ship.File)
	v.check(err != nil || !filepath.IsLocal(relative), "audit.ship.file", "must be outside data_dir")
	scheme, address, _ := strings.Cut(ship.Syslog, "://")
	v.check(ship.Syslog == "" || slices.Contains([]string{"relp", "relp+tls", "tcp", "tls"}, scheme) && validAddress(address) && hasSpecificHost(address), "audit.ship.syslog",
		"must be HOST:PORT after relp://, relp+tls://, tcp:// or tls://; UDP could lose records")
	collector, err := url.Parse(ship.OTLP)
	v.check(ship.OTLP == "" || err == nil && (collector.Scheme == "http" || collector.Scheme == "https") && collector.Host != "" && collector.User == nil && len(collector.Path) > 1,
		"audit.ship.otlp", "must be a URL with a path and without a password, such as https://collector.example.org:4318/v1/logs")
	v.check(len(c.Audit.Witnesses) <= 8, "audit.witnesses", "can have at most 8 witnesses")
	var names []string
	for i, one := range c.Audit.Witnesses {
		path := fmt.Sprintf("audit.witnesses[%d]", i)
		prefix, err := url.Parse(one.URL)
		v.check(err == nil && (prefix.Scheme == "http" || prefix.Scheme == "https") && prefix.Host != "" && prefix.User == nil && !strings.ContainsAny(one.URL, "?#"),
			path+".url", "must be a URL without a password or a query, such as https://witness.example.org")
		key, err := verify.ParseWitness(one.Key)
		v.check(err == nil, path+".key", "must be the witness's verifier key NAME+ID+KEY, for Ed25519 cosignatures")
		v.check(err != nil || !slices.Contains(names, key.Name()), path+".key", "has the name of another witness")
		names = append(names, key.Name())
	}
}
