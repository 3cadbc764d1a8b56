package config

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// Redacted returns the configuration as YAML for people outside of the operator's organisation. It replaces every text that is not
// known to be harmless, so a new setting stays hidden until somebody adds it to isPublic.
func (c Config) Redacted() ([]byte, error) {
	var root yaml.Node
	if err := root.Encode(c); err != nil {
		return nil, fmt.Errorf("encode the configuration: %w", err)
	}
	redact(&root, "")
	return yaml.Marshal(&root)
}

// redact replaces the texts in the value of a key, such as "hsm" or "hsm.pin".
func redact(value *yaml.Node, key string) {
	switch {
	case value.Kind == yaml.MappingNode:
		for i := 0; i < len(value.Content); i += 2 {
			redact(value.Content[i+1], joinPath(key, value.Content[i].Value))
		}
	case value.Kind == yaml.SequenceNode:
		for _, item := range value.Content {
			redact(item, key)
		}
	case value.Value == "", value.Tag == "!!int", value.Tag == "!!bool", isPublic(key):
	default:
		value.SetString("REDACTED")
	}
}

// isPublic reports whether the text of a setting can never be a secret. hsm.init_args is missing on purpose: it can contain a password.
func isPublic(key string) bool {
	switch key {
	case "node", "data_dir", "trust_domain", "staleness_bound", "clock_skew_bound",
		"api.listen", "api.advertise", "api.names",
		"cluster.listen", "cluster.advertise", "cluster.round_trip", "cluster.moved", "metrics.listen",
		"hsm.module", "hsm.label", "hsm.serial", "hsm.timeout", "hsm.check_interval", "hsm.aws_kms.region",
		"tls.min_version", "brokers.ca_file", "brokers.private_networks", "issuers.private_networks",
		"notify.private_networks", "databases.private_networks",
		"limits.header_timeout", "limits.request_timeout", "limits.idle_timeout", "limits.shutdown_timeout",
		"audit.mode", "audit.anchor_interval", "audit.retention.max_age", "audit.ship.file", "audit.ship.syslog", "log.level", "log.format":
		return true
	}
	return false
}
