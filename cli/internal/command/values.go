package command

import (
	"regexp"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/cli/internal/failure"
)

// RefuseEmpty returns an error if a flag was given with an empty value, which is often a shell variable that is not set.
func RefuseEmpty(cmd *cobra.Command, name string) error {
	f := cmd.Flags().Lookup(name)
	if f == nil || !f.Changed {
		return nil
	}
	if values := valuesOf(f); len(values) == 0 || slices.Contains(values, "") {
		return failure.New("give it a value, or leave it out", "--%s is empty", name)
	}
	return nil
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

var commaInValue = regexp.MustCompile(`=.*,`)

func checkValues(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if err == nil && f.Annotations[notList] != nil && slices.ContainsFunc(valuesOf(f), commaInValue.MatchString) {
			err = failure.New("repeat the flag for each one, as in --"+f.Name+" A=x --"+f.Name+" B=y", "--%s accepts no list with commas", f.Name)
		}
	})
	return err
}
