package session

import (
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// StopProgramsHint is the next step after a change was refused because it would stop running programs.
const StopProgramsHint = "keep their access; if you mean to stop them, add --stop-programs"

// AddStopProgramsFlag adds the flag that accepts a change although it stops running programs.
func AddStopProgramsFlag(cmd *cobra.Command, isAccepted *bool) {
	cmd.Flags().BoolVar(isAccepted, "stop-programs", false, "make the change even if it takes a secret from a program that runs now")
}

// CheckProgramsGoOn refuses a request that would stop running programs, unless that is accepted. hint names the next step.
func (c *Client) CheckProgramsGoOn(request proto.Message, isAccepted bool, hint string) error {
	if isAccepted {
		return nil
	}
	for _, e := range c.DryRun(request).GetEffects() {
		if e.GetStopsPrograms() {
			return failure.Refusal(hint, "nothing was changed: the change %s", output.Safe(e.GetText()))
		}
	}
	return nil
}
