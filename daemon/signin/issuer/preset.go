package issuer

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/internal/issuerpreset"
)

// Preset is a kind of issuer.
type Preset string

// The presets.
const (
	Kubernetes    Preset = "kubernetes"
	GitHubActions Preset = "github-actions"
	GitLab        Preset = "gitlab"
	AWS           Preset = "aws" // the tokens of sts:GetWebIdentityToken
	Google        Preset = "google"
	Azure         Preset = "azure"
	SPIFFEJWT     Preset = "spiffe-jwt"
	SPIFFEX509    Preset = "spiffe-x509"
	AppRole       Preset = "approle" // the secret IDs of Vault's clients, which sign in through an endpoint
	JWT           Preset = "jwt"     // any other issuer for workloads
	OIDC          Preset = "oidc"    // an OpenID provider for people
)

// presetRules are a preset's requirements.
type presetRules struct {
	// tenantClaims distinguish the users of a shared issuer. A condition must demand an exact value for one of these claims.
	// Names of repositories do not count, because a stranger can register a name that its owner has given up.
	tenantClaims []string
	sharedHosts  []string // where the public service runs
	runClaim     string   // identifies the run of a CI job
}

func presets() map[Preset]presetRules {
	return map[Preset]presetRules{
		Kubernetes: {tenantClaims: []string{"sub", "/kubernetes.io/namespace"}},
		GitHubActions: {
			tenantClaims: []string{"repository_id", "repository_owner_id"}, sharedHosts: []string{"token.actions.githubusercontent.com"},
			runClaim: "run_id",
		},
		GitLab: {tenantClaims: []string{"project_id", "namespace_id"}, sharedHosts: []string{"gitlab.com"}, runClaim: "job_id"},
		// All roles of an account share its issuer, and choose their own request_tags.
		AWS: {tenantClaims: []string{"sub"}},
		Google: {
			tenantClaims: []string{"sub", "email", "/google/compute_engine/project_number"}, sharedHosts: []string{"accounts.google.com"},
		},
		Azure:     {tenantClaims: []string{"oid", "sub"}, sharedHosts: []string{"sts.windows.net", "login.microsoftonline.com"}},
		SPIFFEJWT: {}, SPIFFEX509: {}, JWT: {}, OIDC: {}, AppRole: {},
	}
}

func presetNames() []Preset { return slices.Sorted(maps.Keys(presets())) }

// SingleUse returns the preset's default for [Issuer.SingleUse].
func (p Preset) SingleUse() bool { return issuerpreset.Of(string(p)).SingleUse }

// worksAtEndpoint reports whether the preset's proofs can sign in through an endpoint.
func (p Preset) worksAtEndpoint() bool { return p != OIDC && p != SPIFFEX509 }

// keyUse returns the parameter "use" of the keys that verify the preset's proofs (RFC 7517, section 4.2; SPIFFE Trust Domain and Bundle,
// section 4.2.2).
func (p Preset) keyUse() string {
	switch p {
	case SPIFFEJWT:
		return "jwt-svid"
	case SPIFFEX509:
		return "x509-svid"
	}
	return "sig"
}

// presetOfSharedURL returns the preset of a well-known public service, or JWT.
// The rules of that preset apply even if the operator registers the service with another preset.
func presetOfSharedURL(issuerURL string) Preset {
	host := issuerpreset.Host(issuerURL)
	if strings.Contains(host, ".tokens.sts.global.api.aws") { // each account has a host of its own
		return AWS
	}
	for preset, rules := range presets() {
		if slices.Contains(rules.sharedHosts, host) {
			return preset
		}
	}
	return JWT
}

// checkTenant returns an error if the conditions would admit other users of a shared issuer.
func (p Preset) checkTenant(conditions []Condition) error {
	isSession := func(c Condition) bool {
		return c.Claim == "sub" && strings.Contains(strings.Join(c.Values, " "), ":assumed-role/")
	}
	if p == AWS && slices.ContainsFunc(conditions, isSession) {
		return errors.New("the claim sub names the role, and not its session: write it as arn:aws:iam::ACCOUNT:role/NAME")
	}
	claims := presets()[p].tenantClaims
	pins := func(c Condition) bool { return slices.Contains(claims, c.Claim) && c.isExact() }
	if len(claims) == 0 || slices.ContainsFunc(conditions, pins) {
		return nil
	}
	return fmt.Errorf("other users of %s could sign in: add a condition without * on the claim %s", p, strings.Join(claims, " or "))
}
