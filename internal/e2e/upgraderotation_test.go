//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// reachLocalDatabases is a [testcluster.Options.Config] for nodes that may connect to databases on loopback.
func reachLocalDatabases(testing.TB, *testcluster.Node) string {
	return "databases:\n  private_networks: [127.0.0.1/32]\n"
}

// waitingRotation is a rotation of shop/db at PostgreSQL. It waits for an agent whose reload command does not end while the file "busy"
// exists. The old login has no session, so only the agent's reports keep it from being revoked.
type waitingRotation struct {
	t                  *testing.T
	cluster            *testcluster.Cluster
	server             *programs.Postgres
	dir                string
	oldLogin, newLogin databaseLogin
}

type databaseLogin struct{ user, password string }

// startWaitingRotation uses the program for the commands and for the agent.
func startWaitingRotation(t *testing.T, c *testcluster.Cluster, program releaseProgram) *waitingRotation {
	r := &waitingRotation{t: t, cluster: c, server: programs.StartPostgres(t, programs.DebianPostgres(t)), dir: t.TempDir()}
	r.server.SQL(t, "postgres", "CREATE ROLE app", "CREATE DATABASE shop OWNER app",
		"CREATE ROLE warder LOGIN CREATEROLE PASSWORD 'first-password'", "GRANT app TO warder WITH ADMIN OPTION")
	r.server.SQL(t, "shop", "SET ROLE app", "CREATE TABLE orders (id int)")
	r.writeFile("password", "first-password")
	r.writeFile("login.tmpl", `{{ secret "shop/db" "username" }} {{ secret "shop/db" "password" }}`)
	r.writeFile("read.cedar", `permit (principal is Operator, action == Action::"credential.reveal", resource);`)
	run := func(command string) {
		t.Helper()
		args := strings.Fields(command + " --linearizable")
		for i := range args {
			args[i] = strings.Replace(args[i], "$DIR", r.dir, 1)
		}
		program.run(t, c, 0, args...)
	}
	run("database put shop/app --address " + r.server.Address + " --dbname shop --admin warder --password @$DIR/password --tls disable")
	run("database role put shop/app --database app --rights-of app")
	run("policy put shop/read $DIR/read.cedar")
	run("secret put shop/db --generate note")
	run("identity create workload:shop/web --out $DIR/web")
	run("secret allow shop/db workload:shop/web")
	run("rotation source shop/db --database shop/app --field username,password --overlap 1s")
	run("rotation start shop/db --no-wait") // Warder revokes only the logins that it has created
	r.awaitDone()
	r.oldLogin = r.activeLogin()

	r.startAgent(program)
	r.awaitLoginIn("loaded", r.oldLogin)
	r.writeFile("busy", "")
	run("rotation start shop/db --no-wait")
	r.awaitStep(warderv1.RotationStep_ROTATION_STEP_WAITING)
	r.newLogin = r.activeLogin()
	if r.newLogin.user == r.oldLogin.user {
		t.Fatalf("the rotation has kept the user %s", r.oldLogin.user)
	}
	r.awaitLoginIn("login", r.newLogin)
	r.wantWaiting()
	return r
}

func (r *waitingRotation) startAgent(program releaseProgram) {
	const reload = "while test -e busy; do sleep 1; done; cp login loaded"
	agent := exec.Command(program.path, "agent", "secrets", "--context", "web/context.yaml",
		"--template", "login=login.tmpl", "--reload", reload)
	var output strings.Builder
	agent.Dir, agent.Stdout, agent.Stderr = r.dir, &output, &output
	if err := agent.Start(); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() {
		_ = agent.Process.Signal(os.Interrupt) // Wait reports an earlier end
		if err := agent.Wait(); err != nil || r.t.Failed() {
			r.t.Errorf("the agent for shop/db has ended (%v); its output was:\n%s", err, &output)
		}
	})
}

