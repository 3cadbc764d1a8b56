// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"fmt"
	"slices"
	"strings"

	"warder/api/client"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// namespaceComparison is the result of "warder secret diff" for two namespaces.
type namespaceComparison struct {
	First          string       `json:"first"`
	Second         string       `json:"second"`
	IsSame         bool         `json:"same"`
	ComparesValues bool         `json:"valuesCompared"`
	Differences    []difference `json:"differences"`
}

type difference struct {
	Secret string      `json:"secret"`
	Field  string      `json:"field,omitempty"` // empty if one namespace lacks the whole secret
	Result fieldResult `json:"result"`
}

// suggestSlashes adds a hint if two names without a slash may have meant namespaces.
func suggestSlashes(c *session.Client, err error) error {
	if strings.Contains(c.Args[0]+c.Args[1], "/") {
		return err
	}
	hint := fmt.Sprintf("to compare namespaces, write: warder secret diff %s/ %s/", c.Args[0], c.Args[1])
	return failure.WithHint(failure.WithHint(err, client.ErrNotFound, hint), client.ErrPermissionDenied, hint)
}

func diffNamespaces(c *session.Client, readsValues bool) error {
	result := namespaceComparison{ComparesValues: readsValues, Differences: []difference{}}
	var isFirstOne, isSecondOne bool
	result.First, isFirstOne = strings.CutSuffix(c.Args[0], "/")
	result.Second, isSecondOne = strings.CutSuffix(c.Args[1], "/")
	if !isFirstOne || !isSecondOne {
		return failure.New("name two secrets, or end both names with a slash", "a namespace cannot be compared with a secret")
	}
	first, err := listFieldNames(c, result.First)
	if err != nil {
		return err
	}
	second, err := listFieldNames(c, result.Second)
	if err != nil {
		return err
	}
	inBoth := slices.DeleteFunc(keysOfBoth(first, second), func(name string) bool { return first[name] == nil || second[name] == nil })
	if readsValues && len(inBoth) > 0 {
		if err := fillInValues(c, result.First, inBoth, first); err != nil {
			return err
		}
		if err := fillInValues(c, result.Second, inBoth, second); err != nil {
			return err
		}
	}
	for _, name := range keysOfBoth(first, second) {
		result.add(name, first[name], second[name])
	}
	return result.show(c)
}

// fillInValues replaces the fields of the named secrets by their present values.
func fillInValues(c *session.Client, namespace string, names []string, secrets map[string]map[string]string) error {
	read, err := readAll(c, namespace, names)
	for i, secret := range read {
		secrets[names[i]] = vaultorigin.Values(secret.Fields)
	}
	return err
}

// listFieldNames returns the fields of each secret in a namespace, with empty values.
func listFieldNames(c *session.Client, namespace string) (map[string]map[string]string, error) {
	list, err := listCredentials(client.Linearizable(c.Context()), c, namespace, false)
	if err != nil {
		return nil, fmt.Errorf("list the secrets of %s: %w", namespace, err)
	}
	secrets := map[string]map[string]string{}
	for _, listed := range list.GetCredentials() {
		if listed.GetProfile() != staticProfile || listed.GetActiveVersion() == 0 {
			continue
		}
		fields := map[string]string{}
		for _, name := range activeVersion(listed).GetFieldNames() {
			fields[name] = ""
		}
		secrets[listed.GetName()] = vaultorigin.Values(fields)
	}
	if len(secrets) == 0 { // a mistyped name would look as if it lacked everything
		return nil, failure.Refusal("check the name with warder secret list -A", "the namespace %s has no secret", namespace)
	}
	return secrets, nil
}

// add compares the secrets with one name. first or second is nil if its namespace has none.
func (n *namespaceComparison) add(name string, first, second map[string]string) {
	switch {
	case second == nil:
		n.Differences = append(n.Differences, difference{Secret: name, Result: onlyInFirst})
		return
	case first == nil:
		n.Differences = append(n.Differences, difference{Secret: name, Result: onlyInSecond})
		return
	}
	for _, field := range compareValues(first, second) {
		if field.Result != sameField {
			n.Differences = append(n.Differences, difference{name, field.Name, field.Result})
		}
	}
}

func (n *namespaceComparison) show(c *session.Client) error {
	n.IsSame = len(n.Differences) == 0
	texts := describeResults(n.First, n.Second)
	err := c.Show(n, func(t *output.Table) {
		switch {
		case !n.IsSame:
			t.Row("SECRET", "FIELD", "RESULT")
		case n.ComparesValues:
			t.Row("both have the same secrets, fields and values")
		default:
			t.Row("both have the same secrets and fields; to compare their values, add --values")
		}
		for _, d := range n.Differences {
			t.Row(d.Secret, d.Field, texts[d.Result])
		}
	})
	if err == nil && !n.IsSame {
		c.ExitCode = exitDifferent
	}
	return err
}
