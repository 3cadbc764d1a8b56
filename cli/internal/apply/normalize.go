package apply

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/internal/devicecert"
	"warder/internal/hours"
	"warder/internal/issuerpreset"
	"warder/internal/lazy"
	"warder/internal/limitfield"
	"warder/internal/policynote"
)

// normalize changes settings so that two are equal if they mean the same to a node. It returns an error for what a node would refuse, or
// would store in another spelling. audience is the default audience of the cluster's issuers.
func normalize(settings proto.Message, audience string) error {
	clearHidden(settings.ProtoReflect())
	switch s := settings.(type) {
	case *warderv1.Identity:
		if s.GetState() == warderv1.IdentityState_IDENTITY_STATE_ACTIVE {
			s.State = warderv1.IdentityState_IDENTITY_STATE_UNSPECIFIED
		}
		s.Groups = slices.Compact(slices.Sorted(slices.Values(s.GetGroups())))
		return checkNames("groups", s.GetGroups()...)
	case *warderv1.Policy:
		// A lone CR in a stored policy stays, because it ends no comment there.
		if s.Text = strings.TrimRight(strings.ReplaceAll(s.GetText(), "\r\n", "\n"), "\r\n"); len(s.GetText()) < maxPolicy {
			s.Text += "\n"
		}
	case *warderv1.AccountLink:
		if s.GetAccount() == "" {
			return errors.New("account is missing")
		}
	case *warderv1.IssuerSettings:
		return normalizeIssuer(s, audience)
	case *warderv1.TradingLimit:
		return normalizeLimit(s)
	case *warderv1.SourceSettings:
		return normalizeSource(s)
	case *warderv1.DatabaseRole:
		return checkRole(s)
	case *warderv1.DeviceProfile:
		if s.GetCa() == "" || s.GetSubject() == "" || s.GetLifetime() == nil {
			return errors.New("a profile needs ca, subject and lifetime")
		}
		addresses, err := devicecert.ParseAddresses(s.GetIpAddresses())
		for i, address := range addresses {
			s.IpAddresses[i] = address.String()
		}
		return errors.Join(err, normalizeServiceRules(s.GetServices()), checkNames("ca", s.GetCa()), checkNames("groups", s.GetGroups()...),
			normalizeCertificates("manufacturers_pem", &s.ManufacturersPem), normalizeCertificates("tpm_makers_pem", &s.TpmMakersPem))
	}
	return nil
}

// clearHidden clears the fields that are no keys in files, and the durations that are 0.
func clearHidden(m protoreflect.Message) {
	keys := keysOf(m)
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case !slices.Contains(keys, field):
			m.Clear(field)
		case field.Message() == nil:
		case field.IsList():
			for i := range value.List().Len() {
				clearHidden(value.List().Get(i).Message())
			}
		case proto.Size(value.Message().Interface()) == 0:
			m.Clear(field)
		}
		return true
	})
}

func checkNames(key string, names ...string) error {
	for _, name := range names {
		if !isName(name) {
			return fmt.Errorf("%s: %.70q is not a name of lower-case letters, digits and single hyphens", key, name)
		}
	}
	return nil
}

func normalizeCertificates(key string, text *string) error {
	var encoded string
	for block, rest := pem.Decode([]byte(*text)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err != nil {
			return fmt.Errorf("%s: a PEM block is not a certificate", key)
		}
		encoded += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: block.Bytes}))
	}
	if encoded == "" && *text != "" {
		return fmt.Errorf("%s has no certificate in PEM", key)
	}
	*text = encoded
	return nil
}

func normalizeSource(s *warderv1.SourceSettings) error {
	window, err := hours.Parse(s.GetWindow())
	if err != nil {
		return fmt.Errorf("window: %.70q is not valid: %w", s.GetWindow(), err)
	}
	if s.Window = window.String(); s.GetWindow() != "" && s.GetEvery() == nil {
		return errors.New("a window needs a schedule, so set every too")
	}
	return nil
}

// normalizeIssuer leaves out the settings that have their default.
func normalizeIssuer(s *warderv1.IssuerSettings, audience string) error {
	defaults, isForPeople := issuerpreset.Of(s.GetPreset()), s.GetPreset() == "oidc"
	if s.GetUrl() == defaults.URL {
		s.Url = ""
	}
	if s.GetTtl().AsDuration() == defaults.TTL {
		s.Ttl = nil
	}
	if s.GetSingleUse() == defaults.SingleUse {
		s.SingleUse = nil
	}
	if isForPeople && s.GetAccountClaim() == issuerpreset.AccountClaim {
		s.AccountClaim = ""
	}
	if !isForPeople && s.GetAudience() == audience {
		s.Audience = ""
	}
	if s.GetPreset() == "" || isForPeople && s.GetIdentity() != nil {
		return errors.New("an issuer needs a preset, and has no identity if that is oidc")
	}
	return nil
}

