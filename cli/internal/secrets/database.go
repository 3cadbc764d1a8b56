package secrets

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newDatabaseCmd(sess *session.Session) *cobra.Command {
	return command.Parent("database", "Issue dynamic secrets for PostgreSQL, MySQL and MariaDB",
		newDatabasePutCmd(sess),
		newDatabaseListCmd(sess),
		newDatabaseRotateCmd(sess),
		newDatabaseDeleteCmd(sess),
		command.Parent("role", "Set the privileges and TTLs of dynamic users", newDatabaseRolePutCmd(sess), newDatabaseRoleDeleteCmd(sess)),
		newDatabaseUsersCmd(sess),
		newDatabaseRevokeCmd(sess),
	)
}

func newDatabasePutCmd(sess *session.Session) *cobra.Command {
	var request warderv1.PutDatabaseRequest
	var password, caFile, tls, engine string
	cmd := &cobra.Command{
		Use:   "put NAME",
		Short: "Register a database server, or replace its settings",
		Long: `Register a database server, like Vault's database/config. The node tests the login first. Name the primary, not a pooler.

Use a dedicated administrator. In PostgreSQL it needs CREATEROLE and INHERIT. In MySQL and MariaDB it needs CREATE USER, PROCESS,
CONNECTION_ADMIN, EVENT on a schema with its own name, and event_scheduler=ON.
List each PostgreSQL standby: Warder ends sessions there, and follows a failover.

For an existing NAME, repeat each setting, or remove it with "none". Without --password, the stored one stays, except for a new
address of MySQL. If the server at a new address lacks some users, Warder ends them at the former one, and their programs get new
users.

A private address must be in databases.private_networks in every node's configuration. Only such an address may go without TLS.`,
		Example: `  warder database put shop/main --address db.example.com --dbname shop --admin warder --password -
  warder database put shop/blog --engine mysql --address db.example.com --dbname blog \
      --admin warder --password -
  warder database put shop/main --address 10.0.1.5 --standby 10.0.1.6 --dbname shop --admin warder \
      --tls verify-ca --database-ca ca.pem`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			if err := command.ClearNone(c.Cmd, "standby", "database-ca"); err != nil {
				return err
			}
			if err := checkDatabaseResets(c, namespace, name); err != nil {
				return err
			}
			if engine == "mysql" || engine == "mariadb" {
				request.Engine = warderv1.DatabaseEngine_DATABASE_ENGINE_MYSQL
			} else if engine != "postgresql" {
				return failure.New("use postgresql, mysql or mariadb", "invalid --engine %q", engine)
			}
			if request.Tls, err = input.ParseEnum[warderv1.DatabaseTls]("--tls", tls); err != nil {
				return err
			}
			if caFile != "" {
				if request.CaCertificatePem, err = sess.ReadCertificates(caFile); err != nil {
					return err
				}
			}
			if c.Cmd.Flags().Changed("password") {
				if request.Password, err = sess.ReadSecret("the administrator's password", password); err != nil {
					return err
				}
				if request.Password = input.TrimLineEnding(request.Password); len(request.Password) == 0 {
					return failure.New("check its source, or leave --password out to keep the stored one", "the password is empty")
				}
			}
			request.Namespace, request.Name = namespace, name
			reply, err := c.Databases.PutDatabase(c.Context(), &request)
			if err := c.ShowResponse(reply, err, func(t *output.Table) { addDatabaseRows(t, reply.GetDatabase()) }); err != nil {
				return err
			}
			if left := reply.GetWarnings(); len(left) > 0 {
				return failure.Refusal("do that, unless the server is gone", "the settings are stored, but %s", strings.Join(left, "; "))
			}
			return nil
		}),
	}
	f := cmd.Flags()
	f.StringVar(&engine, "engine", "postgresql", "postgresql, mysql or mariadb")
	f.StringVar(&request.Address, "address", "", "the primary server, as `HOST[:PORT]`")
	f.StringSliceVar(&request.Standbys, "standby", nil, "PostgreSQL standby to follow after a failover, as `HOST[:PORT]`; may be repeated")
	f.StringVar(&request.Dbname, "dbname", "", "`name` of the database in the server")
	f.StringVar(&request.Admin, "admin", "", "`name` of the administrator")
	f.StringVar(&password, "password", "", "`source` of its password: @file, - (stdin or a prompt) or env:VARIABLE")
	f.StringVar(&tls, "tls", "verify-full", "verify-full, verify-ca (accepts any host name) or disable")
	f.StringVar(&caFile, "database-ca", "", "`file` with the server's CA certificates (default: the system's)")
	f.BoolVar(&request.NoCheck, "no-check", false, "at the stored address, accept unsafe settings of MySQL or MariaDB")
	command.CompleteFlagValues(cmd, "engine", "postgresql", "mysql", "mariadb")
	command.CompleteFlagValues(cmd, "tls", "verify-full", "verify-ca", "disable")
	return command.Require(cmd, "address", "dbname", "admin")
}

