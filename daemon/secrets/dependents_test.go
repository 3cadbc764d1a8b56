package secrets_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// reportCopies reports the active version of shop/app. Each dependent is named after its state, or is a current Secret.
func (f programFixture) reportCopies(id, copies string, states ...string) error {
	c, err := client.Dial(f.configOf("web"))
	f.Check(err)
	defer c.Close()
	store, err := client.NewSecretStore(f.T.Context(), c, client.SecretStoreConfig{Names: []string{"shop/app"}})
	f.Check(err)
	defer store.Close()
	secret, err := store.GetTagged("shop/app")
	f.Check(err)
	held := &warderv1.HeldSecret{Name: "shop/app", Tag: secret.Tag, Copies: strings.Fields(copies)}
	for _, name := range states {
		state := warderv1.ConsumerState(warderv1.ConsumerState_value["CONSUMER_STATE_"+name])
		dependent := &warderv1.Dependent{Program: name, Host: name, State: state}
		if strings.HasPrefix(name, "Secret ") {
			dependent.Host, dependent.State = "Kubernetes", warderv1.ConsumerState_CONSUMER_STATE_CURRENT
		}
		held.Dependents = append(held.Dependents, dependent)
	}
	time.Sleep(time.Second)
	_, err = c.Consumers.ReportUse(f.T.Context(), &warderv1.ReportUseRequest{
		Consumer: id, Sequence: uint64(time.Now().Unix()), Destination: "kubernetes", Secrets: []*warderv1.HeldSecret{held},
	})
	return err
}

func TestDependentsOfAConsumer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Check(f.reportCopies("first", "a", "CURRENT"))
		f.Warder(waitForApp, "consumers: 2")
		f.rotate("bob")
		f.Fails(waitForApp, `old +0 +CURRENT`) // before the next report

		f.Check(f.reportCopies("first", "a", "OLD", "UNSPECIFIED", "FAILED"))
		f.Fails(waitForApp, "has failed with version 2", "3 of 4")
		f.Says("status", "FAILED on")
		f.Warder("rotation forget shop/app unknown", "forgotten +1")
		f.Warder("rotation forget shop/app failed", "forgotten +1")
		f.Fails(waitForApp, `old +0 +OLD`, "1 of 2")

		time.Sleep(130 * time.Second) // it becomes silent
		f.Check(f.reportCopies("other", "b", "CURRENT"))
		f.Fails(waitForApp, `old +0 +OLD`)
		f.Check(f.reportCopies("next", "a c", "CURRENT"))
		f.Warder(waitForApp, "consumers: 4")

		err := f.reportCopies("large", "a", slices.Repeat([]string{strings.Repeat("x", 255)}, 256)...)
		if client.Reason(err) != warderv1.Reason_REASON_LIMIT_REACHED {
			t.Errorf("a report that would overfill its batch: %v", err)
		}
	})
}

func TestSuccessorLeavesOnlyTheSecretThatItLacks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Check(f.reportCopies("first", "a b", "Secret shop/a", "Secret shop/b"))
		f.Warder(waitForApp, "consumers: 1")
		time.Sleep(130 * time.Second) // it becomes silent
		f.rotate("bob")
		f.Check(f.reportCopies("elsewhere", "c", "Secret shop/b"))
		f.Check(f.reportCopies("next", "a", "Secret shop/a"))
		f.Fails(waitForApp, `silent +0 +Secret shop/b .*no agent updates it`, "!shop/a on")
		f.Fails("rotation forget shop/app silent", "Secret shop/b, which pods may still use", "!shop/a ")
		f.Warder("rotation forget shop/app silent --yes")
		f.Warder(waitForApp, "consumers: 2")
	})
}

func TestEphemeralFilesLeaveNoConsumer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		var reloads atomic.Int32
		program := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if reloads.Add(1) > 1 || r.Method != http.MethodPost {
				w.WriteHeader(http.StatusInternalServerError)
			}
		}))
		const agent = "agent secrets --ephemeral --spread 0s --file $DIR/user=app:DB_USER "
		f.start(agent).expectEnd(1, "requires --reload")
		f.start(agent+"--once").expectEnd(0, "")
		f.rotate("bob")
		f.Fails(waitForApp, `unknown +1 `) // the program may have started
		p := f.start(agent + "--reload " + program.URL)
		f.Warder("rotation wait shop/app", "consumers: 1")
		f.rotate("eve")
		f.Fails("rotation wait shop/app --timeout 30s", "down +2 .*reload command has failed")
		p.stop()
		p.expectEnd(0, "")
		f.rotate("ann")
		f.Warder(waitForApp, "consumers: 0")
	})
}

