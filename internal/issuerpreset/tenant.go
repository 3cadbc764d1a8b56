package issuerpreset

import "strings"

// TenantClaims returns the claims that distinguish the users of a platform. An issuer needs a condition with an exact value for one of
// them, if there are any. Names of repositories do not count, because a stranger can register a name that its owner has given up.
func TenantClaims(preset string) []string {
	return map[string][]string{
		"kubernetes":     {"sub", "/kubernetes.io/namespace"},
		"github-actions": {"repository_id", "repository_owner_id"},
		"gitlab":         {"project_id", "namespace_id"},
		"aws":            {"sub"}, // all roles of an account share its issuer, and choose their own request_tags
		"google":         {"sub", "email", "/google/compute_engine/project_number"},
		"azure":          {"oid", "sub"},
	}[preset]
}

// OfSharedURL returns the preset of a well-known public service, or "jwt".
// The rules of that preset apply even if the operator registers the service with another preset.
func OfSharedURL(issuerURL string) string {
	host := Host(issuerURL)
	if strings.Contains(host, ".tokens.sts.global.api.aws") { // each account has a host of its own
		return "aws"
	}
	switch host {
	case "token.actions.githubusercontent.com":
		return "github-actions"
	case "gitlab.com":
		return "gitlab"
	case "accounts.google.com":
		return "google"
	case "sts.windows.net", "login.microsoftonline.com":
		return "azure"
	}
	return "jwt"
}
