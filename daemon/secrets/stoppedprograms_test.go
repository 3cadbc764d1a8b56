package secrets_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestEachCommandKeepsWhatProgramsAndReceiversUse(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("secret update shop/app --generate PORT --generate SPARE")
		f.Warder("secret put shop/other --generate OTHER")
		f.WriteFile("app.env", []byte("DB_USER=ann\n"))
		f.WriteFile("large", []byte(strings.Repeat("x", 600_000)))
		p := f.start("agent secrets --file $DIR/port=app:PORT")
		time.Sleep(5 * time.Second)
		for _, command := range []string{
			"secret update shop/app --remove PORT",
			"secret update shop/app --remove PORT --field LARGE=@$DIR/large",
			"secret rotate shop/app --replace --generate DB_USER",
			"secret restore shop/app --version 1",
			"credential rollback shop/app",
			"secret copy shop/other shop/app --overwrite",
			"secret import $DIR/app.env app --namespace shop --existing replace",
			"secret import $DIR/app.env app --namespace shop --existing replace --dry-run",
		} {
			f.WantExit(2, command, `takes the field PORT of shop/app from shop/web \(agent secrets on `, "--stop-programs")
		}
		f.WantExit(2, "credential delete shop/app --yes", `takes shop/app from shop/web \(agent secrets on `)
		f.WantExit(2, "secret delete shop/app --yes --destroy", "leaked value at once.*--stop-programs")
		f.Warder("secret update shop/app --remove SPARE")

		f.Warder("secret put shop/shared --generate LEVEL")
		f.WriteFile("binary", []byte("a\x00b"))
		const exec = "exec --env-defaults shared --env-from other --env-from app --env OWN=app:PORT -- sh -c"
		whole := f.start(exec, `echo up; while [ -e "$0" ]; do sleep 0.02; done`, f.Dir+"/binary")
		defer os.Remove(f.Dir + "/binary")
		whole.await(&whole.stdout, "up\n")
		time.Sleep(5 * time.Second)
		f.Warder("secret update shop/app --generate late.one --generate OWN")
		for _, field := range []string{"--generate PORT", "--generate late-one", "--generate LD_PRELOAD", "--field BINARY=@$DIR/binary"} {
			f.WantExit(2, "secret update shop/other "+field, `takes shop/other from shop/web \(sh on .* at the next start`, "--stop-programs")
		}
		f.Warder("secret update shop/other --generate LEVEL --generate OWN") // other flags say which field wins
		f.Warder("secret update shop/other --generate PATH --stop-programs")
		f.Warder("secret update shop/other --generate MORE") // it harms no further
		f.Warder("secret update shop/other --remove PATH")
		f.WantExit(2, "secret update shop/other --remove OTHER", "takes the field OTHER")
		f.Check(os.Remove(f.Dir + "/binary"))
		whole.expectEnd(0, "")
		f.Warder("secret delete shop/other --yes")

		p.stop()
		p.expectEnd(0, "")
		f.Warder("secret delete shop/app --yes")

		notified := testnode.NotifiedFixture{Fixture: f.Fixture, Receivers: stubreceiver.New(t)}
		f.Node.Config.Notify.PrivateNetworks = []string{"127.0.0.1/32"}
		notified.Restart(0)
		notified.AddReceiver("shop/team", "ntfy", "token=first")
		const moves = "stops all messages to the receiver shop/team; .* warder notify add shop/team --type ntfy --credential NAME"
		f.WriteFile("url", []byte(notified.Receivers.Fields("ntfy")["url"]+"-other"))
		f.WantExit(2, "secret update shop/team --field url=@$DIR/url", moves)
		f.WantExit(2, "secret update shop/team --generate url", moves)
		f.WantExit(2, "secret delete shop/team --yes", moves)
		f.Warder("secret update shop/team --generate token")
		f.Warder("secret update shop/team --field url=@$DIR/url --stop-programs")
		if out, _, code := f.Try("diagnose", ""); code == 0 || !strings.Contains(out, "receiver shop/team") {
			t.Errorf("want a failure that names the receiver; got the exit code %d and\n%s", code, out)
		}
		f.Warder("secret delete shop/team --yes") // it gets nothing anyway
	})
}

//suite:slow
func TestARestartedProgramUsesTheFieldsThatItHasGot(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.WriteFile("running", nil)
		defer os.Remove(f.Dir + "/running")
		p := f.start("exec --env-from app --restart -- sh -c", `echo "up$NEW"; while [ -e "$0" ]; do sleep 0.02; done`, f.Dir+"/running")
		p.await(&p.stdout, "up\n")
		f.set("update shop/app", "NEW", "-with-new")
		p.await(&p.stdout, "up-with-new\n")
		time.Sleep(5 * time.Second)
		f.WantExit(2, "secret update shop/app --remove NEW", "takes the field NEW", "--stop-programs")
		f.WantExit(2, "secret restore shop/app --version 1", "takes the field NEW")
		f.Check(os.Remove(f.Dir + "/running"))
		p.expectEnd(0, "")
	})
}
