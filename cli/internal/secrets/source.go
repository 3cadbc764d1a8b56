package secrets

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newRotationSourceCmd(sess *session.Session) *cobra.Command {
	var role, parameters string
	var fields []string
	var program, off, skipsCheck bool
	var overlap, revokeAfter, ignoreSilentAfter time.Duration
	cmd := &cobra.Command{
		Use: "source SECRET", Short: "Set the database or program at which Warder rotates a secret",
		Long: `Set the system that accepts a secret, so that "warder rotation start" can create a new value there and revoke the old one.

With --database, Warder alternates between two logins of its own. Vault calls this a static role. A rotation sets username and
password, and the other fields that clearly have the login, such as DATABASE_URL.
It first tries a temporary user, and stores nothing if that fails, or if programs would lose a right with a new login.
To repeat that trial, run the command without flags; a change of a stored source's settings needs no trial.
With --program, "warder agent rotate" runs your program for each step. Settings that you leave out keep their values.

It needs the actions rotation.configure and credential.read, and database.write for the database role.`,
		Example: `  warder rotation source shop/db --database shop/app
  warder rotation source shop/db --database shop/app --field APP_USER=username,APP_PASSWORD=password
  warder rotation source shop/db --ignore-silent-after 1d
  warder rotation source shop/aws --program --field access_key_id,secret_access_key`,
	}
	f := cmd.Flags()
	cmd.RunE = sess.CallWithName(func(c *session.Client, namespace, name string) error {
		if off {
			return removeSource(c, namespace, name)
		}
		stored, err := getSource(c, namespace, name)
		settings, hasKind := cmp.Or(stored.GetSettings(), &warderv1.SourceSettings{}), program || role != ""
		switch roleNamespace, roleName := input.SplitName(role, namespace); {
		case err != nil && !errors.Is(err, client.ErrNotFound):
			return err
		case stored == nil && !hasKind:
			return failure.New("give --database ROLE or --program", "%s has no source yet", output.FullName(namespace, name))
		case roleNamespace != namespace:
			return failure.New("see warder database list", "the database role must be in the secret's namespace %s", namespace)
		case hasKind:
			settings.DatabaseRole = roleName
		}
		if f.Changed("field") {
			settings.Fields = fields
		}
		if f.Changed("url-parameters") {
			settings.UrlParameters = parameters
		}
		if f.Changed("overlap") {
			settings.Overlap = durationpb.New(overlap)
		}
		if f.Changed("revoke-after") {
			settings.RevokeAfter = durationIf(revokeAfter != 0, revokeAfter)
		}
		if f.Changed("ignore-silent-after") {
			settings.IgnoreSilentAfter = durationIf(ignoreSilentAfter != 0, ignoreSilentAfter)
		}
		config := c.Config
		config.AttemptTimeout = config.Timeout // the trial waits for addresses that do not respond
		patient, err := c.NewClient(c.Settings, config)
		if err != nil {
			return err
		}
		defer patient.Close()
		request := &warderv1.PutSourceRequest{Namespace: namespace, Name: name, Settings: settings, NoCheck: skipsCheck}
		reply, err := patient.Sources.PutSource(c.Context(), request)
		c.LogWarnings(reply.GetWarnings())
		return c.ShowResponse(reply, err, func(t *output.Table) {
			sourceRows(reply.GetSource())(t)
			t.RowIfSet("replaces", strings.Join(reply.GetReplacedFields(), ", "))
		})
	})
	f.StringVar(&role, "database", "", "database `role` whose rights the logins get")
	f.BoolVar(&program, "program", false, `let "warder agent rotate" run the steps`)
	f.BoolVar(&off, "off", false, "remove the source; this ends a running rotation, and revokes nothing")
	f.BoolVar(&skipsCheck, "no-check", false, "store the source without a trial at its database")
	f.StringSliceVar(&fields, "field", nil, "`fields` that the program replaces (default password), or further ones of a database user")
	f.StringVar(&parameters, "url-parameters", "", "`query` that each rotation sets in the URL, such as sslmode=verify-full")
	command.DurationVar(f, &overlap, "overlap", 5*time.Minute, "minimum time that both values work, from 1s")
	command.DurationVar(f, &revokeAfter, "revoke-after", 0, "revoke the old value after this time, even if it is in use; 0 means never")
	command.DurationVar(f, &ignoreSilentAfter, "ignore-silent-after", 0,
		"stop waiting after this time for consumers that are silent, or only read and cannot report; 0 means never")
	cmd.MarkFlagsMutuallyExclusive("database", "program", "off")
	return cmd
}

