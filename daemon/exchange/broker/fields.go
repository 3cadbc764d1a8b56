package broker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

// anyFieldName allows the names of environment variables and files.
var anyFieldName = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// DecodeFields checks the fields of a credential against the profile, and decodes them. Its errors wrap [secretfield.ErrInvalid]. They contain the
// field's name, but never its value.
func (p *Profile) DecodeFields(given map[string][]byte) (*secretfield.Fields, error) {
	values := map[string]secretfield.Value{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		fieldType, known := p.typeOfField(name)
		if p.AnyFields {
			fieldType, known = secretfield.Any, true
			if !anyFieldName().MatchString(name) {
				return nil, fmt.Errorf("%w: name %q must have 1 to 63 letters, digits, dots, dashes or underscores, and begin with a letter or digit", secretfield.ErrInvalid, name)
			}
		}
		if !known {
			return nil, fmt.Errorf("%w: profile %s has no field %q; its fields are %s", secretfield.ErrInvalid, p.Name, name, strings.Join(slices.Sorted(maps.Keys(p.SecretFields)), ", "))
		}
		decoded, err := fieldType.Decode(given[name])
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", secretfield.ErrInvalid, name, err)
		}
		values[name] = decoded
	}
	f := secretfield.New(p.Name, p.Version, values)
	if p.AnyFields && len(values) == 0 {
		return nil, fmt.Errorf("%w: a credential needs at least one field", secretfield.ErrInvalid)
	}
	if err := p.checkComplete(f); err != nil {
		return nil, err
	}
	return f, nil
}

// checkComplete returns an error if a required field is missing, or if a group in one_of does not have exactly one field.
func (p *Profile) checkComplete(f *secretfield.Fields) error {
	for _, name := range slices.Sorted(maps.Keys(p.SecretFields)) {
		if !slices.Contains(slices.Concat(p.OneOf...), name) && !f.Has(name) {
			return fmt.Errorf("%w: %s is missing", secretfield.ErrInvalid, name)
		}
	}
	for _, group := range p.OneOf {
		if found := slices.DeleteFunc(slices.Clone(group), func(name string) bool { return !f.Has(name) }); len(found) != 1 {
			return fmt.Errorf("%w: give exactly one of %s", secretfield.ErrInvalid, strings.Join(group, ", "))
		}
	}
	return errors.Join(p.checkSettings(f), p.AccountID.checkID(f))
}

// ExtractField returns the value of a field without what an editor, openssl or the exchange's download has put around it. It returns a
// copy, which the caller must wipe. The fields of a profile with any_fields stay byte for byte.
//
// Apply it once, to a user's input. Errors wrap [secretfield.ErrInvalid], and contain nothing of the value.
func (p *Profile) ExtractField(name string, given []byte) ([]byte, error) {
	for _, group := range p.OneOf {
		if !slices.Contains(group, name) || p.fitsField(name, given) {
			continue
		}
		for _, other := range group {
			if p.SecretFields[other] != secretfield.Text && p.fitsField(other, given) { // nearly everything is a text
				return nil, fmt.Errorf("%w: %s: the value is another type of key; give it as the field %s", secretfield.ErrInvalid, name, other)
			}
		}
	}
	return p.extractField(name, given)
}

// fitsField reports whether a user's input is a valid value of a field.
func (p *Profile) fitsField(name string, given []byte) bool {
	value, err := p.extractField(name, given)
	defer clear(value)
	if err != nil {
		return false
	}
	decoded, err := p.SecretFields[name].Decode(value)
	clear(decoded.Bytes)
	return err == nil
}

func (p *Profile) extractField(name string, given []byte) ([]byte, error) {
	if p.loginWithToken(name) != nil {
		return nil, fmt.Errorf("%w: %s: the cluster gets its own tokens; leave out the field, and run warder credential login", secretfield.ErrInvalid, name)
	}
	t, isKnown := p.SecretFields[name]
	if p.AnyFields || !isKnown { // DecodeFields names the known fields
		return slices.Clone(given), nil
	}
	text := usertext.Normalize(given)
	defer clear(text)
	var value []byte
	var err error
	switch {
	case t.IsPEM() && secretfield.PrivateKeyType(given) != "":
		value = secretfield.EncodePEM(secretfield.PrivateKeyType(given), given)
	case name == secretfield.APIKey && p.hasQuotesInKey():
		value, err = secretfield.ExtractSession(text)
	case strings.Contains(name, "passphrase"), name == "password":
		value, err = secretfield.ExtractPassphrase(text)
	default:
		value, err = secretfield.ExtractKey(name, t, text, p.misplacedPEMError)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", secretfield.ErrInvalid, name, err)
	}
	return value, nil
}

func (p *Profile) misplacedPEMError() error {
	var names []string
	for name, t := range p.SecretFields {
		if t.IsPEM() {
			names = append(names, name)
		}
	}
	if slices.Sort(names); len(names) == 0 {
		return fmt.Errorf("the value is a key in PEM format, which the profile %s does not support", p.Name)
	}
	return fmt.Errorf("the value is a key in PEM format; give it as the field %s", strings.Join(names, " or "))
}

// hasQuotesInKey reports whether the API key is a record with quotes, as the session of Pocket Option is.
func (p *Profile) hasQuotesInKey() bool { return strings.Contains(p.LeaseKey, `"`) }

// WalletAddressField is the field of a lease that has the account's address. Clients need it to read the account.
const WalletAddressField = "wallet_address"

