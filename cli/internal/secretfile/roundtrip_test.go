package secretfile_test

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"warder/cli/internal/secretfile"
	"warder/internal/testkit/seedtest"
	"warder/internal/usertext"
)

// randomValues joins pieces that mean something to YAML, JSON, dotenv or a shell.
func randomValues(t *testing.T) (values []string) {
	pieces := strings.Split("a|Z|0|1e3|null|~|\n|\n\n|\r|\t| |  |'|\"|\\|\\n|`|$|${A}|$(a)|$HOME|!|#| #|:|: |- |=|*|&|{|[|,|%|@|>|;|"+
		"---|=======|-----BEGIN KEY-----|\x00|\x01|\x1b|\x7f|\xff|\u0085|\u00a0|\u2028|\ufeff|ü|密|\U0001F511", "|")
	pieces = append(pieces, "|")
	random := seedtest.Rand(t)
	for range seedtest.Size(500, 20_000) {
		var value strings.Builder
		for range random.IntN(8) {
			value.WriteString(pieces[random.IntN(len(pieces))])
		}
		values = append(values, value.String())
	}
	return values
}

func TestRandomValuesSurviveTheEditor(t *testing.T) {
	for _, value := range randomValues(t) {
		saved := secretfile.FormatField("a", value) + secretfile.FormatField("b", "last")
		fields, err := secretfile.ParseFields(usertext.Normalize([]byte(saved)))
		if err != nil || fields["a"] != value || fields["b"] != "last" {
			t.Errorf("%q comes back as %q: %v", value, fields, err)
		}
	}
}

func TestRandomValuesSurviveAnExportAndAnImportOrAreRefused(t *testing.T) {
	for _, value := range randomValues(t) {
		for _, fileType := range []string{secretfile.Env, secretfile.JSON, secretfile.YAML} {
			text, err := secretfile.Format(fileType, []secretfile.Entry{{Path: []string{"a"}, Value: value}})
			mayBeRefused := fileType != secretfile.YAML && (strings.ContainsAny(value, "\x00\r") || strings.Contains(value, "\xff"))
			if err != nil && mayBeRefused {
				continue
			}
			entries, parseErr := secretfile.Parse(fileType, usertext.Normalize(text))
			if len(entries) != 1 || entries[0].Value != value {
				t.Errorf("%q in %s comes back as %s: %v, %v", value, fileType, describe(entries), err, parseErr)
			}
		}
	}
}

func TestShellsLoadRandomValuesFromAnEnvFile(t *testing.T) {
	var script strings.Builder
	var exported []string
	for i, value := range randomValues(t) {
		name := "V" + strconv.Itoa(i)
		if text, err := secretfile.Format(secretfile.Env, []secretfile.Entry{{Path: []string{name}, Value: value}}); err == nil {
			script.WriteString(string(text) + `printf '%s\0' "$` + name + "\"\n")
			exported = append(exported, value)
		}
	}
	for _, name := range []string{"sh", "bash"} {
		shell := exec.CommandContext(t.Context(), name)
		shell.Stdin, shell.Dir = strings.NewReader(script.String()), t.TempDir()
		printed, err := shell.CombinedOutput()
		loaded := strings.Split(string(printed), "\x00")
		if err != nil || len(loaded) != len(exported)+1 {
			t.Fatalf("%s has loaded %d of %d values: %v", name, len(loaded)-1, len(exported), err)
		}
		for i, value := range exported {
			if loaded[i] != value {
				t.Errorf("%s loads %q as %q", name, value, loaded[i])
			}
		}
	}
}
