package secrets_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

const (
	readAsWeb  = "credential show shop/app --reveal --context $DIR/web/context.yaml"
	waitForApp = "rotation wait shop/app --timeout 100ms"
	printUser  = `echo "$USER"; exec sleep 600`
)

func (f programFixture) rotate(user string) { f.set("update shop/app", "DB_USER", user) }

//suite:slow
func TestAllClearWaitsForTheLastReplica(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		replicas := f.startServers(6, "exec --env host=app:host --restart --spread 1500ms")
		f.set("update shop/app", "unused", "1")
		f.Warder("rotation wait shop/app", `active version: 2, consumers: 6`)
		f.set("update shop/app", "host", "two")
		f.Fails(waitForApp, `old +2 +sleep on \S+ \(workload:shop/web, \d+-\w+\)`, "!sleep 600", "[2-6] of 6 consumers")
		f.Warder("rotation status --format json", `"reader"`, "CONSUMER_STATE_OLD")
		f.Warder(waitLong)
		for _, p := range replicas {
			if strings.Count(p.stderr.String(), "starts again") != 1 {
				t.Errorf("at the all-clear, a replica has not restarted once: %s", &p.stderr)
			}
		}
		f.Warder("rotation status --format json", `!"reader"`)
		f.Warder("policy delete shop/web --yes")
		time.Sleep(time.Second)
		f.Warder(waitForApp, "consumers: 0")
	})
}

func TestPlainExecCountsUntilItEnds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.start("exec --env-from app -- true").expectEnd(0, `\A\z`)
		p := f.start("exec --env-from app -- sh -c", fmt.Sprintf(`echo started; until test -e %s/end; do sleep 0.01; done`, f.Dir))
		p.await(&p.stdout, "started")
		f.rotate("bob")
		f.Fails(waitForApp, `old +1 +sh on`, "1 of 1")
		f.Warder("audit search --action credential.reveal", "version 1", "!version 2")
		f.WriteFile("end", nil)
		p.expectEnd(0, `\A\z`)
		f.Warder(waitForApp, "consumers: 0")
	})
}

//suite:slow
func TestFilesCountUntilTheirReloadSucceeds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		start := func(file string) *program {
			p := f.start("agent secrets --refresh 1s --spread 0s --file $DIR/"+file+"=app:DB_USER --reload", "test ! -e "+f.Dir+"/broken")
			p.await(&p.stderr, "the certificate expires")
			return p
		}
		repair := func() { f.Check(os.Remove(filepath.Join(f.Dir, "broken"))) }
		p := start("user")
		f.Warder("rotation wait shop/app")
		f.WriteFile("broken", nil)
		f.rotate("bob")
		f.Fails("rotation wait shop/app --timeout 30s", `down +1 +agent secrets on.*reload command has failed`)
		repair()
		f.Warder(waitLong)
		f.Warder("credential update shop/app --remove DB_USER --stop-programs")
		f.Fails(waitForApp, `old +2 +agent secrets on`)

		p.stop()
		p.expectEnd(0, "")
		f.rotate("eve")
		other := start("another")
		f.Await("rotation status shop/app", `(?s)unknown +2 .*has ended.*current +4 `)
		f.WriteFile("broken", nil)
		p = start("user")
		f.Fails(waitForApp, `unknown +2 `, `unknown +4 .*not taken`)
		repair()
		f.Warder("rotation wait shop/app", "consumers: 2")
		for _, p := range []*program{p, other} {
			p.stop()
			p.expectEnd(0, "")
		}
	})
}

//suite:slow
func TestUnreportedReadsBlockUntilTheyAreForgotten(t *testing.T) {
	for name, flags := range map[string]string{
		"API":   "",
		"files": "--file $DIR/user=app:DB_USER",
		"Vault": "--vault-path secret/app=app --vault-token-file $DIR/token --vault-listen 127.0.0.1:0 --reload true",
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newProgramFixture(t)
			read := func() { f.Warder(readAsWeb) }
			if flags != "" {
				p := f.start("agent secrets " + flags)
				defer func() { p.stop(); p.expectEnd(0, "") }()
				read = func() { time.Sleep(time.Second) }
			}
			f.set("put shop/other --profile static", "a", "1")
			f.Warder(strings.Replace(readAsWeb, "app", "other", 1))
			f.set("update shop/other", "a", "2")
			f.Warder("credential show shop/app --reveal")
			read()
			for version, which := range []string{"workload:shop/web", "unknown"} {
				f.rotate(which)
				read()
				f.Warder("rotation forget shop/app silent", "forgotten +0")
				f.Fails(waitForApp, fmt.Sprintf(`unknown +%d +workload:shop/web read it`, version+1))
				f.Warder("rotation forget shop/app "+which, "forgotten +1")
				f.Warder(waitForApp, `old +1 +operator:system/admin`)
			}
			f.Fails("rotation wait shop/other --timeout 1s", `unknown +1 `)
			f.Fails("rotation forget shop/app workload:shop/wbe", "has no consumer")
			f.Fails("rotation wait shop/missing", "not found")
		})
	}
}

