package config_test

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/config"
	"warder/internal/testkit/ruletest"
)

// checkSetting validates a configuration with an HSM, after a change.
func checkSetting(change func(*config.Config)) error {
	usual := config.Config{Node: "n1", TrustDomain: "example.org", HSM: config.HSM{Module: "/module.so", Label: "warder", PIN: "file:/pin"}}
	return ruletest.Err(ruletest.With(usual, change).ValidateWithDefaults())
}

func TestWhichRetentionsOfTheAuditLogAreValid(t *testing.T) {
	const day = 24 * time.Hour
	keep := func(age time.Duration, bytes int64, destination string) error {
		return checkSetting(func(c *config.Config) {
			c.Audit.Retention, c.Backup.Destination = config.Retention{MaxAge: age, MaxBytes: bytes}, destination
		})
	}
	ruletest.Accepted(t, map[string]error{
		"an hour":   keep(time.Hour, 0, ""),
		"100 years": keep(36500*day, 0, ""),
		"1 MiB":     keep(0, 1<<20, "/backups"),
	})
	ruletest.RefusedAs(t, config.ErrInvalid, map[string]error{
		"59 minutes":             keep(59*time.Minute, 0, ""),
		"more than 100 years":    keep(36501*day, 0, ""),
		"less than 1 MiB":        keep(0, 1<<20-1, "/backups"),
		"a size without backups": keep(0, 1<<20, ""),
	})
}

func TestWhereTheAuditLogCanBeShipped(t *testing.T) {
	file := func(path string) error { return checkSetting(func(c *config.Config) { c.Audit.Ship.File = path }) }
	syslog := func(address string) error {
		return checkSetting(func(c *config.Config) { c.Audit.Ship.Syslog = address })
	}
	otlp := func(address string) error {
		return checkSetting(func(c *config.Config) { c.Audit.Ship.OTLP = address })
	}
	ruletest.Accepted(t, map[string]error{
		"a file":        file("/var/log/warder.json"),
		"RELP":          syslog("relp://logs.example:2514"),
		"OTLP":          otlp("http://logs.example/v1/logs"),
		"OTLP with TLS": otlp("https://logs.example/v1/logs"),
	})
	ruletest.RefusedAs(t, config.ErrInvalid, map[string]error{
		"a file in data_dir":         file("/var/lib/warder/audit.json"),
		"a file name with NUL":       file("/var/log/a\x00"),
		"UDP":                        syslog("udp://logs.example:514"),
		"no port":                    syslog("tcp://logs.example"),
		"a port with a leading zero": syslog("tcp://logs.example:0514"),
		"a user":                     syslog("tcp://u@logs.example:514"),
		"any host":                   syslog("tcp://0.0.0.0:514"),
		"gRPC":                       otlp("grpc://logs.example/v1/logs"),
		"no host":                    otlp("https:///v1/logs"),
		"a password":                 otlp("https://u:p@logs.example/v1/logs"),
		"no path":                    otlp("https://logs.example/"),
	})
}

func TestWhichWitnessesAreValid(t *testing.T) {
	key := append([]byte{4}, make([]byte, 32)...)
	hash := sha256.Sum256(append([]byte("w\n"), key...))
	check := func(urls ...string) error {
		text := minimal + "audit:\n  witnesses:\n"
		for _, address := range urls {
			text += fmt.Sprintf("    - {url: %q, key: \"w+%x+%s\"}\n", address, hash[:4], base64.StdEncoding.EncodeToString(key))
		}
		return ruletest.Err(config.Parse([]byte(text)))
	}
	ruletest.Accepted(t, map[string]error{"HTTP": check("http://w.example"), "HTTPS": check("https://w.example/prefix")})
	ruletest.RefusedAs(t, config.ErrInvalid, map[string]error{
		"another scheme": check("ftp://w.example"),
		"no host":        check("https:///prefix"),
		"a password":     check("https://u:p@w.example"),
		"a query":        check("https://w.example?a"),
		"one name twice": check("https://a.example", "https://b.example"),
	})
}

func TestTheBoundsOfAnHSMsSettings(t *testing.T) {
	text := func(length int) string { return strings.Repeat("~", length) }
	ruletest.Accepted(t, map[string]error{
		"the longest texts": checkSetting(func(c *config.Config) {
			c.HSM.Label, c.HSM.Serial, c.HSM.InitArgs = text(32), text(16), text(1024)
		}),
		"only a serial number": checkSetting(func(c *config.Config) { c.HSM.Label, c.HSM.Serial = "", "1 2" }),
		"small root keys":      checkSetting(func(c *config.Config) { c.HSM.RootKeyBits = 2048 }),
		"the longest timeout":  checkSetting(func(c *config.Config) { c.HSM.Timeout = 5 * time.Minute }),
	})
	ruletest.RefusedAs(t, config.ErrInvalid, map[string]error{
		"no name of a token":       checkSetting(func(c *config.Config) { c.HSM.Label = "" }),
		"a longer label":           checkSetting(func(c *config.Config) { c.HSM.Label = text(33) }),
		"a longer serial number":   checkSetting(func(c *config.Config) { c.HSM.Serial = text(17) }),
		"longer arguments":         checkSetting(func(c *config.Config) { c.HSM.InitArgs = text(1025) }),
		"a tab in the label":       checkSetting(func(c *config.Config) { c.HSM.Label = "a\tb" }),
		"DEL in the serial number": checkSetting(func(c *config.Config) { c.HSM.Serial = "\x7f" }),
		"two lines of arguments":   checkSetting(func(c *config.Config) { c.HSM.InitArgs = "a\nb" }),
		"smaller root keys":        checkSetting(func(c *config.Config) { c.HSM.RootKeyBits = 1024 }),
		"a longer timeout":         checkSetting(func(c *config.Config) { c.HSM.Timeout = 5*time.Minute + 1 }),
	})
}

func TestAMovedNodeNeedsItsNameAndOneAddress(t *testing.T) {
	moved := func(entries ...string) error {
		return checkSetting(func(c *config.Config) { c.Cluster.Moved = entries })
	}
	ruletest.Accepted(t, map[string]error{"one node": moved("n2=10.0.0.2:8444")})
	ruletest.RefusedAs(t, config.ErrInvalid, map[string]error{
		"no name":       moved("=10.0.0.2:8444"),
		"no port":       moved("n2=10.0.0.2"),
		"any host":      moved("n2=0.0.0.0:8444"),
		"two addresses": moved("n2=10.0.0.2:8444", "n2=10.0.0.3:8444"),
	})
}

func TestARetentionIsNotReloadedTogetherWithANewDestination(t *testing.T) {
	reloaded := func(destination string) time.Duration {
		var next config.Config
		next.Audit.Retention.MaxAge, next.Backup.Destination = time.Hour, destination
		result, _, _ := config.Config{}.Reloaded(next)
		return result.Audit.Retention.MaxAge
	}
	ruletest.Equal(t, "alone", reloaded(""), time.Hour)
	ruletest.Equal(t, "with a destination", reloaded("/backups"), 0)
}
