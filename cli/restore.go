package cli

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

const restoreHelp = `Run the command as root on a running node with an empty data directory. Stop all nodes of the old cluster first. The node becomes the
only member; add any number of others with "warder operator join". Callers keep their certificates, unless the plan warns of an
expired authority.

The command restores the newest backup, or BACKUP, or the state at the time --at. It first shows a plan. The plan lists each later
revocation that the restore would undo, such as a revoked identity or a destroyed key. If the command is interrupted, run it again.

` + locationHelp

func (a *app) newBackupRestoreCmd() *cobra.Command {
	return a.newRestoreCmd(nil, &cobra.Command{
		Use:   "restore [BACKUP]",
		Short: "Bring a cluster back from a backup, with the HSM of a former member",
		Long: `Bring a cluster back from a backup. This node needs the HSM of a former member. That HSM must still have the root key
that it had when the backup was made. Without such an HSM, use "warder recovery run".

` + restoreHelp,
		Example: "  sudo warder backup restore --from s3://backups/prod --at 2026-01-31T09:30:00Z",
	})
}

func (a *app) newRecoveryRunCmd() *cobra.Command {
	return a.newRestoreCmd(&shareFlags{}, &cobra.Command{
		Use:     "run [BACKUP]",
		Short:   "Bring a cluster back from a backup onto a new HSM, with the recovery shares",
		Long:    "Bring a cluster back from a backup when all of its HSMs are lost.\n\n" + restoreHelp + "\n\n" + sharesHelp,
		Example: "  sudo warder recovery run --from s3://backups/prod --share alice.age --identity alice-key.txt --share safe.txt",
	})
}

// restore is one run of "backup restore" or "recovery run".
type restore struct {
	*app
	shares                       *shareFlags // nil if the node's HSM opens the backup
	at                           string
	dryRun, yes, undoRevocations bool

	node      *client.Client
	store     storage.Store
	request   warderv1.PlanRestoreRequest
	warnings  []string
	laterTime time.Time // of the later backup in the request; zero if there is none
}

func (a *app) newRestoreCmd(shares *shareFlags, cmd *cobra.Command) *cobra.Command {
	r := &restore{app: a, shares: shares}
	var socket, from string
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if r.node, err = a.dialLocalNodeOnly(cmd, socket); err != nil {
			return err
		}
		defer r.node.Close()
		return a.withBackups(cmd.Context(), from, func(store storage.Store) error {
			r.store = store
			return r.run(cmd.Context(), strings.Join(args, ""))
		})
	}
	addSocketFlag(cmd, &socket)
	addYesFlag(cmd, &r.yes)
	addFromFlag(cmd, &from)
	_ = cmd.MarkFlagRequired("from") // the flag exists
	cmd.Flags().StringVar(&r.at, "at", "", "restore the state at this `time`, such as 2026-01-31T09:30:00Z, or at an age such as 2h")
	cmd.Flags().BoolVar(&r.dryRun, "dry-run", false, "only show the plan")
	cmd.Flags().BoolVar(&r.undoRevocations, "undo-revocations", false, "with --yes: continue even if the restore may undo later revocations")
	if shares != nil {
		shares.addFlags(cmd)
	}
	return cmd
}

func (r *restore) run(ctx context.Context, id string) error {
	m, err := r.chooseBackup(ctx, id)
	if err != nil {
		return err
	}
	if err := r.withProgress(func(report reportFunc) error { return r.uploadBackups(ctx, m, report) }); err != nil {
		return withHint(err, client.ReasonError(warderv1.Reason_REASON_ALREADY_INITIALISED), "a restore never overwrites a cluster: stop the node, move its data directory away, and start it again")
	}
	if r.shares != nil {
		key, err := r.shares.recoveryKey(r.app)
		if err != nil {
			return err
		}
		r.request.RecoveryKey = key.Bytes()
	}
	plan, err := r.plan(ctx)
	if err != nil {
		return err
	}
	if err := r.showPlan(plan); err != nil || r.dryRun {
		return err
	}
	if err := r.confirmPlan(plan); err != nil {
		return err
	}
	return r.apply(ctx, plan)
}

func (r *restore) chooseBackup(ctx context.Context, id string) (m *archive.Manifest, err error) {
	if r.at == "" {
		if m, err = archive.Load(ctx, r.store, id); err == nil && id == "" && archive.IsInFuture(m.ID, time.Now()) {
			return nil, errorWithHint("check this machine's clock, or name a backup: see warder backup list", "the time of backup %s is in the future, so it may not be the newest", m.ID)
		}
		return m, err
	}
	if id != "" {
		return nil, errorWithHint("leave out one of them", "both a backup and --at are given")
	}
	if r.request.Until, err = parseTime("--at", r.at); err != nil {
		return nil, err
	}
	return archive.LoadAt(ctx, r.store, r.request.GetUntil().AsTime())
}