//suite:slow
func TestSilentConsumersExpireOnlyIfTheyStop(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		start := func(config client.ConsumerConfig) *goProgram {
			p := f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app"}, MaxAge: time.Minute, Consumer: &config})
			p.BeginSwitch()()
			time.Sleep(time.Second)
			p.link.Cut()
			return p
		}
		stops := start(client.ConsumerConfig{Program: "stops"})
		keeps := start(client.ConsumerConfig{Program: "keeps", KeepsFirstValues: true})
		start(client.ConsumerConfig{Program: "confirms", Confirms: true})
		time.Sleep(110 * time.Second)
		f.Warder(waitForApp, "!silent")
		time.Sleep(20 * time.Second)
		f.Warder(waitForApp, "silent +1 +stops")
		f.rotate("bob")
		f.Fails(waitForApp, "silent +1 +stops", "silent +1 +keeps", "3 of 3")
		time.Sleep(2 * time.Minute)
		out := f.Warder("rotation status shop/app", "!stops", "unknown +1 +keeps", "unknown +1 +confirms")
		f.Warder("rotation forget shop/app "+regexp.MustCompile(`keeps on .*, ([\w-]+)\)`).FindStringSubmatch(out)[1], "forgotten +1")
		f.Fails(waitForApp, "!keeps", "confirms")
		stops.link.Repair()
		keeps.link.Repair()
		time.Sleep(time.Minute)
		f.Warder("rotation status shop/app", "current +2 +stops", "old +1 +keeps")
	})
}

//suite:slow
func TestRestartedNodeFindsItsLastReads(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		restart := func() { // a node stores no reads when it stops
			f.Check(f.Run.End())
			f.Run = f.Node.Launch(t)
			f.Retry("credential list")
		}
		for version := 1; version < 3; version++ {
			f.Warder(readAsWeb)
			restart()
			f.rotate(fmt.Sprint(version))
			f.Fails(waitForApp, fmt.Sprintf(`unknown +%d `, version))
			f.Warder("rotation forget shop/app unknown")
			restart()
			f.Warder(waitForApp)
		}
	})
}

//suite:slow
func TestEachRestoreIsADoubt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewBackupFixture(t)}
		f.set("put shop/app --profile static", "DB_USER", "ann")
		for range 2 {
			f.Warder(waitForApp)
			f.Fails("rotation forget --restore", "nothing to forget")
			f.Restore(f.BackUp("", "full"))
			f.Retry("credential list")
			f.Fails(waitForApp, "rotation forget --restore")
			f.Fails("rotation forget --node "+f.Node.Config.Node, "nothing to forget")
			f.Warder("rotation forget --restore")
		}
	})
}

//suite:slow
func TestStoppedNodeIsADoubtEachTime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		cluster := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f, third := programFixture{cluster.Fixture}, cluster.Nodes[2]
		f.set("put shop/app --profile static", "DB_USER", "ann")
		for range 2 {
			f.Warder("rotation wait shop/app")
			f.Check(cluster.Runs[third].End())
			f.Fails(waitForApp, "node three has not sent its last reads")
			f.Says("rotation status", "node three", "!no reader of an old version")
			f.Warder("rotation forget --node three")
			f.Warder(waitForApp)
			cluster.Start(third)
			cluster.AwaitMembers()
		}
	})
}

func TestReviewSeesAProgramThatHasRunForAMonth(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("identity create workload:shop/old --out $DIR/old --ttl 90d")
		f.startGo("old", client.SecretStoreConfig{Names: []string{"shop/app"}, Consumer: &client.ConsumerConfig{KeepsFirstValues: true}})
		time.Sleep(10 * time.Second)
		f.ClockOffset.Add(int64(29 * testnode.Day)) // the operator's certificate lasts a day more
		time.Sleep(time.Minute)
		f.Warder("rotation status shop/app", "current +1 ")
		f.Says("policy review credential:shop/app --since 7d", "workload:shop/old .* 29 days ago")
		f.WriteFile("stop.cedar", []byte(`forbid (principal is Workload, action == Action::"credential.reveal", resource);`))
		f.Says("policy replay shop/stop $DIR/stop.cedar", "workload:shop/old")
	})
}

