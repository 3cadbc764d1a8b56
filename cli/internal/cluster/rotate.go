package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOperatorRotateCmd(sess *session.Session) *cobra.Command {
	return command.Parent("rotate", "Replace the keys that encrypt the cluster's data, its token keys, or its certificate authority",
		newOperatorRotateRootCmd(sess),
		newOperatorRotateDataCmd(sess),
		newOperatorRotateTokensCmd(sess),
		newOperatorRotateAuthorityCmd(sess),
	)
}

func newOperatorRotateRootCmd(sess *session.Session) *cobra.Command {
	var node string
	var yes, noWait, acceptsWeakerKey bool
	cmd := &cobra.Command{
		Use:   "root",
		Short: "Replace the root keys, which encrypt the data keys, in the nodes' HSMs",
		Long: `Replace the root keys, which encrypt the data keys. Each node then destroys its old key. AWS KMS disables that key at once, but
deletes it only after 7 days, and an administrator of the account can cancel that.

The keys that a node had before its removal or a restore stay in the HSM: see "warder hsm keys".`,
		Example: `  warder operator rotate root
  warder operator rotate root --node n2`,
		PreRunE: func(*cobra.Command, []string) error {
			return sess.Confirm(yes, "replace the root key of %s", cmp.Or(node, "every node"))
		},
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Cluster.RotateRoot(c.Context(), &warderv1.RotateRootRequest{NodeId: node, AcceptWeakerKey: acceptsWeakerKey})
			if err != nil {
				return err
			}
			c.LogWarnings(reply.GetWarnings())
			return awaitRotation(c.Context(), c, reply.GetRotation(), noWait)
		}),
	}
	cmd.Flags().StringVar(&node, "node", "", "replace the root key of this node only")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the rotation is complete")
	command.AddWeakerKeyFlag(cmd, &acceptsWeakerKey)
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newOperatorRotateDataCmd(sess *session.Session) *cobra.Command {
	var noWait, skipBackup bool
	var pinChangedFor []string
	cmd := &cobra.Command{
		Use:   "data",
		Short: "Create a new data key and re-encrypt every record with it",
		Long: `Create a new data key and re-encrypt every record with it.

The nodes' files still have the earlier keyrings, which old recovery shares or the HSM of a removed node open. Each node erases them at its
next start. If backups are scheduled, that waits until a backup has the changes before the rotation. The command names what is left to do,
and so does "warder diagnose".

--skip-backup does not wait, and keeps these changes out of all later backups, with any value that you have destroyed.
No moment between the last backup and the next one can then be restored.

A removed node that shared an HSM token with a member can open each new keyring, until the token's PIN changes. Change the PIN, and
then name that node with --pin-changed-for.`,
		Example: `  warder operator rotate data
  warder operator rotate data --skip-backup
  warder operator rotate data --pin-changed-for n3`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Cluster.RotateData(c.Context(), &warderv1.RotateDataRequest{SkipBackup: skipBackup, PinChangedFor: pinChangedFor})
			if err != nil {
				return err
			}
			return awaitRotation(c.Context(), c, reply.GetRotation(), noWait)
		}),
	}
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the rotation is complete")
	cmd.Flags().BoolVar(&skipBackup, "skip-backup", false, "keep the history since the last backup out of all later backups")
	cmd.Flags().StringSliceVar(&pinChangedFor, "pin-changed-for", nil, "confirm that these removed `nodes` do not know their token's new PIN")
	return sess.WithConfirmation(cmd, "create a new data key and re-encrypt every record")
}

func newOperatorRotateTokensCmd(sess *session.Session) *cobra.Command {
	var request warderv1.RotateTokenKeysRequest
	cmd := &cobra.Command{
		Use:   "tokens",
		Short: "Replace the key that signs access tokens",
		Long: `Replace the key that signs access tokens. The new key signs after two minutes, and the old one is accepted for about an hour more.

If the key was stolen, add --drop-old. All access tokens and join tokens then end at once. Agents and the Go client get a new token,
and repeat the request. Leases keep working, and so do delegated tokens: see "warder feed rotate-key".`,
		Example: "  warder operator rotate tokens --drop-old",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := inventoryService(c).RotateTokenKeys(c.Context(), &request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("new key", reply.GetKeyId())
				t.Row("signs from", output.Time(reply.GetSignsFrom()))
				t.Row("still accepted", cmp.Or(strings.Join(reply.GetOldKeyIds(), " "), "no other key"))
			})
		}),
	}
	cmd.Flags().BoolVar(&request.DropOld, "drop-old", false, "refuse the tokens of all earlier keys at once")
	return cmd
}

// awaitRotation waits until a rotation ends, unless noWait is set. It prints the progress on stderr. It does not wait for callers
// to renew their certificates, because that takes weeks.
func awaitRotation(ctx context.Context, c *session.Client, rotation *warderv1.RotationStatus, noWait bool) error {
	reported, reportedAt := "", time.Time{}
	final := []warderv1.RotationPhase{
		warderv1.RotationPhase_ROTATION_PHASE_DONE, warderv1.RotationPhase_ROTATION_PHASE_FAILED,
		warderv1.RotationPhase_ROTATION_PHASE_RENEWING, warderv1.RotationPhase_ROTATION_PHASE_UNSPECIFIED,
	}
	for !noWait && !slices.Contains(final, rotation.GetPhase()) {
		if line := formatRotationProgress(rotation); line != reported || time.Since(reportedAt) >= 2*progressInterval {
			c.Logf("%s", line)
			reported, reportedAt = line, time.Now()
		}
		if err := session.Sleep(ctx, pollInterval); err != nil {
			return failure.New("the rotation continues; see its progress with: warder operator status", "stopped waiting for the rotation: %w", err)
		}
		reply, err := c.Cluster.GetRotation(ctx, &warderv1.GetRotationRequest{RotationId: rotation.GetId(), Kind: rotation.GetKind()})
		if err != nil {
			return fmt.Errorf("watch rotation %s: %w", rotation.GetId(), err)
		}
		rotation = reply.GetRotation()
	}
	if rotation.GetPhase() == warderv1.RotationPhase_ROTATION_PHASE_FAILED {
		return failure.Refusal("fix the reported cause, then rotate again; the old key is still in use", "rotation %s failed: %s", rotation.GetId(), rotation.GetDetail())
	}
	c.LogWarnings(rotation.GetWarnings())
	return c.Show(rotation, func(t *output.Table) { addRotationRows(t, rotation) })
}

func formatRotationProgress(r *warderv1.RotationStatus) string {
	text := fmt.Sprintf("rotation %s: %s, %d of %d", r.GetId(), output.Enum(r.GetPhase()), r.GetDone(), r.GetTotal())
	if waiting := r.GetWaitingFor(); len(waiting) > 0 {
		text += ", waiting for " + strings.Join(waiting, " ")
	}
	return output.Safe(text)
}

func addRotationRows(t *output.Table, r *warderv1.RotationStatus) {
	t.Row("rotation", r.GetId())
	t.Row("kind", output.Enum(r.GetKind()))
	t.Row("phase", output.Enum(r.GetPhase()))
	t.Row("progress", fmt.Sprintf("%d of %d", r.GetDone(), r.GetTotal()))
	t.Row("waiting for", strings.Join(slices.Concat(r.GetWaitingFor(), waitingIdentities(r)), " "))
	t.Row("updated", output.Time(r.GetUpdatedAt()))
	t.RowIfSet("detail", r.GetDetail())
}
