package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// emptyMeanings has the only flags that accept an empty value, and what their help says about it. Elsewhere such a value often comes
// from a shell variable that is not set.
var emptyMeanings = map[string]string{
	"key decrypt --associated-data":    "means none",
	"key rewrap --associated-data":     "means none",
	"rotation schedule --window":       "removes it",
	"rotation source --field":          "returns to the default",
	"rotation source --url-parameters": "removes it",
	"secret annotate --description":    "removes it",
	"secret annotate --not-secret":     "makes all fields secret again",
	"secret annotate --owner":          "removes it",
}

// StopsTrading reports whether a command must work also when a script calls it badly.
func StopsTrading(cmd *cobra.Command) bool {
	return slices.Contains([]string{"halt", "close"}, pathOf(cmd))
}

func pathOf(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

// stateEmptyMeanings adds the meaning of an empty value to the help of each flag that has one.
func stateEmptyMeanings(root *cobra.Command) {
	for call, meaning := range emptyMeanings {
		path, name, _ := strings.Cut(call, " --")
		cmd, _, _ := root.Find(strings.Fields(path))
		if f := cmd.Flags().Lookup(name); f != nil { // the tree may have only one top-level command
			f.Usage += "; '' " + meaning
		}
	}
}

// CheckEmpty refuses a flag without a value. It only warns if the command stops trading, and for an empty argument.
func CheckEmpty(cmd *cobra.Command, args []string) (warnings []string, err error) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		problem := describeEmpty(cmd, f)
		if problem == "" || slices.Contains(UnusedFlags(cmd), f.Name) {
			return
		}
		if !StopsTrading(cmd) {
			err = failure.New("give it a value, or leave it out; a shell variable may not be set", "%s", problem)
			return
		}
		warnings = append(warnings, problem+"; check that no shell variable is missing")
		if f.Name == "socket" || f.Name == "format" { // the command would fail with it
			_ = f.Value.Set(f.DefValue) // a default is valid
			f.Changed = false
		}
	})
	if slices.Contains(args, "") && !strings.Contains(cmd.Use, "[ARGUMENT…]") { // those belong to another program
		warnings = append(warnings, "an argument is empty; check that no shell variable is missing")
	}
	return warnings, err
}

// describeEmpty returns "" unless a flag lacks a value. A variable without quotes leaves no empty word, so the next flag becomes the value.
func describeEmpty(cmd *cobra.Command, f *pflag.Flag) string {
	if !f.Changed {
		return ""
	}
	values := valuesOf(f)
	isEmpty := len(values) == 0 || slices.Contains(values, "")
	if isEmpty && emptyMeanings[pathOf(cmd)+" --"+f.Name] == "" {
		return "--" + f.Name + " is empty"
	}
	for _, value := range values {
		word, _, _ := strings.Cut(value, "=")
		if name, isFlag := strings.CutPrefix(word, "--"); isFlag && (name == "" || cmd.Flags().Lookup(name) != nil) {
			return "--" + f.Name + " has no value, and takes " + word + " for it"
		}
	}
	return ""
}

func valuesOf(f *pflag.Flag) []string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}

// notList is the annotation of a flag that [checkValues] checks.
const notList = "not a list"

// NotList makes a command refuse a list such as A=x,B=y in these flags, which must exist and have the form NAME=VALUE.
func NotList(cmd *cobra.Command, flags ...string) {
	for _, flag := range flags {
		_ = cmd.Flags().SetAnnotation(flag, notList, []string{"true"}) // the flag exists
	}
}

var commaInValue = lazy.Regexp(`=.*,`)

func checkValues(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if err == nil && f.Annotations[notList] != nil && slices.ContainsFunc(valuesOf(f), commaInValue().MatchString) {
			err = failure.New("repeat the flag for each one, as in --"+f.Name+" A=x --"+f.Name+" B=y", "--%s accepts no list with commas", f.Name)
		}
	})
	return err
}