// uploadBackups gives the node the backup to restore, and the newest usable backup after it. The node finds the revocations by
// comparing the two.
func (r *restore) uploadBackups(ctx context.Context, m *archive.Manifest, report reportFunc) error {
	var until time.Time
	if r.request.GetUntil() != nil {
		until = r.request.GetUntil().AsTime()
	}
	r.request.BackupId = m.ID
	if err := r.uploadChain(ctx, m, until, report); err != nil {
		return err
	}
	ids, err := archive.IDs(ctx, r.store)
	if err != nil {
		return err
	}
	for _, id := range slices.Backward(ids) {
		if id < m.ID || id == m.ID && until.IsZero() {
			break
		}
		if archive.IsInFuture(id, time.Now()) {
			r.warnings = append(r.warnings, fmt.Sprintf("backup %s is not searched for revocations, because its time is in the future", id))
			continue
		}
		later, err := archive.Load(ctx, r.store, id)
		if err == nil && !later.PublicKey.Equal(m.PublicKey) {
			err = fmt.Errorf("%w: this later backup has the recovery key %q; the restore makes the earlier key's shares valid again", archive.ErrWrongKey, later.RecoveryKeyID)
		}
		if err == nil {
			err = r.uploadChain(ctx, later, time.Time{}, report)
		}
		if err == nil {
			r.request.LaterBackupId, r.laterTime = id, later.Time
		}
		if !archive.IsUnusable(err) {
			return err
		}
		r.warnings = append(r.warnings, fmt.Sprintf("cannot search the later backup %s for revocations: %v", id, err))
	}
	return nil
}

// uploadChain gives the node all files that a restore of a backup needs, except those that it already has.
func (r *restore) uploadChain(ctx context.Context, last *archive.Manifest, until time.Time, report reportFunc) error {
	chain, err := archive.LoadChain(ctx, r.store, last, until)
	if err != nil {
		return err
	}
	for i, m := range chain {
		reply, err := r.node.Restore.UploadManifest(ctx, &warderv1.UploadManifestRequest{Manifest: m.Bytes()})
		if err != nil {
			return err
		}
		needed := slices.DeleteFunc(reply.GetMissingFiles(), func(name string) bool { return !chain.Part(i).HasFile(name) })
		err = readBackupFiles(ctx, r.store, m, needed, report, func(name string, file []byte) error {
			_, err := r.node.Restore.UploadFile(ctx, &warderv1.UploadFileRequest{BackupId: m.ID, Name: name, File: file})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// plan returns the node's plan, with all revocations and warnings.
func (r *restore) plan(ctx context.Context) (plan *warderv1.RestorePlan, err error) {
	var undone []*warderv1.UndoneRevocation
	err = r.withProgress(func(report reportFunc) error {
		stream, err := r.node.Restore.PlanRestore(ctx, &r.request)
		return receiveAll(stream, err, func(message *warderv1.PlanRestoreResponse) error {
			report(message.GetProgress())
			if message.GetUndone() != nil {
				undone = append(undone, message.GetUndone())
			}
			plan = message.GetPlan()
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(undone, func(a, b *warderv1.UndoneRevocation) int { return strings.Compare(a.GetObject(), b.GetObject()) })
	plan.Undone, plan.Warnings = undone, append(plan.Warnings, r.warnings...)
	return plan, nil
}

func (r *restore) showPlan(plan *warderv1.RestorePlan) error {
	return r.show(plan, func(t *table) {
		t.row("backup", plan.GetBackup().GetId())
		t.row("cluster", plan.GetBackup().GetClusterName())
		t.row("state at", formatTime(plan.GetTime()))
		t.row("state hash", hex.EncodeToString(plan.GetStateHash()))
		t.row("records", plan.GetRecords())
		t.row("members", plan.GetNodeId()+", instead of "+strings.Join(plan.GetFormerMembers(), ", "))
		for _, undone := range plan.GetUndone() {
			t.row("undoes", undone.GetObject()+" "+undone.GetChange())
		}
		t.row("not checked", "revocations after "+formatTime(plan.GetComparedUntil())+": if there were any, repeat them after the restore")
		for _, warning := range plan.GetWarnings() {
			t.row("warning", warning)
		}
	})
}

// confirmPlan asks the user. A script's --yes is not enough to bring back revoked rights.
func (r *restore) confirmPlan(plan *warderv1.RestorePlan) error {
	effect := "create a cluster with this state on node " + terminalSafe(plan.GetNodeId())
	searchedAll := len(r.warnings) == 0 && !plan.GetComparedUntil().AsTime().Before(r.laterTime)
	if len(plan.GetUndone()) == 0 && searchedAll {
		return r.confirm(r.yes, "%s", effect)
	}
	if r.yes && !r.undoRevocations {
		return errorWithHint("read the plan, and add --undo-revocations to accept it", "not done: the restore may bring back revoked rights or destroyed keys")
	}
	return r.confirm(r.yes, "%s, and undo the later revocations", effect)
}

func (r *restore) apply(ctx context.Context, plan *warderv1.RestorePlan) error {
	var endpoint string
	err := r.withProgress(func(report reportFunc) error {
		stream, err := r.node.Restore.ApplyRestore(ctx, &warderv1.ApplyRestoreRequest{PlanId: plan.GetId(), RecoveryKey: r.request.GetRecoveryKey()})
		return receiveAll(stream, err, func(message *warderv1.ApplyRestoreResponse) error {
			report(message.GetProgress())
			endpoint = message.GetEndpoint()
			return nil
		})
	})
	if err != nil {
		return err
	}
	r.printText("the cluster is restored at %s: add the other nodes with warder operator join", terminalSafe(endpoint))
	return nil
}
