package main

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const repository = "../../.."

// dryRun returns the commands that make would run.
func dryRun(t *testing.T, args ...string) (string, error) {
	command := exec.CommandContext(t.Context(), "make", append([]string{"-C", repository, "--dry-run"}, args...)...)
	command.Env = append(os.Environ(), "MAKEFLAGS=", "RUN=", "PKG=")
	out, err := command.CombinedOutput()
	return string(out), err
}

func TestSuiteIsChosenByName(t *testing.T) {
	t.Parallel()
	out, err := dryRun(t, "e2e", "SUITE=workloads")
	if err != nil || strings.Count(out, "gotest") != 1 || !strings.Contains(out, "e2e/workloads") {
		t.Errorf("want only the suite workloads; got %v:\n%s", err, out)
	}
	for _, name := range []string{"", "clean", "smoke typo"} {
		out, err := dryRun(t, "e2e", "SUITE="+name)
		if err == nil || !strings.Contains(out, "choose from: short smoke") || strings.Contains(out, "gotest") {
			t.Errorf("SUITE=%q: want only an error with the list; got %v:\n%s", name, err, out)
		}
	}
}

// TestEveryTestHasATarget also finds a makefile that selects tests by their names, and a mark without an effect.
func TestEveryTestHasATarget(t *testing.T) {
	t.Parallel()
	tests, err := findTests(os.DirFS(repository), []string{"./..."})
	if err != nil || len(tests) == 0 {
		t.Fatalf("found no tests: %v", err)
	}
	commands := testCommands(t)
	for _, command := range commands {
		if command.flag("-run") != "" || command.flag("-skip") != "" {
			t.Errorf("give the tests a mark, instead of naming them in: %s", command.args)
		}
		named := slices.DeleteFunc(slices.Clone(tests), func(test testFunction) bool { return !command.names(test.dir) })
		if _, err := withMark(named, command.flag("-marked")+command.flag("-unmarked")); err != nil {
			t.Errorf("%s: %v", command.args, err)
		}
	}
	for _, test := range tests {
		building := slices.DeleteFunc(slices.Clone(commands), func(c testCommand) bool { return !c.builds(test) })
		if !slices.ContainsFunc(building, func(c testCommand) bool { return c.selects(test) }) {
			t.Errorf("no target runs %s in %s; docs/develop/testing.md lists the marks", test.name, test.dir)
		}
		for mark := range test.marks {
			if !slices.ContainsFunc(building, func(c testCommand) bool { return c.flag("-marked") == mark || c.flag("-unmarked") == mark }) {
				t.Errorf("no target reads the mark //suite:%s of %s in %s", mark, test.name, test.dir)
			}
		}
	}
}

// testCommand is a call of go test, or of this program.
type testCommand struct {
	args  []string
	named map[string]bool // caches the results of names
}

// testCommands returns the commands of all targets that run tests.
func testCommands(t *testing.T) (commands []testCommand) {
	for _, targets := range []string{"test test-slow checks nightly bench", "e2e SUITE=faults", "e2e SUITE=release-test"} {
		// Root runs the tests with the tag root.
		recipes, err := dryRun(t, append(strings.Fields(targets), "TAGS=-tags root")...)
		if err != nil {
			t.Fatal(err, recipes)
		}
		recipes = strings.NewReplacer("\\\n", " ", "-run ''", "").Replace(recipes)
		for _, match := range regexp.MustCompile(`(?:go test|internal/tools/gotest) (.*)`).FindAllStringSubmatch(recipes, -1) {
			command := testCommand{strings.Fields(match[1]), map[string]bool{}}
			if command.flag("-bench") == "" {
				commands = append(commands, command)
			}
		}
	}
	return commands
}

func (c testCommand) flag(name string) string {
	if i := slices.Index(c.args, name); i >= 0 {
		return c.args[i+1]
	}
	return ""
}

// names reports whether a package pattern of the command matches dir. The patterns are relative to the module that -C names.
func (c testCommand) names(dir string) bool {
	if isNamed, isKnown := c.named[dir]; isKnown {
		return isNamed
	}
	module := path.Clean(c.flag("-C"))
	c.named[dir] = slices.ContainsFunc(c.args, func(arg string) bool {
		return isPackagePattern(arg) && matchesPackage("./"+path.Join(module, arg), dir)
	})
	for inner := dir; c.named[dir] && inner != module; inner = path.Dir(inner) {
		if _, err := os.Stat(path.Join(repository, inner, "go.mod")); err == nil {
			c.named[dir] = false
		}
	}
	return c.named[dir]
}

// builds reports whether the command's packages and build tags include a test.
func (c testCommand) builds(test testFunction) bool {
	if !c.names(test.dir) {
		return false
	}
	tags := append(strings.Split(c.flag("-tags"), ","), "unix", "linux", "cgo")
	return test.needs == nil || test.needs.Eval(func(tag string) bool { return slices.Contains(tags, tag) })
}

// selects reports whether the command runs a test that it builds.
func (c testCommand) selects(test testFunction) bool {
	if mark := c.flag("-marked"); mark != "" {
		_, isMarked := test.marks[mark]
		return isMarked
	}
	_, isSkipped := test.marks[c.flag("-unmarked")]
	return !isSkipped
}
