package cli_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"warder/cli"
	"warder/cli/internal/command"
)

func TestANameThatIsRegisteredTwiceStopsTheProgram(t *testing.T) {
	leaf := func(use string, aliases ...string) *cobra.Command { return &cobra.Command{Use: use, Aliases: aliases} }
	for name, second := range map[string]*cobra.Command{
		"warder debug":    leaf("debug FILE"),
		"warder dbg":      leaf("diagnose", "dbg"),
		"warder key show": command.Parent("key", "", leaf("show NAME"), leaf("show")),
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if got, want := fmt.Sprint(recover()), fmt.Sprintf("%q is registered twice", name); !strings.Contains(got, want) {
					t.Errorf("Root stopped with %q, want %q", got, want)
				}
			}()
			command.Root(io.Discard, "", groupOf(leaf("debug", "dbg")), groupOf(second))
		})
	}
}

func groupOf(cmd *cobra.Command) command.Group {
	return command.NewGroup(cmd.Name(), "", command.Named(cmd.Name(), func(c *cobra.Command) *cobra.Command { return c }, cmd))
}

func TestACommandThatIsBuiltAloneHasItsHelpFromTheWholeTree(t *testing.T) {
	help := func(args ...string) string {
		var out strings.Builder
		env := cli.Env{Args: args, Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
		env.Server = func(context.Context, []string) int { return 0 }
		if code := cli.Run(t.Context(), env); code != 0 {
			t.Errorf("%v exits with %d: %s", args, code, &out)
		}
		return out.String()
	}
	for _, cmd := range cli.Commands(cli.Env{Getenv: func(string) string { return "" }}).Commands() {
		if alone, whole := help(cmd.Name(), "--help"), help("--format=table", cmd.Name(), "--help"); alone != whole {
			t.Errorf("built alone, %s has the help\n%s\nwant\n%s", cmd.Name(), alone, whole)
		}
	}
}
