package secrets_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// reportUse sends a report of the consumer "job", whose program keeps its values however long it is silent.
func reportUse(t *testing.T, n *testnode.Node, sequence uint64, held ...*warderv1.HeldSecret) {
	t.Helper()
	_, err := n.Client.Consumers.ReportUse(t.Context(), &warderv1.ReportUseRequest{Consumer: "job", Sequence: sequence, Secrets: held})
	testnode.FailOn(t, err)
}

func putAndHold(t *testing.T, n *testnode.Node, name string) *warderv1.HeldSecret {
	n.PutSecret(t, "default", name)
	return &warderv1.HeldSecret{Name: "default/" + name, Tag: tagOf(t, n, name)}
}

// expectJob checks the state of the consumer "job". An empty state means that the secret does not list it.
func expectJob(t *testing.T, n *testnode.Node, name, state string) {
	t.Helper()
	listed, err := n.Client.Consumers.ListConsumers(t.Context(), &warderv1.ListConsumersRequest{Namespace: "default", Name: name})
	testnode.FailOn(t, err)
	got := ""
	for _, c := range listed.GetConsumers() {
		if c.GetId() == "job" {
			got = c.GetState().String()
		}
	}
	if got != state {
		t.Errorf("the job's state for %s is %q, want %q", name, got, state)
	}
}

func TestForgettingAConsumerSparesItsOtherSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		reportUse(t, n, 1, putAndHold(t, n, "one"), putAndHold(t, n, "two"))
		n.CallJSON(t, "ConsumerService/ForgetConsumers", `{"namespace":"default","name":"one","consumer":"job"}`)
		expectJob(t, n, "one", "")
		expectJob(t, n, "two", "CONSUMER_STATE_CURRENT")
	})
}

func TestADelayedReportReplacesNoLaterOne(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		reportUse(t, n, 2, putAndHold(t, n, "one"))
		reportUse(t, n, 1)
		expectJob(t, n, "one", "CONSUMER_STATE_CURRENT")
		reportUse(t, n, 3)
		expectJob(t, n, "one", "")
	})
}

func TestARepeatedVersionNumberGivesNoAllClear(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app"}, Consumer: &client.ConsumerConfig{KeepsFirstValues: true}})
		f.Warder(waitForApp, "consumers: 1")
		f.Warder("secret delete shop/app --yes --stop-programs")
		f.Warder("secret put shop/app --generate DB_USER")
		f.Fails(waitForApp, `old +1 `)
	})
}

func TestAConsumerThatNeverReportsStillBlocksDaysLater(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var offset atomic.Int64
		n := testnode.New(t, "one")
		n.Clock = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		n.StartCluster(t)
		n.PutSecret(t, "default", "one")
		n.Permit(t, "default", "all", `permit (principal is Workload, action, resource);`)
		web := n.WithToken(t, n.Workload(t, "default", "web"),
			`{"ttl":"60s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}]}`)
		request := n.Request(t.Context(), web, testnode.RevealRPC, []byte(testnode.CredentialOne))
		request.Header.Set("Warder-Consumer", "job/1")
		web.Ask(t, request)
		n.WantOutput(t, 0, []string{"secret", "rotate", "default/one", "--generate", "a"})
		expectJob(t, n, "one", "CONSUMER_STATE_UNKNOWN")
		for range 2 { // it becomes silent, and then its record is deleted
			time.Sleep(10 * time.Second)
			offset.Add(int64(2 * testnode.Day))
		}
		time.Sleep(time.Minute)
		expectJob(t, n, "one", "")
		n.WantOutput(t, 0, []string{"rotation", "status", "default/one"}, "workload:default/web read it", "1 of 1 consumers")
	})
}

func TestNamespacesThatShareASecretSeeOnlyTheirOwnConsumers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.PutSecret("vendor/db")
		readerIn := func(namespace string) string {
			who := fmt.Sprintf("workload:%s/web", namespace)
			as := identityIn(f, who, "")
			f.Warder("secret allow vendor/db " + who)
			f.Warder("secret get vendor/db" + as)
			return as
		}
		shop, mail := readerIn("shop"), readerIn("mail")
		f.Warder("rotation status vendor/db"+shop, "shop/web", "!mail/web", "1 more")
		f.Warder("rotation status vendor/db"+mail, "mail/web", "!shop/web", "1 more")
		f.Warder("rotation status vendor/db", "shop/web", "mail/web")
	})
}
