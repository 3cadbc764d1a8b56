//go:build breaking

package breaking

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/cli"
	"warder/daemon"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/config"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
)

// names lists what a program accepts. A key is a subject, such as "command warder key sign"; its value lists the subject's parts,
// such as flags. In a baseline, each subject is one line: "SUBJECT: PART PART".
type names map[string][]string

// requiredMark follows a flag that must be given.
const requiredMark = "!"

func TestNames(t *testing.T) {
	current := names{}
	current.addCommand("command", cli.Commands(cli.Env{Getenv: func(string) string { return "" }}))
	current.addServerFlags(daemon.Help())
	current.addKeys("configuration key ", reflect.TypeFor[config.Config]())
	current.addClientSettings(t)
	current.addActions()
	recordBaseline(t, ".txt", current.encode())
	var breaks []string
	for _, found := range current.breaks(readBaseline(t, ".txt")) {
		if strings.HasPrefix(found, "command ") || strings.HasPrefix(found, "variable ") {
			breaks = append(breaks, found)
		} else {
			t.Errorf(storedNameIsGone, found)
		}
	}
	wantOnlyIntended(t, Name, breaks)
}

const storedNameIsGone = "%s: users store this name, so it must stay"

// refusedUntilUpgraded are the new keys that profile.Store.Put refuses while the cluster has nodes of the last release.
var refusedUntilUpgraded = []string{
	"profile key attributes.slippage_percent", "profile key attributes.slippage_ticks", "profile key attributes.max_cost",
	"profile key spelling", "profile key spelling.example", "profile key spelling.spot", "profile key spelling.futures",
	"profile key spelling.coins", "profile key account.repeats_orders",
}

func TestProfileLanguage(t *testing.T) {
	current := names{}
	current.addKeys("profile key ", reflect.TypeFor[broker.Profile]())
	current.addKeys("addition key ", reflect.TypeFor[broker.Addition]())
	onRequests, onAnswers := expr.Functions()
	for group, functions := range map[string]map[string]string{"requests": onRequests, "answers": onAnswers} {
		for name, signature := range functions {
			current["function on "+group+" "+name] = []string{strings.ReplaceAll(signature, " ", "_")}
		}
	}
	recordBaseline(t, ".profiles.txt", current.encode())
	old := readBaseline(t, ".profiles.txt")
	for _, found := range current.breaks(old) {
		t.Errorf(storedNameIsGone, found)
	}
	for subject := range current {
		isKey := strings.Contains(subject, " key ") && !slices.Contains(refusedUntilUpgraded, subject)
		if isKey && !strings.Contains("\n"+string(old), "\n"+subject+":") {
			t.Errorf("the last release cannot load the %s; let profile.Store.Put refuse it until the feature of this release is on", subject)
		}
	}
}

// addCommand adds a command and its subcommands under all their names, hidden or not.
func (n names) addCommand(parent string, cmd *cobra.Command) {
	var flags []string
	addFlag := func(f *pflag.Flag) {
		suffix := ""
		if f.NoOptDefVal == "" {
			suffix = "=" // the flag takes a value
		}
		if f.Shorthand != "" {
			flags = append(flags, "-"+f.Shorthand+suffix)
		}
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil {
			suffix += requiredMark
		}
		flags = append(flags, "--"+f.Name+suffix)
	}
	cmd.LocalFlags().VisitAll(addFlag)
	cmd.InheritedFlags().VisitAll(addFlag)
	for _, name := range append([]string{cmd.Name()}, cmd.Aliases...) {
		n[parent+" "+name] = slices.Clone(flags)
		for _, child := range cmd.Commands() {
			n.addCommand(parent+" "+name, child)
		}
	}
}

// addServerFlags adds the flags in the help of "warder server", which parses its own arguments.
func (n names) addServerFlags(help string) {
	var flags []string
	for _, match := range regexp.MustCompile(`(?m)^ +(--[a-z-]+)(?:\[=true\|false]|( [a-zA-Z]+))  `).FindAllStringSubmatch(help, -1) {
		if match[2] != "" {
			match[1] += "="
		}
		flags = append(flags, match[1])
	}
	n["command warder server"] = flags
}

// addKeys adds the keys of a section of a YAML file.
func (n names) addKeys(prefix string, section reflect.Type) {
	for section.Kind() == reflect.Pointer || section.Kind() == reflect.Slice || section.Kind() == reflect.Map {
		section = section.Elem()
	}
	if section.Kind() != reflect.Struct {
		return
	}
	for field := range section.Fields() {
		switch key, options, _ := strings.Cut(field.Tag.Get("yaml"), ","); {
		case options == "inline":
			n.addKeys(prefix, field.Type)
		case key != "" && key != "-":
			n[prefix+key] = nil
			n.addKeys(prefix+key+".", field.Type)
		}
	}
}

// addClientSettings adds the keys of the context file and the environment variables. Package cli exports neither, so it reads the source.
func (n names) addClientSettings(t *testing.T) {
	t.Helper()
	patterns := map[string]*regexp.Regexp{
		"context key ": regexp.MustCompile(`yaml:"([a-z_]+)`),
		"variable ":    regexp.MustCompile(`"(WARDER_[A-Z_]+)["=]`),
	}
	err := filepath.WalkDir(moduleRoot+"/cli", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for kind, pattern := range patterns {
			for _, match := range pattern.FindAllSubmatch(source, -1) {
				n[kind+string(match[1])] = nil
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// addActions adds the actions of policies, with their principals, resources and attributes.
func (n names) addActions() {
	for action := range policy.Actions() {
		var parts []string
		for _, kind := range action.Principals {
			parts = append(parts, fmt.Sprint("principal=", kind))
		}
		for _, resource := range action.Resources {
			parts = append(parts, fmt.Sprint("resource=", resource))
		}
		for _, attribute := range action.Context {
			parts = append(parts, fmt.Sprint("context.", attribute.Name, "=", attribute.Type))
		}
		n["action "+string(action.Name)] = parts
	}
}

func (n names) encode() (text []byte) {
	for _, subject := range slices.Sorted(maps.Keys(n)) {
		text = fmt.Appendln(text, strings.TrimSpace(subject+": "+strings.Join(slices.Sorted(slices.Values(n[subject])), " ")))
	}
	return text
}

// breaks returns what a baseline accepts and n does not.
func (n names) breaks(baseline []byte) (breaks []string) {
	for line := range strings.Lines(string(baseline)) {
		subject, rest, _ := strings.Cut(line, ":")
		parts, exists := n[subject]
		if !exists {
			breaks = append(breaks, subject+": removed")
			continue
		}
		old := strings.Fields(rest)
		for _, part := range old {
			if part = strings.TrimSuffix(part, requiredMark); !slices.Contains(parts, part) && !slices.Contains(parts, part+requiredMark) {
				breaks = append(breaks, subject+": "+part+" removed")
			}
		}
		for _, part := range parts {
			if strings.HasSuffix(part, requiredMark) && !slices.Contains(old, part) {
				breaks = append(breaks, subject+": "+strings.TrimSuffix(part, requiredMark)+" is now required")
			}
		}
	}
	return breaks
}
