package issuerpreset

import (
	"net/url"
	"slices"
	"strings"
)

// AnyRef is the value of [CI.RefClaim] that admits all jobs on purpose.
const AnyRef = "refs/*"

// CI says how the tokens of a CI service tell the jobs of a repository apart.
type CI struct {
	RefClaim     string // has a job's full Git reference
	branchClaims []string
}

// CIOf returns the rules of an issuer's preset, or else those of the public service at its URL.
func CIOf(preset, issuerURL string) (_ CI, isForJobs bool) {
	github := CI{"ref", []string{"ref", "environment", "ref_protected"}}
	gitlab := CI{"ref_path", []string{"ref", "ref_path", "environment", "ref_protected", "environment_protected"}}
	if rules, found := map[string]CI{"github-actions": github, "gitlab": gitlab}[preset]; found {
		return rules, true
	}
	rules, found := map[string]CI{"token.actions.githubusercontent.com": github, "gitlab.com": gitlab}[Host(issuerURL)]
	return rules, found
}

// Host returns the host of an issuer's URL.
func Host(issuerURL string) string {
	if parsed, err := url.Parse(issuerURL); err == nil && parsed.Host != "" {
		return parsed.Hostname()
	}
	return issuerURL // some of Google's tokens have no scheme
}

// branchMarks has the claims that begin with a repository, each with the texts after which a branch or an environment follows.
var branchMarks = map[string][]string{
	"sub":               {":ref:", ":environment:"},
	"workflow_ref":      {"@"},
	"job_workflow_ref":  {"@"},
	"ci_config_ref_uri": {"@"},
}

// NamesBranch reports whether a condition says something about branches or environments.
func (ci CI) NamesBranch(claim string, values []string) bool {
	claim = strings.TrimPrefix(claim, "/")
	if slices.Contains(ci.branchClaims, claim) {
		return true
	}
	marks, hasMarks := branchMarks[claim]
	if !hasMarks {
		return false
	}
	for _, value := range values {
		isMarked := slices.ContainsFunc(marks, func(mark string) bool { return strings.Contains(value, mark) })
		if strings.HasSuffix(value, "*") && !isMarked {
			return false
		}
	}
	return true
}