//suite:slow
func TestProgramThatIsNotRunningFailsNoRotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		const agent = "agent secrets --ephemeral --spread 0s --file $DIR/user=app:DB_USER "
		f.start(agent+"--once").expectEnd(0, "")
		program := memnet.NewServer(t, http.NotFoundHandler())
		program.Close()
		p := f.start(agent + "--reload " + program.URL)
		f.Warder("rotation wait shop/app", "consumers: 1")
		f.rotate("bob")
		f.Fails(waitLong, "unknown +1 .*nothing listens at the URL of --reload", "!failed")
		listener, err := memnet.Of(t).Listen("tcp", program.Listener.Addr().String())
		f.Check(err)
		started := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ReadHeaderTimeout: time.Minute}
		defer started.Close()
		go func() { _ = started.Serve(listener) }() // Close ends it
		f.Warder(waitLong, "consumers: 1")
		p.stop()
	})
}

// newSecretsServer imitates an API server without pods. It refuses the Secret "foreign", and all requests while isDown.
func newSecretsServer(t *testing.T, isDown *atomic.Bool) (url string) {
	var secret atomic.Value
	uid := rand.Text()
	return memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case isDown.Load():
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.HasSuffix(r.URL.Path, "foreign"):
			w.WriteHeader(http.StatusForbidden)
		case !strings.Contains(r.URL.Path, "secrets"):
			fmt.Fprint(w, `{"metadata": {"resourceVersion": "1"}}`)
		case len(body) > 0:
			secret.Store(strings.Replace(string(body), `"metadata":{`, `"metadata":{"resourceVersion":"1","uid":"`+uid+`",`, 1))
			fallthrough
		case secret.Load() != nil:
			fmt.Fprint(w, secret.Load())
		default:
			http.NotFound(w, r)
		}
	})).URL
}

//suite:slow
func TestOnlyTheSuccessorTakesOverFromAnAgentThatLackedASecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		const agent = "agent kubernetes --secret shop/db=app --watch-pods --margin 1s --server "
		own, other := agent+newSecretsServer(t, new(atomic.Bool)), agent+newSecretsServer(t, new(atomic.Bool))
		p := f.start(own + " --secret shop/foreign=app")
		f.Await(showRotation, "Secret shop/foreign")
		p.stop()
		p.expectEnd(0, "")
		unrelated := f.start(other)
		f.rotate("bob")
		f.Fails(waitLong, `unknown +1 +agent kubernetes`)
		p = f.start(own)
		f.Warder(waitLong, "consumers: 2")
		p.stop()
		unrelated.stop()
	})
}

// A CronJob's pod that starts just after a change can get the old value, although no list has shown it.
func TestSecretWithoutPodsBlocksForTheMargin(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		var isDown atomic.Bool
		command := "agent kubernetes --secret shop/db=app --watch-pods --margin 9s --server " + newSecretsServer(t, &isDown)
		p := f.start(command)
		time.Sleep(10 * time.Second)
		f.Warder(waitForApp, "consumers: 1")
		isDown.Store(true)
		f.rotate("bob")
		time.Sleep(10 * time.Second)
		f.Fails(waitForApp, `unknown +1 +agent kubernetes`, `Secret shop/db .*503`)
		p.stop()
		p.expectEnd(0, "")
		f.Fails(waitForApp, `unknown +1 +agent kubernetes`)
		isDown.Store(false)
		p = f.start(command)
		time.Sleep(8 * time.Second)
		f.Fails(waitForApp, `unknown +1 +Secret shop/db`, "2 of 2")
		time.Sleep(3 * time.Second)
		f.Warder(showRotation, "!Secret shop/db")
		f.Warder(waitLong, "consumers: 1")
		p.stop()
		p.expectEnd(0, "")
	})
}
