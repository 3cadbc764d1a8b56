package secrets_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/internal/testkit/virtualtime"
)

// programFixture has the credential shop/app, and the workload shop/web that may read all credentials of its namespace.
type programFixture struct{ *testnode.Fixture }

func newProgramFixture(t *testing.T) programFixture {
	f := programFixture{testnode.NewOperatorFixture(t)}
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.permit()
	f.set("put shop/app --profile static", "DB_USER", "ann", "db.password", "it's \"one\"\n$HOME ü\n")
	return f
}

func (f programFixture) permit() {
	f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"credential.reveal"], resource);`, "policy put shop/web -")
}

// set runs "warder credential COMMAND" with fields, which are given as name, value, name, value.
func (f programFixture) set(command string, fields ...string) {
	f.T.Helper()
	for i := 0; i < len(fields); i += 2 {
		f.WriteFile("field-"+fields[i], []byte(fields[i+1]))
		command += fmt.Sprintf(" --field %s=@$DIR/field-%[1]s", fields[i])
	}
	f.Warder("credential " + command)
}

// program is a command of the workload that runs in the background.
type program struct {
	t              *testing.T
	stdout, stderr outputFile
	stop           context.CancelFunc
	exitCode       func() int // waits for the end
}

// outputFile receives a program's output. While a goroutine reads a pipe, virtual time would stand still.
type outputFile struct{ file *os.File }

func newOutputFile(t *testing.T) outputFile {
	file, err := os.OpenFile(filepath.Join(t.TempDir(), "output"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	testnode.FailOn(t, err)
	t.Cleanup(func() { file.Close() })
	return outputFile{file}
}

func (o *outputFile) String() string {
	text, _ := os.ReadFile(o.file.Name())
	return string(text)
}

// start runs "warder COMMAND" as the workload. Unlike command, the further arguments are not split.
func (f programFixture) start(command string, args ...string) *program {
	return f.startWaiting(virtualtime.WaitForProgram, command, args...)
}

// startWaiting is [programFixture.start] with another way to wait for the end of the command's child.
func (f programFixture) startWaiting(wait func(*exec.Cmd) error, command string, args ...string) *program {
	ctx, stop := context.WithCancel(f.T.Context())
	p := &program{t: f.T, stop: stop, stdout: newOutputFile(f.T), stderr: newOutputFile(f.T)}
	variables := map[string]string{"DIR": f.Dir, "WARDER_CONTEXT": filepath.Join(f.Dir, "web", "context.yaml")}
	getenv := func(name string) string { return variables[name] }
	args = append(append([]string{"--timeout=1m"}, strings.Fields(os.Expand(command, getenv))...), args...)
	var code int
	var running sync.WaitGroup
	running.Go(func() {
		code = cli.Run(ctx, cli.Env{
			WaitForProgram: wait, Network: memnet.Of(f.T),
			Args: args, Stdout: p.stdout.file, Stderr: p.stderr.file, Getenv: getenv,
		})
	})
	p.exitCode = func() int { running.Wait(); return code }
	return p
}

func (p *program) await(output *outputFile, pattern string) {
	p.t.Helper()
	testnode.Eventually(p.t, "the output matches "+pattern, func() error {
		if !regexp.MustCompile(pattern).MatchString(output.String()) {
			return fmt.Errorf("stdout: %s\nstderr: %s", &p.stdout, &p.stderr)
		}
		return nil
	})
}

func (p *program) expectEnd(code int, stderrPattern string) {
	p.t.Helper()
	if got := p.exitCode(); got != code || !regexp.MustCompile(stderrPattern).MatchString(p.stderr.String()) {
		p.t.Errorf("exit code %d, want %d and %q; stderr: %s", got, code, stderrPattern, &p.stderr)
	}
}

func TestUpdateKeepsTheOtherFields(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.WriteFile("value", []byte("new"))
		var updates sync.WaitGroup
		for _, name := range []string{"a", "b", "c"} {
			updates.Go(func() {
				if _, stderr, code := f.Try("credential update shop/app --field "+name+"=@$DIR/value", ""); code != 0 {
					t.Errorf("field %s: %s", name, stderr)
				}
			})
		}
		updates.Wait()
		f.Warder("credential update shop/app --field a=env:KEY --remove b,db.password")
		f.Warder("credential show shop/app --reveal", `\Aversion +5.*\nDB_USER +ann\na +key\nc +new\n\z`)
		f.Fails("credential update shop/app --field a=-", "field a would become empty")
		f.Warder("credential update shop/app --field a=- --allow-empty")
		f.Fails("credential update shop/app --remove b", `no field "b"`)
		f.Fails("credential update shop/app --remove a --field a=env:KEY", "both set and removed")
		f.Fails("credential update shop/app --remove a,c,DB_USER", "at least one field")
		f.Warder("credential rotate shop/app --field a=env:KEY --replace", `fields +a\n`)

		f.WriteFile("quoted", []byte(`'"phrase"'`))
		f.Warder("credential put shop/okx --profile okx --field api_key=env:KEY --field secret=env:KEY --field passphrase=@$DIR/quoted")
		f.Warder("credential update shop/okx --no-check --field secret=@$DIR/value")
		f.Warder("credential show shop/okx --reveal", `api_key +key\npassphrase +"phrase"\nsecret +new\n`)
		f.Fails("credential update shop/okx --remove secret", "secret is missing")
	})
}

func TestExecPassesFieldsAsVariables(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		p := f.start("exec --env-from app --env PGUSER=shop/app:DB_USER -- sh -c", `printf '%s|%s|%s' "$DB_USER" "$PGUSER" "$db_password"; exit 7`)
		p.expectEnd(7, `\A\z`)
		if got, want := p.stdout.String(), "ann|ann|it's \"one\"\n$HOME ü\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		f.start("exec --env-from app -- sh -c", "kill -KILL $$").expectEnd(137, `\A\z`)

		f.set("put shop/other --profile static", "db-password", "two", "LD_PRELOAD", "/tmp/a.so", "binary", "a\x00b")
		const chosen = " --env LD_PRELOAD=other:LD_PRELOAD"
		for flags, want := range map[string]string{
			"--env-from other":                         "LD_PRELOAD, which chooses the program's code",
			"--env-from app --env-from other" + chosen: "shop/app:db.password and shop/other:db-password would both set the variable db_password",
			"--env-from other" + chosen:                "binary cannot be a variable",
			"--env A=app:user":                         "has no field user(.|\n)*DB_USER, db.password",
			"--env A=hunter2":                          `\Awarder exec: --env must name a credential and its field\n`,
			"--env-from missing":                       "shop/missing.*not found",
			"--env-from default/app":                   "default/app",
			"--env-from app --max-age 1h":              "requires --restart",
			"":                                         "no secret given",
		} {
			p := f.start("exec " + flags + " -- echo started")
			if code := p.exitCode(); code == 0 || p.stdout.String() != "" || !regexp.MustCompile(want).MatchString(p.stderr.String()) {
				t.Errorf("%s: exit code %d, stdout %q, stderr %q, want %q", flags, code, &p.stdout, &p.stderr, want)
			}
		}
	})
}

func TestExecRestartsAfterARotationAndStopsAfterARevocation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		p := f.start("exec --env USER=app:DB_USER --restart --refresh 1s --stop-timeout 100ms -- sh -c",
			`(trap '' TERM; echo "$USER"; sleep 120; echo "$USER was left running"); :`)
		p.await(&p.stdout, "ann\n")
		f.set("update shop/app", "unused", "1")
		f.Warder("credential update shop/app --remove DB_USER --stop-programs")
		p.await(&p.stderr, "keeps its old values: the new version has no fields for USER")
		f.set("update shop/app", "DB_USER", "bob")
		p.await(&p.stdout, "bob\n")
		f.Warder("identity disable workload:shop/web --yes")
		p.expectEnd(2, "the program was stopped(.|\n)*IDENTITY_DISABLED")
		if got := p.stdout.String(); got != "ann\nbob\n" {
			t.Errorf("the program has printed %q", got)
		}
	})
}

// With this bound, the second replica's turn is twelve minutes away.
func TestReplicasTakeTurnsButNoRevocationWaits(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		var replicas []*program
		for range 2 {
			p := f.start("exec --env USER=app:DB_USER --restart --refresh 1s --spread 1h -- sh -c", `echo "$USER"; exec sleep 600`)
			p.await(&p.stdout, "ann\n")
			replicas = append(replicas, p)
		}
		awaitWaiting := func() (waiting *program) {
			testnode.Eventually(t, "a replica waits for its turn", func() error {
				for _, waiting = range replicas {
					if regexp.MustCompile(`comes in \d\dm\w+\n\z`).MatchString(waiting.stderr.String()) {
						return nil
					}
				}
				return fmt.Errorf("%s\n%s", &replicas[0].stderr, &replicas[1].stderr)
			})
			return waiting
		}
		f.set("update shop/app --grace 3h", "DB_USER", "bob")
		waiting := awaitWaiting()
		first := replicas[1-slices.Index(replicas, waiting)]
		first.await(&first.stdout, "bob\n")
		if got := waiting.stdout.String(); got != "ann\n" {
			t.Errorf("before its turn, the program has printed %q", got)
		}
		f.Warder("credential destroy shop/app 1 --yes")
		waiting.await(&waiting.stdout, "bob\n")

		f.set("update shop/app --grace 3h", "DB_USER", "eve")
		awaitWaiting()
		f.Warder("identity revoke workload:shop/web --yes")
		for _, p := range replicas {
			p.expectEnd(2, "the program was stopped")
		}
	})
}

func TestAgentKeepsSecretFiles(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.WriteFile("template", []byte(`{"user": {{ secret "app" "DB_USER" | json }}, "password": {{ secret "shop/app" "db.password" | json }}}`))
		const command = "agent secrets --file $DIR/user=app:DB_USER --template $DIR/config=$DIR/template --mode 0640 --refresh 1s"
		f.start(command+" --file $DIR/last=app:missing --once").expectEnd(1, "has no field missing")
		f.start(command+" --file $DIR/template=app:DB_USER --once").expectEnd(1, "named twice")
		f.awaitNoFile("user")
		f.start(command+" --once --reload pwd").expectEnd(0, "wrote .*config\n/")
		if info, err := os.Stat(filepath.Join(f.Dir, "config")); err != nil || info.Mode() != 0o640 ||
			f.ReadFile("config") != `{"user": "ann", "password": "it's \"one\"\n$HOME ü\n"}` {
			t.Errorf("the file has %q; %v, %v", f.ReadFile("config"), info, err)
		}

		f.WriteFile("user", []byte("outdated"))
		for range 2 {
			f.start(command+" --once --reload false").expectEnd(1, "--reload command .* failed")
		}
		f.start(command+" --once --reload true").expectEnd(0, `\A\z`)
		f.start(command+" --once --reload false").expectEnd(0, `\A\z`)

		p := f.start(command+" --reload", fmt.Sprintf(`cd %s; test -e ready && echo "reloaded $(cat user 2>/dev/null)."`, f.Dir))
		p.await(&p.stderr, "the certificate expires")
		opened, err := os.Open(filepath.Join(f.Dir, "user"))
		testnode.FailOn(t, err)
		defer opened.Close()
		f.set("update shop/app", "DB_USER", "bob")
		p.await(&p.stderr, "--reload command .* failed")
		f.WriteFile("ready", nil)
		p.await(&p.stderr, `reloaded bob\.`)
		if old, err := io.ReadAll(opened); err != nil || string(old) != "ann" {
			t.Errorf("a reader of the old file gets %q, %v", old, err)
		}

		f.Warder("policy delete shop/web --yes")
		p.await(&p.stderr, `deleted .*config: .*PERMISSION_DENIED(.|\n)*reloaded \.`)
		f.awaitNoFile("user")
		f.awaitNoFile("config")
		f.permit()
		p.await(&p.stderr, `reloaded \.(.|\n)*reloaded bob\.`)
		p.stop()
		p.expectEnd(0, "")
		if count := strings.Count(p.stderr.String(), "\nreloaded"); count != 3 || f.ReadFile("user") != "bob" || strings.Contains(p.stderr.String(), "$HOME") {
			t.Errorf("%d reloads, want 3 and no secret in: %s", count, &p.stderr)
		}
	})
}

func (f programFixture) awaitNoFile(name string) {
	f.T.Helper()
	testnode.Eventually(f.T, name+" does not exist", func() error {
		if _, err := os.Stat(filepath.Join(f.Dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("stat returns %w", err)
		}
		return nil
	})
}

func TestAgentGuardsVaultsAPI(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.set("put shop/unlisted --profile static", "key", "value")
		f.set("put shop/binary --profile static", "key", "\xff")
		const command = "agent secrets --refresh 1s --vault-path secret/prod/app=app --vault-path secret/binary=binary --vault-token-file $DIR/token --vault-listen "
		f.start(command+"0.0.0.0:0").expectEnd(1, "other machines could use it")
		p := f.start(command + "127.0.0.1:0")
		defer func() { p.stop(); p.expectEnd(0, "") }()
		p.await(&p.stderr, "listens on")
		address, token := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(p.stderr.String()), f.ReadFile("token")
		ask := func(line string, header ...string) string {
			method, path, _ := strings.Cut(line, " ")
			request, err := http.NewRequestWithContext(t.Context(), method, "http://"+address+"/v1/"+path, nil)
			testnode.FailOn(t, err)
			request.Header.Set("X-Vault-Token", token)
			if len(header) > 0 {
				request.Header.Set(header[0], header[1])
				request.Host = request.Header.Get("Host")
			}
			response, err := memnet.Client(t).Do(request)
			testnode.FailOn(t, err)
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			testnode.FailOn(t, err)
			return fmt.Sprint(response.StatusCode, " ", string(body))
		}
		const read = "GET secret/data/prod/app"
		for line, want := range map[string]string{
			read: `^200 .*"DB_USER":"ann"`, read + "?version=1": `^200 .*"version":1`, read + "?version=2": "^404",
			"GET secret/data/unlisted": "^404", "GET shop/data/unlisted": "^404", "GET secret/prod/app": "^404",
			"GET secret/data/prod/app/../../unlisted": "^400",
			"GET secret/data/binary":                  "^400 .*not text",
			"PUT secret/data/prod/app":                "^405", "LIST secret/metadata": `^200 .*"keys":\["binary","prod/"\]`,
			"GET sys/internal/ui/mounts/secret/prod/app": `^200 .*"version":"2"`, "GET sys/internal/ui/mounts/other": "^403",
		} {
			f.Match(line, ask(line), []string{want})
		}
		for _, header := range [][]string{
			{"X-Vault-Token", ""}, {"X-Vault-Token", token + "A"}, {"Host", "example.org"}, {"Origin", "http://localhost"}, {"Sec-Fetch-Site", "cross-site"},
		} {
			f.Match(header[0], ask(read, header...), []string{"^403", "!ann"})
		}
		f.Warder("credential delete shop/app --yes --stop-programs")
		p.await(&p.stderr, "NOT_FOUND")
		f.Match("after the deletion", ask(read), []string{"^403", "!ann"})

		f.set("put shop/app --profile static", "key", "value")
		f.WriteFile("weak", []byte("root"))
		f.start(command+"127.0.0.1:0 --vault-token-file $DIR/weak").expectEnd(1, "does not contain a token of the agent")
	})
}

func TestFieldThatCollidesStopsNoProgram(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.set("put shop/shared --profile static", "REGION", "north")
		const command = "exec --env-from shared --env-from app --restart -- sh -c"
		server := f.start(command, `echo "$DB_USER"; exec sleep 600`)
		server.await(&server.stdout, "ann\n")

		f.set("update shop/shared --stop-programs", "DB_USER", "everybody")
		const cause = "shop/shared:DB_USER and shop/app:DB_USER would both set the variable DB_USER"
		f.Await("rotation status shop/shared", cause)
		stdout, stderr, _ := f.Try("status", "")
		f.Match("status", stdout+stderr, []string{"cannot take the active version of shop/shared .*sh on .*" + cause})
		next := f.start(command, `echo "$DB_USER $REGION"`)
		next.expectEnd(0, "starts with version 1 of shop/shared")
		f.Match("exec", next.stdout.String(), []string{`\Aann north\n\z`})

		f.Warder("secret destroy shop/shared 1 --yes --keep-copies")
		f.start(command, "true").expectEnd(1, cause)
		f.Warder("identity revoke workload:shop/web --yes")
		server.expectEnd(2, "the program was stopped")
	})
}

func TestFinishedAgentIsNoRunningProgram(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		for _, flags := range []string{"", " --ephemeral", " --reload true"} {
			f.permit()
			f.start("agent secrets --once --file $DIR/user=app:DB_USER"+flags).expectEnd(0, "")
			for _, pause := range []time.Duration{0, 10 * time.Second} {
				f.permit()
				time.Sleep(pause)
				f.Pipe(`permit (principal is Workload, action == Action::"token.issue", resource);`, "policy put shop/web -")
			}
		}
	})
}