func TestExecNamesTheFieldsThatARotationDrops(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		p := f.start("exec --env-from app --restart -- sh -c", `echo "$DB_USER"; exec sleep 600`)
		p.await(&p.stdout, "ann\n")
		f.set("rotate shop/app --replace --stop-programs", "DB_USER", "bob")
		p.await(&p.stderr, "keeps its old values: .* db_password")
		f.Fails(waitForApp, `old +1 `)
		f.set("update shop/app", "DB_USER", "eve", "db.password", "two")
		p.await(&p.stdout, `\Aann\neve\n`)
		f.Warder("policy delete shop/web --yes")
		p.expectEnd(2, "the program was stopped")
	})
}

func TestProcessInTheBackgroundStillCounts(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		background := fmt.Sprintf(`setsid sh -c 'touch %s/up; while test -d %[1]s; do sleep 0.2; done' &
			until rm %[1]s/up 2>/dev/null; do sleep 0.01; done; `, f.Dir)
		f.start("exec --env USER=app:DB_USER -- sh -c", background).expectEnd(0, "")
		p := f.start("exec --env USER=app:DB_USER --restart -- sh -c", background+printUser)
		p.await(&p.stdout, "ann\n")
		f.rotate("bob")
		p.await(&p.stdout, "bob\n")
		f.Fails(waitForApp, `unknown +1 .*has ended`, `unknown +1 .*from an earlier start is still running`)
		f.Warder("policy delete shop/web --yes")
		p.expectEnd(2, "the program was stopped")
	})
}

func TestOperatorsAgentBlocks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("credential show shop/app --reveal")
		f.Warder("agent secrets --file $DIR/user=shop/app:DB_USER --once")
		for _, user := range []string{"bob", "eve", "joe"} {
			f.rotate(user)
			f.Fails(waitForApp, `unknown +1 +operator:system/admin`)
			f.Warder("credential show shop/app --reveal")
		}
	})
}

func TestDeletedFileIsNoSwitch(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		p := f.start("agent secrets --spread 0s --file $DIR/user=app:DB_USER --reload", "test -e "+f.Dir+"/user || echo reloaded")
		defer func() { p.stop(); p.expectEnd(0, "") }()
		p.await(&p.stderr, "the certificate expires")
		f.Warder("rotation wait shop/app")
		f.Warder("credential delete shop/app --yes --stop-programs")
		p.await(&p.stderr, "reloaded")
		time.Sleep(time.Second)
		f.set("put shop/app --profile static", "DB_USER", "bob")
		f.Warder("rotation wait shop/app", "consumers: 1")
		if got := f.ReadFile("user"); got != "bob" {
			t.Errorf("at the all-clear, the file has %q", got)
		}
	})
}

func TestForgottenProgramThatRunsBlocksAgain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app"}, Consumer: &client.ConsumerConfig{KeepsFirstValues: true}})
		f.rotate("bob")
		id := regexp.MustCompile(`web, ([\w-]+)\)`).FindStringSubmatch(f.Warder("rotation status shop/app"))[1]
		for range 2 {
			f.Says("rotation forget shop/app "+id, "blocks again")
			time.Sleep(time.Second)
			f.Fails(waitForApp, `old +1 `)
		}
	})
}

func TestJSONEscapesWhatCouldMisleadItsReader(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		const name = "ü\u202e\u009b\u007f\u200f\U000e0041"
		c := testnode.Dial(t, f.configOf("web"))
		store, err := client.NewSecretStore(t.Context(), c, client.SecretStoreConfig{
			Names: []string{"shop/app"}, Consumer: &client.ConsumerConfig{Program: name},
		})
		f.Check(err)
		defer store.Close()
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		store.Run(ctx, nil) // it reports the name
		f.Warder("rotation status shop/app --format json", regexp.QuoteMeta(`"ü\u202e\u009b\u007f\u200f\udb40\udc41"`))
	})
}

func TestAgentThatRunsOnceFailsWithItsProbe(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		const once = "agent secrets --once --reload true --ready-timeout 2s "
		f.start(once+"--file $DIR/first=app:DB_USER --ready true").expectEnd(0, "")
		f.start(once+"--file $DIR/second=app:DB_USER --ready false").expectEnd(1, "--ready has not succeeded")
	})
}

func TestValueThatAPersonsAgentServesBlocksARotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.ConnectAsOperator()
		read := &warderv1.RevealCredentialRequest{Namespace: "shop", Name: "app"}
		_, err := f.Node.Client.Credentials.RevealCredential(client.ForResponse(t.Context()), read)
		f.Check(err)
		f.rotate("bob")
		f.Fails(waitForApp, "system/admin")
	})
}
