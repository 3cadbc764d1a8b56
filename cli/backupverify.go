package cli

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
)

// OfflineBackups reads backups without a cluster. It needs the daemon's code, which this package does not import.
type OfflineBackups interface {
	Verify(ctx context.Context, store storage.Store, m *archive.Manifest, key recovery.Key, report func(*warderv1.Progress)) (*warderv1.VerifiedBackup, error)
	ReadAudit(ctx context.Context, store storage.Store, key recovery.Key, node string, visit func(*warderv1.TailAuditResponse) error) error
}

func (a *app) newBackupVerifyCmd() *cobra.Command {
	var from string
	var shares shareFlags
	cmd := &cobra.Command{
		Use:   "verify [BACKUP]",
		Short: "Check that a backup can be restored; the default is the newest one",
		Long: `Check a backup, and the earlier backups that it needs. The command names the first damaged or missing file.

  without flags        a node restores the backup from its destination into a sandbox, and decrypts every record
  --from               checks that all files are complete and undamaged; needs no cluster and no keys, and cannot detect a forgery
  --from and --share   restores the backup into a sandbox in $TMPDIR on this machine; needs no cluster and no HSM

` + locationHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			id := strings.Join(args, "")
			if from != "" {
				return a.withBackups(cmd.Context(), from, func(store storage.Store) error {
					return a.showBackup(a.verifyOffline(cmd.Context(), store, id, shares))
				})
			}
			if len(shares.shares) > 0 {
				return sharesNeedFromError()
			}
			return a.withStreamClient(cmd, func(c *client.Client) error { return a.showBackup(a.verifyInCluster(cmd.Context(), c, id)) })
		},
	}
	addFromFlag(cmd, &from)
	shares.addFlags(cmd)
	return cmd
}

func sharesNeedFromError() error {
	return errorWithHint("add --from, or leave out --share", "--share works only with --from: the shares are never sent to a running cluster")
}

func (a *app) verifyInCluster(ctx context.Context, c *client.Client, id string) (result *warderv1.VerifiedBackup, err error) {
	err = a.withProgress(func(report reportFunc) error {
		stream, err := c.Backups.VerifyBackup(ctx, &warderv1.VerifyBackupRequest{Id: id})
		return receiveAll(stream, err, func(message *warderv1.VerifyBackupResponse) error {
			report(message.GetProgress())
			result = message.GetResult()
			return nil
		})
	})
	return result, err
}

func (a *app) verifyOffline(ctx context.Context, store storage.Store, id string, shares shareFlags) (result *warderv1.VerifiedBackup, err error) {
	m, err := archive.Load(ctx, store, id)
	if err != nil {
		return nil, err
	}
	if len(shares.shares) == 0 {
		return &warderv1.VerifiedBackup{Backup: m.Summary()}, a.withProgress(func(report reportFunc) error { return checkBackupFiles(ctx, store, m, report) })
	}
	key, err := a.offlineKey(shares)
	if err != nil {
		return nil, err
	}
	err = a.withProgress(func(report reportFunc) (err error) {
		result, err = a.env.OfflineBackups.Verify(ctx, store, m, key, report)
		return err
	})
	return result, err
}

// offlineKey returns the recovery key for [OfflineBackups].
func (a *app) offlineKey(shares shareFlags) (recovery.Key, error) {
	if a.env.OfflineBackups == nil {
		return recovery.Key{}, errorWithHint("use a build that includes the daemon", "this build of warder cannot decrypt backups")
	}
	return shares.recoveryKey(a)
}

// checkBackupFiles checks the signatures of all files of a backup, and of the files that it needs from earlier backups.
func checkBackupFiles(ctx context.Context, store storage.Store, last *archive.Manifest, report reportFunc) error {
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

func (a *app) newBackupAuditCmd() *cobra.Command {
	var from string
	var shares shareFlags
	cmd := &cobra.Command{
		Use:   "audit NODE",
		Short: "Print a node's audit log from the backups, even if the node is gone",
		Long: `Print all audit records of a node that the backups contain. The command fails at the end if records are missing, or if they do not
match the node's signed checkpoints. With --from, it needs the recovery shares instead of a cluster.

` + sharesHelp + "\n\n" + locationHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if from == "" {
				if len(shares.shares) > 0 {
					return sharesNeedFromError()
				}
				return a.withStreamClient(cmd, func(c *client.Client) error {
					stream, err := c.Backups.ReadBackupAudit(cmd.Context(), &warderv1.ReadBackupAuditRequest{NodeId: args[0]})
					return receiveAll(stream, err, func(message *warderv1.ReadBackupAuditResponse) error { return a.printRecord(message.GetEntry()) })
				})
			}
			return a.withBackups(cmd.Context(), from, func(store storage.Store) error {
				key, err := a.offlineKey(shares)
				if err != nil {
					return err
				}
				return a.env.OfflineBackups.ReadAudit(cmd.Context(), store, key, args[0], a.printRecord)
			})
		},
	}
	addFromFlag(cmd, &from)
	shares.addFlags(cmd)
	return cmd
}
