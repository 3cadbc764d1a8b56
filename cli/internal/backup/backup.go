package backup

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
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newBackupCmd(sess *session.Session) *cobra.Command {
	withSocket := func(cmd *cobra.Command) *cobra.Command {
		cmd.Flags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock")
		return cmd
	}
	return command.Parent("backup", "Create, verify and restore backups",
		withSocket(newBackupCreateCmd(sess)),
		withSocket(newBackupListCmd(sess)),
		withSocket(newBackupVerifyCmd(sess)),
		withSocket(newBackupScheduleCmd(sess)),
		newBackupAuditCmd(sess),
		withSocket(newBackupAcknowledgeCmd(sess)),
		command.Uses(session.LocalFlags, newBackupRestoreCmd(sess)),
	)
}

// withStreamClient is WithClient for streams. A stream tries only one node, so a short request first finds a node that answers.
func withStreamClient(sess *session.Session, fn func(*session.Client) error) error {
	return sess.WithClient(func(c *session.Client) error {
		if _, err := c.Backups.GetBackupStatus(c.Context(), &warderv1.GetBackupStatusRequest{}); errors.Is(err, client.ErrUnreachable) {
			return err
		}
		return fn(c)
	})
}

type hasProgress[Message any] interface {
	*Message
	GetProgress() *warderv1.Progress
}

// receiveWithProgress sends a request, prints the progress that the node streams, and returns the last message. visit may be nil.
func receiveWithProgress[Request, Message any, Pointer hasProgress[Message], Stream session.Stream[Message]](
	ctx context.Context, c *session.Client, open func(context.Context, *Request) (Stream, error), request *Request, visit func(*Message),
) (last *Message, err error) {
	err = c.WithProgress(func(report output.ReportFunc) error {
		stream, err := open(ctx, request)
		return session.ReceiveAll(stream, err, func(message *Message) error {
			report(Pointer(message).GetProgress())
			if last = message; visit != nil {
				visit(message)
			}
			return nil
		})
	})
	return last, err
}

func newBackupCreateCmd(sess *session.Session) *cobra.Command {
	var to string
	var full bool
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Back up the cluster's state and the audit logs of all nodes",
		Long: `Back up the cluster while it runs. The backup is encrypted to the recovery key, so run "warder recovery setup" first. It contains
only the changes since the previous backup, where possible. If the command is interrupted, run it again: it continues.

Without --to, a node writes the backup to the destination in its configuration, and reads it back.
With --to, this command stores the backup itself.

` + locationHelp,
		Example: "  warder backup create\n  warder backup create --to /mnt/backups\n  warder backup create --to - | ssh vault 'cat >warder.tar'",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withStreamClient(sess, func(c *session.Client) error {
				switch to {
				case "":
					last, err := receiveWithProgress(c.Context(), c, c.Backups.CreateBackup, &warderv1.CreateBackupRequest{Full: full}, nil)
					return showBackup(sess, last.GetResult(), err)
				case "-":
					return exportToStdout(c.Context(), c)
				}
				return exportToStore(c.Context(), c, to, full)
			})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "`location` to write to, or - for a tar file on stdout (default: the nodes' destination)")
	cmd.Flags().BoolVar(&full, "full", false, "save the whole state, even if the changes would be enough")
	return cmd
}

// Create lets a node write a backup to its destination and verify it. It returns the backup's ID.
func Create(c *session.Client) (string, error) {
	last, err := receiveWithProgress(c.Context(), c, c.Backups.CreateBackup, &warderv1.CreateBackupRequest{}, nil)
	return last.GetResult().GetBackup().GetId(), err
}

