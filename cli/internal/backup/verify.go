package backup

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newBackupVerifyCmd(sess *session.Session) *cobra.Command {
	var from string
	var shares shareFlags
	cmd := &cobra.Command{
		Use:   "verify [BACKUP]",
		Short: "Check that a backup can be restored; the default is the newest one",
		Long: `Check a backup, and the earlier backups that it needs.

  without flags        a node restores the backup from its destination into a sandbox, and decrypts
                       every record
  --from               checks that all files are complete and undamaged; needs no cluster and no
                       keys, and cannot detect a forgery
  --from and --share   restores the backup into a sandbox in $TMPDIR on this machine; needs no
                       cluster and no HSM

` + locationHelp,
		Example: `  warder backup verify
  warder backup verify --from /mnt/backups --share alice.txt --share bob.txt`,
		RunE: func(cmd *cobra.Command, args []string) error {
			id := strings.Join(args, "")
			if from != "" {
				return withBackups(cmd.Context(), sess, from, func(store location) error {
					reply, err := verifyOffline(cmd.Context(), sess, store, id, shares)
					if err := showBackup(sess, reply, err); err != nil {
						return err
					}
					return checkNoneDeleted(store)
				})
			}
			if len(shares.shares) > 0 {
				return errSharesNeedFrom
			}
			return withStreamClient(sess, func(c *session.Client) error {
				last, err := receiveWithProgress(c.Context(), c, c.Backups.VerifyBackup, &warderv1.VerifyBackupRequest{Id: id}, nil)
				return showBackup(sess, last.GetResult(), err)
			})
		},
	}
	addFromFlag(cmd, &from)
	shares.addFlags(cmd)
	return cmd
}

// checkNoneDeleted fails for backups that exist only as old versions: the nodes do not see them, and a lifecycle rule may remove them.
func checkNoneDeleted(store location) error {
	if store.deletedFiles == 0 {
		return nil
	}
	return failure.Refusal("find out who did that, and remove the delete markers; meanwhile, a restore reads the files' last versions",
		"somebody has deleted %d files of backups that had not expired", store.deletedFiles)
}

var errSharesNeedFrom = failure.New("add --from, or leave out --share", "--share works only with --from: the shares are never sent to a running cluster")

func verifyOffline(ctx context.Context, sess *session.Session, store storage.Store, id string, shares shareFlags) (result *warderv1.VerifiedBackup, err error) {
	m, err := archive.Load(ctx, store, id)
	if err != nil {
		return nil, err
	}
	if len(shares.shares) == 0 {
		return &warderv1.VerifiedBackup{Backup: m.Summary()}, sess.WithProgress(func(report output.ReportFunc) error { return checkBackupFiles(ctx, store, m, report) })
	}
	key, err := offlineKey(sess, shares)
	if err != nil {
		return nil, err
	}
	err = sess.WithProgress(func(report output.ReportFunc) (err error) {
		result, err = sess.Env.OfflineBackups.Verify(ctx, store, m, key, report)
		return err
	})
	return result, err
}

// offlineKey returns the recovery key for [OfflineBackups].
func offlineKey(sess *session.Session, shares shareFlags) (recovery.Key, error) {
	if sess.Env.OfflineBackups == nil {
		return recovery.Key{}, failure.New("use a build that includes the daemon", "this build of warder cannot decrypt backups")
	}
	return shares.recoveryKey(sess)
}

// checkBackupFiles checks the signatures of all files of a backup, and of the files that it needs from earlier backups.
func checkBackupFiles(ctx context.Context, store storage.Store, last *archive.Manifest, report output.ReportFunc) error {
	chain, err := archive.LoadChain(ctx, store, last, time.Time{})
	if err != nil {
		return err
	}
	for i, m := range chain {
		names := archive.FileNames(chain.Part(i))
		if m == last {
			names = archive.FileNames(m.Parts()...)
		}
		if err := readBackupFiles(ctx, store, m, names, report, func(string, []byte) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

func newBackupAuditCmd(sess *session.Session) *cobra.Command {
	var from string
	var shares shareFlags
	cmd := &cobra.Command{
		Use:   "audit NODE",
		Short: "Print a node's audit log from the backups, even if the node is gone",
		Long: `Print all audit records of a node that the backups contain. The command fails at the end if records are missing, or if they do not
match the node's signed checkpoints. With --from, it needs the recovery shares instead of a cluster.

` + sharesHelp + "\n\n" + locationHelp,
		Example: `  warder backup audit n2
  warder backup audit n2 --from /mnt/backups --share alice.txt --share bob.txt`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if from == "" {
				if len(shares.shares) > 0 {
					return errSharesNeedFrom
				}
				return withStreamClient(sess, func(c *session.Client) error {
					stream, err := c.Backups.ReadBackupAudit(c.Context(), &warderv1.ReadBackupAuditRequest{NodeId: args[0]})
					return session.ReceiveAll(stream, err, func(message *warderv1.ReadBackupAuditResponse) error {
						return audit.RecordPrinter(sess)(message.GetEntry())
					})
				})
			}
			return withBackups(cmd.Context(), sess, from, func(store location) error {
				key, err := offlineKey(sess, shares)
				if err != nil {
					return err
				}
				return sess.Env.OfflineBackups.ReadAudit(cmd.Context(), store, key, args[0], audit.RecordPrinter(sess))
			})
		},
	}
	addFromFlag(cmd, &from)
	shares.addFlags(cmd)
	return cmd
}
