//go:build breaking

package cli_test

import (
	"context"
	"errors"
	"maps"
	"net"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/testcluster"
	"warder/internal/tools/breaking"
)

// The client for S3 does not use the test's network. Without a name server, it cannot reach a host that an old script names.
func init() {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the scripts must not look up hosts")
	}}
}

// TestBreakingOldScripts runs the scripts of the last release against this source. Exactly the intended lines must fail.
//
//suite:breaking
func TestBreakingOldScripts(t *testing.T) {
	failures := scriptFailures{}
	if scripts := readOldScripts(t); len(scripts) > 0 { // testscript refuses an empty folder
		(&scriptTest{T: t, takeLog: failures.add}).runAll(scripts)
	}

	var breaks []string
	for _, place := range slices.Sorted(maps.Keys(failures)) {
		breaks = append(breaks, place+"\n"+failures[place])
	}
	for _, problem := range breaking.Compare(breaking.Script, breaks) {
		t.Error(problem)
	}
}

// readOldScripts returns the last release's scripts by names such as key.txtar. It leaves out those that this source also has.
func readOldScripts(t *testing.T) map[string]string {
	isCurrent := map[string]bool{}
	for _, pattern := range []string{"testdata/*.txtar", "testdata/large/*.txtar"} {
		for _, text := range readScripts(t, pattern) {
			isCurrent[withoutWording(text)] = true
		}
	}
	names := strings.Fields(readHistory(t, "ls-tree", "-r", "--full-tree", "--name-only", testcluster.LastReleaseCommit, "cli/testdata"))
	if names = slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != ".txtar" }); len(names) == 0 {
		t.Fatal("the last release has no scripts in cli/testdata")
	}
	scripts := map[string]string{}
	for _, name := range names {
		if text := withoutWording(readHistory(t, "show", testcluster.LastReleaseCommit+":"+name)); !isCurrent[text] {
			scripts[path.Base(name)] = text
		}
	}
	return scripts
}

func readHistory(t *testing.T, args ...string) string {
	t.Helper()
	var problem strings.Builder
	git := exec.CommandContext(t.Context(), "git", args...)
	git.Stderr = &problem
	output, err := git.Output()
	if err != nil {
		t.Fatalf("cannot read the files of the last release: git %s: %v: %s\n"+
			"This check needs Git and the whole history: use a clone, not an archive, and run \"git fetch --unshallow\" in a shallow one.",
			strings.Join(args, " "), err, &problem)
	}
	return string(output)
}

var (
	runsProgram  = regexp.MustCompile(`^(\[\S+\] +)*(! +)?(warder|code|exec|wait|with)\b`)
	checksOutput = regexp.MustCompile(`^(\[\S+\] +)*(! +)?(stdout|stderr|ttyout) (.*)`)
	// printsData matches the commands whose stdout is for programs.
	printsData = regexp.MustCompile(`--format[ =]json|--curl|--reveal.*--field|--field.*--reveal`)
	// namesField matches a check of a JSON field. The fields of sentenceField are sentences for people.
	namesField    = regexp.MustCompile(`"\w+":`)
	sentenceField = regexp.MustCompile(`"(message|next|remedy)":`)
)

// withoutWording empties the lines that check text for people, so that the others keep their numbers. Exit codes, JSON, raw values and
// files remain.
func withoutWording(script string) string {
	lines, isData := strings.Split(script, "\n"), false
	for i, line := range lines {
		if strings.HasPrefix(line, "-- ") { // the script's files follow
			break
		}
		if runsProgram.MatchString(line) {
			isData = printsData.MatchString(line)
		} else if check := checksOutput.FindStringSubmatch(line); check != nil {
			stream, pattern := check[3], check[4]
			if isJudged := isData && stream == "stdout" || namesField.MatchString(pattern); !isJudged || sentenceField.MatchString(pattern) {
				lines[i] = ""
			}
		}
	}
	return strings.Join(lines, "\n")
}

//suite:breaking
func TestBreakingIgnoresOnlyWording(t *testing.T) {
	var script, want []string
	for _, line := range []struct {
		text     string
		isJudged bool
	}{
		{"warder status", true},
		{"stdout 'node +n1'", false},
		{"! stderr .", false},
		{"code 2 warder policy get absent --format json", true},
		{`stderr '"reason":"NOT_FOUND"'`, true},
		{`stderr '"message":"no such policy"'`, false},
		{"! stdout .", true},
		{"warder credential show db --reveal --field password", true},
		{"stdout '^secret$'", true},
		{"cmp stdout file", true},
		{"-- file --", true},
		{"stderr is a word in a file", true},
	} {
		script, want = append(script, line.text), append(want, map[bool]string{true: line.text}[line.isJudged])
	}
	if got := withoutWording(strings.Join(script, "\n")); got != strings.Join(want, "\n") {
		t.Errorf("got:\n%s\nwant:\n%s", got, strings.Join(want, "\n"))
	}
}

// scriptFailures collects the log of each line that has failed, by its place.
type scriptFailures map[string]string

var failedLine = regexp.MustCompile(`(?m)^FAIL: \S*?([^/\s]+\.txtar:\d+): .*`)

func (f scriptFailures) add(log string) {
	for _, at := range failedLine.FindAllStringSubmatchIndex(log, -1) {
		command := max(0, strings.LastIndex(log[:at[0]], "> warder"), strings.LastIndex(log[:at[0]], "> code"), strings.LastIndex(log[:at[0]], "> exec"))
		f[log[at[2]:at[3]]] = log[command:at[1]]
	}
}
