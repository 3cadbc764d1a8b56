package session

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/vaultorigin"
)

// StopProgramsHint is the next step after a change was refused because it would stop running programs.
const StopProgramsHint = "keep their access; if you mean to stop them, add --stop-programs"

// AddStopProgramsFlag adds the flag that accepts a change although it stops running programs.
func AddStopProgramsFlag(cmd *cobra.Command, isAccepted *bool) {
	cmd.Flags().BoolVar(isAccepted, "stop-programs", false, "make the change even if it stops a program that runs now")
}

// CheckProgramsGoOn refuses a request that would stop running programs, unless that is accepted. hint names the next step.
func (c *Client) CheckProgramsGoOn(request proto.Message, isAccepted bool, hint string) error {
	if isAccepted {
		return nil
	}
	return refuseStops(c.DryRun(request), hint)
}

// CheckUsersGoOn is [Client.CheckUsersGoOnWith] for a command with the flag of [AddStopProgramsFlag].
func (c *Client) CheckUsersGoOn(request proto.Message) error {
	if c.AcceptsStops() {
		return nil
	}
	return c.CheckUsersGoOnWith(c.Context(), request, "move or stop its users first; if you mean to stop them, add --stop-programs")
}

// AcceptsStops reports whether the command has got --stop-programs.
func (c *Client) AcceptsStops() bool {
	isAccepted, _ := c.Cmd.Flags().GetBool("stop-programs") // false without such a flag
	return isAccepted
}

// CheckUsersGoOnWith refuses a change of a secret, a signer or a profile that would stop its known users. Such a change revokes
// nothing, so it waits for a node's verdict. After a lasting error, the request itself shows the cause.
func (c *Client) CheckUsersGoOnWith(ctx context.Context, request proto.Message, hint string) error {
	verdict, err := c.CheckChange(client.Linearizable(ctx), withoutLargeValues(request))
	if failure.IsTemporary(err) {
		return fmt.Errorf("nothing was changed, because no node has checked the change: %w", err)
	}
	return refuseStops(verdict, hint)
}

// withoutLargeValues makes a new version of a secret fit into a dry run. The check needs the names of its fields, and its path.
func withoutLargeValues(request proto.Message) proto.Message {
	const maxChecked = 500_000 // see warder.v1.CheckChangeRequest
	rotation, isRotation := request.(*warderv1.RotateCredentialRequest)
	if !isRotation || proto.Size(request) <= maxChecked {
		return request
	}
	rotation = proto.CloneOf(rotation)
	for _, field := range rotation.GetFields() {
		if field.GetName() != vaultorigin.Field {
			clear(field.GetValue())
			field.Value = nil
		}
	}
	return rotation
}

func refuseStops(verdict *warderv1.CheckChangeResponse, hint string) error {
	var stops []string
	for _, e := range verdict.GetEffects() {
		if e.GetStopsPrograms() {
			stops = append(stops, output.Safe(e.GetText()))
		}
	}
	if len(stops) == 0 {
		return nil
	}
	return failure.Refusal(hint, "nothing was changed: the change %s", strings.Join(stops, "; it also "))
}
