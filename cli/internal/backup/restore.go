package backup

import (
	"cmp"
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
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

const restoreHelp = `Run the command as root on a running node with an empty data directory. The node becomes the only member;
add others with "warder operator join". Callers keep their certificates, unless the plan says otherwise.

The command asks whether the original cluster is gone. If it still runs, or will run again, choose a rehearsal: that copy
connects to no database, exchange, issuer or receiver, stores no backups, and signs nothing for other systems. It stays a rehearsal
for good.

The command restores the newest backup, or BACKUP, or the state at the time --at. It first shows a plan. If the command is interrupted,
run it again.

People, workloads, devices and single tokens stay revoked or disabled if any backup in the location knows that. Only the flags that begin
with --readmit let them in again. Keys and CAs from later backups stay too, but only decrypt until you confirm them. The plan lists all
these, and each later change that the restore undoes, such as a deleted secret or a changed policy.

` + locationHelp

func newBackupRestoreCmd(sess *session.Session) *cobra.Command {
	return newRestoreCmd(sess, nil, &cobra.Command{
		Use:   "restore [BACKUP]",
		Short: "Bring a cluster back from a backup, with the HSM of a former member",
		Long: `Bring a cluster back from a backup. This node needs the HSM of a former member. That HSM must still have the root key
that it had when the backup was made. Without such an HSM, use "warder recovery run".

` + restoreHelp,
		Example: "  sudo warder backup restore --from s3://backups/prod --at 2026-01-31T09:30:00Z --rehearsal\n" +
			"  sudo warder backup restore --from /mnt/backups --at 2h --original-is-gone \\\n      --readmit-revoked-by operator:system/eve",
	})
}

func newRecoveryRunCmd(sess *session.Session) *cobra.Command {
	return newRestoreCmd(sess, &shareFlags{}, &cobra.Command{
		Use:   "run [BACKUP]",
		Short: "Bring a cluster back from a backup onto a new HSM, with the recovery shares",
		Long:  "Bring a cluster back from a backup when all of its HSMs are lost.\n\n" + restoreHelp + "\n\n" + sharesHelp,
		Example: `  sudo warder recovery run --from s3://backups/prod --share alice.age --identity alice-key.txt \
      --share safe.txt --original-is-gone`,
	})
}

// restore is one run of "backup restore" or "recovery run".
type restore struct {
	*session.Client
	shares                       *shareFlags // nil if the node's HSM opens the backup
	at                           string
	dryRun, yes, undoRevocations bool
	isOriginalGone               bool

	store     storage.Store
	request   warderv1.PlanRestoreRequest
	unchecked []string // why some backups were not given to the node
}

func newRestoreCmd(sess *session.Session, shares *shareFlags, cmd *cobra.Command) *cobra.Command {
	r := &restore{shares: shares}
	var from string
	cmd.RunE = session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error {
		return withBackups(c.Context(), sess, from, func(store location) error {
			r.Client, r.store, r.unchecked = c, store, store.unchecked
			return r.run(c.Context(), strings.Join(c.Args, ""))
		})
	})
	command.AddYesFlag(cmd, &r.yes)
	addFromFlag(cmd, &from)
	cmd.Flags().StringVar(&r.at, "at", "", "restore the state at this `time`, such as 2026-01-31T09:30:00Z, or at an age such as 2h")
	cmd.Flags().BoolVar(&r.isOriginalGone, "original-is-gone", false, "the original cluster will never run again, and this one replaces it")
	cmd.Flags().BoolVar(&r.request.Rehearsal, "rehearsal", false, "make a copy that reaches nothing outside, and stores no backups")
	cmd.MarkFlagsMutuallyExclusive("original-is-gone", "rehearsal")
	cmd.Flags().BoolVar(&r.dryRun, "dry-run", false, "only show the plan")
	cmd.Flags().BoolVar(&r.undoRevocations, "undo-revocations", false,
		"with --yes: accept what the plan undoes, loses or could not check; this readmits nobody")
	cmd.Flags().StringArrayVar(&r.request.Readmit, "readmit", nil,
		"undo the later revocations of this `identity`, such as operator:system/alice; may be repeated")
	cmd.Flags().StringVar(&r.request.ReadmitRevokedBy, "readmit-revoked-by", "",
		"undo the later revocations of all identities that only this `operator` has revoked or disabled, such as an intruder")
	cmd.Flags().BoolVar(&r.request.ReadmitDevices, "readmit-devices", false,
		"undo later revocations of devices, tokens and signers' keys too, because they were the mistake")
	if shares != nil {
		shares.addFlags(cmd)
		command.AddWeakerKeyFlag(cmd, &r.request.AcceptWeakerKey)
	}
	return command.WithSocket(command.Require(cmd, "from"))
}

