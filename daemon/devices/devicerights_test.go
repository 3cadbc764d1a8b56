package devices_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestAFactoryCannotChooseAnotherProfile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		const factory, refusal = " --context $DIR/factory/context.yaml", "also needs device.import"
		f.Warder("device profile put plant/clients --issuer devices")
		f.Warder("device profile put plant/sensors --issuer devices")
		f.Warder("device profile put plant/brokers --issuer devices --server --dns broker.example.com")
		f.Pipe("name\nlisted\n", "device import - -n plant --profile clients")
		f.Warder("identity create operator:plant/factory --out $DIR/factory")
		f.Pipe(`permit (principal is Operator, action == Action::"device.enrolment-token", resource);`, "policy put plant/factory -")

		f.Fails("device token plant/listed --profile brokers"+factory, refusal)
		f.Fails("device token plant/listed --profile sensors"+factory, refusal)
		f.Fails("device token plant/unlisted --profile brokers"+factory, refusal)
		f.Warder("device token plant/listed" + factory)
		f.Warder("device token plant/listed --profile clients" + factory)
		f.Warder("device token plant/unlisted --profile clients" + factory)
		f.Fails("device token plant/unlisted --profile brokers"+factory, refusal)

		f.Pipe(`permit (principal is Operator, action in [Action::"device.enrolment-token", Action::"device.import"], resource);`, "policy put plant/factory -")
		f.Warder("device token plant/listed --profile brokers" + factory)
	})
}

func TestNothingEndsASuspensionWithoutTheApprovalToResume(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		f.Pipe("name,id\nheld,A\nfree,B\nlost,C\nused,D\n", "device import - -n plant --profile meters")
		f.enrol("used")
		for _, name := range []string{"held", "lost", "used"} {
			f.Warder("device suspend plant/" + name)
		}
		f.Warder("device revoke plant/lost --yes", "revoked")
		f.Warder("identity create operator:system/second --group admins --out $DIR/second")
		f.Pipe(`@approvals("1") forbid (principal, action == Action::"device.set-state", resource) when { context.state == "active" };`, "policy put system/resume -")

		for _, command := range []string{"resume plant/held", "delete plant/held --yes", "replace plant/held --id A --yes", "replace plant/used --id E --yes"} {
			f.Fails("device "+command, "approval")
		}
		f.Fails("identity enable device:plant/used", "approval")
		f.Fails("identity create device:plant/held", "approval")
		f.Warder("device delete plant/free --yes")
		for _, name := range []string{"held", "used"} {
			f.Warder("device revoke plant/" + name + " --yes")
			f.Fails("device token plant/"+name, "is suspended")
		}
		f.Fails("device delete plant/held --yes", "approval")

		f.Warder("policy delete system/resume --yes")
		f.Warder("device resume plant/used", "revoked")
		f.token("used")
		f.Warder("device delete plant/held --yes")
	})
}

func TestIdentityRightsAloneEndNoSuspension(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		const clerk = " --context $DIR/clerk/context.yaml"
		const permit = `permit (principal is Operator, action in [Action::"identity.update", Action::"identity.create", Action::"policy.write"`
		f.Pipe("name\nheld\n", "device import - -n plant --profile meters")
		f.enrol("used")
		f.Warder("device suspend plant/held")
		f.Warder("device suspend plant/used")
		f.Warder("identity create operator:plant/clerk --out $DIR/clerk")
		f.Pipe(permit+"], resource);", "policy put plant/clerk -")
		f.Fails("identity enable device:plant/used"+clerk, "also needs device.set-state")
		f.Fails("identity create device:plant/held"+clerk, "also needs device.set-state")
		f.Warder("identity create device:plant/other" + clerk)
		f.Pipe(permit+`, Action::"device.set-state"], resource);`, "policy put plant/clerk -")
		f.Warder("identity enable device:plant/used" + clerk)
		f.Warder("device show plant/used", "state +active")
	})
}