// UsesWallet reports whether a wallet signs the broker's requests. The credential's API key is then the account's address, which is public.
func (p *Profile) UsesWallet() bool {
	return syntax.HasValue(p.SecretFields, func(t secretfield.Type) bool { return t == secretfield.Wallet })
}

// setting describes a field of a credential that says where and how the node connects, such as the host of a FIX gateway.
// It is no secret, and a lease does not have it.
type setting struct {
	Pattern string `yaml:"pattern"` // must match the whole value
	Means   string `yaml:"means"`   // completes "the value must be"
	pattern *regexp.Regexp
}

func (p *Profile) compileSettings() (err error) {
	for name, s := range p.Settings {
		if s == nil || s.Means == "" || p.SecretFields[name] != secretfield.Text || name == secretfield.APIKey {
			return fmt.Errorf("settings: %s needs pattern and means, and the type %s in secret_fields", name, secretfield.Text)
		}
		if s.pattern, err = regexp.Compile("^(?:" + s.Pattern + ")$"); err != nil {
			return fmt.Errorf("settings: %s: %w", name, err)
		}
	}
	return nil
}

// checkSettings returns an error if a setting of a complete credential has an invalid value.
func (p *Profile) checkSettings(f *secretfield.Fields) error {
	for _, name := range p.SettingNames() {
		if s := p.Settings[name]; !s.pattern.Match(f.Get(name).Bytes) {
			return fmt.Errorf("%w: %s: the value must be %s", secretfield.ErrInvalid, name, s.Means)
		}
	}
	return nil
}

// SettingNames returns the fields of a credential that decide where its secrets are sent, sorted.
func (p *Profile) SettingNames() []string { return slices.Sorted(maps.Keys(p.Settings)) }

// DecodeLeaseFields is [Profile.DecodeFields] for the result of [Profile.LeaseFields], which has no settings.
func (p *Profile) DecodeLeaseFields(given map[string][]byte) (*secretfield.Fields, error) {
	if len(p.Settings) == 0 {
		return p.DecodeFields(given)
	}
	ofLease := *p
	ofLease.Settings, ofLease.SecretFields = nil, maps.Clone(p.SecretFields)
	maps.DeleteFunc(ofLease.SecretFields, func(name string, _ secretfield.Type) bool { return p.Settings[name] != nil })
	return ofLease.DecodeFields(given)
}

// leasePlaceholder stands for the lease's text in a profile's lease_key.
const leasePlaceholder = "{lease}"

// LeaseFields returns a lease's fields in the form that the broker's clients expect. The field api_key contains the encoded lease.
// It builds every other field from derive(name).
//
// Where a credential can have one of several keys, a lease has the first of them that can be derived. The lease's key can have another
// type than the credential's.
func (p *Profile) LeaseFields(text string, derive func(field string) [64]byte) (map[string][]byte, error) {
	if p.AnyFields {
		return nil, fmt.Errorf("%w: the profile %s has no exchange, so there are no leases for it", secretfield.ErrInvalid, p.Name)
	}
	fields := map[string][]byte{secretfield.APIKey: []byte(strings.NewReplacer(leasePlaceholder, text, "{length}", strconv.Itoa(len(text))).Replace(cmp.Or(p.LeaseKey, leasePlaceholder)))}
	names := slices.DeleteFunc(slices.Collect(maps.Keys(p.SecretFields)), func(name string) bool {
		return name == secretfield.APIKey || slices.Contains(slices.Concat(p.OneOf...), name) || p.Settings[name] != nil
	})
	for _, group := range p.OneOf {
		i := slices.IndexFunc(group, func(name string) bool { return p.SecretFields[name] != secretfield.RSA })
		if i < 0 {
			return nil, fmt.Errorf("%w: %s accepts only RSA keys, for which there are no leases", secretfield.ErrInvalid, p.Title)
		}
		names = append(names, group[i])
	}
	for _, name := range names {
		value, err := p.SecretFields[name].DeriveValue(derive(name))
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", secretfield.ErrInvalid, name, err)
		}
		fields[name] = value
	}
	if p.NamesAccount() {
		fields[secretfield.AccountID] = []byte(ThisAccount)
	}
	p.addTokenStandIns(fields, text, derive)
	return fields, nil
}

// LeaseKeyTypes returns the types of keys that a lease can have, the default first. It returns none if the profile has no alternative keys.
func (p *Profile) LeaseKeyTypes() (types []string) {
	for _, name := range slices.Concat(p.OneOf...) {
		if keyType := p.SecretFields[name].LeaseKeyType(); keyType != "" && !slices.Contains(types, keyType) {
			types = append(types, keyType)
		}
	}
	return types
}

// ReplaceLeaseKey replaces the default key in the result of [Profile.LeaseFields] by a key of one of [Profile.LeaseKeyTypes].
func (p *Profile) ReplaceLeaseKey(fields map[string][]byte, keyType string, derive func(field string) [64]byte) (err error) {
	for _, group := range p.OneOf {
		if i := slices.IndexFunc(group, func(name string) bool { return p.SecretFields[name].LeaseKeyType() == keyType }); i >= 0 {
			for _, name := range group {
				delete(fields, name)
			}
			fields[group[i]], err = p.SecretFields[group[i]].DeriveValue(derive(group[i]))
			return err
		}
	}
	if types := p.LeaseKeyTypes(); len(types) > 1 {
		return fmt.Errorf("%w: a lease for %s cannot have the key type %.20q; use %s", secretfield.ErrInvalid, p.Title, keyType, strings.Join(types, " or "))
	}
	return fmt.Errorf("%w: leases for %s have only one type of key; leave out the key type", secretfield.ErrInvalid, p.Title)
}
