package vaultdraft

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"

	"warder/cli/internal/vaultsource"
	"warder/internal/durationtext"
)

// The nodes' limits for issuers. Sizes are in bytes.
const (
	maxIssuers   = 256
	maxClaims    = 16
	maxValues    = 16
	maxValue     = 255 // also of a role ID, a subject or an audience
	maxAudiences = 8
	maxCA        = 8 << 10
	maxKeys      = 32 << 10
	minTTL       = time.Minute
	maxTTL       = 24 * time.Hour
)

// issuerSettings are those that depend on a role's method.
type issuerSettings struct {
	preset, url       string
	keys, keysURL, ca string
	// audiences are those of the links. An issuer without links has only the first.
	audiences  []string
	conditions []condition
}

// condition demands one of some values for a claim. A value can end with the wildcard *.
type condition struct {
	claim  string
	values []string
}

func (c condition) isExact() bool { return !slices.ContainsFunc(c.values, hasWildcard) }

func hasWildcard(value string) bool { return strings.Contains(value, "*") }

// addIssuer drafts the issuer at which a role's programs log in, if that would admit nobody whom Vault refuses.
func (d *drafter) addIssuer(r *role) {
	settings, err := d.settingsOf(r)
	if err != nil {
		d.leaveOutf("%s: its login, because %v; the workload %s has no way to sign in yet", r, err, r.workloads[0].name)
		return
	}
	r.settings = settings
	text := "preset: " + settings.preset + "\n"
	if r.workloads[0].subject == "" {
		text += "identity: workload:" + d.namespace + "/" + r.workloads[0].name + "\n"
	}
	if settings.preset == vaultsource.AppRole {
		text += fmt.Sprintf("role_id: %q\n", r.RoleID)
		d.AppRoles++
	} else {
		text += settings.forTokens()
		d.JWTRoles++
	}
	text += d.lifetimes(r)
	if !r.mayCall("auth/token/create") {
		text += "no_child_tokens: true\n"
	}
	d.addFile("issuers", r.issuer+".yaml", text)
	d.addLoginFlags(r)
	if r.SecretIDTTL > 0 {
		d.leaveOutf("%s: the lifetime of its secret IDs; give warder issuer secret-id add --ttl %s", r, formatSeconds(r.SecretIDTTL))
	}
}

// mayCall reports whether all workloads of a role may write to one of Vault's own paths.
func (r *role) mayCall(path string) bool {
	return !slices.ContainsFunc(r.workloads, func(w *workload) bool {
		var rules []rule
		for _, p := range w.policies {
			rules = append(rules, p.rules...)
		}
		deciding, permits := permitAt(rules, path, "update")
		return !permits || isOverridden(deciding, rules, path, "update")
	})
}

func (r *role) mayRenew() bool {
	return r.TokenType != "batch" && (!r.HasNoDefault || r.mayCall("auth/token/renew-self"))
}

func (d *drafter) settingsOf(r *role) (settings *issuerSettings, err error) {
	networks := slices.Concat(r.SecretIDCIDRs, r.TokenCIDRs)
	switch {
	case len(networks) > 0:
		return nil, fmt.Errorf("it is bound to %s, and Warder has no such binding", strings.Join(networks, ", "))
	case r.SecretIDUses+r.TokenUses > 0:
		return nil, errors.New("it limits the uses of a secret ID or token, and Warder cannot")
	case d.AppRoles+d.JWTRoles == maxIssuers:
		return nil, fmt.Errorf("a namespace can have only %d issuers", maxIssuers)
	case r.Method.Kind == vaultsource.Kubernetes:
		settings, err = d.settingsForPods(r)
	case r.Method.Kind == vaultsource.JWT:
		settings, err = d.settingsForJWT(r)
	default:
		return &issuerSettings{preset: vaultsource.AppRole}, checkAppRole(r)
	}
	if err != nil {
		return nil, err
	}
	return settings, settings.checkLimits()
}

func checkAppRole(r *role) error {
	switch {
	case !r.NeedsSecretID:
		return errors.New("it has no secret IDs")
	case r.RoleID == "":
		return errors.New("its role_id cannot be read")
	case len(r.RoleID) > maxValue, strings.ContainsFunc(r.RoleID, unicode.IsControl):
		return fmt.Errorf("a role_id must be printable text of at most %d bytes", maxValue)
	}
	return nil
}

// checkLimits finds what a node would refuse, because "warder apply" would then store none of the drafts.
func (s *issuerSettings) checkLimits() error {
	isLong := func(value string) bool { return len(value) > maxValue }
	isLarge := func(c condition) bool { return len(c.values) > maxValues || slices.ContainsFunc(c.values, isLong) }
	switch {
	case len(s.conditions) > maxClaims, slices.ContainsFunc(s.conditions, isLarge):
		return fmt.Errorf("an issuer can have only %d conditions, each with %d values of %d bytes", maxClaims, maxValues, maxValue)
	case len(s.audiences) > maxAudiences, slices.ContainsFunc(s.audiences, isLong):
		return fmt.Errorf("an issuer can have only %d audiences of %d bytes", maxAudiences, maxValue)
	case len(s.ca) > maxCA, len(s.keys) > maxKeys:
		return errors.New("its CA certificates or keys are too long for an issuer")
	case s.keys == "" && !strings.HasPrefix(s.keysURL+s.url, "https://"):
		return errors.New("nodes fetch an issuer's keys only with HTTPS")
	}
	return nil
}

