package secrets

import (
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newDatabaseRolePutCmd(sess *session.Session) *cobra.Command {
	var request warderv1.PutDatabaseRoleRequest
	var database string
	var ttl, maxTTL time.Duration
	cmd := &cobra.Command{
		Use:   "put NAME",
		Short: "Store a role, or replace its settings",
		Long: `Store a role, like Vault's database/roles, or replace all its settings. There are no creation statements: each user is granted
the SQL role --rights-of. Callers need the action database.connect. As a test, the node creates a user, logs in, and drops it.

Programs get the primary's address, or --address, such as a pooler's. PostgreSQL can have several, of which libpq picks the writable one.
They also get the database's TLS mode and CA. --tls sets another mode; "unset" leaves it to them. The node logs in at each address, now
and before each rotation.

The users of an SQL role that can log in could set its password, and so outlast their end. Such a role needs --allow-login.

A user expires --ttl after its last renewal, even while Warder is down. The agent renews early, so a user survives an outage of two
thirds of --ttl. Before --max-ttl is reached, the agent gets a new user.

For an existing NAME, repeat each setting, or remove it with "none". Only --tls stays as it is.`,
		Example: "  warder database role put shop/app --database main --rights-of app\n  warder database role put shop/report --database main --rights-of reader --ttl 15m --max-ttl 1h",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			own, short := input.SplitName(database, namespace)
			if own != namespace {
				return failure.New("name the role "+output.FullName(own, name), "a role and its database must be in one namespace")
			}
			request.Namespace, request.Name, request.Database = namespace, name, short
			if c.Cmd.Flags().Changed("ttl") {
				request.Ttl = durationpb.New(ttl)
			}
			if c.Cmd.Flags().Changed("max-ttl") {
				request.MaxTtl = durationpb.New(maxTTL)
			}
			if request.GetMaxUsers() == 0 {
				return failure.New("to hand out no users, delete the role", "--max-users must be at least 1")
			}
			if err := command.ClearNone(c.Cmd, "address", "dbname"); err != nil {
				return err
			}
			if err := checkRoleResets(c, &request); err != nil {
				return err
			}
			reply, err := c.Databases.PutDatabaseRole(c.Context(), &request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				role := reply.GetRole()
				t.Row("role", output.FullName(namespace, name))
				t.Row("rights of", role.GetRole())
				t.Rows("address", role.GetAddresses())
				t.Row("tls", role.GetTls())
				t.Row("lifetime", durationtext.Format(role.GetTtl().AsDuration())+", with renewals "+durationtext.Format(role.GetMaxTtl().AsDuration()))
				t.Row("survives", "an outage of Warder of "+survivedOutage(role))
				t.Row("secret", "database/"+output.FullName(namespace, name))
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&database, "database", "", "`name` that \"warder database put\" has given the server")
	f.StringVar(&request.Role, "rights-of", "", "SQL `role` whose privileges the users get")
	f.StringVar(&request.Dbname, "dbname", "", "`name` of the database that the users connect to (default: the administrator's)")
	f.StringSliceVar(&request.Addresses, "address", nil, "where programs connect, as `HOST[:PORT]` (default: the primary server); may be repeated")
	f.StringVar(&request.Tls, "tls", "", "`mode` for programs: inherit, verify-full, verify-ca, require, disable or unset (default: inherit)")
	f.BoolVar(&request.AllowLogin, "allow-login", false, "accept an SQL role that can log in, while programs move away from that login")
	f.BoolVar(&request.NoCheck, "no-check", false, "store the role although the node's trial says that programs could fail with it")
	command.DurationVar(f, &ttl, "ttl", 3*time.Hour, "how long a user lasts after its creation or renewal, from 10s to 30d")
	command.DurationVar(f, &maxTTL, "max-ttl", output.Day, "how long a user lasts with all renewals")
	f.Uint32Var(&request.MaxUsers, "max-users", 100, "how many users each identity may have; a running program needs up to four")
	return command.Require(cmd, "database", "rights-of")
}

func survivedOutage(role *warderv1.DatabaseRole) string {
	return durationtext.Format(role.GetSurvivesOutage().AsDuration().Truncate(time.Second))
}

func newDatabaseRoleDeleteCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete NAME",
		Short:   "Delete a role, and revoke its users",
		Example: "  warder database role delete shop/app",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request := &warderv1.DeleteDatabaseRoleRequest{Namespace: namespace, Name: name}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			reply, err := c.Databases.DeleteDatabaseRole(c.Context(), request)
			return showEndedUsers(c, namespace, reply, err)
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	return sess.WithConfirmation(cmd, "delete the database role %s, and end the sessions of its users")
}

func newDatabaseRevokeCmd(sess *session.Session) *cobra.Command {
	var user, holder string
	cmd := &cobra.Command{
		Use:   "revoke ROLE",
		Short: "Revoke the dynamic users of a role",
		Long: `Lock a role's users, terminate their sessions, and drop them. The command fails if one of them may still have access.

A program that may still connect gets a new user at its next renewal. To lock it out, use "warder identity revoke" or change the policy.
--user also locks the login of a rotated secret, if no secret has it any more.`,
		Example: "  warder database revoke shop/app\n  warder database revoke shop/app --identity workload:shop/web",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request := &warderv1.RevokeDatabaseUsersRequest{Namespace: namespace, Name: name, User: user}
			if c.Cmd.Flags().Changed("identity") {
				if request.Holder, err = input.ParsePrincipal(holder, namespace); err != nil {
					return err
				}
			}
			reply, err := c.Databases.RevokeDatabaseUsers(c.Context(), request)
			return showEndedUsers(c, namespace, reply, err)
		}),
	}
	cmd.Flags().StringVar(&user, "user", "", "only the user with this `name`")
	cmd.Flags().StringVar(&holder, "identity", "", "only the users of this identity, as `KIND:NAME`")
	return sess.WithConfirmation(cmd, "end users of the database role %s, with their sessions")
}