// showBackup prints a backup, or returns err. If the result has no records, only the backup's signatures were checked.
func showBackup(sess *session.Session, result *warderv1.VerifiedBackup, err error) error {
	return sess.ShowResponse(result, err, func(t *output.Table) {
		backup := result.GetBackup()
		t.Row("backup", backup.GetId())
		t.Row("kind", backupKind(backup))
		t.Row("size", humanize.IBytes(backup.GetSizeBytes()))
		t.Row("state hash", hex.EncodeToString(backup.GetStateHash()))
		t.Row("recovery key", backup.GetRecoveryKeyId())
		if result.GetRecords() > 0 {
			t.Row("verified", "restored into a sandbox, "+humanize.Comma(int64(result.GetRecords()))+" records decrypted")
		} else {
			t.Row("verified", "all files are complete and undamaged; "+
				"to test a restore, run warder backup verify, and with --from also give --share")
		}
		t.Rows("incomplete", backup.GetProblems())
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

func newBackupListCmd(sess *session.Session) *cobra.Command {
	var from string
	var limit uint32
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the newest backups",
		Long:    "List the newest backups in the nodes' destination. With --from, the command needs no cluster.\n\n" + locationHelp,
		Example: "  warder backup list --from s3://backups/prod --limit 5",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if from != "" {
				return withBackups(cmd.Context(), sess, from, func(store location) error {
					reply, err := archive.List(cmd.Context(), store, int(limit))
					return showBackupList(sess, reply, err)
				})
			}
			return sess.WithClient(func(c *session.Client) error {
				reply, err := c.Backups.ListBackups(c.Context(), &warderv1.ListBackupsRequest{Limit: limit})
				return showBackupList(sess, reply, err)
			})
		},
	}
	addFromFlag(cmd, &from)
	cmd.Flags().Uint32Var(&limit, "limit", 30, "number of backups to list")
	return cmd
}

func showBackupList(sess *session.Session, list *warderv1.ListBackupsResponse, err error) error {
	if older := list.GetOlder(); older > 0 {
		sess.Logf("%d older backups are not listed: raise --limit to see them", older)
	}
	return sess.ShowResponse(list, err, func(t *output.Table) {
		t.Row("BACKUP", "KIND", "SIZE", "CLUSTER", "VERSION", "RECOVERY KEY", "PROBLEMS")
		for _, b := range list.GetBackups() {
			t.Row(b.GetId(), backupKind(b), humanize.IBytes(b.GetSizeBytes()), b.GetClusterName(), b.GetVersion(), b.GetRecoveryKeyId(), strings.Join(b.GetProblems(), "; "))
		}
	})
}

func newBackupScheduleCmd(sess *session.Session) *cobra.Command {
	var every, keep time.Duration
	var off bool
	cmd := &cobra.Command{
		Use:   "schedule",
		Short: "Let the cluster make and verify backups regularly, or show the schedule",
		Long: `Let the cluster's leader make backups regularly. It writes them to backup.destination in its configuration, so set that on every
node. It reads each backup back, and restores each full one into a sandbox.
"warder status" warns if a backup fails or is late.

The cluster deletes backups that are older than --keep, but never the last two full backups, and never audit records.
Without flags, the command shows the schedule and the last verified backup.`,
		Example: "  warder backup schedule --every 1h --keep 30d",
		RunE: sess.Call(func(c *session.Client) error {
			if setsEvery, setsKeep := c.Cmd.Flags().Changed("every"), c.Cmd.Flags().Changed("keep"); off || setsEvery || setsKeep {
				status, err := c.Backups.GetBackupStatus(client.Linearizable(c.Context()), &warderv1.GetBackupStatusRequest{})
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
				if _, err := c.Backups.SetBackupSchedule(c.Context(), &warderv1.SetBackupScheduleRequest{Schedule: schedule}); err != nil {
					return err
				}
			}
			reply, err := c.Backups.GetBackupStatus(c.Context(), &warderv1.GetBackupStatusRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) { addScheduleRows(t, reply) })
		}),
	}
	command.DurationVar(cmd.Flags(), &every, "every", time.Hour, "time between two backups; an existing schedule keeps its value")
	command.DurationVar(cmd.Flags(), &keep, "keep", 30*output.Day, "how long backups are kept; an existing schedule keeps its value")
	cmd.Flags().BoolVar(&off, "off", false, "stop making and deleting backups")
	cmd.MarkFlagsMutuallyExclusive("off", "every")
	cmd.MarkFlagsMutuallyExclusive("off", "keep")
	return cmd
}

func addScheduleRows(t *output.Table, status *warderv1.GetBackupStatusResponse) {
	if status.GetRehearsal() {
		t.Row("schedule", "off, because this cluster is a rehearsal")
		return
	}
	if schedule := status.GetSchedule(); schedule != nil {
		t.Row("schedule", "every "+durationtext.Format(schedule.GetEvery().AsDuration())+", kept for "+
			durationtext.Format(schedule.GetKeep().AsDuration()))
	} else {
		t.Row("schedule", "off")
	}
	t.Row("destination", status.GetDestination())
	t.Row("last verified", status.GetVerifiedId())
	t.Rows("warning", status.GetWarnings())
}