// forTokens returns the lines of an issuer of JWTs. As in Vault, one token can log in several times.
func (s *issuerSettings) forTokens() string {
	text := fmt.Sprintf("url: %q\naudience: %q\nsingle_use: false\n", s.url, s.audiences[0])
	for _, line := range [][2]string{{"keys", s.keys}, {"keys_url", s.keysURL}, {"ca_certificate_pem", s.ca}} {
		if line[1] != "" {
			text += fmt.Sprintf("%s: %q\n", line[0], line[1])
		}
	}
	if len(s.conditions) > 0 {
		text += "conditions:\n"
	}
	for _, c := range s.conditions {
		text += fmt.Sprintf("  - {claim: %q, values: %s}\n", c.claim, quoteList(c.values))
	}
	return text
}

// lifetimes returns the lines that say how long a session lasts. See CalculateTTL in Vault's sdk/framework/lease.go.
func (d *drafter) lifetimes(r *role) string {
	first := r.TTL
	if r.Period > 0 {
		first = r.Period
	}
	ttl, longest := r.Method.Lifetimes.Of(first, r.MaxTTL)
	explicit := time.Duration(r.ExplicitMaxTTL) * time.Second
	if explicit > 0 {
		ttl, longest = min(ttl, explicit), min(longest, explicit)
	}
	switch {
	case ttl > maxTTL:
		d.leaveOutf("%s: its tokens of %s; a program must renew its token or log in again within 24 hours", r, durationtext.Format(ttl))
	case ttl < minTTL:
		d.leaveOutf("%s: the lifetime of %s for its tokens, because a session lasts at least a minute", r, durationtext.Format(ttl))
	}
	ttl = min(max(ttl, minTTL), maxTTL)
	text := "ttl: " + durationtext.Format(ttl) + "\n"
	if !r.mayRenew() {
		return text
	}
	if r.Period > 0 && explicit > 0 {
		longest = explicit
	}
	isPeriodic := r.Period > 0 && r.isAppRole()
	isEndless := r.Period > 0 && explicit == 0
	if isPeriodic {
		text += "periodic: true\n"
	}
	if isPeriodic && isEndless {
		return text
	}
	if isEndless {
		d.leaveOutf("%s: renewals after %s, because only an AppRole can be periodic", r, durationtext.Format(longest))
	}
	const tenYears = 3650 * 24 * time.Hour // the nodes' limit
	if longest > ttl || isPeriodic {
		text += "max_ttl: " + durationtext.Format(min(max(longest, ttl), tenYears)) + "\n"
	}
	return text
}

func formatSeconds(seconds int) string {
	return durationtext.Format(time.Duration(seconds) * time.Second)
}

// toKeySet returns public keys or certificates in PEM as a JWK set. The keys have no IDs, because Vault has none.
func toKeySet(texts []string) (string, error) {
	var set jose.JSONWebKeySet
	for _, text := range texts {
		block, _ := pem.Decode([]byte(text))
		if block == nil {
			return "", errors.New("one of its public keys is not in PEM")
		}
		key, err := x509.ParsePKIXPublicKey(block.Bytes)
		if certificate, notCertificate := x509.ParseCertificate(block.Bytes); notCertificate == nil {
			key, err = certificate.PublicKey, nil
		}
		if err != nil {
			return "", fmt.Errorf("one of its public keys cannot be parsed: %w", err)
		}
		set.Keys = append(set.Keys, jose.JSONWebKey{Key: key})
	}
	encoded, err := json.Marshal(set)
	return string(encoded), err
}

// errNoURL returns the reason for a mount whose configuration lacks the claim "iss" of its tokens.
func errNoURL(r *role) error {
	return fmt.Errorf("the issuer of its tokens is unknown: add --drafts-issuer %s=URL, with their claim iss",
		strings.TrimPrefix(r.Mount, "auth/"))
}

// keepValues returns the values that a condition can have with the same meaning, and notes the others.
func (d *drafter) keepValues(r *role, claim string, values []string, areGlobs bool) (kept []string) {
	for _, value := range values {
		text := value
		if areGlobs {
			text = strings.TrimSuffix(value, "*")
		}
		if text == "" || hasWildcard(text) {
			d.leaveOutf("%s: the value %q for %s, because Warder has * only as a wildcard after other text", r, value, claim)
			continue
		}
		kept = append(kept, value)
	}
	return kept
}
