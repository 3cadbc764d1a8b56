package secrets_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	withCopy  = " --copy $DIR/copy --copy-key file:$DIR/key --env U=app:DB_USER "
	agentCopy = "agent secrets --copy $DIR/copy --copy-key file:$DIR/key --file $DIR/user=app:DB_USER "
	// serverScript exits with the code in the file "exit", when that appears.
	serverScript = `echo "$U"; while ! test -s "$0/exit"; do sleep 0.2; done; exit "$(cat "$0/exit")"`
)

// copyFixture has a key for the local copy, in the file "key".
type copyFixture struct{ programFixture }

func newCopyFixture(t *testing.T) copyFixture { return withCopyKey(newProgramFixture(t)) }

func withCopyKey(f programFixture) copyFixture {
	f.WriteFile("key", []byte(strings.Repeat("k", 32)+"\n"))
	return copyFixture{f}
}

func (f copyFixture) stopNode() { f.Check(f.Run.End()) }

func (f copyFixture) startNode() {
	f.Run = f.Node.Launch(f.T)
	f.Retry("secret list")
}

// job runs a program that prints its user, and returns the command's stderr.
func (f copyFixture) job(flags, want string) string {
	f.T.Helper()
	p := f.start("exec"+withCopy+flags+" -- sh -c", `printf %s "$U"`)
	if code := p.exitCode(); p.stdout.String() != want || (code == 0) != (want != "") {
		f.T.Fatalf("%s: exit code %d, stdout %q, want %q; stderr: %s", flags, code, &p.stdout, want, &p.stderr)
	}
	return p.stderr.String()
}

func (f copyFixture) jobSays(flags, want string, patterns ...string) {
	f.T.Helper()
	f.Match(flags, f.job(flags, want), patterns)
}

func (f copyFixture) startServer(flags, want string) *program {
	f.T.Helper()
	p := f.start("exec"+withCopy+flags+" -- sh -c", serverScript, f.Dir)
	f.T.Cleanup(func() { f.crash(p) })
	p.await(&p.stdout, want+"\n")
	return p
}

func (f copyFixture) crash(p *program)  { f.exit(p, "3") }
func (f copyFixture) finish(p *program) { f.exit(p, "0") }

func (f copyFixture) exit(p *program, code string) {
	f.WriteFile("exit", []byte(code))
	p.exitCode()
	f.Check(os.Remove(filepath.Join(f.Dir, "exit")))
}

func (f copyFixture) awaitCopy(pattern string) {
	f.T.Helper()
	f.Await("rotation status shop/app", `copy for .*`+pattern+`|`+pattern+`.*copy for`)
}

// saved returns what a start would get from the copy if it could reach no node.
func (f copyFixture) saved(want string) {
	f.T.Helper()
	f.job("--endpoint https://127.0.0.1:1", want)
}

func TestProgramStartsFromItsCopy(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		f.Warder("identity create workload:shop/other --out $DIR/other")
		f.jobSays("--max-age 1h", "ann", `\A\z`)
		good := f.ReadFile("copy")
		if info, err := os.Stat(filepath.Join(f.Dir, "copy")); err != nil || info.Mode() != 0o600 {
			t.Errorf("the copy: %v, %v", info, err)
		}
		f.stopNode()
		f.jobSays("", "ann", `the cluster does not respond .*using the copy .*, which expires in 59m`)
		f.jobSays("--restart --wait", "ann", "using the copy", "!waiting")
		f.start(agentCopy+"--once").expectEnd(0, "using the copy(.|\n)*wrote")

		f.WriteFile("other-key", []byte(strings.Repeat("o", 32)))
		f.jobSays("--copy-key file:$DIR/other-key", "", "cannot be used: it was encrypted with another key", "cannot connect")
		f.jobSays("--context $DIR/other/context.yaml", "", "belongs to workload:shop/web, and not to workload:shop/other")
		f.jobSays("--trust-domain example.org", "", "belongs to another cluster")
		f.start("exec --copy $DIR/copy --copy-key file:$DIR/key --env-from more -- true").expectEnd(1, "lacks shop/more")
		f.WriteFile("copy", []byte(good[:100]+"x"+good[100:]))
		f.jobSays("", "", "the file is damaged")

		f.WriteFile("copy", []byte(good))
		time.Sleep(50 * time.Minute)
		f.job("--max-age never", "ann") // neither this start nor its flag lengthens the copy's life
		f.jobSays("--max-age 40m", "", `last confirmed it 5\dm.* ago, and its --max-age is 40m`)
		time.Sleep(10 * time.Minute)
		f.jobSays("--max-age never", "", `last confirmed it 1h.* ago, and its --max-age is 1h`)

		waiting := f.start("exec"+withCopy+"--wait -- sh -c", `echo "$U"`)
		waiting.await(&waiting.stderr, "cannot be used(.|\n)*waiting for the cluster")
		f.startNode()
		waiting.expectEnd(0, "")
		f.saved("ann")
	})
}

