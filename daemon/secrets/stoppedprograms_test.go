package secrets_test

import (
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
		f.Warder("secret put shop/other --generate DB_USER")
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
		f.WantExit(2, "secret delete shop/app --yes --destroy", "--stop-programs")
		f.Warder("secret update shop/app --remove SPARE")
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
		f.Warder("diagnose", "receiver shop/team")
		f.Warder("secret delete shop/team --yes") // it gets nothing anyway
	})
}
