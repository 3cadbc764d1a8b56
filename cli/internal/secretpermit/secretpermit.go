// Package secretpermit writes the policies of "warder secret allow", and recognises them.
package secretpermit

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/internal/lazy"
)

const (
	system     = "system"
	namePrefix = "allow-"
	firstWords = "// warder secret allow "
)

var (
	validName = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	scopes    = map[string]string{"workload": "== Workload", "operator": "== Operator", "group": "in Group"}
)

// Permit is the policy that lets one identity or group read one secret.
type Permit struct {
	Namespace, Name, Text string // of the policy
	Secret                string // NAMESPACE/NAME
	Reader                string // KIND:NAMESPACE/NAME
}

// New returns the permit for a secret. reader is KIND:NAMESPACE/NAME, or KIND:NAME in readerNamespace.
func New(namespace, name, reader, readerNamespace string) (Permit, error) {
	kind, rest, _ := strings.Cut(reader, ":")
	home, who := input.SplitName(rest, readerNamespace)
	if scopes[kind] == "" {
		return Permit{}, failure.New("write it like workload:shop/web, operator:shop/ann or group:shop/developers", "invalid reader %q", reader)
	}
	for _, part := range []string{namespace, name, home, who} {
		if !validName().MatchString(part) {
			return Permit{}, failure.New("use a-z, 0-9 and single hyphens between them", "invalid name %q", part)
		}
	}
	p := Permit{Namespace: namespace, Secret: namespace + "/" + name, Reader: kind + ":" + home + "/" + who}
	digest := sha256.Sum256([]byte(p.Secret + " " + p.Reader)) // names can have hyphens, and are too long to fit
	p.Name = fmt.Sprintf("%s%s-%x", namePrefix, strings.TrimRight(fmt.Sprintf("%.40s", name+"-"+who), "-"), digest[:8])
	p.Text = firstWords + p.Secret + " " + p.Reader + "\n"
	if home != namespace {
		p.Namespace = system
	}
	if home != namespace && home != system && namespace != system {
		p.Text += `@share("read")` + "\n"
	}
	principal := fmt.Sprintf(`principal %s::"%s/%s"`, scopes[kind], home, who)
	p.Text += fmt.Sprintf(readStatement, principal, p.Secret)
	if kind != "operator" { // operators read without tokens
		p.Text += fmt.Sprintf(issuePermit, strings.Replace(principal, " in ", " is Workload in ", 1))
	}
	return p, nil
}

// only keeps a permit from covering an exchange's key of the same name, or tokens for anything else.
const only = `@only("secret")` + "\n"

// EarlierText returns the policy as release 0.6.0 wrote it.
func (p Permit) EarlierText() string { return strings.ReplaceAll(p.Text, only, "") }

const readStatement = only + `@id("read")
permit (
    %s,
    action in [Action::"credential.read", Action::"credential.reveal"],
    resource == Credential::%q
);
`

const issuePermit = "\n" + only + `@id("token")
permit (%s, action == Action::"token.issue", resource);
`

// IsOne reports whether a stored policy is exactly one that [New] returns. Its first line alone proves nothing.
func IsOne(policyName, text string) bool {
	var secret, reader string
	_, _ = fmt.Sscanf(text, firstWords+"%s %s", &secret, &reader) // New refuses what is missing
	namespace, name := input.SplitName(secret, "")
	p, err := New(namespace, name, reader, "")
	return err == nil && p.Name == policyName && (p.Text == text || p.EarlierText() == text)
}
