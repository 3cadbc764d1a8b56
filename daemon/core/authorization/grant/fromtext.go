// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
)

// FromText converts a policy that has only text: a record of release 0.9.0 or earlier, a folder's file, or the request of a client that
// writes grants itself. It returns nil unless the name and the statements are exactly those of a grant, so an edited policy is none.
// Added comments, blank lines, indentation and line ends do not matter. No other code may tell a grant by its text.
func FromText(namespace, name identity.Name, text string) *Grant {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if strings.Contains(text, "\r") { // parsers differ on whether it ends a comment
		return nil
	}
	for line := range strings.Lines(text) {
		g, err := parseCommand(strings.TrimSpace(line))
		if err != nil || g.Check() != nil {
			continue
		}
		isInPlace := g.PolicyNamespace() == namespace && g.PolicyName() == name
		if isInPlace && g.hasStatements(withoutComments(text)) {
			return &g
		}
	}
	return nil
}

func (g Grant) hasStatements(statements string) bool {
	own := withoutComments(g.Text())
	if g.Secret != "" && statements == strings.ReplaceAll(own, onlySecret, "") { // as release 0.6.0 wrote it
		return true
	}
	return statements == own
}

// withoutComments also drops blank lines, and the space around a line. It would cut a string that has "//", but no grant has one.
func withoutComments(text string) string {
	var rest strings.Builder
	for line := range strings.Lines(text) {
		code, _, _ := strings.Cut(line, "//")
		if code = strings.TrimSpace(code); code != "" {
			rest.WriteString(code + "\n")
		}
	}
	return rest.String()
}

// parseCommand proposes the grant that a comment stands for. It ignores surplus words, because the caller compares the statements.
func parseCommand(line string) (g Grant, err error) {
	var who, namespace string
	if arguments, isRole := strings.CutPrefix(line, roleCommand); isRole {
		_, err = fmt.Sscanf(arguments, "%s %s --namespace %s", &who, &g.Role, &namespace)
	} else if arguments, isSecret := strings.CutPrefix(line, secretCommand); isSecret {
		_, err = fmt.Sscan(strings.Replace(arguments, "/", " ", 1), &namespace, &g.Secret, &who)
		g.Role = Reader
	} else {
		return g, ErrInvalid
	}
	flag := func(name string) string {
		_, rest, _ := strings.Cut(line, " --"+name+" ")
		value, _, _ := strings.Cut(rest, " ")
		return value
	}
	g.Path, g.Prefix = flag("path"), flag("prefix")
	_, g.WhileIn, _ = strings.Cut(line, whileIn)
	g.End, _ = time.Parse(time.RFC3339, flag("until")) // zero without the flag
	whoErr := g.Who.UnmarshalText([]byte(who))
	var namespaceErr error
	g.Namespace, namespaceErr = identity.ParseName(namespace)
	return g, errors.Join(err, whoErr, namespaceErr)
}
