package devices

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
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
		Long: `Print the valid readings of a feed. Report the other lines on stderr: wrong signatures, tokens and purposes,
revoked tokens, and repeated or stale readings. Also report gaps. If there was a problem or no reading, the exit code is 2.

Up to 16 MiB of readings wait in memory until their signer repeats its token.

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
	check := feedCheck{sess: sess, options: o, verifier: feed.NewVerifier(trust, o), out: bufio.NewWriter(sess.Stdout)}
	err = sess.EachLines(sess.Context(), "feed", source, feed.MaxLine, func(lines []input.Line) error {
		if file.hasChanged() {
			if trust, err := readTrust(sess, file.path); err != nil {
				sess.Noticef("the earlier trust stays in use: %v", err)
			} else {
				check.verifier.SetTrust(trust)
			}
		}
		for _, line := range lines {
			check.add(line)
		}
		return check.out.Flush()
	})
	check.rejectWaiting()
	if err == nil && check.problems+check.valid == 0 {
		return failure.Refusal("give the output of warder feed sign", "the input has no reading")
	} else if err == nil && check.problems > 0 {
		return failure.Refusal("trust only the readings that were printed", "valid readings: %d, problems: %d", check.valid, check.problems)
	}
	return err
}

// feedCheck prints the verdict on each line of a feed.
type feedCheck struct {
	sess            *session.Session
	options         feed.Options
	verifier        *feed.Verifier
	out             *bufio.Writer
	valid, problems int

	// A verifier that starts in the middle of a live feed gets readings before their signers repeat their tokens.
	waiting      map[string][]input.Line // by the ID of the missing token
	waitingBytes int
}

const maxWaitingBytes = 16 << 20

func (c *feedCheck) add(line input.Line) {
	reading, err := c.verifier.Verify(line.Text)
	if errors.Is(err, feed.ErrNoToken) {
		c.hold(line)
		return
	}
	c.report(line, reading, err)
	if reading != nil || len(c.waiting) == 0 {
		return
	}
	// A revoked token ends the wait too. An invalid one does not, because an intact copy may follow.
	if id, isToken := feed.TokenID(line.Text); isToken && !errors.Is(err, feed.ErrToken) {
		c.release(id)
	}
}

func (c *feedCheck) hold(line input.Line) {
	if c.waitingBytes+len(line.Text) > maxWaitingBytes {
		c.rejectWaiting()
	}
	if c.waiting == nil {
		c.waiting = map[string][]input.Line{}
	}
	id, _ := feed.TokenID(line.Text)
	if len(c.waiting[id]) == 0 {
		c.sess.Noticef("line %d: waits for its token, which signers repeat after a minute or 100 readings", line.Number)
	}
	line.Text = bytes.Clone(line.Text)
	c.waiting[id] = append(c.waiting[id], line)
	c.waitingBytes += len(line.Text)
}

// release gives the readings that wait for a token their final verdict.
func (c *feedCheck) release(tokenID string) {
	for _, line := range c.waiting[tokenID] {
		reading, err := c.verifier.Verify(line.Text)
		c.report(line, reading, err)
		c.waitingBytes -= len(line.Text)
	}
	delete(c.waiting, tokenID)
}

func (c *feedCheck) rejectWaiting() {
	lines := slices.Concat(slices.Collect(maps.Values(c.waiting))...)
	slices.SortFunc(lines, func(a, b input.Line) int { return cmp.Compare(a.Number, b.Number) })
	for _, line := range lines {
		c.report(line, nil, feed.ErrNoToken)
	}
	c.waiting, c.waitingBytes = nil, 0
}

func (c *feedCheck) report(line input.Line, reading *feed.Reading, err error) {
	if err != nil {
		c.problems++
		c.sess.Noticef("line %d: %v%s", line.Number, err, verifyHint(err, c.options))
	}
	if reading == nil {
		return
	}
	c.valid++
	if c.sess.JSON() {
		_ = output.WriteJSON(c.out, reading, "") // Flush returns the error
	} else {
		fmt.Fprintf(c.out, "%s %d %s %s\n", reading.Subject, reading.Sequence, reading.Time.Format(time.RFC3339), output.Safe(reading.Data))
	}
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
