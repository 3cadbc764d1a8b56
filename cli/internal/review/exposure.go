package review

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// NewExposureCmd returns "warder identity exposure".
func NewExposureCmd(sess *session.Session) *cobra.Command {
	var rotates bool
	var revokeAfter time.Duration
	cmd := &cobra.Command{
		Use:   "exposure IDENTITY",
		Short: "List what must be replaced after a leak, or when somebody leaves",
		Long: `List the secrets that an identity has read or stored, its database users and leases, and its tokens and certificates that
other systems accept. The command searches the whole audit log of each node.

With --rotate, it first rotates each exposed secret that has a source, and waits until the old values are revoked. Disable the
identity before that. This needs credential.rotate and credential.read. If you interrupt the command, the rotations go on.

You need audit.read, or policy.review in the identity's namespace. The exit code is 2 if something is still exposed, or if the
command could not see everything.`,
		Example: `  warder identity disable operator:shop/bob
  warder identity exposure operator:shop/bob --rotate`,
		RunE: sess.CallWithIdentity(0, func(c *session.Client, who *warderv1.Principal) error {
			if !rotates && c.Cmd.Flags().Changed("revoke-after") {
				return failure.New("add --rotate", "--revoke-after applies only to rotations")
			}
			var rotateErr error
			e, err := askExposure(c, who)
			if err == nil && rotates {
				rotateErr = e.rotate(c, who, revokeAfter)
				e, err = askExposure(c, who)
			}
			if err != nil {
				if rotateErr != nil {
					return rotateErr
				}
				return err
			}
			result := map[string]any{"identity": output.Principal(who), "exposures": output.MessageListJSON(e.items), "coverage": e.coverage}
			if err := c.Show(result, e.addRows); err != nil {
				return err
			}
			if rotateErr != nil {
				return rotateErr
			}
			return e.check()
		}),
	}
	cmd.Flags().BoolVar(&rotates, "rotate", false, "rotate the exposed secrets that have a source")
	command.DurationVar(cmd.Flags(), &revokeAfter, "revoke-after", 10*time.Minute, "revoke an old value after this time, even if it is in use")
	return cmd
}

// exposure is the sum of all nodes' responses.
type exposure struct {
	items    []*warderv1.Exposure
	coverage Coverage
}

func askExposure(c *session.Client, who *warderv1.Principal) (exposure, error) {
	type stream = session.Stream[warderv1.ReviewExposureResponse]
	open := func(ctx context.Context, node warderv1connect.ReviewServiceClient) (stream, error) {
		return node.ReviewExposure(client.Linearizable(ctx), &warderv1.ReviewExposureRequest{Principal: who})
	}
	messages, coverage, err := askCluster(c.Context(), c, who.GetNamespace(), open)
	sums := map[string]*warderv1.Exposure{}
	for _, m := range messages {
		for _, item := range m.GetExposures() {
			key := item.GetKind() + " " + item.GetName() + " " + item.GetPart()
			sum := cmp.Or(sums[key], item)
			if item.GetState() > sum.GetState() || item.GetRotatable() {
				sum.State, sum.Next, sum.Rotatable = item.GetState(), item.GetNext(), item.GetRotatable()
			}
			if item.GetLastAt().AsTime().After(sum.GetLastAt().AsTime()) {
				sum.LastAt = item.GetLastAt()
			}
			if item.GetExpiresAt().AsTime().After(sum.GetExpiresAt().AsTime()) {
				sum.ExpiresAt = item.GetExpiresAt()
			}
			sums[key] = sum
		}
	}
	return exposure{valuesByKey(sums), coverage}, err
}

func (e exposure) addRows(t *output.Table) {
	if len(e.items) == 0 {
		t.Row("found nothing that the identity knows or holds")
	} else {
		t.Row("STATE", "KIND", "NAME", "LAST", "EXPIRES", "NEXT")
	}
	for _, item := range e.items {
		name := strings.TrimSuffix(item.GetName()+":"+item.GetPart(), ":")
		last := e.coverage.ago(later(time.Time{}, item.GetLastAt()))
		t.Row(output.Enum(item.GetState()), item.GetKind(), name, last, output.Time(item.GetExpiresAt()), item.GetNext())
	}
	t.AppendText("\n")
	for _, line := range e.coverage.lines() {
		t.Row(strings.TrimSuffix(line.Text, withTodaysGroups))
	}
}

const stepAfterExposure = "take the next step for each exposed item, and repeat the command; " +
	"for a field such as LOG_LEVEL, run warder secret annotate NAME --not-secret FIELD"

// check returns an error unless the nodes have seen everything, and nothing is left.
func (e exposure) check() error {
	for _, item := range e.items {
		if item.GetState() == warderv1.ExposureState_EXPOSURE_STATE_NOT_SECRET {
			continue
		}
		if item.GetState() >= warderv1.ExposureState_EXPOSURE_STATE_EXPOSED {
			return failure.Refusal(stepAfterExposure, "something is still exposed")
		}
	}
	if len(e.coverage.Gaps) > 0 {
		return failure.Refusal("if the gaps remain, replace all secrets that the identity was permitted to read", "the list may be incomplete")
	}
	return nil
}
