// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/policynote"
)

// FromText converts a policy that has only text: a record of release 0.9.0 or earlier, a folder's file, or the request of a client that
// writes grants itself. It returns nil unless the name and the whole text are exactly those of a grant, so an edited policy is none.
// No other code may tell a grant by its text.
func FromText(namespace, name identity.Name, text string) *Grant {
	firstLine, _, _ := strings.Cut(text, "\n")
	g, err := parseCommand(firstLine)
	if err != nil || g.Check() != nil {
		return nil
	}
	if g.PolicyNamespace() != namespace || g.PolicyName() != name {
		return nil
	}
	unedited := []string{g.Text()}
	if g.Secret != "" {
		unedited = append(unedited, strings.ReplaceAll(g.Text(), onlySecret, "")) // as release 0.6.0 wrote it
	}
	if !slices.Contains(unedited, policynote.Strip(text)) {
		return nil
	}
	return &g
}

// parseCommand proposes the grant that a first line stands for. It ignores surplus words, because the caller compares the whole text.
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
	g.End, _ = time.Parse(time.RFC3339, flag("until")) // zero without the flag
	whoErr, namespaceErr := g.Who.UnmarshalText([]byte(who)), error(nil)
	g.Namespace, namespaceErr = identity.ParseName(namespace)
	return g, errors.Join(err, whoErr, namespaceErr)
}
