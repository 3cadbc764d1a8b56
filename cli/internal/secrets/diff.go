package secrets

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// exitDifferent is the exit code of "secret diff" for a difference. "apply --check" has the same.
const exitDifferent = 3

func newSecretDiffCmd(sess *session.Session) *cobra.Command {
	var readsValues bool
	cmd := &cobra.Command{
		Use: "diff NAME OTHER", Short: "Show how two secrets or two namespaces differ, without their values",
		Long: `Compare the active versions of two secrets byte for byte, also across namespaces. For each field, the command prints
whether it is the same, differs, or is in only one of them. It prints no value, hash or length. It does not compare descriptions,
owners or expiry dates.

The values pass through this command, so it needs credential.reveal for both secrets, and the audit log records two reads.

To compare two namespaces, end each with a slash. The command then lists the secrets and fields that one of them lacks. That needs only
credential.read. With --values, it also reads the secrets that both have, and lists the fields that differ.

The exit code is 0 if all fields are the same, 3 if any differs or is missing, and 1 or 2 if the command could not compare them.`,
		Example: "  warder secret diff staging/db shop/db\n  warder secret diff staging/ production/",
		RunE: sess.Call(func(c *session.Client) error {
			if strings.HasSuffix(c.Args[0], "/") || strings.HasSuffix(c.Args[1], "/") {
				return diffNamespaces(c, readsValues)
			}
			first, err := reveal(c, parseSecretName(c, c.Args[0]))
			if err != nil {
				return suggestSlashes(c, err)
			}
			second, err := reveal(c, parseSecretName(c, c.Args[1]))
			if err != nil {
				return err
			}
			return showComparison(c, compareSecrets(first, second))
		}),
	}
	cmd.Flags().BoolVar(&readsValues, "values", false, "for two namespaces: also compare the values, which needs credential.reveal")
	return cmd
}

// comparison is the result of "warder secret diff".
type comparison struct {
	First  comparedSecret  `json:"first"`
	Second comparedSecret  `json:"second"`
	IsSame bool            `json:"same"`
	Fields []comparedField `json:"fields"`
}

type comparedSecret struct {
	Secret  string `json:"secret"`
	Version uint32 `json:"version"`
}

type comparedField struct {
	Name   string      `json:"name"`
	Result fieldResult `json:"result"`
}

type fieldResult string

const (
	sameField    fieldResult = "same"
	differs      fieldResult = "differs"
	onlyInFirst  fieldResult = "only-in-first"
	onlyInSecond fieldResult = "only-in-second"
)

func compareSecrets(first, second revealedSecret) comparison {
	return comparison{
		First: comparedSecret{first.name.String(), first.version}, Second: comparedSecret{second.name.String(), second.version},
		IsSame: maps.Equal(first.values, second.values), Fields: compareValues(first.values, second.values),
	}
}

func compareValues(first, second map[string]string) []comparedField {
	fields := []comparedField{}
	for _, name := range keysOfBoth(first, second) {
		fields = append(fields, comparedField{name, compareField(name, first, second)})
	}
	return fields
}

// keysOfBoth returns the keys that either map has, sorted.
func keysOfBoth[Value any](first, second map[string]Value) []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(first)), maps.Keys(second))
	slices.Sort(all)
	return slices.Compact(all)
}

func describeResults(first, second string) map[fieldResult]string {
	return map[fieldResult]string{sameField: "same", differs: "differs", onlyInFirst: "only in " + first, onlyInSecond: "only in " + second}
}

func compareField(name string, first, second map[string]string) fieldResult {
	a, isInFirst := first[name]
	b, isInSecond := second[name]
	switch {
	case !isInSecond:
		return onlyInFirst
	case !isInFirst:
		return onlyInSecond
	case a != b:
		return differs
	}
	return sameField
}

func showComparison(c *session.Client, result comparison) error {
	texts := describeResults(result.First.Secret, result.Second.Secret)
	err := c.Show(result, func(t *output.Table) {
		t.Row("FIELD", "RESULT")
		for _, field := range result.Fields {
			t.Row(field.Name, texts[field.Result])
		}
	})
	if err == nil && !result.IsSame {
		c.ExitCode = exitDifferent
	}
	return err
}
