package command

import (
	"github.com/spf13/cobra"

	"warder/cli/internal/failure"
)

// RefuseEmpty returns an error if a flag was given with an empty value, which is often a shell variable that is not set.
func RefuseEmpty(cmd *cobra.Command, name string) error {
	if f := cmd.Flags().Lookup(name); f != nil && f.Changed && f.Value.String() == "" {
		return failure.New("give it a value, or leave it out", "--%s is empty", name)
	}
	return nil
}
