package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newRecoveryCmd() *cobra.Command {
	return newGroupCmd("recovery", "Survive the loss of every HSM, with a recovery key that several holders share",
		a.newRecoverySetupCmd(), a.newRecoveryStatusCmd(), a.newRecoveryDrillCmd(), a.newRecoveryRunCmd(),
	)
}

func (a *app) newRecoveryStatusCmd() *cobra.Command {
	var socket string
	cmd := &cobra.Command{
		Use:     "status",
		Short:   "Show who holds the recovery shares, and when the last drill passed",
		Example: "  warder recovery status",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Recovery.GetRecovery(cmd.Context(), &warderv1.GetRecoveryRequest{})
				return a.showResponse(reply, err, func(t *table) { addRecoveryRows(t, reply.GetRecovery()) })
			})
		},
	}
	addSocketFlag(cmd, &socket)
	return cmd
}

func addRecoveryRows(t *table, r *warderv1.Recovery) {
	if r == nil {
		t.row("recovery is not set up: run warder recovery setup as root on a node")
		return
	}
	t.row("key ID", r.GetKeyId())
	t.row("shares needed", fmt.Sprintf("%d of %d", r.GetThreshold(), len(r.GetHolders())))
	t.row("holders", strings.Join(r.GetHolders(), ", "))
	t.row("recovers hsm keys", yesNo(r.GetHasCustodyKey()))
	t.row("set up", formatTime(r.GetSetUpAt()))
	t.row("last drill", lastDrillText(r))
}

func lastDrillText(r *warderv1.Recovery) string {
	if r.GetLastDrillAt() == nil {
		return "never"
	}
	return formatTime(r.GetLastDrillAt())
}

func (a *app) newRecoveryDrillCmd() *cobra.Command {
	var shares shareFlags
	cmd := &cobra.Command{
		Use:   "drill",
		Short: "Prove that the holders' shares can recover the cluster",
		Long: `Prove that the shares open the cluster's current keyring, and yield its backup key and its custody key. The drill changes
nothing but the date of the last drill. Run one after the set-up, and then every year.

The shares are combined on this machine, so use one that you trust. No node sees a share or the recovery key.

` + sharesHelp,
		Example: "  warder recovery drill --share alice.age --identity alice.key --share bob.txt\n  warder recovery drill    # the holders type their words",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				key, err := shares.recoveryKey(a)
				if err != nil {
					return err
				}
				reply, err := runDrill(cmd.Context(), c, key)
				return a.showResponse(reply, err, func(t *table) {
					t.row("drill", "passed")
					addRecoveryRows(t, reply.GetRecovery())
				})
			})
		},
	}
	shares.addFlags(cmd)
	return cmd
}

func runDrill(ctx context.Context, c *client.Client, key recovery.Key) (*warderv1.FinishDrillResponse, error) {
	ctx = client.Linearizable(ctx) // the two requests may reach different nodes
	started, err := c.Recovery.StartDrill(ctx, &warderv1.StartDrillRequest{})
	if err != nil {
		return nil, err
	}
	proof, proofErr := key.Prove(recovery.Challenge{
		KeyID: started.GetKeyId(), Nonce: started.GetNonce(), KeyringEntry: started.GetKeyringEntry(),
		EncryptedTransportKey: started.GetEncryptedTransportKey(), StoredCustodyKey: started.GetStoredCustodyKey(), CurrentCustodyKey: started.GetCurrentCustodyKey(),
	})
	// Finish the drill even without a proof, so that the audit log records the failure.
	reply, err := c.Recovery.FinishDrill(ctx, &warderv1.FinishDrillRequest{Drill: started.GetDrill(), Proof: proof})
	if proofErr != nil {
		return nil, &refusalError{errorWithHint("if no other shares pass, replace them now: warder recovery setup", "the recovery drill failed: %w", proofErr)}
	}
	return reply, err
}
