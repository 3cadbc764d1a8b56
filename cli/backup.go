package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newBackupCmd() *cobra.Command {
	commands := []*cobra.Command{a.newBackupCreateCmd(), a.newBackupListCmd(), a.newBackupVerifyCmd(), a.newBackupScheduleCmd()}
	for _, cmd := range commands {
		cmd.Flags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock")
	}
	return newGroupCmd("backup", "Create, verify and restore backups", append(commands, a.newBackupAuditCmd(), a.newBackupRestoreCmd())...)
}

// withStreamClient is withClient for streams. A stream tries only one node, so a short request first finds a node that answers.
func (a *app) withStreamClient(cmd *cobra.Command, fn func(*client.Client) error) error {
	return a.withClient(cmd, func(c *client.Client, _ settings) error {
		if _, err := c.Backups.GetBackupStatus(cmd.Context(), &warderv1.GetBackupStatusRequest{}); errors.Is(err, client.ErrUnreachable) {
			return err
		}
		return fn(c)
	})
}

func (a *app) newBackupCreateCmd() *cobra.Command {
	var to string
	var full bool
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Back up the cluster's state and the audit logs of all nodes",
		Long: `Back up the cluster while it runs. The backup is encrypted to the recovery key, so run "warder recovery setup" first. It contains
only the changes since the previous backup, where possible. If the command is interrupted, run it again: it continues.

Without --to, a node writes the backup to the destination in its configuration, and verifies it by restoring it into a sandbox.
With --to, this command stores the backup itself.

` + locationHelp,
		Example: "  warder backup create\n  warder backup create --to /mnt/backups\n  warder backup create --to - | ssh vault 'cat >warder.tar'",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withStreamClient(cmd, func(c *client.Client) error {
				switch to {
				case "":
					return a.createInCluster(cmd.Context(), c, full)
				case "-":
					return a.exportToStdout(cmd.Context(), c)
				}
				return a.exportToStore(cmd.Context(), c, to, full)
			})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "`location` to write to, or - for a tar file on stdout (default: the nodes' destination)")
	cmd.Flags().BoolVar(&full, "full", false, "save the whole state, even if the changes would be enough")
	return cmd
}

func (a *app) createInCluster(ctx context.Context, c *client.Client, full bool) error {
	var result *warderv1.VerifiedBackup
	err := a.withProgress(func(report reportFunc) error {
		stream, err := c.Backups.CreateBackup(ctx, &warderv1.CreateBackupRequest{Full: full})
		return receiveAll(stream, err, func(message *warderv1.CreateBackupResponse) error {
			report(message.GetProgress())
			result = message.GetResult()
			return nil
		})
	})
	return a.showBackup(result, err)
}

// showBackup prints a backup, or returns err. If the result has no records, only the backup's signatures were checked.
func (a *app) showBackup(result *warderv1.VerifiedBackup, err error) error {
	return a.showResponse(result, err, func(t *table) {
		backup := result.GetBackup()
		t.row("backup", backup.GetId())
		t.row("kind", backupKind(backup))
		t.row("size", humanize.IBytes(backup.GetSizeBytes()))
		t.row("state hash", hex.EncodeToString(backup.GetStateHash()))
		t.row("recovery key", backup.GetRecoveryKeyId())
		if result.GetRecords() > 0 {
			t.row("verified", "restored into a sandbox, "+humanize.Comma(int64(result.GetRecords()))+" records decrypted")
		} else {
			t.row("verified", "all files are complete and undamaged; to test a restore, run warder backup verify with --from and --share")
		}
		for _, problem := range backup.GetProblems() {
			t.row("warning", problem)
		}
	})
}

func backupKind(backup *warderv1.Backup) string {
	switch {
	case backup.GetTime() == nil:
		return "unreadable"
	case backup.GetFull():
		return "full"
	}
	return "incremental"
}

