//go:build breaking

// Package breaking compares what users' programs rely on with the last release. `make breaking` runs its tests, and those of package cli
// that begin with TestBreaking. docs/operate/upgrade.md states the promise, and intended.txt lists the accepted breaks.
//
// The baseline is in api/testdata/releases: RELEASE.binpb.gz has the RPCs, RELEASE.txt the commands, flags, keys and actions,
// and RELEASE.profiles.txt the keys and functions of profiles. The public Go packages come from the release's commit.
package breaking

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Kind is the check that has found a break. It is the first word of a finding in intended.txt.
type Kind string

// The kinds of breaks that intended.txt can accept.
const (
	RPC    Kind = "rpc"
	Name   Kind = "name" // a command, a flag or an environment variable
	GoAPI  Kind = "go"
	Script Kind = "script"
)

var kinds = []Kind{RPC, Name, GoAPI, Script}

const listPath = "internal/tools/breaking/intended.txt"

//go:embed intended.txt
var intendedText string

// intendedBreak is one entry of intended.txt.
type intendedBreak struct {
	name     string // the text that the upgrade steps must contain
	findings []finding
}

type finding struct {
	kind    Kind
	pattern string // * stands for any text
}

func (f finding) matches(text string) bool {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(f.pattern), `\*`, ".*") + "$").MatchString(text)
}

func parseIntended(text string) (list []intendedBreak, _ error) {
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		if trimmed == "" || strings.HasPrefix(trimmed, "#") {
			continue
		}
		if strings.HasPrefix(line, trimmed) {
			list = append(list, intendedBreak{name: trimmed})
			continue
		}
		kind, pattern, _ := strings.Cut(trimmed, " ")
		if !slices.Contains(kinds, Kind(kind)) {
			return nil, fmt.Errorf("%s: %q must begin with one of %v", listPath, trimmed, kinds)
		}
		if len(list) == 0 {
			return nil, fmt.Errorf("%s: %q has no name above it", listPath, trimmed)
		}
		last := &list[len(list)-1]
		last.findings = append(last.findings, finding{Kind(kind), pattern})
	}
	for _, entry := range list {
		if len(entry.findings) == 0 {
			return nil, fmt.Errorf("%s: %q has no finding below it", listPath, entry.name)
		}
	}
	return list, nil
}

// Compare returns a message for each break that intended.txt lacks, and for each of its lines of this kind that matches no break.
// The first line of a break identifies it. Further lines are details for the message.
func Compare(kind Kind, breaks []string) (problems []string) {
	list, err := parseIntended(intendedText)
	if err != nil {
		return []string{err.Error()}
	}
	return compare(list, kind, breaks)
}

func compare(list []intendedBreak, kind Kind, breaks []string) (problems []string) {
	var accepted []finding
	for _, entry := range list {
		accepted = append(accepted, entry.findings...)
	}
	accepted = slices.DeleteFunc(accepted, func(f finding) bool { return f.kind != kind })
	unused := slices.Clone(accepted)
	for _, found := range breaks {
		firstLine, _, _ := strings.Cut(found, "\n")
		explains := func(f finding) bool { return f.matches(firstLine) }
		if !slices.ContainsFunc(accepted, explains) {
			problems = append(problems, fmt.Sprintf("this breaks the last release; mend it, or add it to %s:\n%s %s", listPath, kind, found))
		}
		unused = slices.DeleteFunc(unused, explains)
	}
	for _, f := range unused {
		problems = append(problems, fmt.Sprintf("this is no break; remove it from %s:\n%s %s", listPath, kind, f.pattern))
	}
	return problems
}
