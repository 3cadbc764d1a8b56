// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

const (
	MaxDuration = 30 * 24 * time.Hour
	untilFlag   = " --until "
)

// AnyEnd stands for the end of a timed policy where only its name matters.
var AnyEnd = time.Unix(0, 0)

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

// End returns the time that the flags name, or zero without them.
func (f *EndFlags) End(cmd *cobra.Command) (time.Time, error) {
	now, left := time.Now(), f.duration
	if _, err := input.ParseDuration(f.until); err == nil { // ParseTime would take it for an age
		return time.Time{}, failure.New("write --for "+f.until, "--until needs a time")
	}
	at, err := input.ParseTime("--until", f.until)
	switch {
	case err != nil:
		return time.Time{}, failure.New("write it like 2030-06-30T18:00:00Z, or use --for", "invalid time %q", f.until)
	case at != nil:
		left = at.AsTime().Sub(now)
	case !cmd.Flags().Changed("for"):
		return time.Time{}, nil
	}
	if left < time.Second || left > MaxDuration {
		return time.Time{}, failure.New("for permanent access, leave the flag out", "the access must end in the next 30 days")
	}
	return now.Round(0).Add(left).Truncate(time.Second).UTC(), nil
}

// NoteApproval says how to repeat a command that waits for an approval. That covers one text, and --for would give another end.
func (f *EndFlags) NoteApproval(c *session.Client, end time.Time, err error) {
	if f.duration != 0 && client.Reason(err) == warderv1.Reason_REASON_APPROVAL_REQUIRED {
		c.Noticef("the approval covers this end, so repeat the command with%s in place of --for", EndArgument(end))
	}
}

// EndArgument returns the end of a policy's first line, which shows the command that has written it.
func EndArgument(end time.Time) string {
	if end.IsZero() {
		return ""
	}
	return untilFlag + end.UTC().Format(time.RFC3339)
}

// EndIn returns the end in a policy's first line, or zero.
func EndIn(text string) time.Time {
	line, _, _ := strings.Cut(text, "\n")
	_, until, _ := strings.Cut(line, untilFlag)
	end, _ := time.Parse(time.RFC3339, until)
	return end
}

// EndAnnotation returns the line that ends a permit, or "".
func EndAnnotation(end time.Time) string {
	if end.IsZero() {
		return ""
	}
	return `@until("` + end.UTC().Format(time.RFC3339) + `")` + "\n"
}