func TestCopyChecksItsFlagsAndOnlyWarnsOfWrites(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		f.WriteFile("short", []byte("hunter2"))
		f.jobSays("--copy-key file:$DIR/short", "", "fewer than 32 characters")
		f.jobSays("--copy-key hunter2", "", "credential:NAME", "!hunter2")
		f.jobSays("--copy-key file:$DIR/web/key.pem", "", "must be one line")
		f.jobSays("--env-from database/shop/app", "", "cannot keep the short-lived user database/shop/app")
		f.jobSays("--federate T=shop/cloud:aws", "", "cannot keep the token of --federate")
		f.start("exec --copy $DIR/copy --env-from app -- true").expectEnd(1, "belong together")

		f.jobSays("--copy $DIR/short/copy", "ann", `\Awarder: the copy .* cannot be written: .*\n\z`)
		f.jobSays("--copy $DIR/short", "ann", `\Awarder: the copy .* cannot be written: the file is no copy.*\n\z`)
		f.jobSays("--copy $DIR/short --env-from missing", "", "not found", "!deleted")
		if got := f.ReadFile("short"); got != "hunter2" {
			t.Errorf("a file that is no copy now has %q", got)
		}
		f.Warder("rotation status shop/app", "!copy for")

		variable := "WARDER_TEST_COPY_KEY"
		f.Check(os.Setenv(variable, strings.Repeat("e", 32))) //nolint:usetesting // the test is parallel, and the command unsets it
		f.start("exec"+withCopy+"--copy-key env:"+variable+" -- sh -c", `test -z "$`+variable+`"`).expectEnd(0, `\A\z`)
		f.jobSays("", "ann", "deleted the copy .*another key")
		f.saved("ann")
		if status := f.Warder("rotation status shop/app"); strings.Count(status, "copy for") != 1 {
			t.Errorf("the copy with a new key has not replaced the old one:\n%s", status)
		}
	})
}

//suite:slow
func TestRotationWaitsForACopy(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		for range 4 {
			f.job("--max-age 10m", "ann")
		}
		time.Sleep(150 * time.Second)
		f.set("update shop/app", "DB_USER", "bob")
		f.Fails("rotation wait shop/app --timeout 5s", "1 of 1", "copy for sh", "silent")

		f.start("exec"+withCopy+"-- false").expectEnd(1, `\A\z`)
		f.saved("ann")
		f.Fails("rotation wait shop/app --timeout 5s", "copy for")
		f.job("--max-age 2m", "bob")
		f.Warder("rotation wait shop/app --timeout 5s")

		f.set("update shop/app", "DB_USER", "eve")
		time.Sleep(100 * time.Second)
		f.saved("bob")
		f.Fails("rotation wait shop/app --timeout 5s", "copy for")
		f.Warder("rotation wait shop/app --timeout 3m")
		f.saved("")
	})
}

