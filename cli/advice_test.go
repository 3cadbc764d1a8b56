package cli_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"warder/cli"
)

// function has the texts in a function of the command line, and the functions of its package that it calls.
type function struct{ texts, calls []string }

// readFunctions returns the functions by PACKAGE.NAME. What is no plain function is under its package's name.
func readFunctions(t *testing.T) map[string]function {
	functions := map[string]function{}
	files, _ := filepath.Glob("internal/*/*.go") // the pattern is valid
	for _, path := range slices.DeleteFunc(files, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			name := file.Name.Name
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil {
				name += "." + f.Name.Name
			}
			f := functions[name]
			for node := range ast.Preorder(declaration) {
				if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					text, _ := strconv.Unquote(literal.Value) // the file has compiled
					f.texts = append(f.texts, text)
				} else if call, ok := node.(*ast.CallExpr); ok {
					if callee, ok := call.Fun.(*ast.Ident); ok {
						f.calls = append(f.calls, file.Name.Name+"."+callee.Name)
					}
				}
			}
			functions[name] = f
		}
	}
	return functions
}

var (
	advisedCommand = regexp.MustCompile(`(?:^|with |run |see |use |: |"|  )warder((?: [a-z][a-z0-9-]*)+)` +
		`((?: (?:--[a-z]|[%A-Z0-9])[^\s";,]*)*)`)
	isNoAdvice  = regexp.MustCompile(`^warder (trial|relay 1)|run warder as you`)
	anyFlag     = regexp.MustCompile(` --([a-z0-9-]+)`)
	advisedFlag = regexp.MustCompile(`(?:with|add|give|use|choose|raise) --([a-z0-9-]+)`)
)

func TestAdvisedCommandsExist(t *testing.T) {
	root, checked := cli.Commands(helpEnv(io.Discard)), 0
	for name, f := range readFunctions(t) {
		for _, text := range slices.DeleteFunc(f.texts, func(text string) bool { return !strings.Contains(text, "warder ") }) {
			for _, match := range advisedCommand.FindAllStringSubmatch(text, -1) {
				checked++
				cmd, rest, _ := root.Find(strings.Fields(match[1]))
				if cmd.HasSubCommands() && cmd.DisableFlagsInUseLine && len(rest) > 0 && !isNoAdvice.MatchString(text) {
					t.Errorf("%s advises the unknown command %q", name, match[0])
				}
				for _, flag := range anyFlag.FindAllStringSubmatch(match[2], -1) {
					if len(rest) == 0 && !cmd.HasSubCommands() && lacksFlag(cmd, flag[1]) {
						t.Errorf("%s advises an unknown flag in %q", name, match[0])
					}
				}
			}
		}
	}
	if checked < 500 {
		t.Errorf("found only %d commands", checked)
	}
}

func lacksFlag(cmd *cobra.Command, name string) bool {
	return cmd.Flag(name) == nil && name != "help" && !cmd.DisableFlagParsing
}

// A message that names a flag without a command means the command that runs, also in a function that several commands call.
func TestAdvisedFlagsExist(t *testing.T) {
	functions, checked := readFunctions(t), 0
	for commands := []*cobra.Command{cli.Commands(helpEnv(io.Discard))}; len(commands) > 0; commands = commands[1:] {
		cmd := commands[0]
		commands = append(commands, cmd.Commands()...)
		var reached []string
		for name, f := range functions {
			if strings.Contains(name, ".") && !cmd.HasSubCommands() && slices.Contains(f.texts, cmd.Short) {
				reached = append(reached, name)
			}
		}
		for i := 0; i < len(reached); i++ {
			for _, callee := range functions[reached[i]].calls {
				if !slices.Contains(reached, callee) {
					reached = append(reached, callee)
				}
			}
			for _, text := range functions[reached[i]].texts {
				for _, flag := range advisedFlag.FindAllStringSubmatch(text, -1) {
					checked++
					if lacksFlag(cmd, flag[1]) && !strings.Contains(text, "warder ") && text != cmd.Long {
						t.Errorf("%s lacks --%s, but %s says %q", cmd.CommandPath(), flag[1], reached[i], text)
					}
				}
			}
		}
	}
	if checked < 100 {
		t.Errorf("found only %d flags", checked)
	}
}
