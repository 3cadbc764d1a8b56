package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newOperatorRotateCmd() *cobra.Command {
	return newGroupCmd("rotate", "Replace the keys that encrypt the cluster's data, or its certificate authority",
		a.newOperatorRotateRootCmd(), a.newOperatorRotateDataCmd(), a.newOperatorRotateAuthorityCmd())
}

func (a *app) newOperatorRotateRootCmd() *cobra.Command {
	var node string
	var yes, noWait bool
	cmd := &cobra.Command{
		Use:   "root",
		Short: "Replace the root keys, which encrypt the data keys, in the nodes' HSMs",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.confirm(yes, "replace the root key of %s", cmp.Or(node, "every node")); err != nil {
				return err
			}
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Cluster.RotateRoot(cmd.Context(), &warderv1.RotateRootRequest{NodeId: node})
				if err != nil {
					return err
				}
				return a.awaitRotation(cmd.Context(), c, reply.GetRotation(), noWait)
			})
		},
	}
	cmd.Flags().StringVar(&node, "node", "", "replace the root key of this node only")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the rotation is complete")
	addYesFlag(cmd, &yes)
	return cmd
}

func (a *app) newOperatorRotateDataCmd() *cobra.Command {
	var noWait bool
	cmd := &cobra.Command{
		Use:   "data",
		Short: "Create a new data key and re-encrypt every record with it",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Cluster.RotateData(cmd.Context(), &warderv1.RotateDataRequest{})
				if err != nil {
					return err
				}
				return a.awaitRotation(cmd.Context(), c, reply.GetRotation(), noWait)
			})
		},
	}
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the rotation is complete")
	return a.withConfirmation(cmd, "create a new data key and re-encrypt every record")
}

// awaitRotation waits until a rotation ends, unless noWait is set. It prints the progress on stderr. It does not wait for callers
// to renew their certificates, because that takes weeks.
func (a *app) awaitRotation(ctx context.Context, c *client.Client, rotation *warderv1.RotationStatus, noWait bool) error {
	reported := ""
	for !noWait && isRunning(rotation) && rotation.GetPhase() != warderv1.RotationPhase_ROTATION_PHASE_RENEWING {
		if line := formatRotationProgress(rotation); line != reported {
			a.logf("%s", line)
			reported = line
		}
		if err := sleep(ctx, pollInterval); err != nil {
			return errorWithHint("the rotation continues; see its progress with: warder operator status", "stopped waiting for the rotation: %w", err)
		}
		reply, err := c.Cluster.GetRotation(ctx, &warderv1.GetRotationRequest{RotationId: rotation.GetId(), Kind: rotation.GetKind()})
		if err != nil {
			return fmt.Errorf("watch rotation %s: %w", rotation.GetId(), err)
		}
		rotation = reply.GetRotation()
	}
	if rotation.GetPhase() == warderv1.RotationPhase_ROTATION_PHASE_FAILED {
		return &refusalError{errorWithHint("fix the reported cause, then rotate again; the old key is still in use", "rotation %s failed: %s", rotation.GetId(), rotation.GetDetail())}
	}
	return a.show(rotation, func(t *table) { addRotationRows(t, rotation) })
}

func isRunning(r *warderv1.RotationStatus) bool {
	switch r.GetPhase() {
	case warderv1.RotationPhase_ROTATION_PHASE_DONE, warderv1.RotationPhase_ROTATION_PHASE_FAILED, warderv1.RotationPhase_ROTATION_PHASE_UNSPECIFIED:
		return false
	}
	return true
}

func formatRotationProgress(r *warderv1.RotationStatus) string {
	text := fmt.Sprintf("rotation %s: %s, %d of %d", r.GetId(), enumDisplayName(r.GetPhase(), "ROTATION_PHASE_"), r.GetDone(), r.GetTotal())
	if waiting := r.GetWaitingFor(); len(waiting) > 0 {
		text += ", waiting for " + strings.Join(waiting, " ")
	}
	return terminalSafe(text)
}

func addRotationRows(t *table, r *warderv1.RotationStatus) {
	t.row("rotation", r.GetId())
	t.row("kind", enumDisplayName(r.GetKind(), "ROTATION_KIND_"))
	t.row("phase", enumDisplayName(r.GetPhase(), "ROTATION_PHASE_"))
	t.row("progress", fmt.Sprintf("%d of %d", r.GetDone(), r.GetTotal()))
	t.row("waiting for", strings.Join(slices.Concat(r.GetWaitingFor(), waitingIdentities(r)), " "))
	t.row("updated", formatTime(r.GetUpdatedAt()))
	if r.GetDetail() != "" {
		t.row("detail", r.GetDetail())
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}
