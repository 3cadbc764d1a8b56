package broker

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// setting describes a field of a credential that says where and how the node connects, such as the host of a FIX gateway.
// It is no secret, and a lease does not have it.
type setting struct {
	Pattern string `yaml:"pattern"` // must match the whole value
	Means   string `yaml:"means"`   // completes "the value must be"
	pattern *regexp.Regexp
}

func (p *Profile) compileSettings() (err error) {
	for name, s := range p.Settings {
		if s == nil || s.Means == "" || p.SecretFields[name] != fieldText || name == apiKeyField {
			return fmt.Errorf("settings: %s needs pattern and means, and the type %s in secret_fields", name, fieldText)
		}
		if s.pattern, err = regexp.Compile("^(?:" + s.Pattern + ")$"); err != nil {
			return fmt.Errorf("settings: %s: %w", name, err)
		}
	}
	return nil
}

// checkSettings returns an error if a setting of a complete credential has an invalid value.
func (p *Profile) checkSettings(f *Fields) error {
	for _, name := range p.SettingNames() {
		if s := p.Settings[name]; !s.pattern.Match(f.get(name).bytes) {
			return fmt.Errorf("%w: %s: the value must be %s", ErrField, name, s.Means)
		}
	}
	return nil
}

// SettingNames returns the fields of a credential that decide where its secrets are sent, sorted.
func (p *Profile) SettingNames() []string { return slices.Sorted(maps.Keys(p.Settings)) }

// DecodeLeaseFields is [Profile.DecodeFields] for the result of [Profile.LeaseFields], which has no settings.
func (p *Profile) DecodeLeaseFields(given map[string][]byte) (*Fields, error) {
	if len(p.Settings) == 0 {
		return p.DecodeFields(given)
	}
	ofLease := *p
	ofLease.Settings, ofLease.SecretFields = nil, maps.Clone(p.SecretFields)
	maps.DeleteFunc(ofLease.SecretFields, func(name string, _ fieldType) bool { return p.Settings[name] != nil })
	return ofLease.DecodeFields(given)
}
