package daemon_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon"
	"warder/internal/testkit/testnode"
)

// wrongClocks is a cluster in which the test sets the clocks of some nodes. As on a real machine, that is no running time.
type wrongClocks struct {
	*testnode.Fixture
	awaitMembers func()
	restart      func()
	clockError   atomic.Int64
	skipped      atomic.Int64 // time that has passed for all clocks, and as running time
}

// newWrongClocks starts some nodes. The clocks of the first few are the ones that go wrong.
func newWrongClocks(t *testing.T, nodes, wrong int) *wrongClocks {
	c, backups := &wrongClocks{}, t.TempDir()
	trueTime := func() time.Time { return time.Now().Add(time.Duration(c.skipped.Load())) }
	cluster := testnode.NewClusterFixture(t, nodes, func(all []*testnode.Node) {
		for i, n := range all {
			n.Config.Backup.Destination, n.Config.Audit.Retention.MaxAge, n.Clock = backups, 90*testnode.Day, trueTime
			if i < wrong {
				n.Clock = func() time.Time { return trueTime().Add(time.Duration(c.clockError.Load())) }
			}
			n.ChangeProgram = func(p *daemon.Program) { p.MemberClockSkew, p.RunningClock, p.LimiterClock = 0, trueTime, time.Now }
		}
	})
	c.Fixture, c.awaitMembers = cluster.Fixture, cluster.AwaitMembers
	c.restart = func() {
		c.Check(cluster.Runs[c.Node].End())
		cluster.Start(c.Node)
	}
	return c
}

// goWrong sets the clocks wrong for a minute, and calls meanwhile in the middle of it.
func (c *wrongClocks) goWrong(by time.Duration, meanwhile func()) {
	c.clockError.Store(int64(by))
	time.Sleep(30 * time.Second)
	meanwhile()
	time.Sleep(30 * time.Second)
	c.clockError.Store(0)
	time.Sleep(15 * time.Second) // the nodes trust their clocks again, and renew their certificates
	c.awaitMembers()
}

// wantOpenSSL checks what an MQTT broker would say about a device's certificate.
func (c *wrongClocks) wantOpenSSL(device, pattern string) {
	c.T.Helper()
	verify := exec.CommandContext(c.T.Context(), "openssl", "verify", "-crl_check", "-CAfile", "devices.pem", "-CRLfile", "devices.crl",
		"-attime", unixText(time.Now()), filepath.Join(device, "certificate.pem"))
	verify.Dir = c.Dir
	output, _ := verify.CombinedOutput() // it fails for a revoked device
	c.Match("(openssl verify "+device+")", string(output), []string{pattern})
}

func unixText(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) }

//suite:slow
func TestAWrongClockDestroysNothing(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) { checkWrongClocks(newWrongClocks(t, 1, 1), true) })
}

// checkWrongClocks sets the clocks 400 days ahead, and then 400 days back. isBelieved means that a majority has the wrong time.
func checkWrongClocks(c *wrongClocks, isBelieved bool) {
	c.SetUpRecovery("shares")
	c.Warder("device ca create plant/devices --custody sealed")
	c.Warder("device profile put plant/meters --issuer devices --lifetime 90d")
	tokens := map[string]string{}
	for _, name := range []string{"healthy", "stolen", "lost", "shipped"} {
		tokens[name] = c.Warder("device token plant/" + name + " --profile meters")
	}
	for _, name := range []string{"healthy", "stolen", "lost"} {
		c.Pipe(tokens[name], "device enrol --enrolment-token - --out $DIR/"+name)
	}
	c.Warder("device revoke plant/stolen --yes")

	c.Pipe("first", "secret put shop/deleted --field a=-")
	c.Warder("secret delete shop/deleted --yes")
	c.Warder("credential put binance --profile binance --field api_key=env:KEY --field secret=env:KEY")
	c.Pipe("new", "credential rotate binance --field api_key=env:KEY --field secret=- --grace 1h --no-check")
	c.Warder("key create plant/signing --custody sealed --owner device:plant/healthy --purpose telemetry")
	c.Warder("rotation schedule plant/signing --every 90d")

	c.Pipe("value", "secret put shop/db --field a=-")
	c.Pipe("permit (principal, action, resource);", "policy put shop/all -")
	c.Warder("identity create workload:shop/web --out $DIR/web")
	const asWeb = " --context $DIR/web/context.yaml"
	for _, name := range []string{"valid", "revoked"} {
		issued := c.Warder("token issue --grant credential.reveal=credential:shop/db --ttl 1h --format json" + asWeb)
		c.WriteFile(name, []byte(jsonText(issued, "token")))
		if name == "revoked" {
			c.Warder("token revoke " + jsonText(issued, "id"))
		}
	}

	var backups []string
	for range 4 {
		backups = append(backups, c.BackUp("--full", "full"))
	}
	c.Warder("backup schedule --every 1h --keep 30d")

	c.goWrong(400*testnode.Day, func() {
		if isBelieved { // what root does, when all certificates seem expired
			c.Retry("identity revoke device:plant/lost --yes --socket $SOCKET")
			c.Warder("operator certificate admin --socket $SOCKET --out $DIR/rescue")
			c.Warder("backup create --full --socket $SOCKET")
		}
		c.restart()
	})
	c.goWrong(-400*testnode.Day, func() {})
	if !isBelieved {
		c.Warder("identity revoke device:plant/lost --yes")
	}

	c.Warder("agent crl plant/devices --out $DIR/devices.crl --ca-out $DIR/devices.pem --once")
	c.wantOpenSSL("healthy", ": OK")
	c.wantOpenSSL("stolen", "certificate revoked")
	c.wantOpenSSL("lost", "certificate revoked")
	c.Pipe(tokens["shipped"], "device enrol --enrolment-token - --out $DIR/shipped")
	c.Warder("secret get shop/db a --token @$DIR/valid"+asWeb, "value")
	c.Fails("secret get shop/db a --token @$DIR/revoked"+asWeb, "TOKEN_REVOKED")
	c.Warder("secret restore shop/deleted")
	c.Warder("secret get shop/deleted a", "first")
	c.Warder("credential show binance", `1 +retired`)
	c.Warder("key show plant/signing", `1 +active`)
	newest := c.BackUp("--full", "full")
	for _, id := range backups {
		c.Warder("backup verify " + id)
	}
	c.Warder("backup verify", newest)
	c.Says("diagnose", "!clock once showed")
}