type endedUsers interface {
	proto.Message
	GetDropped() uint32
	GetUnfinished() []*warderv1.DatabaseUser
}

// showEndedUsers fails unless all users have lost their access.
func showEndedUsers(c *session.Client, namespace string, reply endedUsers, err error) error {
	if err := c.ShowResponse(reply, err, func(t *output.Table) {
		t.Row("dropped", reply.GetDropped())
		for _, u := range reply.GetUnfinished() {
			t.Row(output.Enum(u.GetState()), u.GetUser(), u.GetFailure())
		}
	}); err != nil {
		return err
	}
	if slices.ContainsFunc(reply.GetUnfinished(), func(u *warderv1.DatabaseUser) bool {
		return u.GetState() != warderv1.DatabaseUserState_DATABASE_USER_STATE_LOCKED
	}) {
		return failure.Refusal("the leader goes on with them; see warder database users --namespace "+namespace, "some users may still have access")
	}
	return nil
}

func newDatabaseUsersCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "users",
		Short: "List the dynamic users of a namespace, and pending revocations",
		Long: `List the database users of a namespace. One that is "ending" may still have access. One that is "locked" has lost it, and waits for its
drop. The leader tries both again every ten seconds, and PROBLEM says why it has failed.`,
		Example: "  warder database users --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			request := &warderv1.ListDatabaseUsersRequest{Namespace: c.Settings.Namespace}
			reply, err := pages.FetchAll(c.Context(), c.Databases.ListDatabaseUsers, request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("USER", "ROLE", "IDENTITY", "STATE", "EXPIRES", "PROBLEM")
				for _, u := range reply.GetUsers() {
					holder := "unknown"
					if u.GetHolder() != nil {
						holder = output.Principal(u.GetHolder())
					}
					t.Row(u.GetUser(), u.GetRole(), holder, output.Enum(u.GetState()), output.Time(u.GetExpiresAt()), u.GetFailure())
				}
			})
		}),
	}
}
