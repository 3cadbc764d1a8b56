//go:build e2e

package workloads_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/runbook"
	"warder/internal/testkit/testcluster"
)

func withLocalDatabases(testing.TB, *testcluster.Node) string {
	return "dev: true\ndatabases:\n  private_networks: [127.0.0.1/32]\n"
}

// databaseShell runs commands as Warder's first operator.
type databaseShell struct {
	*testing.T
	pg      *programs.Postgres
	cluster *testcluster.Cluster
	dir     string
}

// newDatabaseShell starts nodes whose environment has settings of libpq, each of which would break their connections.
func newDatabaseShell(t *testing.T, pg *programs.Postgres, nodes int) databaseShell {
	pg.SQL(t, "postgres", "CREATE DATABASE shop")
	s := databaseShell{t, pg, testcluster.New(t,
		testcluster.Options{Nodes: nodes, Config: withLocalDatabases, Prepare: func(_ testing.TB, _ int, n *testcluster.Node) {
			n.Env = append(n.Env, "PGSERVICE=missing", "PGSSLROOTCERT=/missing", "PGOPTIONS=--missing=1", "PGTARGETSESSIONATTRS=standby",
				"PGPORT=none")
		}}), t.TempDir()}
	s.run("warder operator product trading off; warder operator product devices off") // secrets need neither
	return s
}

func (s databaseShell) command(script string) *exec.Cmd {
	command := exec.Command("bash", "-euo", "pipefail", "-c", script)
	command.Dir, command.Env = s.dir, []string{
		"HOME=" + s.dir, "PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + s.pg.Bin + ":" + os.Getenv("PATH"),
		"WARDER_CONTEXT=" + s.cluster.ContextFile(), "DB=" + s.pg.Address,
	}
	return command
}

func (s databaseShell) run(script string) string {
	s.Helper()
	output, err := s.command(script).CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// followGuide runs the guide's sections up to the one with the title, or all.
func (s databaseShell) followGuide(stopAt string) {
	page, err := os.ReadFile("../../../docs/guides/databases.md")
	if err != nil {
		s.Fatal(err)
	}
	sections, err := runbook.Parse(string(page))
	if err != nil {
		s.Fatal(err)
	}
	s.run("cp " + s.pg.CAFile + " db-ca.pem")
	for _, section := range sections {
		if stopAt != "" && section.Title == stopAt {
			return
		}
		if strings.Contains(section.Title, "MySQL") { // the suite rotation runs it
			continue
		}
		for _, statements := range section.Files["sql"] {
			s.pg.SQL(s, "shop", statements)
		}
		for _, policy := range section.Files["cedar"] {
			s.run("cat >web.cedar <<'END'\n" + policy + "END")
		}
		for _, command := range section.Commands {
			output := s.run(command.Text)
			if _, matches := command.Match(output); !matches {
				s.Errorf("databases.md:%d: %s\n%s\nwant: %q", command.Line, command.Text, output, command.Output)
			}
		}
	}
}

// start runs a command in the background. stop ends it, and returns its output.
func (s databaseShell) start(script string) (stop func() string) {
	var output strings.Builder
	command := s.command("exec " + script)
	command.Stdout, command.Stderr = &output, &output
	if err := command.Start(); err != nil {
		s.Fatal(err)
	}
	stop = sync.OnceValue(func() string {
		command.Process.Signal(syscall.SIGTERM)
		command.Wait()
		return output.String()
	})
	s.Cleanup(func() { stop() })
	return stop
}

// await waits until a query returns true.
func (s databaseShell) await(query string) {
	s.Helper()
	testcluster.Eventually(s, query, 5*time.Minute, func() error {
		if result := s.pg.SQL(s, "shop", query); result != "t" {
			testcluster.Sleep(s, 200*time.Millisecond)
			return fmt.Errorf("got %q", result)
		}
		return nil
	})
}

const noUsers = "SELECT count(*) = 0 FROM pg_roles WHERE starts_with(rolname, 'warder_')"

func TestDatabasesPage(t *testing.T) {
	withEachPostgres(t, func(t *testing.T, pg *programs.Postgres) {
		s := newDatabaseShell(t, pg, 1)
		s.followGuide("")
		s.await(noUsers)
	})
}

// TestProgramsQueryThroughChangesOfTheirUsers runs psql with a file of the agent and below exec, and a Go program with the store. Each
// query opens a new connection.
func TestProgramsQueryThroughChangesOfTheirUsers(t *testing.T) {
	withEachPostgres(t, func(t *testing.T, pg *programs.Postgres) {
		s := newDatabaseShell(t, pg, 3)
		s.followGuide("How long a user lasts")
		s.run("warder database role put shop/app --database main --rights-of app --ttl 20s --max-ttl 20s; warder database revoke shop/app --yes; rm url")
		pg.SQL(t, "shop", "SET ROLE app", "CREATE TABLE seen (program text, name text DEFAULT session_user)")
		const web = " --context web/context.yaml "
		loop := func(program, prepare string) string {
			return `bash -c 'trap exit TERM; while :; do psql -q ` + prepare + ` -c "INSERT INTO seen VALUES (\$\$` + program + `\$\$)" || [ $? -gt 128 ] || echo FAILED; sleep 0.5; done'`
		}
		stopAgent := s.start("warder agent secrets" + web + "--file url=database/shop/app:DATABASE_URL")
		s.run("timeout 60 sh -c 'until [ -e url ]; do sleep 0.1; done'")
		stops := []func() string{s.start(loop("file", `"$(cat url)"`)), s.start("warder exec" + web + "--restart --env-from database/shop/app -- " + loop("exec", "")), stopAgent}

		certificate := s.cluster.CreateWorkload(t, "shop", "go")
		s.run("sed s,shop/web,shop/go, web.cedar | warder policy put shop/go -")
		var store *client.SecretStore
		testcluster.Eventually(t, "the store has a user", time.Minute, func() (err error) {
			store, err = client.NewSecretStore(t.Context(), s.cluster.DialAs(t, certificate, s.cluster.Nodes...), client.SecretStoreConfig{Names: []string{"database/shop/app"}})
			return err
		})
		connect := func() (programs.Session, error) {
			user, err := store.Get("database/shop/app")
			if err != nil {
				return programs.Session{}, err
			}
			return pg.Connect(user.Fields["PGUSER"], user.Fields["PGPASSWORD"], user.Fields["PGDATABASE"])
		}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { store.Run(ctx, nil) })
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) { // the program's pace
				session, err := connect()
				if err == nil {
					_, err = session.Query("INSERT INTO seen VALUES ('store')")
					session.Close()
				}
				if err != nil {
					t.Errorf("the Go program: %v", err)
				}
			}
		})

		awaitUsers := func(count int) {
			s.await("SELECT count(*) = 3 FROM (SELECT FROM seen GROUP BY program HAVING count(DISTINCT name) >= " + strconv.Itoa(count) + ") AS programs")
		}
		awaitUsers(8)
		s.cluster.Leader(t).Kill()
		awaitUsers(21)
		cancel()
		running.Wait()
		for _, stop := range stops {
			if output := stop(); strings.Contains(output, "FAILED") {
				t.Errorf("a query has failed:\n%s", output)
			}
		}

		s.run("warder database role put shop/app --database main --rights-of app --ttl 3h --max-ttl 1d")
		user, err := s.cluster.DialAs(t, certificate, s.cluster.Nodes...).CreateDatabaseUser(t.Context(), "shop/app")
		if err != nil {
			t.Fatal(err)
		}
		session, err := pg.Connect(user.GetUser(), user.GetPassword(), "shop")
		if err != nil {
			t.Fatal(err)
		}
		defer session.Close()
		s.run("warder identity revoke workload:shop/go --yes; warder identity revoke workload:shop/web --yes")
		s.await(noUsers)
		if _, err := session.Query("INSERT INTO seen VALUES ('revoked')"); err == nil {
			t.Error("a revoked program still writes on its open connection")
		}
	})
}

