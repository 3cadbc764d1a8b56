package secrets_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// awaitSwitch waits until all consumers of shop/app have its new version, which is a minute before the all-clear.
func (f programFixture) awaitSwitch() {
	f.T.Helper()
	isBehind := regexp.MustCompile(`(?m)^(old|unknown|silent) .*workload:`)
	for range 300 {
		status := f.Warder(showRotation)
		if strings.Contains(status, "in its first minute") && !isBehind.MatchString(status) {
			return
		}
		time.Sleep(time.Second)
	}
	f.T.Fatalf("the consumers have not switched:\n%s", f.Warder(showRotation))
}

//suite:slow
func TestAllClearIncludesTheMinuteInWhichAFailureCounts(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.startServers(1, underExec, startingIn(35*time.Second))
		f.set("update shop/app", "host", "two")
		f.Fails("rotation wait shop/app --timeout 1m", "can still fail in its first minute")
		f.Warder("rotation wait shop/app --timeout 20s")
		f.set("update shop/app", "host", "crash")
		f.Fails(waitLong, "has failed with version 3")
	})
}

// formerReader has read shop/app, and sends reports of its own making.
type formerReader struct {
	programFixture
	*client.Client
	tag []byte
}

func (f programFixture) readAs(name string) formerReader {
	f.asOwnIdentity(name)
	c := testnode.Dial(f.T, f.configOf(name))
	store, err := client.NewSecretStore(f.T.Context(), c, client.SecretStoreConfig{Names: []string{"shop/app"}})
	f.Check(err)
	defer store.Close()
	secret, err := store.GetTagged("shop/app")
	f.Check(err)
	return formerReader{f, c, secret.Tag}
}

const forbidFormer = `forbid (principal == Workload::"shop/former", action == Action::"credential.reveal", resource);`

func (r formerReader) reportFailedPod(id string) {
	failed := &warderv1.Dependent{Program: "pod", State: warderv1.ConsumerState_CONSUMER_STATE_FAILED}
	_, err := r.Consumers.ReportUse(r.T.Context(), &warderv1.ReportUseRequest{
		Consumer: id, Sequence: 1, Secrets: []*warderv1.HeldSecret{{Name: "shop/app", Tag: r.tag, Dependents: []*warderv1.Dependent{failed}}},
	})
	r.Check(err)
}

func TestFailedPodOfAFormerReaderDoesNotCount(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		former := f.readAs("former")
		former.reportFailedPod("before")
		f.Fails(waitForApp, "has failed")
		f.Pipe(forbidFormer, "policy put shop/former -")
		f.Warder(waitForApp)
		former.reportFailedPod("after")
		f.Warder(waitForApp)
		f.Says("status", "!has failed")
	})
}

func (r formerReader) reportDown(id string) {
	_, err := r.Consumers.ReportMember(r.T.Context(), &warderv1.ReportMemberRequest{
		Consumer: id, Sequence: 1, Program: "sleep", State: warderv1.MemberState_MEMBER_STATE_DOWN,
		Secrets: []*warderv1.MemberSecret{{Name: "shop/app", LatestTag: r.tag, GivenTag: r.tag, PreviousTag: r.tag}},
	})
	r.Check(err)
}

func TestMembersOfAFormerReaderStopNoGroup(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers, former := f.startServers(1, underExec), f.readAs("former")
		former.reportDown("first")
		former.reportDown("second")
		f.Pipe(forbidFormer, "policy put shop/former -")
		former.reportDown("third")
		former.reportDown("fourth")
		f.set("update shop/app", "host", "two")
		time.Sleep(20 * time.Second)
		expectHosts(t, servers, "one two")
	})
}