func TestTheInventoryIsAFactorysQuota(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		const factory = " --context $DIR/factory/context.yaml"
		f.Warder("device profile put plant/lamps --issuer devices")
		f.Warder("device profile put plant/sensors --issuer devices")
		f.Pipe("name,profile\nlamp,lamps\nsensor,sensors\nplain,\n", "device import - -n plant")
		f.Warder("identity create operator:plant/factory --out $DIR/factory")
		f.Pipe(`permit (principal is Operator, action == Action::"device.enrolment-token", resource) when { context.listed && context.profile == "lamps" };`,
			"policy put plant/factory -")
		for _, device := range []string{"unlisted", "unlisted --profile lamps", "sensor", "sensor --profile lamps", "plain", "plain --profile lamps"} {
			f.Fails("device token plant/"+device+factory, "PERMISSION_DENIED")
		}
		first, second := f.Warder("device token plant/lamp"+factory), f.Warder("device token plant/lamp --profile lamps"+factory)
		f.Pipe(first, "device enrol --enrolment-token - --out $DIR/lamp")
		f.refuses(nil, "/.well-known/est/simpleenroll", strings.TrimSpace(second), newDeviceKey(t).csr, "^409 ")
		f.Fails("device token plant/lamp --re-enrol"+factory, "may not read whether", "--keep-readings=false")
		f.Fails("device token plant/lamp --re-enrol --keep-readings"+factory, "also needs identity.issue-certificate")
	})
}

func TestAStationCreatesTokensUnattended(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		const station = " --context $DIR/station/context.yaml"
		f.Pipe("name\na\nb\nstolen\n", "device import - -n plant --profile meters")
		f.Warder("device revoke plant/stolen --yes")
		f.Warder("identity create workload:plant/station --out $DIR/station")
		f.Pipe(`permit (principal == Workload::"plant/station", action, resource);`, "policy put plant/station -")
		f.Fails("device token plant/a"+station, "names Workload and the action")
		f.Pipe(`permit (principal == Workload::"plant/station", action == Action::"device.enrolment-token", resource);`, "policy put plant/station -")
		f.Pipe(f.Warder("device token plant/a"+station), "device enrol --enrolment-token - --out $DIR/a")
		f.Warder("identity show device:plant/a", "groups +meters")
		for device, cause := range map[string]string{
			"unlisted": "APPROVAL_REQUIRED", "unlisted --profile meters": "PERMISSION_DENIED", "b --group admins": "PERMISSION_DENIED", "stolen": "PERMISSION_DENIED",
			"a --re-enrol --keep-readings": "also needs identity.issue-certificate",
		} {
			f.Fails("device token plant/"+device+station, cause)
		}
		token := strings.TrimSpace(f.Warder("device token plant/b" + station))
		f.Warder("identity revoke workload:plant/station --yes")
		f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
	})
}

func TestNewTokensEndALostList(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		f.Pipe("name,batch\na,7\nb,7\n", "device import - --keep-column batch -n plant --profile meters")
		tokens := func(arguments string) []string {
			return regexp.MustCompile(`wet1\.\S+`).FindAllString(f.Warder("device token -n plant "+arguments), -1)
		}
		lost, other := append(tokens("--label batch=7"), tokens("plain")...), f.token("other")
		fresh := append(tokens("--label batch=7 --revoke-earlier"), tokens("plain --revoke-earlier")...)
		tokens("--label batch=7") // without the flag, it ends none
		if len(lost) != 3 || len(fresh) != 3 {
			t.Fatalf("got %d and %d tokens", len(lost), len(fresh))
		}
		reasons := []string{"a later token has revoked it", "a later token has revoked it", "it is unknown"} // plain has no entry
		for i, token := range lost {
			f.WriteFile("token", []byte(token))
			f.Fails("device enrol --enrolment-token @$DIR/token --out $DIR/thief", reasons[i])
			f.Pipe(fresh[i], "device enrol --enrolment-token - --out $DIR/"+strconv.Itoa(i))
		}
		f.obtain(nil, enrolPath, other, newDeviceKey(t))
	})
}
