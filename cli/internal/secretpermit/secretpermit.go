// Package secretpermit writes the policies of "warder secret allow", and recognises them.
package secretpermit

import (
	"fmt"
	"strings"
	"time"

	"warder/cli/internal/grant"
	"warder/cli/internal/input"
)

const firstWords = "// warder secret allow "

// Permit is the policy that lets one identity or group read one secret.
type Permit struct {
	Namespace, Name, Text string // of the policy
	Secret                string // NAMESPACE/NAME
	Reader                string // KIND:NAMESPACE/NAME
}

// New returns the permit for a secret. reader is KIND:NAMESPACE/NAME, or KIND:NAME in readerNamespace. end is zero for permanent access.
func New(namespace, name, reader, readerNamespace string, end time.Time) (Permit, error) {
	who, err := grant.ParseWho(reader, readerNamespace)
	if err != nil {
		return Permit{}, err
	}
	if err := grant.CheckNames(namespace, name); err != nil {
		return Permit{}, err
	}
	p := Permit{Namespace: namespace, Secret: namespace + "/" + name, Reader: who.String()}
	p.Name = grant.PolicyName("allow", name+"-"+who.Name, p.Secret+" "+p.Reader, end)
	p.Text = firstWords + p.Secret + " " + p.Reader + grant.EndArgument(end) + "\n"
	if who.Namespace != namespace {
		p.Namespace = grant.System
	}
	if who.Namespace != namespace && who.Namespace != grant.System && namespace != grant.System {
		p.Text += `@share("read")` + "\n"
	}
	p.Text += grant.OnlySecret + grant.EndAnnotation(end) + fmt.Sprintf(readStatement, who.Scope(), p.Secret)
	if who.Kind != grant.Operator { // operators read without tokens
		p.Text += "\n" + grant.TokenPermit(who, end)
	}
	return p, nil
}

// EarlierText returns the policy as release 0.6.0 wrote it.
func (p Permit) EarlierText() string { return strings.ReplaceAll(p.Text, grant.OnlySecret, "") }

const readStatement = `@id("read")
permit (
    %s,
    action in [Action::"credential.read", Action::"credential.reveal"],
    resource == Credential::%q
);
`

// IsOne reports whether a stored policy is exactly one that [New] returns. Its first line alone proves nothing.
func IsOne(policyName, text string) bool {
	var secret, reader string
	_, _ = fmt.Sscanf(text, firstWords+"%s %s", &secret, &reader) // New refuses what is missing
	namespace, name := input.SplitName(secret, "")
	p, err := New(namespace, name, reader, "", grant.EndIn(text))
	return err == nil && p.Name == policyName && (p.Text == text || p.EarlierText() == text)
}
