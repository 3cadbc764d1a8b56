package daemon_test

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/cli"
	"warder/daemon"
	"warder/hsm"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// faultyToken needs keyTime for a root key, and other requests wait while it is busy.
// While it is away or locked, it fails its health check.
type faultyToken struct {
	hsm.Token
	keyTime                  time.Duration
	isAway, isLocked, isBusy atomic.Bool
}

func (f *faultyToken) IsFailing() bool { return f.isAway.Load() || f.isLocked.Load() }
func (f *faultyToken) AllowLogin()     { f.isLocked.Store(false) }

func (f *faultyToken) Check(ctx context.Context) error {
	if f.IsFailing() {
		return hsm.ErrUnavailable
	}
	if err := f.wait(ctx); err != nil {
		return err
	}
	return f.Token.Check(ctx)
}

func (f *faultyToken) NodeKey(ctx context.Context) (hsm.Signer, error) {
	if err := f.wait(ctx); err != nil {
		return nil, err
	}
	return f.Token.NodeKey(ctx)
}

func (f *faultyToken) wait(ctx context.Context) error {
	if f.isBusy.Load() {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (f *faultyToken) CreateRootKey(ctx context.Context, label string) (hsm.RootKey, error) {
	select {
	case <-time.After(f.keyTime):
		return f.Token.CreateRootKey(ctx, label)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// launch starts a node with the token, and returns the flag for its socket.
func (f *faultyToken) launch(t *testing.T, n *testnode.Node) string {
	n.ChangeProgram = func(p *daemon.Program) {
		p.WrapToken = func(token hsm.Token) hsm.Token { f.Token = token; return f }
	}
	n.Launch(t)
	n.SocketClient(t)
	return " --socket " + filepath.Join(n.Config.DataDir, "warder.sock")
}

func TestCommandsWaitForASlowHSM(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		variables := map[string]string{"HOME": t.TempDir()}
		one := (&faultyToken{keyTime: 75 * time.Second}).launch(t, testnode.NewMember(t, "one"))
		two := (&faultyToken{keyTime: 75 * time.Second}).launch(t, testnode.NewMember(t, "two"))
		for _, command := range []string{"init" + one, "rotate root --yes", "join" + two} {
			var output testnode.LockedBuffer
			code := cli.Run(t.Context(), cli.Env{ // a fixture would set --timeout
				Args: strings.Fields("operator " + command), Network: memnet.Of(t), Stdout: &output, Stderr: &output,
				Getenv: func(name string) string { return variables[name] },
			})
			if code != 0 || strings.Count(output.String(), "waiting for") < 5 {
				t.Fatalf("%s: exit code %d, want 0 and progress:\n%s", command, code, &output)
			}
		}
	})
}

// An HSM that generates an RSA key can do nothing else for minutes.
func TestStatusAnswersWhileTheHSMIsBusy(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		token, f := &faultyToken{}, &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "one")}
		f.Warder("operator init" + token.launch(t, f.Node))
		token.isBusy.Store(true)
		f.Warder("status", "node key +sha256:", "warning +the HSM is busy")
		f.Warder("status --format json", "has not answered within 2s")
	})
}

func TestLostHSMShowsAtOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		token, f := &faultyToken{}, &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "one")}
		socket := token.launch(t, f.Node)
		f.Warder("operator init" + socket)
		token.isAway.Store(true)
		time.Sleep(7 * time.Second)
		f.Warder("status", "hsm +failing")
		f.Fails("operator unseal"+socket, "HSM does not work", "!still sealed")
		awaitProbe(t, f.Node, "/readyz", http.StatusOK)
		awaitProbe(t, f.Node, "/readyz/hsm", http.StatusServiceUnavailable)

		token.isLocked.Store(true)
		token.isAway.Store(false)
		f.Warder("operator unseal" + socket)
		f.Warder("status", "hsm +healthy")
		awaitProbe(t, f.Node, "/readyz/hsm", http.StatusOK)
		f.Warder("operator seal --yes" + socket)
		awaitProbe(t, f.Node, "/readyz/hsm", http.StatusServiceUnavailable)
	})
}

func TestACMEKeyAvoidsANodeWithoutItsHSM(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two := testnode.NewMember(t, "one"), testnode.NewMember(t, "two")
		token, f := &faultyToken{}, &testnode.Fixture{T: t, Dir: t.TempDir(), Node: one}
		f.Warder("operator init" + token.launch(t, one))
		f.Warder("operator join" + new(faultyToken).launch(t, two))
		f.Warder("device ca create plant/devices")
		f.Warder("device profile put plant/servers --issuer devices --acme --subject CN={name} --lifetime 90d")
		f.Warder("identity create workload:plant/broker")
		token.isAway.Store(true)
		time.Sleep(7 * time.Second)
		command := "device acme key workload:plant/broker --profile servers --endpoint https://" + one.Config.API.Advertise
		f.Says(command, "HSM of node one does not work")
		f.Warder(command+" --endpoint https://"+two.Config.API.Advertise, two.Config.API.Advertise)
	})
}