// TestPlainExecRenewsItsUser runs one session for longer than its role's ttl.
func TestPlainExecRenewsItsUser(t *testing.T) {
	t.Parallel()
	s := newDatabaseShell(t, programs.StartPostgres(t, programs.DebianPostgres(t)), 1)
	s.followGuide("How long a user lasts")
	s.run(`warder database role put shop/app --database main --rights-of app --ttl 15s; warder database revoke shop/app --yes
		warder exec --context web/context.yaml --env-from database/shop/app -- psql -c 'SELECT pg_sleep(20)'`)
	if s.pg.SQL(t, "shop", noUsers) != "t" {
		t.Error("exec has left its user behind")
	}
}

// prepareDatabaseRoles gives Vault and Warder the same role. The script reads the server's address from a secret.
func prepareDatabaseRoles(t *testing.T, vault *programs.Vault, cluster *testcluster.Cluster) []string {
	pg := programs.StartPostgres(t, programs.DebianPostgres(t))
	pg.SQL(t, "postgres", "CREATE ROLE app; CREATE ROLE warder LOGIN CREATEROLE PASSWORD 'first'; GRANT app TO warder WITH ADMIN OPTION")
	vault.Call(t, "POST", "sys/mounts/database", `{"type": "database"}`)
	vault.Call(t, "POST", "database/config/main", map[string]string{
		"plugin_name": "postgresql-database-plugin", "allowed_roles": "app", "connection_url": "postgresql://postgres@" + pg.Address + "/postgres?sslmode=disable",
	})
	vault.Call(t, "POST", "database/roles/app", map[string]string{
		"db_name": "main", "default_ttl": "1h", "max_ttl": "2h", "creation_statements": `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE app`,
	})
	vault.Call(t, "POST", "sys/mounts/places", `{"type": "kv"}`)
	vault.Call(t, "POST", "places/db", map[string]string{"address": pg.Address})
	cluster.Run(t, "credential", "import", writeVaultFile(t, "db.env", "address="+pg.Address), "shop/place")
	cluster.Run(t, "database", "put", "shop/main", "--address", pg.Address, "--dbname", "postgres", "--admin", "warder", "--tls", "disable", "--password", "@"+writeVaultFile(t, "password", "first"))
	cluster.Run(t, "database", "role", "put", "shop/app", "--database", "main", "--rights-of", "app", "--ttl", "1h", "--max-ttl", "2h")
	pg.SQL(t, "postgres", "CREATE ROLE lasting LOGIN IN ROLE app")
	vault.Call(t, "POST", "database/config/main", `{"allowed_roles": "app,lasting"}`)
	vault.Call(t, "POST", "database/static-roles/lasting", `{"db_name": "main", "username": "lasting", "rotation_period": "1h"}`)
	cluster.Run(t, "secret", "put", "shop/lasting", "--generate", "password", "--field", "username=@"+writeVaultFile(t, "username", "lasting"))
	cluster.Run(t, "rotation", "source", "shop/lasting", "--database", "app")
	cluster.Run(t, "rotation", "start", "shop/lasting", "--revoke-after", "1s")
	return strings.Fields(`--vault-database database/creds/app=shop/app --vault-database database/static-creds/lasting=shop/lasting
		--vault-mount places=kv-v1 --vault-path places/db=shop/place`)
}
