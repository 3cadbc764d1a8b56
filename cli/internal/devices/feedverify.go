package devices

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"warder/api/feed"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newFeedVerifyCmd(sess *session.Session) *cobra.Command {
	var o feed.Options
	var trust changedFile
	cmd := &cobra.Command{
		Use: "verify [FILE]", Short: "Verify a feed from a file or from stdin, and print its valid readings; needs no network",
		Long: `Print the valid readings of a feed. Report the other lines on stderr: wrong signatures, tokens and purposes, revoked tokens, and repeated
or stale readings. Also report gaps. If there was a problem or no reading, the exit code is 2.

The command notices a new trust file by itself. With --format json, each reading is one line of JSON.`,
		Example: "  mosquitto_sub -t 'meters/#' | warder feed verify --trust trust.json",
		PreRunE: func(*cobra.Command, []string) error {
			if o.MaxAge < 0 || o.MaxTrustAge < 0 {
				return failure.New("give a duration, or 0 for any age", "an age cannot be negative")
			}
			for _, subject := range o.Subjects {
				if p, err := input.ParsePrincipal(subject, ""); err != nil || output.Principal(p) != subject || p.GetNamespace() == "" {
					return failure.New("write it as in device:plant/meter-7", "--from %q lacks its kind or its namespace", subject)
				}
			}
			o.MaxAge, o.MaxTrustAge = cmp.Or(o.MaxAge, feed.Forever), cmp.Or(o.MaxTrustAge, feed.Forever)
			return input.CheckOneOf("--purpose", o.Purpose, "telemetry", "firmware", "order")
		},
		RunE: func(_ *cobra.Command, args []string) error { return verifyFeed(sess, &trust, o, fileOrStdin(args)) },
	}
	f := cmd.Flags()
	f.StringVar(&trust.path, "trust", "", `the file from "warder feed trust"`)
	f.StringVar(&o.Purpose, "purpose", "telemetry", "what the tokens must be for")
	f.StringArrayVar(&o.Subjects, "from", nil, "accept only this signer, such as device:plant/meter-7; may be repeated")
	command.DurationVar(f, &o.MaxAge, "max-age", 5*time.Minute, "reject readings older than this; 0 accepts any age, for an archive")
	command.DurationVar(f, &o.MaxTrustAge, "max-trust-age", output.Day, "reject all if the trust file is older; 0 accepts any age")
	f.BoolVar(&o.FromStart, "from-start", false, "report a gap if a stream does not begin with its first reading")
	return command.Require(cmd, "trust")
}

// maxTrust is the largest trust file. It has about 20 bytes for each revocation.
const maxTrust = 64 << 20

func readTrust(sess *session.Session, path string) (*feed.Trust, error) {
	text, err := sess.ReadLongText("--trust", path, maxTrust)
	if err != nil {
		return nil, err
	}
	trust, err := feed.ParseTrust(text)
	if err != nil {
		return nil, failure.New("fetch it with: warder feed trust --out FILE", "--trust %s: %w", path, err)
	}
	return trust, nil
}

func verifyFeed(sess *session.Session, file *changedFile, o feed.Options, source string) error {
	file.hasChanged()
	trust, err := readTrust(sess, file.path)
	if err != nil {
		return err
	}
	verifier, out := feed.NewVerifier(trust, o), bufio.NewWriter(sess.Stdout)
	valid, problems := 0, 0
	err = sess.EachLines(sess.Context(), "feed", source, feed.MaxLine, func(lines []input.Line) error {
		if file.hasChanged() {
			if trust, err := readTrust(sess, file.path); err != nil {
				sess.Noticef("the earlier trust stays in use: %v", err)
			} else {
				verifier.SetTrust(trust)
			}
		}
		for _, line := range lines {
			reading, err := verifier.Verify(line.Text)
			if err != nil {
				problems++
				sess.Noticef("line %d: %v%s", line.Number, err, verifyHint(err, o))
			}
			if reading == nil {
				continue
			}
			if valid++; sess.JSON() {
				_ = output.WriteJSON(out, reading, "") // Flush returns the error
			} else {
				fmt.Fprintf(out, "%s %d %s %s\n", reading.Subject, reading.Sequence, reading.Time.Format(time.RFC3339), output.Safe(reading.Data))
			}
		}
		return out.Flush()
	})
	if err == nil && problems+valid == 0 {
		return failure.Refusal("give the output of warder feed sign", "the input has no reading")
	} else if err == nil && problems > 0 {
		return failure.Refusal("trust only the readings that were printed", "valid readings: %d, problems: %d", valid, problems)
	}
	return err
}

// verifyHint returns the next step for a problem that an honest feed can have.
func verifyHint(err error, o feed.Options) string {
	switch {
	case errors.Is(err, feed.ErrStale) && o.MaxAge == feed.Forever:
		return "; that is in the future, so check both clocks"
	case errors.Is(err, feed.ErrStale):
		return "; for readings older than " + durationtext.Format(o.MaxAge) + ", raise --max-age; otherwise check both clocks"
	case errors.Is(err, feed.ErrOldTrust):
		return "; run warder feed trust again, or raise --max-trust-age"
	case errors.Is(err, feed.ErrPurpose):
		return "; check --purpose and --from"
	}
	return ""
}
