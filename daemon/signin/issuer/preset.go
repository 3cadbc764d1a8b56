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

// presetRules are a preset's requirements, beside those of [issuerpreset.TenantClaims].
type presetRules struct {
	runClaim string // identifies the run of a CI job
}

func presets() map[Preset]presetRules {
	return map[Preset]presetRules{
		GitHubActions: {runClaim: "run_id"}, GitLab: {runClaim: "job_id"},
		Kubernetes: {}, AWS: {}, Google: {}, Azure: {}, SPIFFEJWT: {}, SPIFFEX509: {}, JWT: {}, OIDC: {}, AppRole: {},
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

// checkTenant returns an error if the conditions would admit other users of a shared issuer.
func (p Preset) checkTenant(conditions []Condition) error {
	isSession := func(c Condition) bool {
		return c.Claim == "sub" && strings.Contains(strings.Join(c.Values, " "), ":assumed-role/")
	}
	if p == AWS && slices.ContainsFunc(conditions, isSession) {
		return errors.New("the claim sub names the role, and not its session: write it as arn:aws:iam::ACCOUNT:role/NAME")
	}
	claims := issuerpreset.TenantClaims(string(p))
	pins := func(c Condition) bool { return slices.Contains(claims, c.Claim) && c.isExact() }
	if len(claims) == 0 || slices.ContainsFunc(conditions, pins) {
		return nil
	}
	return fmt.Errorf("other users of %s could sign in: add a condition without * on the claim %s", p, strings.Join(claims, " or "))
}
