package bots_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"warder/cli"
	"warder/internal/remedy"
)

// followedElsewhere has the suggested commands whose trouble needs another set-up, each with the test that runs it.
func followedElsewhere() map[string]string {
	return map[string]string{
		"warder credential login": "TestLoginsAtBrokers", "warder approval show": "TestApprovalCommands",
		"warder notify test": "TestAHeartbeatIsPingedAndItsFailureIsTold", "warder notify remove": "TestAReceiverNeedsTheRightToRevealItsCredential",
		"warder alert ack":     "TestResponsesToAlertsLeaveExitsAndAdministrators",
		"warder approval list": "TestAPersonApprovesAnEntryByCommand", "warder approval approve": "TestAPersonApprovesAnEntryByCommand",
		"warder policy protect": "TestAnOlderProtectionStaysUntilItIsUpdated",

		"warder credential logout": "TestBreakIn",
		"warder upgrade finish":    "TestLimitOfRelease090KeepsItsCreditUntilTheStep",

		"warder exchange show": "TestStoredProfileWithMistakeIsNamed", "warder credential set-profile": "TestStoredProfileWithMistakeIsNamed",
	}
}

// checkAllRemediesAreFollowed fails for a function of package remedy, and for a command in the texts of trading and alerts, that has not run.
func checkAllRemediesAreFollowed(t *testing.T, followed []string) {
	const credential, bot = "trading/bot", "workload:trading/bot"
	scope := remedy.ScopeOf(credential, bot)
	samples := map[string]string{
		"Resume": remedy.Resume(scope), "AllowExits": remedy.AllowExits(scope), "ResetPeak": remedy.ResetPeak(credential), "Close": remedy.Close(scope),
		"HaltEntries": remedy.HaltEntries(remedy.ScopeOf(credential, "").In("BTCUSDT")),
		"Assign":      remedy.Assign(credential, bot, "BTCUSDT", remedy.Quantity),
		"ShowLimit":   remedy.ShowLimit(credential, ""), "SetLimit": remedy.SetLimit(credential, "", "--max-leverage", "5"),
	}
	inspectSource(t, "internal/remedy", func(place string, node ast.Node) {
		if f, ok := node.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.IsExported() && f.Name.Name != "ScopeOf" && !slices.Contains(followed, samples[f.Name.Name]) {
			t.Errorf("%s: no case of TestRemedies runs the command of remedy.%s", place, f.Name)
		}
	})
	root, isFollowed := cli.Commands(cli.Env{}), map[string]bool{}
	for _, line := range followed {
		cmd, _, _ := root.Find(strings.Fields(line)[1:])
		isFollowed[cmd.CommandPath()] = true
	}
	for _, dir := range []string{"daemon/alerts", "daemon/trading"} {
		findSuggestions(t, root, dir, func(place string, cmd *cobra.Command, _ []string) {
			if path := cmd.CommandPath(); !cmd.HasSubCommands() && !isFollowed[path] && followedElsewhere()[path] == "" {
				t.Errorf("%s suggests %q, but no case of TestRemedies runs it", place, path)
			}
		})
	}
}

func TestSuggestedFlagsExist(t *testing.T) {
	t.Parallel()
	count := 0
	findSuggestions(t, cli.Commands(cli.Env{}), "daemon", func(place string, cmd *cobra.Command, flags []string) {
		count++
		for _, flag := range flags {
			if cmd.Flag(flag) == nil && flag != "help" && !cmd.DisableFlagParsing {
				t.Errorf("%s suggests %q with the unknown flag --%s", place, cmd.CommandPath(), flag)
			}
		}
	})
	if count < 200 {
		t.Errorf("the test finds only %d commands", count)
	}
}

// suggestion matches a command with the arguments and flags that follow it directly.
var (
	suggestion    = regexp.MustCompile(`warder((?: [a-z][a-z-]*)+)((?: (?:--[a-z-]+|[%A-Z0-9][^ ";,` + "`" + `]*))*)`)
	namesCommand  = regexp.MustCompile(`warder |package remedy`)
	suggestedFlag = regexp.MustCompile(`--([a-z-]+)`)
)

// findSuggestions calls found for each command in the texts of the product's code below a folder.
func findSuggestions(t *testing.T, root *cobra.Command, dir string, found func(place string, cmd *cobra.Command, flags []string)) {
	inspectSource(t, dir, func(place string, node ast.Node) {
		literal, ok := node.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			return
		}
		text, _ := strconv.Unquote(literal.Value) // the file has compiled
		for _, match := range suggestion.FindAllStringSubmatch(text, -1) {
			cmd, rest, _ := root.Find(strings.Fields(match[1]))
			var flags []string
			for _, flag := range suggestedFlag.FindAllStringSubmatch(match[2], -1) {
				if len(rest) == 0 { // otherwise the sentence has gone on
					flags = append(flags, flag[1])
				}
			}
			if cmd != root && !strings.HasSuffix(text, " v1") { // such texts separate the uses of a key
				found(place, cmd, flags)
			}
		}
	})
}

func inspectSource(t *testing.T, dir string, visit func(place string, node ast.Node)) {
	files := token.NewFileSet()
	must(t, filepath.WalkDir(filepath.Join("../../..", dir), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil || !namesCommand.Match(text) {
			return err
		}
		file, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node.(type) {
			case *ast.BasicLit, *ast.FuncDecl:
				visit(strings.TrimPrefix(files.Position(node.Pos()).String(), "../../../"), node)
			}
			return true
		})
		return nil
	}))
}