func engineOf(d *warderv1.Database) string {
	return output.Enum(cmp.Or(d.GetEngine(), warderv1.DatabaseEngine_DATABASE_ENGINE_POSTGRESQL))
}

func addDatabaseRows(t *output.Table, d *warderv1.Database) {
	t.Row("database", output.FullName(d.GetNamespace(), d.GetName()))
	t.Row("engine", engineOf(d))
	t.Row("address", d.GetAddress())
	t.Rows("standby", d.GetStandbys())
	t.Row("tls", output.Enum(d.GetTls()))
	t.Row("admin", d.GetAdmin())
	t.RowIfSet("rotated", output.Time(d.GetRotatedAt()))
}

func newDatabaseListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the databases and roles of a namespace",
		Long:    "List the databases and roles of a namespace. SURVIVES is the longest outage of Warder after which a renewed user can still log in.",
		Example: "  warder database list --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Databases.ListDatabases(c.Context(), &warderv1.ListDatabasesRequest{Namespace: c.Settings.Namespace})
			if err := c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("DATABASE", "ADDRESS", "DBNAME", "ADMIN", "TLS", "ROTATED", "ENGINE", "PROBLEM")
				for _, d := range reply.GetDatabases() {
					t.Row(output.FullName(d.GetNamespace(), d.GetName()), d.GetAddress(), d.GetDbname(), d.GetAdmin(), output.Enum(d.GetTls()), output.Time(d.GetRotatedAt()),
						engineOf(d), cmp.Or(d.GetFailure(), strings.Join(d.GetWarnings(), "; ")))
				}
			}); err != nil || c.JSON() || len(reply.GetRoles()) == 0 {
				return err
			}
			c.PrintText("")
			return c.Show(nil, func(t *output.Table) {
				t.Row("ROLE", "DATABASE", "DBNAME", "RIGHTS OF", "TTL", "MAX TTL", "MAX USERS", "SURVIVES")
				for _, r := range reply.GetRoles() {
					t.Row(output.FullName(r.GetNamespace(), r.GetName()), r.GetDatabase(), r.GetDbname(), r.GetRole(),
						durationtext.Format(r.GetTtl().AsDuration()),
						durationtext.Format(r.GetMaxTtl().AsDuration()), r.GetMaxUsers(), survivedOutage(r))
				}
			})
		}),
	}
}

func newDatabaseRotateCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate NAME",
		Short: "Rotate the administrator's password",
		Long: `Set a random password that only Warder knows, like Vault's rotate-root. Other programs that use the administrator stop working.

Earlier backups have the old password. After restoring one, set a password in the server, and give it to "warder database put".`,
		Example: "  warder database rotate shop/main",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Databases.RotateDatabasePassword(c.Context(), &warderv1.RotateDatabasePasswordRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				addDatabaseRows(t, reply.GetDatabase())
				t.Row("next", "earlier backups lack the new password: warder backup create")
			})
		}),
	}
}

func newDatabaseDeleteCmd(sess *session.Session) *cobra.Command {
	var abandon bool
	cmd := &cobra.Command{
		Use:   "delete NAME",
		Short: "Remove a server and its administrator's password",
		Long: `Remove a server and its administrator's password. Delete its roles first. The command refuses while a user is not dropped yet,
because nothing would end its sessions. It lists the users and logins that it abandons: drop them in the server.`,
		Example: "  warder database delete shop/main",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Databases.DeleteDatabase(c.Context(), &warderv1.DeleteDatabaseRequest{Namespace: namespace, Name: name, AbandonUsers: abandon})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("deleted", output.FullName(namespace, name))
				t.Rows("abandoned", reply.GetAbandonedUsers())
			})
		}),
	}
	cmd.Flags().BoolVar(&abandon, "abandon-users", false, "also forget the users that are not dropped yet, as for a server that no longer exists")
	return sess.WithConfirmation(cmd, "delete the database %s from Warder, with its administrator's password")
}