//suite:slow
func TestRefusalDeletesTheCopy(t *testing.T) {
	for name, refuse := range map[string]string{
		"policy": "policy delete shop/web --yes", "identity": "identity revoke workload:shop/web --yes",
		"secret": "credential delete shop/app --yes --stop-programs",
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newCopyFixture(t)
			const deleted = "deleted the copy .*(DENIED|NOT_FOUND|IDENTITY|CERTIFICATE)"
			for _, path := range []string{"copy", "plain", "restart"} {
				f.job("--copy $DIR/"+path, "ann")
			}
			running := []*program{
				f.startServer("--copy $DIR/plain", "ann"), f.startServer("--copy $DIR/restart --restart", "ann"),
				f.start(agentCopy + "--copy $DIR/agent"),
			}
			defer running[2].exitCode()
			defer running[2].stop()
			f.awaitCopy("agent secrets")
			f.Warder(refuse)
			for _, p := range running {
				p.await(&p.stderr, deleted)
			}
			f.jobSays("", "", deleted)
			if name == "policy" {
				f.Warder("rotation status shop/app", "!copy for")
			}
			f.crash(running[0])
			running[1].expectEnd(2, "the program was stopped")
			time.Sleep(time.Minute)
			f.stopNode()
			for _, path := range []string{"copy", "plain", "restart", "agent"} {
				f.jobSays("--copy $DIR/"+path, "", "there is none.*deleted after a refusal")
			}
		})
	}
}

//suite:slow
func TestCopyHasTheLastGoodValues(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		ready := fmt.Sprintf("! grep -q bad %s/user", f.Dir)
		p := f.start(agentCopy+"--max-age 3m --reload true --ready-timeout 20s --ready", ready)
		defer func() { p.stop(); p.expectEnd(0, "") }()
		f.awaitCopy("current")
		f.set("update shop/app", "DB_USER", "bad")
		testnode.Eventually(t, "the bad value is on trial", func() error {
			if got := f.ReadFile("user"); got != "bad" {
				return fmt.Errorf("the file has %q", got)
			}
			return nil
		})
		f.saved("ann")
		p.await(&p.stderr, "returns to its previous version")
		time.Sleep(4 * time.Minute) // the copy stays confirmed, although its version is not the active one
		f.saved("ann")

		f.Warder("credential destroy shop/app 1 --yes")
		p.await(&p.stderr, "deleted the copy .*version 1 of shop/app is revoked or destroyed")
		time.Sleep(40 * time.Second)
		f.saved("")
		f.set("update shop/app", "DB_USER", "bob")
		f.Warder("rotation wait shop/app --timeout 2m")
		f.awaitCopy("current")
		f.saved("bob")
	})
}

//suite:slow
func TestCopyLosesValuesThatFailAfterTheirPass(t *testing.T) {
	for _, flags := range []string{"--wait", "--restart"} {
		testnode.Subtest(t, flags, func(t *testing.T) {
			f := newCopyFixture(t)
			p := f.startServer(flags, "ann")
			f.awaitCopy("current")
			f.crash(p)
			p.expectEnd(3, "deleted the copy .*the program has failed")
			f.saved("")

			f.job("", "ann")
			f.stopNode()
			p = f.startServer(flags, "ann")
			time.Sleep(15 * time.Second)
			f.crash(p) // these values have worked before
			f.saved("ann")
		})
	}
}

//suite:slow
func TestIdleCopyStaysFreshWithoutWritesToTheCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		f.job("", "ann")
		plain := f.startServer("--max-age 8s --refresh 1s", "ann")
		time.Sleep(12 * time.Second)
		f.saved("ann")
		f.finish(plain)
		f.job("", "ann")

		p := f.start(agentCopy + "--max-age 1m")
		defer func() { p.stop(); p.expectEnd(0, "") }()
		f.awaitCopy("current")
		time.Sleep(5 * time.Minute) // until the cluster has swept the consumers that have ended
		before := f.Node.StateHash(t)
		time.Sleep(3 * time.Minute)
		if after := f.Node.StateHash(t); string(after) != string(before) {
			t.Error("the cluster's state has changed")
		}
		f.Warder("rotation status shop/app", "!silent", "copy for agent secrets")
		f.jobSays("--endpoint https://127.0.0.1:1", "ann", "another command keeps the copy")
	})
}