// wantWaiting checks that the rotation waits for the agent, and that both logins work.
func (r *waitingRotation) wantWaiting() {
	r.t.Helper()
	request := &warderv1.ListConsumersRequest{Namespace: "shop", Name: "db"}
	status, err := r.cluster.Client.Consumers.ListConsumers(client.Linearizable(r.t.Context()), request)
	if err != nil {
		r.t.Fatal(err)
	}
	isBlockedByAgent := slices.ContainsFunc(status.GetConsumers(), func(c *warderv1.Consumer) bool {
		return c.GetId() != "" && c.GetState() == warderv1.ConsumerState_CONSUMER_STATE_OLD && c.GetBlocks()
	})
	if !isBlockedByAgent || status.GetSource().GetStep() != warderv1.RotationStep_ROTATION_STEP_WAITING {
		r.t.Fatalf("the rotation does not wait for the agent: %v", status)
	}
	if err := errors.Join(r.query(r.oldLogin), r.query(r.newLogin)); err != nil {
		r.t.Fatalf("both logins must work while the rotation waits: %v", err)
	}
}

// finish lets the agent switch. The rotation must then end by itself, and only the new login may work.
func (r *waitingRotation) finish() {
	r.t.Helper()
	r.wantWaiting()
	if err := os.Remove(filepath.Join(r.dir, "busy")); err != nil {
		r.t.Fatal(err)
	}
	r.awaitLoginIn("loaded", r.newLogin)
	r.awaitDone()
	if active := r.activeLogin(); active != r.newLogin {
		r.t.Errorf("the active login of %s is not the one to which the agent has switched", active.user)
	}
	if err := r.query(r.newLogin); err != nil {
		r.t.Errorf("the new login fails: %v", err)
	}
	const invalidAuthorization = "28" // a class of SQLSTATE
	err := r.query(r.oldLogin)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); !ok || !strings.HasPrefix(refusal.Code, invalidAuthorization) {
		r.t.Errorf("the database must refuse the old login; got %v", err)
	}
}

func (r *waitingRotation) awaitStep(want warderv1.RotationStep) (source *warderv1.Source) {
	r.t.Helper()
	testcluster.Eventually(r.t, "the rotation reaches "+want.String(), 2*time.Minute, func() error {
		request := &warderv1.GetSourceRequest{Namespace: "shop", Name: "db"}
		response, err := r.cluster.Client.Sources.GetSource(client.Linearizable(r.t.Context()), request)
		if err != nil {
			return testcluster.Permanent(err)
		}
		source = response.GetSource()
		if source.GetStep() != want {
			return fmt.Errorf("its status is %v", source)
		}
		return nil
	})
	return source
}

func (r *waitingRotation) awaitDone() {
	r.t.Helper()
	source := r.awaitStep(warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED)
	if source.GetOutcome() != warderv1.RotationOutcome_ROTATION_OUTCOME_DONE {
		r.t.Fatalf("the rotation has not succeeded: %v", source)
	}
}

// activeLogin reads the secret as an operator, whose reads block no rotation.
func (r *waitingRotation) activeLogin() databaseLogin {
	r.t.Helper()
	secret, err := r.cluster.Client.ReadCredential(client.Linearizable(r.t.Context()), "shop/db")
	if err != nil {
		r.t.Fatal(err)
	}
	return databaseLogin{secret.Fields["username"], secret.Fields["password"]}
}

func (r *waitingRotation) awaitLoginIn(file string, want databaseLogin) {
	r.t.Helper()
	testcluster.Eventually(r.t, "the file "+file+" has the login of "+want.user, time.Minute, func() error {
		got, err := os.ReadFile(filepath.Join(r.dir, file))
		if err == nil && string(got) != want.user+" "+want.password {
			return fmt.Errorf("it has %q", got)
		}
		return err
	})
}

func (r *waitingRotation) query(login databaseLogin) error {
	session, err := r.server.Connect(login.user, login.password, "shop")
	if err != nil {
		return err
	}
	defer session.Close()
	_, err = session.Query("SELECT count(*) FROM orders")
	return err
}

func (r *waitingRotation) writeFile(name, text string) {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}
