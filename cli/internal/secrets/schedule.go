package secrets

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newRotationScheduleCmd(sess *session.Session) *cobra.Command {
	var every time.Duration
	var window string
	var off, isSecret, isDatabase bool
	cmd := &cobra.Command{
		Use:   "schedule NAME",
		Short: "Rotate a key, a secret or a database's administrator on a schedule",
		Long: `Rotate a key or a secret on a schedule. NAME is a key or, if there is no such key, a secret with a source.

A key's old versions are not destroyed, and still decrypt. Whoever verifies its signatures must fetch each new public key.
The command needs the action key.rotate, credential.rotate or database.write.

With --window, a secret's scheduled rotations start, lock and revoke only in those hours. Your own commands ignore the window.
In one namespace, rotations with a period of a day or more start a minute apart. To keep a killed machine or a cron job from
stalling the schedule, set "warder rotation source --ignore-silent-after".

A single replica under "warder exec --restart" is down while it restarts. Run two, or use "warder agent secrets --reload".
For pods that read a Kubernetes Secret, run "warder agent kubernetes --restart". A source's --revoke-after is no substitute:
a program that reads its secret only once, as from envFrom, then keeps a password that no longer works.`,
		Example: `  warder rotation schedule shop/db --every 30d
  warder rotation schedule shop/db --every 30d --window 'mon-fri 09:00-16:00 Europe/Berlin'
  warder rotation schedule plant/meter-7 --off`,
	}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if off == cmd.Flags().Changed("every") {
			return failure.New("for example: --every 90d", "give either --every or --off")
		}
		return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
			request := &warderv1.SetSecretScheduleRequest{Namespace: namespace, Name: name, Every: durationIf(!off, every)}
			if cmd.Flags().Changed("window") {
				request.Window = &window
			}
			switch {
			case isSecret, request.Window != nil:
				return scheduleSecret(c, request)
			case isDatabase:
				reply, err := rotationService(c).SetDatabaseSchedule(c.Context(),
					&warderv1.SetDatabaseScheduleRequest{Namespace: namespace, Name: name, Every: request.GetEvery()})
				return c.ShowResponse(reply, err, scheduleRows("database", reply.GetSchedule()))
			}
			reply, err := rotationService(c).SetKeySchedule(c.Context(),
				&warderv1.SetKeyScheduleRequest{Namespace: namespace, Name: name, Every: request.GetEvery()})
			if errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrPermissionDenied) {
				if _, err := getSource(c, namespace, name); err == nil {
					return scheduleSecret(c, request)
				}
			}
			if !off {
				err = failure.WithHint(err, client.ErrNotFound, "see warder key list; a secret first needs warder rotation source")
			}
			return c.ShowResponse(reply, err, scheduleRows("key", reply.GetSchedule()))
		})
	}
	command.DurationVar(cmd.Flags(), &every, "every", 0, "age at which the active version is replaced, from 1d (secrets: 1m) to ten years")
	cmd.Flags().BoolVar(&off, "off", false, "remove the schedule")
	cmd.Flags().BoolVar(&isSecret, "secret", false, "NAME is a secret, even if a key has that name")
	cmd.Flags().BoolVar(&isDatabase, "database", false, "NAME is a database, whose administrator gets new passwords")
	cmd.Flags().StringVar(&window, "window", "",
		"`hours` for a secret's rotations, such as 'mon-fri 09:00-16:00 Europe/Berlin'")
	cmd.MarkFlagsMutuallyExclusive("secret", "database")
	cmd.MarkFlagsMutuallyExclusive("window", "database")
	cmd.MarkFlagsMutuallyExclusive("window", "off")
	return cmd
}

func scheduleSecret(c *session.Client, request *warderv1.SetSecretScheduleRequest) error {
	reply, err := c.Sources.SetSecretSchedule(c.Context(), request)
	c.LogWarnings(reply.GetWarnings())
	if request.Window != nil {
		err = failure.WithHint(err, client.ErrNotFound, "only a secret with a source has a window; see warder rotation source")
	}
	if waitsForSilence(reply.GetSource().GetSettings()) {
		c.Noticef("a killed machine or a cron job can stall this schedule; to prevent that, run "+
			"warder rotation source %s --ignore-silent-after 1d", output.FullName(request.GetNamespace(), request.GetName()))
	}
	return c.ShowResponse(reply, err, sourceRows(reply.GetSource()))
}

// waitsForSilence reports whether nothing limits a scheduled rotation's wait for silent consumers.
func waitsForSilence(s *warderv1.SourceSettings) bool {
	return s.GetEvery() != nil && s.GetIgnoreSilentAfter() == nil && s.GetRevokeAfter() == nil
}

func scheduleRows(kind string, s *warderv1.KeySchedule) func(*output.Table) {
	return func(t *output.Table) {
		t.Row(kind, output.FullName(s.GetNamespace(), s.GetName()))
		t.Row("schedule", describeSchedule(s))
	}
}

func addScheduleRows(t *output.Table, kind string, schedules []*warderv1.KeySchedule) {
	for _, s := range schedules {
		state, details := "ok", describeSchedule(s)
		if s.GetFailure() != nil {
			state, details = "failed", "the rotation "+describeFailure(s.GetFailure())
		} else if s.GetDue() || s.GetNextAt() == nil {
			state = "due"
		}
		t.Row(state, kind+" "+output.FullName(s.GetNamespace(), s.GetName()), s.GetActiveVersion(), details)
	}
}

func describeSchedule(s *warderv1.KeySchedule) string {
	switch {
	case s.GetEvery() == nil:
		return "none"
	case s.GetNextAt() == nil:
		return "every " + durationtext.Format(s.GetEvery().AsDuration()) + ", once you run warder key rotate"
	}
	return "every " + durationtext.Format(s.GetEvery().AsDuration()) + ", next at " + output.Time(s.GetNextAt())
}
