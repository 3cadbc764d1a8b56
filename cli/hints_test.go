package cli_test

import (
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"warder/cli"
)

// TestHintsNameRealCommands checks the commands that the daemon's messages recommend, as in "with warder identity groups".
func TestHintsNameRealCommands(t *testing.T) {
	root, sources := cli.Commands(helpEnv(io.Discard)), os.DirFS("../daemon")
	hint, checked := regexp.MustCompile("(?:with|run|see|:) `?warder((?: [a-z][a-z-]*){2,})"), 0
	err := fs.WalkDir(sources, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(sources, file)
		for line := range strings.Lines(string(source)) {
			if !strings.Contains(line, "warder ") { // much faster than the regular expression
				continue
			}
			for _, match := range hint.FindAllStringSubmatch(line, -1) {
				checked++
				if cmd, rest, _ := root.Find(strings.Fields(match[1])); cmd.HasParent() && cmd.HasSubCommands() && len(rest) > 0 {
					t.Errorf("daemon/%s: %s has no command %s", file, cmd.CommandPath(), rest[0])
				}
			}
		}
		return err
	})
	if err != nil || checked == 0 {
		t.Fatalf("checked %d hints: %v", checked, err)
	}
}
