package cli_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/cli"
	"warder/cli/internal/command"
)

// runWithoutContext runs a command that cannot reach a node, and returns its exit code and all its output.
func runWithoutContext(t *testing.T, command string) (code int, output string) {
	var out bytes.Buffer
	env := helpEnv(&out, strings.Fields(command)...)
	env.Stdin = strings.NewReader("")
	return cli.Run(t.Context(), env), out.String()
}

// wantRefusal runs a command without a context, so only a check before the first request can print the text.
func wantRefusal(t *testing.T, command, want string) {
	t.Helper()
	if code, out := runWithoutContext(t, command); code != 1 || !strings.Contains(out, want) {
		t.Errorf("warder %s: exit code %d, want 1 and %q\n%s", command, code, want, out)
	}
}

func TestRepeatedFlagsRefuseLists(t *testing.T) {
	for _, command := range []string{
		"agent secrets --vault-key transit/a=x,transit/b=y",
		"agent secrets --vault-database db/creds/a=x,db/creds/b=y",
		"agent secrets --vault-mount a=kv-v1,b=kv-v2",
		"agent secrets --vault-path secret/a=x,secret/b=y",
	} {
		wantRefusal(t, command, "repeat the flag")
	}
}

// tryEveryFlag gives each flag of each command a value, and makes the checks that precede the command. It runs no command.
// It leaves out flags that cannot parse the value.
func tryEveryFlag(t *testing.T, value string, check func(cmd *cobra.Command, flag, warnings string, refusal error)) {
	var out bytes.Buffer
	root := cli.Commands(helpEnv(&out))
	for _, cmd := range allCommands(root) {
		if cmd.PersistentPreRunE != nil && cmd != root || cmd.PersistentPreRun != nil {
			t.Errorf("%s replaces the checks of all commands", cmd.CommandPath())
		}
		cmd.SetContext(t.Context())
		cmd.InheritedFlags() // adds them to cmd.Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Name == "format" || cmd.Flags().Set(f.Name, value) != nil {
				return
			}
			out.Reset()
			refusal := root.PersistentPreRunE(cmd, nil)
			check(cmd, "--"+f.Name, out.String(), refusal)
			_ = root.PersistentFlags().Set("sign-in", "") // it changes which flags apply
			root.PersistentFlags().Lookup("sign-in").Changed = false
			cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = false })
		})
	}
}

func TestAnEmptyFlagIsRefusedUnlessItsHelpStatesAMeaning(t *testing.T) {
	tryEveryFlag(t, "", func(cmd *cobra.Command, flag, warnings string, refusal error) {
		isExempt := cmd.CommandPath() == "warder halt" || cmd.CommandPath() == "warder close"
		switch {
		case slices.Contains(command.UnusedFlags(cmd), flag[2:]): // the next test covers it
		case strings.Contains(cmd.Flag(flag[2:]).Usage, "; '' "):
			if refusal != nil || warnings != "" {
				t.Errorf("%s %s '' has a meaning, but gets %q, %v", cmd.CommandPath(), flag, warnings, refusal)
			}
		case isExempt:
			if refusal != nil || !strings.Contains(warnings, flag+" is empty") {
				t.Errorf("%s %s '' should only warn, but gets %q, %v", cmd.CommandPath(), flag, warnings, refusal)
			}
		case refusal == nil || refusal.Error() != flag+" is empty":
			t.Errorf("%s %s '' is not refused: %v", cmd.CommandPath(), flag, refusal)
		}
	})
}

func TestAFlagThatTheHelpOmitsIsRefusedWhereItCouldMislead(t *testing.T) {
	listed := map[*cobra.Command][]string{}
	tryEveryFlag(t, "x", func(cmd *cobra.Command, flag, warnings string, refusal error) {
		if cmd.DisableFlagsInUseLine || !cmd.Runnable() || !cmd.HasParent() { // it only prints help
			return
		}
		if _, isKnown := listed[cmd]; !isKnown {
			var help bytes.Buffer
			cmd.SetOut(&help)
			cmd.HelpFunc()(cmd, nil)
			_, global, _ := strings.Cut(help.String(), "\nGlobal flags")
			listed[cmd] = strings.Fields(global)
		}
		isOmitted := cmd.Flag(flag[2:]) == cmd.Root().PersistentFlags().Lookup(flag[2:]) && !slices.Contains(listed[cmd], flag)
		choosesCaller := slices.Contains([]string{"--token", "--sign-in"}, flag) && slices.Contains(listed[cmd], "--certificate")
		misleads := choosesCaller || (cmd.Flag("yes") != nil && !command.StopsTrading(cmd))
		isRefused := refusal != nil && strings.Contains(refusal.Error(), flag+" has no effect")
		if warnings != "" || isRefused != (isOmitted && misleads) {
			t.Errorf("%s %s x: %q, %v", cmd.CommandPath(), flag, warnings, refusal)
		}
	})
}

func TestApplyDoesNotIgnoreANamespace(t *testing.T) {
	wantRefusal(t, "apply config --prune --yes --namespace shop", "--namespace has no effect")
}

