package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOperatorRotateAuthorityCmd(sess *session.Session) *cobra.Command {
	var yes, noWait, dropOld, confirmKept bool
	cmd := &cobra.Command{
		Use:   "authority",
		Short: "Replace the certificate authority, which issues the certificates of nodes and callers",
		Long: `Replace the key and the certificate of the cluster's certificate authority. The cluster also does this by itself, more than three
years before the authority's certificate expires.

The command renews your own certificate, and waits until all nodes have renewed theirs. The rotation then continues in the
background: see "warder operator status". Other callers keep working, and get the new CA certificate with their next renewal. The
cluster drops the old authority a day after the last of its callers' certificates has expired.

If the authority's key was stolen, run the command a second time, with --drop-old. The nodes then refuse the old authority's
certificates at once. Callers that have not renewed theirs need a new one from an operator.`,
		Example: `  warder operator rotate authority
  warder operator rotate authority --drop-old`,
		RunE: sess.Call(func(c *session.Client) error {
			// The renewal below may reach another node, which must already know of the change.
			ctx := client.Linearizable(c.Context())
			var rotation *warderv1.RotationStatus
			var err error
			if dropOld {
				rotation, err = dropOldAuthority(ctx, c, yes)
			} else {
				rotation, err = startAuthorityRotation(ctx, c, yes, confirmKept)
			}
			if err != nil {
				return err
			}
			renewOwnCertificate(ctx, c)
			return awaitRotation(ctx, c, rotation, noWait)
		}),
	}
	cmd.Flags().BoolVar(&dropOld, "drop-old", false, "end the running rotation now: refuse all certificates of the old authority")
	cmd.Flags().BoolVar(&confirmKept, "confirm-kept", false, "rotate to the authority that a restore has kept from a later backup")
	cmd.MarkFlagsMutuallyExclusive("drop-old", "confirm-kept")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait for the nodes")
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func renewOwnCertificate(ctx context.Context, c *session.Client) {
	if _, err := c.Renew(ctx, c.Settings); err != nil {
		c.Notice("your own certificate and CA file were not updated: " + failure.Summary(err) + "; try again with: warder identity renew")
	}
}

func startAuthorityRotation(ctx context.Context, c *session.Client, yes, confirmKept bool) (*warderv1.RotationStatus, error) {
	if count := c.CountDevices("").GetEnrolled(); count > 0 {
		c.Noticef("this authority verifies the nodes for %s; each gets the new one when it renews, but only if it has missed at most eight rotations, or three if its CA file is from before release 0.4.0", session.Devices(count))
	}
	if err := c.Confirm(yes, "replace the cluster's certificate authority"); err != nil {
		return nil, err
	}
	reply, err := c.Cluster.RotateAuthority(ctx, &warderv1.RotateAuthorityRequest{ConfirmKept: confirmKept})
	return reply.GetRotation(), err
}

// dropOldAuthority asks for confirmation with the names of the identities that lose access, and then drops the old authority.
func dropOldAuthority(ctx context.Context, c *session.Client, yes bool) (*warderv1.RotationStatus, error) {
	running, err := c.Cluster.GetRotation(ctx, &warderv1.GetRotationRequest{Kind: warderv1.RotationKind_ROTATION_KIND_AUTHORITY})
	if err != nil && !errors.Is(err, client.ErrNotFound) { // without a rotation, the error of DropOldAuthority names the next step
		return nil, err
	}
	if counts := c.CountDevices(""); counts.GetEnrolled() > 0 {
		c.Noticef("the cluster has %s, %d without a device CA; those are locked out unless they have renewed, and all trust the old authority until they renew",
			session.Devices(counts.GetEnrolled()), counts.GetOfClusterCa())
	}
	lockedOut := strings.Join(waitingIdentities(running.GetRotation()), " ")
	if err := c.ConfirmChange(yes, "refuse all certificates of the old authority, and lock out %s", output.Safe(cmp.Or(lockedOut, "programs that still use one"))); err != nil {
		return nil, err
	}
	reply, err := c.Cluster.DropOldAuthority(ctx, &warderv1.DropOldAuthorityRequest{})
	if err == nil && lockedOut != "" {
		c.Notice("these identities need a new certificate (warder identity issue): " + lockedOut)
	}
	return reply.GetRotation(), err
}

// waitingIdentities names the identities that have not renewed their certificates since a rotation of the authority began.
func waitingIdentities(r *warderv1.RotationStatus) (names []string) {
	names = session.NamesOf(r.GetWaitingIdentities(), output.Principal)
	if more := r.GetMoreWaitingIdentities(); more > 0 {
		names = append(names, fmt.Sprintf("(%d unlisted identities)", more))
	}
	return names
}