func (a *app) newBackupListCmd() *cobra.Command {
	var from string
	var limit uint32
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the newest backups",
		Long:  "List the newest backups in the nodes' destination. With --from, the command needs no cluster.\n\n" + locationHelp,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if from != "" {
				return a.withBackups(cmd.Context(), from, func(store storage.Store) error {
					return a.showBackupList(archive.List(cmd.Context(), store, int(limit)))
				})
			}
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				return a.showBackupList(c.Backups.ListBackups(cmd.Context(), &warderv1.ListBackupsRequest{Limit: limit}))
			})
		},
	}
	addFromFlag(cmd, &from)
	cmd.Flags().Uint32Var(&limit, "limit", 30, "number of backups to list")
	return cmd
}

func (a *app) showBackupList(list *warderv1.ListBackupsResponse, err error) error {
	if older := list.GetOlder(); older > 0 {
		a.logf("%d older backups are not listed: raise --limit to see them", older)
	}
	return a.showResponse(list, err, func(t *table) {
		t.row("BACKUP", "KIND", "SIZE", "CLUSTER", "VERSION", "RECOVERY KEY", "PROBLEMS")
		for _, b := range list.GetBackups() {
			t.row(b.GetId(), backupKind(b), humanize.IBytes(b.GetSizeBytes()), b.GetClusterName(), b.GetVersion(), b.GetRecoveryKeyId(), strings.Join(b.GetProblems(), "; "))
		}
	})
}

func (a *app) newBackupScheduleCmd() *cobra.Command {
	var every, keep time.Duration
	var off bool
	cmd := &cobra.Command{
		Use:   "schedule",
		Short: "Let the cluster make and verify backups regularly, or show the schedule",
		Long: `Let the cluster's leader make backups regularly. It writes them to backup.destination in its configuration, so set that on every
node. It restores each backup into a sandbox. "warder status" warns if a backup fails or is late.

The cluster deletes backups that are older than --keep, but never the last two full backups, and never audit records.
Without flags, the command shows the schedule and the last verified backup.`,
		Example: "  warder backup schedule --every 1h --keep 30d",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				if setsEvery, setsKeep := cmd.Flags().Changed("every"), cmd.Flags().Changed("keep"); off || setsEvery || setsKeep {
					status, err := c.Backups.GetBackupStatus(client.Linearizable(cmd.Context()), &warderv1.GetBackupStatusRequest{})
					if err != nil {
						return err
					}
					schedule := &warderv1.BackupSchedule{Every: status.GetSchedule().GetEvery(), Keep: status.GetSchedule().GetKeep()}
					if setsEvery || schedule.GetEvery() == nil {
						schedule.Every = durationpb.New(every)
					}
					if setsKeep || schedule.GetKeep() == nil {
						schedule.Keep = durationpb.New(keep)
					}
					if off {
						schedule = nil
					}
					if _, err := c.Backups.SetBackupSchedule(cmd.Context(), &warderv1.SetBackupScheduleRequest{Schedule: schedule}); err != nil {
						return err
					}
				}
				return a.showBackupStatus(c.Backups.GetBackupStatus(cmd.Context(), &warderv1.GetBackupStatusRequest{}))
			})
		},
	}
	durationVar(cmd.Flags(), &every, "every", time.Hour, "time between two backups; an existing schedule keeps its value")
	durationVar(cmd.Flags(), &keep, "keep", 30*day, "how long backups are kept; an existing schedule keeps its value")
	cmd.Flags().BoolVar(&off, "off", false, "stop making and deleting backups")
	cmd.MarkFlagsMutuallyExclusive("off", "every")
	cmd.MarkFlagsMutuallyExclusive("off", "keep")
	return cmd
}

func (a *app) showBackupStatus(status *warderv1.GetBackupStatusResponse, err error) error {
	return a.showResponse(status, err, func(t *table) {
		if schedule := status.GetSchedule(); schedule != nil {
			t.row("schedule", "every "+formatDuration(schedule.GetEvery().AsDuration())+", kept for "+formatDuration(schedule.GetKeep().AsDuration()))
		} else {
			t.row("schedule", "off")
		}
		t.row("destination", status.GetDestination())
		t.row("last verified", status.GetVerifiedId())
		for _, warning := range status.GetWarnings() {
			t.row("warning", warning)
		}
	})
}