// Before release 0.8.0, a node believed each jump of its clock at once.
func TestDiagnoseFindsAJumpOfTheClockThatWasBelieved(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.ClockOffset.Store(int64(400 * testnode.Day))
		time.Sleep(15 * time.Second)
		f.ClockOffset.Store(0)
		time.Sleep(15 * time.Second)
		f.Says("diagnose", "clock once showed "+time.Now().Add(400*testnode.Day).UTC().Format(time.DateOnly), "warder device ca rotate")
		f.Warder("operator rotate tokens --drop-old")
		f.Says("diagnose", "!clock once showed")
	})
}

func jsonText(output, field string) string {
	return regexp.MustCompile(`"` + field + `": +"(.*)"`).FindStringSubmatch(output)[1]
}

// The clock jumps past the end of a grace period, and stays there. The node is restarted after half a day.
func TestAJumpOfTheClockCountsAfterADayOfRunningTime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c := newWrongClocks(t, 1, 1)
		pass := func(d time.Duration) {
			c.skipped.Add(int64(d))
			time.Sleep(15 * time.Second)
		}
		for _, name := range []string{"waits", "destroyed"} {
			c.Warder("credential put " + name + " --profile binance --field api_key=env:KEY --field secret=env:KEY")
			c.Pipe("new", "credential rotate "+name+" --field api_key=env:KEY --field secret=- --grace 3d --no-check")
		}
		c.clockError.Store(int64(5 * testnode.Day))
		pass(0)
		pass(time.Hour)
		c.Pipe("newer", "credential rotate destroyed --field api_key=env:KEY --field secret=- --grace 0s --no-check")
		c.Warder("credential destroy destroyed 1 --yes")
		c.Warder("credential show destroyed", `1 +destroyed`, `2 +destroyed`) // commands never wait
		pass(11 * time.Hour)
		c.restart()
		c.awaitMembers()
		pass(11 * time.Hour)
		c.Warder("credential show waits", `1 +retired`)
		pass(2 * time.Hour)
		c.Warder("credential show waits", `1 +destroyed`)
	})
}

func TestAnEnrolmentUnderAWrongClockRevokesTheEarlierCertificate(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		c := newWrongClocks(t, 1, 1)
		c.Warder("device ca create plant/devices --custody sealed")
		c.Warder("device profile put plant/meters --issuer devices --lifetime 1h")
		for _, name := range []string{"swapped", "healthy"} {
			c.Pipe(c.Warder("device token --profile meters plant/"+name), "device enrol --enrolment-token - --out $DIR/"+name)
		}
		c.goWrong(2*time.Hour, func() {
			c.Pipe(c.Warder("device token plant/swapped --re-enrol"), "device enrol --enrolment-token - --out $DIR/new-board")
		})
		c.Warder("agent crl plant/devices --out $DIR/devices.crl --ca-out $DIR/devices.pem --once")
		c.wantOpenSSL("swapped", "certificate revoked")
		c.wantOpenSSL("healthy", ": OK")
	})
}

func TestCommandsUnderAWrongClockLoseNothing(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		c := newWrongClocks(t, 1, 1)
		c.Warder("device ca create plant/devices --custody sealed")
		c.Warder("device profile put plant/meters --issuer devices --lifetime 90d")
		c.Pipe(c.Warder("device token plant/healthy --profile meters"), "device enrol --enrolment-token - --out $DIR/healthy")
		c.Warder("secret recovery-window 7d --yes")
		c.Pipe("first", "secret put shop/deleted --field a=-")
		c.Warder("secret delete shop/deleted --yes")
		const fetchList = "agent crl plant/devices --out $DIR/devices.crl --ca-out $DIR/devices.pem --once"

		c.goWrong(14*testnode.Day, func() {
			c.Warder("secret recovery-window 30d --yes")
			c.Warder(fetchList)
			c.wantOpenSSL("healthy", "CRL is not yet valid")
		})
		c.Warder("secret restore shop/deleted")
		c.Warder("secret get shop/deleted a", "first")
		c.Warder(fetchList)
		c.wantOpenSSL("healthy", ": OK")
	})
}