func TestAFlagDoesNotTakeTheNextOneForItsValue(t *testing.T) {
	wantRefusal(t, "identity create workload:shop/web --out --format=json", "--out has no value, and takes --format for it")
	wantRefusal(t, "exec --context -- true", "--context has no value")
	wantRefusal(t, "halt --reason --reduce-only", "warning: --reason has no value, and takes --reduce-only for it")
}

func TestAnEmptyVariableGivesNoCommandTheDefaultContext(t *testing.T) {
	for call, want := range map[string]string{
		"WARDER_CONTEXT exec --env-from a -- true":               "unset it to use the default context",
		"WARDER_SIGN_IN agent secrets --once --file a=b:c":       "unset it to use the default context",
		"WARDER_SIGN_IN exec --context web --env-from a -- true": "context file web",
		"WARDER_TOKEN exec --env-from a -- true":                 "unset it to use the default context",
		"WARDER_CONTEXT secret delete a --yes":                   "unset it to use the default context",
		"WARDER_ENDPOINT secret delete a --yes":                  "unset it to use the default context",
		"WARDER_CONTEXT close --credential a --yes":              "warning: $WARDER_CONTEXT is empty",
		"WARDER_CONTEXT halt --reason a":                         "warning: $WARDER_CONTEXT is empty",
	} {
		var out bytes.Buffer
		words := strings.Fields(call)
		env := helpEnv(&out, words[1:]...)
		env.LookupEnv = func(name string) (string, bool) { return "", name == words[0] }
		if cli.Run(t.Context(), env); !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q\n%s", call, want, &out)
		}
	}
}

func TestHaltIgnoresAnEmptySocketAndFormat(t *testing.T) {
	_, want := runWithoutContext(t, "halt --reason a")
	if _, out := runWithoutContext(t, "halt --reason a --socket= --format="); !strings.HasSuffix(out, want) || strings.Count(out, "is empty") != 2 {
		t.Errorf("got:\n%swant two warnings, and:\n%s", out, want)
	}
}

func TestHelpRefusesWordsThatItDoesNotKnow(t *testing.T) {
	for command, want := range map[string]string{
		"help limitz": "did you mean warder limit?", "help bot addd": "did you mean warder bot add?", "help nonsense": "warder help topics",
		"limits --help": "did you mean warder limit?", "bot addd --help": "did you mean warder bot add?", "help ../go.mod": "unknown command or topic",
		"hlat": "did you mean warder halt?", "help bot shwo": "did you mean warder bot show?", "help Vault": "see warder help guides/from-vault",
	} {
		if code, out := runWithoutContext(t, command); code != 1 || !strings.Contains(out, want) || strings.Contains(out, "Commands:") {
			t.Errorf("warder %s: exit code %d, want 1 and %q\n%s", command, code, want, out)
		}
	}
}

func TestHelpShowsTheManual(t *testing.T) {
	for command, want := range map[string]string{
		"help firmware": "warder help guides/firmware", "help audit": "warder help operate/audit",
		"help limits": "## A bot can always get out", "help docs/reference/limits.md": "# Limits of size and rate", "help topics": "operate/install",
		"help apply": "Usage:", "help guides/apply": "```", "help bot add grid": "--budget", "bot add grid --help": "--budget",
	} {
		if code, out := runWithoutContext(t, command); code != 0 || !strings.Contains(out, want) {
			t.Errorf("warder %s: exit code %d, want 0 and %q\n%.400s", command, code, want, out)
		}
	}
}

func TestHelpCorrectsAMisspeltPage(t *testing.T) {
	for word, want := range map[string]string{
		"backup-and-recovry": "operate/backup-and-recovery", "guides/wacthing": "guides/watching", "guides/firmwar.md": "guides/firmware",
		"guides/install": "operate/install", "from valt": "guides/from-vault",
	} {
		if code, out := runWithoutContext(t, "help "+word); code != 1 || !strings.Contains(out, "did you mean warder help "+want+"?") {
			t.Errorf("warder help %s: exit code %d, want 1 and %s\n%.400s", word, code, want, out)
		}
	}
}

func TestSetupIgnoresNoFlagInSilence(t *testing.T) {
	for _, flag := range []string{"--context=a", "--endpoint=https://a", "--ca=a"} {
		name, _, _ := strings.Cut(flag, "=")
		wantRefusal(t, "setup "+flag, name+" needs --cluster")
	}
	wantRefusal(t, "setup --namespace=a", "--namespace has no effect")
	wantRefusal(t, "hsm check --module /a --label a --kms-endpoint https://a", "--kms-endpoint needs --kms-region")
	wantRefusal(t, "setup --trust-domain Staging!", "--trust-domain is not valid")
	wantRefusal(t, "setup --backup-destination /mnt", "--backup-destination is not a bucket")
	wantRefusal(t, "setup --backup-credentials-file /a", "needs --backup-destination")
	wantRefusal(t, "setup --backup-destination s3://backups --backup-credentials-file a", "not an absolute path")
	wantRefusal(t, "setup --cluster a --backup-destination s3://backups", "does not apply to --cluster")
}
