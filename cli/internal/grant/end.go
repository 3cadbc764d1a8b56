// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// MaxDuration is the longest time of a grant that ends.
const MaxDuration = 30 * 24 * time.Hour

// EndFlags are --for and --until.
type EndFlags struct {
	duration time.Duration
	until    string
}

// Add adds the flags to a command.
func (f *EndFlags) Add(cmd *cobra.Command) {
	command.DurationVar(cmd.Flags(), &f.duration, "for", 0, "end the access by itself after this time, at most 30d (default: never)")
	cmd.Flags().StringVar(&f.until, "until", "", "end the access by itself at this `time`, such as 2030-06-30T18:00:00Z")
	cmd.MarkFlagsMutuallyExclusive("for", "until")
}

// End returns the time that the flags name, or nil without them.
func (f *EndFlags) End(cmd *cobra.Command) (*timestamppb.Timestamp, error) {
	now, left := time.Now(), f.duration
	if _, err := input.ParseDuration(f.until); err == nil { // ParseTime would take it for an age
		return nil, failure.New("write --for "+f.until, "--until needs a time")
	}
	at, err := input.ParseTime("--until", f.until)
	switch {
	case err != nil:
		return nil, failure.New("write it like 2030-06-30T18:00:00Z, or use --for", "invalid time %q", f.until)
	case at != nil:
		left = at.AsTime().Sub(now)
	case !cmd.Flags().Changed("for"):
		return nil, nil
	}
	if left < time.Second || left > MaxDuration {
		return nil, failure.New("for permanent access, leave the flag out", "the access must end in the next 30 days")
	}
	return timestamppb.New(now.Round(0).Add(left).Truncate(time.Second)), nil
}

// noteApproval says how to repeat a command that waits for an approval. That covers one request, and --for would give another end.
func (f *EndFlags) noteApproval(c *session.Client, end *timestamppb.Timestamp, err error) {
	if f.duration != 0 && client.Reason(err) == warderv1.Reason_REASON_APPROVAL_REQUIRED {
		c.Noticef("the approval covers this end, so repeat the command with --until %s in place of --for", end.AsTime().Format(time.RFC3339))
	}
}