var (
	amountPattern = lazy.Regexp(`^0*([0-9]+)(?:(\.[0-9]*[1-9])0*|\.0+)?$`)
	hoursPattern  = lazy.Regexp(`^[a-z]{3}(-[a-z]{3})? \d\d:\d\d-\d\d:\d\d [A-Z]\S*$`)
)

func normalizeLimit(l *warderv1.TradingLimit) error {
	slices.SortStableFunc(l.GetRates(), func(a, b *warderv1.TradingRate) int { return int(a.GetKind() - b.GetKind()) })
	for i, rate := range l.GetRates() {
		if rate.GetKind() == 0 || rate.GetLimit() == "" || i > 0 && l.GetRates()[i-1].GetKind() == rate.GetKind() {
			return errors.New("each of rates needs a limit, and a kind that no other has")
		}
	}
	place := func(s *warderv1.SymbolLimit) int { return slices.Index(l.GetSymbols(), s.GetSymbol()) }
	slices.SortStableFunc(l.GetSymbolLimits(), func(a, b *warderv1.SymbolLimit) int { return place(a) - place(b) })
	l.SymbolLimits = slices.CompactFunc(l.GetSymbolLimits(), func(a, b *warderv1.SymbolLimit) bool { return proto.Equal(a, b) })
	for i, s := range l.GetSymbolLimits() {
		isRepeated := i > 0 && l.GetSymbolLimits()[i-1].GetSymbol() == s.GetSymbol()
		if place(s) < 0 || isRepeated || s.GetMaxQuantity()+s.GetMinPrice()+s.GetMaxPrice()+s.GetMaxPosition()+s.GetLowestPrice() == "" {
			return fmt.Errorf("symbol_limits: %.70q must be spelled as in symbols, appear once, and have a bound", s.GetSymbol())
		}
	}
	for _, number := range limitfield.Numbers(l) {
		amount := number.Text
		parts := amountPattern().FindStringSubmatch(*amount)
		if parts == nil || parts[1]+parts[2] == "0" { // a node would read 0 as no limit
			return fmt.Errorf("%.40q is not a plain decimal number above 0, such as 1000.5; leave the key out for none", *amount)
		}
		*amount = parts[1] + parts[2]
	}
	l.Currency = strings.ToUpper(l.GetCurrency())
	if !limitfield.Has(l, limitfield.Money) {
		l.Currency = ""
	}
	if text := l.GetTradingHours(); text != "" && !hoursPattern().MatchString(text) {
		return errors.New("write trading_hours like mon-fri 09:00-17:30 Europe/Berlin")
	}
	return nil
}

// matches reports whether the cluster has what a file says. A file may leave out what the node finds out itself: a limit's currency, the
// address of an issuer's keys, the fields of a database's source, and the defaults of a database role.
func matches(file, stored *object) bool {
	if stored == nil || stored.isHalfRemoved {
		return false
	}
	return maps.EqualFunc(file.links, stored.links, isSameLink) && proto.Equal(file.settings, withoutDerived(stored, file).settings)
}

// withoutDerived returns stored without the settings that the node has found out and that file leaves out. If the file has the explicit
// form, so has the result. Both can be nil.
func withoutDerived(stored, file *object) *object {
	if stored == nil || file == nil {
		return stored
	}
	settings := proto.Clone(stored.settings)
	switch s := settings.(type) {
	case *warderv1.TradingLimit:
		if settingsOf[*warderv1.TradingLimit](file).GetCurrency() == "" {
			s.Currency = ""
		}
	case *warderv1.IssuerSettings:
		if own := settingsOf[*warderv1.IssuerSettings](file); own.GetKeys()+own.GetKeysUrl() == "" {
			s.KeysUrl = ""
		}
		if len(settingsOf[*warderv1.IssuerSettings](file).GetConditions()) > len(s.GetConditions()) {
			admitAnyBranch(s)
		}
	case *warderv1.Policy:
		if policynote.Strip(s.GetText()) == policynote.Strip(file.policyText()) {
			s.Text = file.policyText()
		}
	case *warderv1.SourceSettings:
		if own := settingsOf[*warderv1.SourceSettings](file); own.GetDatabaseRole() != "" && len(own.GetFields()) == 0 {
			s.Fields = nil
		} else if !stored.needsAttention {
			nameLoginFields(s)
		}
	case *warderv1.DatabaseRole:
		clearRoleDefaults(s, settingsOf[*warderv1.DatabaseRole](file), stored.defaultDBName)
	}
	return &object{settings: settings}
}
