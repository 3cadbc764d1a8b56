package secrets

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// exitDifferent is the exit code of "secret diff" for a difference. "apply --check" has the same.
const exitDifferent = 3

func newSecretDiffCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "diff NAME OTHER", Short: "Show which fields of two secrets differ, without their values",
		Long: `Compare the active versions of two secrets byte for byte, also across namespaces. For each field, the command prints
whether it is the same, differs, or is in only one of them. It prints no value, hash or length. It does not compare descriptions,
owners or expiry dates.

The values pass through this command, so it needs credential.reveal for both secrets, and the audit log records two reads.

The exit code is 0 if all fields are the same, 3 if any differs or is missing, and 1 or 2 if the command could not compare them.`,
		Example: "  warder secret diff staging/db shop/db",
		RunE: sess.Call(func(c *session.Client) error {
			first, err := reveal(c, parseSecretName(c, c.Args[0]))
			if err != nil {
				return err
			}
			second, err := reveal(c, parseSecretName(c, c.Args[1]))
			if err != nil {
				return err
			}
			return showComparison(c, compareSecrets(first, second))
		}),
	}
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
	result := comparison{
		First: comparedSecret{first.name.String(), first.version}, Second: comparedSecret{second.name.String(), second.version},
		IsSame: maps.Equal(first.values, second.values), Fields: []comparedField{},
	}
	all := maps.Clone(first.values)
	maps.Copy(all, second.values)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		result.Fields = append(result.Fields, comparedField{name, compareField(name, first.values, second.values)})
	}
	return result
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
	texts := map[fieldResult]string{
		sameField: "same", differs: "differs", onlyInFirst: "only in " + result.First.Secret, onlyInSecond: "only in " + result.Second.Secret,
	}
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