func removeSource(c *session.Client, namespace, name string) error {
	reply, err := c.Sources.DeleteSource(c.Context(), &warderv1.DeleteSourceRequest{Namespace: namespace, Name: name})
	if left := reply.GetWarnings(); len(left) > 0 {
		return failure.Refusal("in the system that accepts the secret, revoke each value that programs do not use",
			"the source is removed, but %s", strings.Join(left, "; "))
	}
	return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.FullName(namespace, name) + " has no source any more") })
}

func durationIf(isSet bool, d time.Duration) *durationpb.Duration {
	if !isSet {
		return nil
	}
	return durationpb.New(d)
}

func getSource(c *session.Client, namespace, name string) (*warderv1.Source, error) {
	reply, err := c.Sources.GetSource(client.Linearizable(c.Context()), &warderv1.GetSourceRequest{Namespace: namespace, Name: name})
	return reply.GetSource(), err
}

func sourceRows(s *warderv1.Source) func(*output.Table) {
	return func(t *output.Table) {
		settings, kind := s.GetSettings(), "a program under warder agent rotate"
		if settings.GetDatabaseRole() != "" {
			kind = "database role " + output.FullName(s.GetNamespace(), settings.GetDatabaseRole())
		}
		name := output.FullName(s.GetNamespace(), s.GetName())
		t.Row("secret", name)
		t.Row("source", kind)
		t.Row("overlap", durationtext.Format(cmp.Or(settings.GetOverlap().AsDuration(), 5*time.Minute)))
		if settings.GetRevokeAfter() != nil {
			t.Row("revoke after", durationtext.Format(settings.GetRevokeAfter().AsDuration()))
		}
		if settings.GetIgnoreSilentAfter() != nil {
			t.Row("ignore silent", "after "+durationtext.Format(settings.GetIgnoreSilentAfter().AsDuration()))
		}
		if settings.GetEvery() != nil {
			t.Row("schedule", "every "+durationtext.Format(settings.GetEvery().AsDuration()))
		}
		t.RowIfSet("window", settings.GetWindow())
		t.RowIfSet("URL parameters", settings.GetUrlParameters())
		t.Row("rotation", s.GetSummary())
		t.Rows("waits for", s.GetWaitsFor())
		t.RowIfSet("failure", s.GetFailure())
		t.Rows("warning", s.GetWarnings())
		t.RowIfSet("next step", s.GetRemedy())
		t.RowIfSet("earlier login", s.GetFormerLogin())
		if isUnfinished(s) {
			t.Row("next step", stepToEndFormer(s))
		}
	}
}

// describeSource returns the state of a rotation in a word, and on one line.
func describeSource(s *warderv1.Source) (state, details string) {
	state, details = "ok", s.GetSummary()
	if s.GetFailure() != "" || s.GetRemedy() != "" && s.GetStep() != warderv1.RotationStep_ROTATION_STEP_WAITING {
		state = "failed"
	} else if s.GetStep() != warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED {
		state = output.Enum(s.GetStep())
	} else if isUnfinished(s) {
		state, details = "unfinished", details+"; "+stepToEndFormer(s)
	} else if s.GetLate() {
		state = "late"
	}
	if len(s.GetWaitsFor()) > 0 {
		details = "waiting for " + strings.Join(s.GetWaitsFor(), "; ")
	}
	return state, details
}