func TestProgramFromACopyCatchesUpOrStops(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		const flags = "--restart --max-age 30s --refresh 1s --stop-timeout 100ms"
		f.job(flags, "ann")
		f.set("update shop/app", "DB_USER", "bob")
		f.stopNode()
		p := f.startServer(flags, "ann")
		f.startNode()
		p.await(&p.stdout, "ann\nbob\n")
		f.Warder(waitLong)
		f.finish(p)
		f.saved("bob")
		f.job(flags, "bob")
		f.stopNode()
		time.Sleep(15 * time.Second)

		began := time.Now()
		p = f.startServer(flags, "bob")
		p.expectEnd(2, "the program was stopped(.|\n)*has not confirmed the secret for too long")
		if ran := time.Since(began); ran < 13*time.Second || ran >= 30*time.Second {
			t.Errorf("the program has run for %s", ran)
		}
		f.jobSays(flags+" --wait=false", "", "its --max-age is 30s")
	})
}

func TestCopyWithAnExpiredCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		f.Warder("identity create workload:shop/brief --ttl 1h --out $DIR/brief")
		const brief = "--context $DIR/brief/context.yaml"
		f.job(brief, "ann")
		f.stopNode()
		time.Sleep(2 * time.Hour)
		f.jobSays(brief+" --restart", "ann", "using the copy")
		f.startNode()
		f.jobSays(brief, "", "expired", "!copy")
		f.stopNode()
		f.job(brief, "ann")
	})
}

func TestCopyOfAWorkloadThatSignsIn(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.Test(t, func(t *testing.T) {
		f, stub := withCopyKey(programFixture{testnode.NewFixtureWithIssuers(t)}), stubissuer.New(t)
		f.Warder("identity create workload:shop/web --out $DIR/web")
		f.permit()
		f.set("put shop/app --profile static", "DB_USER", "ann")
		f.WriteFile("keys", []byte(stub.JWKS()))
		f.Warder("issuer add shop/ci --preset jwt --require sub=job --identity workload:shop/web --audience warder" +
			" --single-use=false --keys-file $DIR/keys --url " + stub.URL)
		writeToken := func(subject string) {
			f.WriteFile("token", []byte(stub.Token("warder", stubissuer.Claims{"sub": subject})))
		}
		const signIn = " --sign-in shop/ci --proof @$DIR/token --refresh 5s "
		writeToken("job")
		for _, path := range []string{"copy", "plain", "restart"} {
			f.job(signIn+"--copy $DIR/"+path, "ann")
		}
		f.job(signIn+"--copy $DIR/brief --max-age 20s", "ann")
		f.set("update shop/app", "DB_USER", "bob")
		f.Check(os.Remove(filepath.Join(f.Dir, "token")))
		f.jobSays(signIn, "", "--proof", "!using the copy")

		f.stopNode()
		f.jobSays(signIn, "ann", "using the copy") // the platform has no token either
		writeToken("job")
		f.startServer(signIn+"--copy $DIR/brief --restart --max-age 20s", "ann").expectEnd(2, "for too long")
		f.jobSays("", "", "belongs to a sign-in at shop/ci")
		plain := f.startServer(signIn+"--copy $DIR/plain", "ann")
		restarting := f.startServer(signIn+"--copy $DIR/restart --restart", "ann")
		f.startNode()
		restarting.await(&restarting.stdout, "bob\n")
		f.Await("rotation status shop/app", `(?m)^old .* (\d+-\w+)|\d+-\w+.* old `) // the plain program
		f.finish(plain)
		f.finish(restarting)

		f.job(signIn+"--copy $DIR/plain", "bob")
		f.stopNode()
		writeToken("other")
		late := f.startServer(signIn+"--copy $DIR/plain --restart", "bob")
		f.startNode()
		late.expectEnd(2, "deleted the copy")
		f.jobSays(signIn, "", "deleted the copy .*sign in")
	})
}