func (r *restore) run(ctx context.Context, id string) error {
	if err := r.askAboutOriginal(); err != nil {
		return err
	}
	m, err := r.chooseBackup(ctx, id)
	if err != nil {
		return err
	}
	if err := r.WithProgress(func(report output.ReportFunc) error { return r.uploadBackups(ctx, m, report) }); err != nil {
		return failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_ALREADY_INITIALISED), "a restore never overwrites a cluster: stop the node, move its data directory away, and start it again")
	}
	if r.shares != nil {
		key, err := r.shares.recoveryKey(r.Session)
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

// askAboutOriginal decides whether the restore is a rehearsal. Neither answer is a safe default: a real restore beside its original
// would drop that cluster's database users, and a rehearsal after a disaster would rotate and back up nothing.
func (r *restore) askAboutOriginal() error {
	if r.isOriginalGone || r.request.GetRehearsal() || r.dryRun {
		return nil
	}
	if !input.IsTerminal(r.Stdin) {
		return failure.New("if it will never run again, add --original-is-gone; otherwise add --rehearsal",
			"not done: the restore must know whether the original cluster is gone")
	}
	r.Logf("Is the original cluster gone for good? Type gone, or type rehearsal if it may run again:")
	switch strings.ToLower(r.ReadAnswer()) {
	case "gone":
		return nil
	case "rehearsal":
		r.request.Rehearsal = true
		return nil
	}
	return failure.New("nothing was changed", "not done: you typed neither gone nor rehearsal")
}

func (r *restore) chooseBackup(ctx context.Context, id string) (m *archive.Manifest, err error) {
	if r.at == "" {
		if m, err = archive.Load(ctx, r.store, id); err == nil && id == "" && archive.IsInFuture(m.ID, time.Now()) {
			return nil, failure.New("check this machine's clock, or name a backup: see warder backup list", "the time of backup %s is in the future, so it may not be the newest", m.ID)
		}
		return m, err
	}
	if id != "" {
		return nil, failure.New("leave out one of them", "both a backup and --at are given")
	}
	if r.request.Until, err = input.ParseTime("--at", r.at); err != nil {
		return nil, err
	}
	return archive.LoadAt(ctx, r.store, r.request.GetUntil().AsTime())
}

// uploadBackups gives the node the backup to restore, and those in which it finds the revocations that this backup lacks.
func (r *restore) uploadBackups(ctx context.Context, m *archive.Manifest, report output.ReportFunc) error {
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
	if err := r.uploadLater(ctx, m, ids, report); err != nil {
		return err
	}
	return r.uploadOtherHistories(ctx, m, ids, report)
}

// uploadLater gives the node the newest usable backup after m.
func (r *restore) uploadLater(ctx context.Context, m *archive.Manifest, ids []string, report output.ReportFunc) error {
	for _, id := range slices.Backward(ids) {
		if id < m.ID || id == m.ID && r.request.GetUntil() == nil {
			break
		}
		if archive.IsInFuture(id, time.Now()) {
			r.unchecked = append(r.unchecked,
				fmt.Sprintf("backup %s is searched only for revocations that stay, because its time is in the future", id))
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
			r.request.LaterBackupId = id
		}
		if !archive.IsUnusable(err) {
			return err
		}
		r.unchecked = append(r.unchecked, fmt.Sprintf("cannot search the later backup %s for revocations: %v", id, err))
	}
	return nil
}

// uploadOtherHistories gives the node the last backup before each earlier restore, which may have lost that backup's revocations.
// A restore shows in the manifests, because it replaces all audit logs. Backups from the future form histories of their own.
func (r *restore) uploadOtherHistories(ctx context.Context, m *archive.Manifest, ids []string, report output.ReportFunc) error {
	newest, seenLogs := cmp.Or(r.request.GetLaterBackupId(), m.ID), map[string]bool{}
	for _, id := range slices.Backward(ids) {
		if id == newest {
			clear(seenLogs)
		} else if id > newest && !archive.IsInFuture(id, time.Now()) {
			continue // it is unusable
		}
		other, err := archive.Load(ctx, r.store, id)
		if err != nil && !archive.IsUnusable(err) {
			return err
		} else if err != nil || !other.PublicKey.Equal(m.PublicKey) {
			continue
		}
		isLast := len(other.AuditLogs) > 0 && !slices.ContainsFunc(other.AuditLogs, func(log archive.AuditLog) bool { return seenLogs[log.Origin] })
		if isLast && id != newest && id != m.ID {
			if err := r.uploadChain(ctx, other, time.Time{}, report); archive.IsUnusable(err) {
				r.unchecked = append(r.unchecked, fmt.Sprintf("cannot search the backup %s for revocations: %v", id, err))
				continue
			} else if err != nil {
				return err
			}
			r.request.OtherBackupIds = append(r.request.OtherBackupIds, id)
		}
		for _, log := range other.AuditLogs {
			seenLogs[log.Origin] = true
		}
	}
	return nil
}

// uploadChain gives the node all files that a restore of a backup needs, except those that it already has.
func (r *restore) uploadChain(ctx context.Context, last *archive.Manifest, until time.Time, report output.ReportFunc) error {
	chain, err := archive.LoadChain(ctx, r.store, last, until)
	if err != nil {
		return err
	}
	for i, m := range chain {
		reply, err := r.Restore.UploadManifest(ctx, &warderv1.UploadManifestRequest{Manifest: m.Bytes()})
		if err != nil {
			return err
		}
		needed := slices.DeleteFunc(reply.GetMissingFiles(), func(name string) bool { return !chain.Part(i).HasFile(name) })
		err = readBackupFiles(ctx, r.store, m, needed, report, func(name string, file []byte) error {
			_, err := r.Restore.UploadFile(ctx, &warderv1.UploadFileRequest{BackupId: m.ID, Name: name, File: file})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// plan returns the node's plan, with all its lists.
func (r *restore) plan(ctx context.Context) (*warderv1.RestorePlan, error) {
	var undone, kept []*warderv1.UndoneRevocation
	var lost, unconfirmed []*warderv1.LostKey
	var keyless []*warderv1.KeylessIdentity
	last, err := receiveWithProgress(ctx, r.Client, r.Restore.PlanRestore, &r.request, func(message *warderv1.PlanRestoreResponse) {
		if message.GetUndone() != nil {
			undone = append(undone, message.GetUndone())
		}
		if message.GetKept() != nil {
			kept = append(kept, message.GetKept())
		}
		if message.GetKeyless() != nil {
			keyless = append(keyless, message.GetKeyless())
		}
		if message.GetLost() != nil {
			lost = addLostKey(lost, message.GetLost())
		}
		if message.GetUnconfirmed() != nil {
			unconfirmed = addLostKey(unconfirmed, message.GetUnconfirmed())
		}
	})
	if err != nil {
		return nil, err
	}
	plan := last.GetPlan()
	for _, list := range [][]*warderv1.UndoneRevocation{undone, kept} {
		slices.SortStableFunc(list, func(a, b *warderv1.UndoneRevocation) int { return strings.Compare(a.GetObject(), b.GetObject()) })
	}
	plan.Undone, plan.Kept, plan.Unchecked = undone, kept, append(plan.Unchecked, r.unchecked...)
	slices.SortFunc(keyless, func(a, b *warderv1.KeylessIdentity) int { return strings.Compare(a.GetIdentity(), b.GetIdentity()) })
	plan.Lost, plan.Unconfirmed, plan.Keyless = lost, unconfirmed, keyless
	return plan, nil
}

// addLostKey joins the messages about one key.
func addLostKey(lost []*warderv1.LostKey, part *warderv1.LostKey) []*warderv1.LostKey {
	if len(lost) == 0 || lost[len(lost)-1].GetObject() != part.GetObject() {
		return append(lost, part)
	}
	last := lost[len(lost)-1]
	last.Affected = append(last.Affected, part.GetAffected()...)
	return lost
}

func (r *restore) showPlan(plan *warderv1.RestorePlan) error {
	return r.Show(plan, func(t *output.Table) {
		t.Row("backup", plan.GetBackup().GetId())
		t.Row("cluster", plan.GetBackup().GetClusterName())
		t.Row("state at", output.Time(plan.GetTime()))
		t.Row("state hash", hex.EncodeToString(plan.GetStateHash()))
		t.Row("records", plan.GetRecords())
		t.Row("members", plan.GetNodeId()+", instead of "+strings.Join(plan.GetFormerMembers(), ", "))
		for _, kept := range plan.GetKept() {
			t.Row("keeps", kept.GetObject()+" "+kept.GetChange())
		}
		for _, undone := range plan.GetUndone() {
			object := undone.GetObject()
			if name, isKey := strings.CutPrefix(object, "device-key "); isKey { // the stored kind of all keys
				object = "key " + name
			}
			t.Row("undoes", object+" "+undone.GetChange())
		}
		addKeyRows(t, "unconfirmed", plan.GetUnconfirmed())
		addKeyRows(t, "loses", plan.GetLost())
		for _, keyless := range plan.GetKeyless() {
			t.Row("no key", keyless.GetIdentity()+": afterwards, run "+keyless.GetNext())
		}
		t.Row("versions", fmt.Sprintf("new versions of keys and secrets begin at %d", plan.GetNextVersion()))
		t.Row("keys", "the backup's CA and recovery key return, also if you have replaced them since; all access tokens expire")
		t.Rows("not checked", plan.GetUnchecked())
		t.Row("not checked", "revocations after "+output.Time(plan.GetComparedUntil())+": if there were any, repeat them after the restore")
		t.Row("also lost", "any CA or key from after that time, with its certificates and tokens")
		t.Rows("afterwards", plan.GetWarnings())
	})
}

func addKeyRows(t *output.Table, label string, keys []*warderv1.LostKey) {
	for _, key := range keys {
		t.Row(label, key.GetObject()+": "+key.GetEffect())
		t.RowIfSet("  affected", slicesx.JoinFirst(key.GetAffected(), 20, "--format json has all"))
		t.Row("  next", key.GetNext())
	}
}

// confirmPlan asks the user. A script's --yes is not enough to bring back revoked rights, or to lose a key.
func (r *restore) confirmPlan(plan *warderv1.RestorePlan) error {
	effect := "create a cluster with this state on node " + output.Safe(plan.GetNodeId())
	if plan.GetRehearsal() {
		effect = "create a rehearsal with this state on node " + output.Safe(plan.GetNodeId())
	}
	if len(plan.GetUndone())+len(plan.GetLost())+len(plan.GetUnchecked()) == 0 {
		return r.Confirm(r.yes, "%s", effect)
	}
	if r.yes && !r.undoRevocations {
		return failure.New("read the plan, and add --undo-revocations to accept it",
			"not done: the restore may bring back revoked rights or destroyed keys, or lose keys")
	}
	return r.Confirm(r.yes, "%s, and undo the later changes that the plan lists", effect)
}

func (r *restore) apply(ctx context.Context, plan *warderv1.RestorePlan) error {
	last, err := receiveWithProgress(ctx, r.Client, r.Restore.ApplyRestore, &warderv1.ApplyRestoreRequest{PlanId: plan.GetId(), RecoveryKey: r.request.GetRecoveryKey()}, nil)
	if err != nil {
		return err
	}
	if plan.GetRehearsal() {
		r.PrintText("the rehearsal runs at %s; call it with a certificate, because it reaches no issuer", output.Safe(last.GetEndpoint()))
		return nil
	}
	r.PrintText("the cluster is restored at %s; if it had other nodes, add them with warder operator join", output.Safe(last.GetEndpoint()))
	return nil
}
