// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// edit runs "secret edit shop/app". Each time the editor opens, it runs the next script with the file as $1, and copies the file as it
// found it to $DIR/shown-N. meanwhile runs while the editor is first open.
func (f programFixture) edit(meanwhile func(), scripts ...string) (output string, code int) {
	f.T.Helper()
	runtimeDir := f.T.TempDir()
	f.WriteFile("round", []byte("0"))
	f.WriteFile("editor", []byte(`cd "$(dirname "$0")"; n=$(cat round); cp "$1" shown-$n; stat -c %a "$1" "${1%/*}" >modes; cp "$1" "$1.swp"
		echo $((n+1)) >round; . ./script-$n`))
	for i, script := range append(scripts, "echo opened too often >&2; exit 1") {
		f.WriteFile(fmt.Sprint("script-", i), []byte(script))
	}
	variables := map[string]string{"HOME": f.Dir, "EDITOR": "sh " + filepath.Join(f.Dir, "editor"), "XDG_RUNTIME_DIR": runtimeDir}
	var printed bytes.Buffer
	code = cli.Run(f.T.Context(), cli.Env{
		Network: memnet.Of(f.T), Args: []string{"secret", "edit", "shop/app", "--timeout=1m"}, Stdout: &printed, Stderr: &printed,
		Getenv: func(name string) string { return variables[name] },
		WaitForProgram: func(editor *exec.Cmd) error {
			err := editor.Wait()
			if meanwhile != nil {
				meanwhile()
				meanwhile = nil
			}
			return err
		},
	})
	if left, _ := os.ReadDir(runtimeDir); len(left) > 0 || f.ReadFile("modes") != "600\n700\n" {
		f.T.Errorf("the editor's files had the modes %q, and %v are left", f.ReadFile("modes"), left)
	}
	return printed.String(), code
}

func (f programFixture) wantEdit(wantCode int, meanwhile func(), scripts []string, patterns ...string) {
	f.T.Helper()
	output, code := f.edit(meanwhile, scripts...)
	if code != wantCode {
		f.T.Fatalf("exit code %d, want %d:\n%s", code, wantCode, output)
	}
	f.Match("secret edit", output, append(patterns, "!hunter", "!too often"))
}

func TestEditChangesThreeValuesAndUndoesThat(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewOperatorFixture(t)}
		odd := map[string]string{
			"crlf": "hunter\r\n2\r\n", "html": "<b>'hunter\"&amp;\\", "binary": "hunter\x00\xff\n", "pem": "hunter\n 2\n",
		}
		fields := []string{"a", "hunter1", "b", "hunter2", "c", "hunter3", "gone", "hunter4"}
		for name, value := range odd {
			fields = append(fields, name, value)
		}
		f.set("put shop/app --profile static", fields...)
		f.wantEdit(0, nil, []string{"true"}, "no changes")
		f.wantEdit(0, nil, []string{`: >"$1"`}, "no changes")
		f.wantEdit(1, nil, []string{`echo 'd: x' >>"$1"; exit 1`}, "nothing was changed")

		// The odd values get new names, so that they go through the file into the request.
		const script = `sed -i -E 's/^([abc]): .*/\1: hunter-new/; /^gone/d; s/^(crlf|html|binary|pem):/\1.2:/; s/$/\r/' "$1"`
		f.wantEdit(0, nil, []string{script}, "changed +a b c\n", "added +binary.2 crlf.2 html.2 pem.2\n", "removed +binary crlf gone",
			"active version +2", "warder secret restore shop/app --version 1 --if-revision")
		for name, value := range odd {
			if got := f.Warder("secret get shop/app " + name + ".2"); got != value {
				t.Errorf("%s is %q, want %q", name, got, value)
			}
		}
		f.Warder("secret get shop/app b", "^hunter-new$")
		f.Warder("secret restore shop/app --version 1")
		f.Warder("secret get shop/app b", "^hunter2$")
		testnode.NoCanary(t, "the logs", []byte(f.Node.Output.String()+f.Warder("audit search --format json")), "hunter")
	})
}

func TestEditLosesNoChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewOperatorFixture(t)}
		f.set("put shop/app --profile static", "a", "hunter1", "b", "hunter2", "c", "hunter3")
		change := func(field, value string) string {
			return `sed -i 's/^` + field + `: .*/` + field + `: ` + value + `/' "$1"`
		}

		f.wantEdit(0, nil, []string{change("a", "hunter-a") + `; echo 'd: hunter #1' >>"$1"`, change("d", `"hunter #1"`)},
			"changed +a", "added +d")
		f.Match("the second text", f.ReadFile("shown-1"), []string{"^# warder: not stored: line 5: .*\na: hunter-a\n"})
		f.wantEdit(1, nil, []string{`echo '[' >>"$1"`, "true"}, "nothing was changed")

		f.wantEdit(0, func() { f.set("update shop/app", "b", "hunter-theirs") }, []string{change("a", "hunter-mine"), "true"},
			"somebody else has changed b", "changed +a\n")
		f.Warder("secret get shop/app", "a +hunter-mine", "b +hunter-theirs")

		scripts := []string{change("c", "hunter-mine"), "true", `sed -i '/^[<=>]/d; /^c: "hunter-theirs/d' "$1"`}
		f.wantEdit(0, func() { f.set("update shop/app", "c", "hunter-theirs", "e", "hunter5") }, scripts, "keep one side", "changed +c\n")
		if shown := f.ReadFile("shown-1"); !strings.Contains(shown, "c: \"hunter-mine\"\n=======\nc: \"hunter-theirs\"\n") {
			t.Errorf("the conflict is shown as:\n%s", shown)
		}
		f.Warder("secret get shop/app", "c +hunter-mine", "e +hunter5")
		f.Fails("secret edit shop/app", "set EDITOR")
		f.Fails("secret edit shop/none", "warder secret put")
	})
}
