package daemon_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestAFactoryCannotChooseAnotherProfile(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	const factory, refusal = " --context $DIR/factory/context.yaml", "also needs device.import"
	f.warder("device profile put plant/clients --issuer devices")
	f.warder("device profile put plant/sensors --issuer devices")
	f.warder("device profile put plant/brokers --issuer devices --server --dns broker.example.com")
	f.pipe("name\nlisted\n", "device import - -n plant --profile clients")
	f.warder("identity create operator:plant/factory --out $DIR/factory")
	f.pipe(`permit (principal is Operator, action == Action::"device.enrolment-token", resource);`, "policy put plant/factory -")

	f.fails("device token plant/listed --profile brokers"+factory, refusal)
	f.fails("device token plant/listed --profile sensors"+factory, refusal)
	f.fails("device token plant/unlisted --profile brokers"+factory, refusal)
	f.warder("device token plant/listed" + factory)
	f.warder("device token plant/listed --profile clients" + factory)
	f.warder("device token plant/unlisted --profile clients" + factory)
	f.fails("device token plant/unlisted --profile brokers"+factory, refusal)

	f.pipe(`permit (principal is Operator, action in [Action::"device.enrolment-token", Action::"device.import"], resource);`, "policy put plant/factory -")
	f.warder("device token plant/listed --profile brokers" + factory)
}

func TestNothingEndsASuspensionWithoutTheApprovalToResume(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	f.pipe("name,id\nheld,A\nfree,B\nlost,C\nused,D\n", "device import - -n plant --profile meters")
	f.enrol("used")
	for _, name := range []string{"held", "lost", "used"} {
		f.warder("device suspend plant/" + name)
	}
	f.warder("device revoke plant/lost --yes", "revoked")
	f.warder("identity create operator:system/second --group admins --out $DIR/second")
	f.pipe(`@approvals("1") forbid (principal, action == Action::"device.set-state", resource) when { context.state == "active" };`, "policy put system/resume -")

	for _, command := range []string{"resume plant/held", "delete plant/held --yes", "replace plant/held --id A --yes", "replace plant/used --id E --yes"} {
		f.fails("device "+command, "approval")
	}
	f.fails("identity enable device:plant/used", "approval")
	f.fails("identity create device:plant/held", "approval")
	f.warder("device delete plant/free --yes")
	for _, name := range []string{"held", "used"} {
		f.warder("device revoke plant/" + name + " --yes")
		f.fails("device token plant/"+name, "is suspended")
	}
	f.fails("device delete plant/held --yes", "approval")

	f.warder("policy delete system/resume --yes")
	f.warder("device resume plant/used", "revoked")
	f.token("used")
	f.warder("device delete plant/held --yes")
}

func TestIdentityRightsAloneEndNoSuspension(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	const clerk = " --context $DIR/clerk/context.yaml"
	const permit = `permit (principal is Operator, action in [Action::"identity.update", Action::"identity.create", Action::"policy.write"`
	f.pipe("name\nheld\n", "device import - -n plant --profile meters")
	f.enrol("used")
	f.warder("device suspend plant/held")
	f.warder("device suspend plant/used")
	f.warder("identity create operator:plant/clerk --out $DIR/clerk")
	f.pipe(permit+"], resource);", "policy put plant/clerk -")
	f.fails("identity enable device:plant/used"+clerk, "also needs device.set-state")
	f.fails("identity create device:plant/held"+clerk, "also needs device.set-state")
	f.warder("identity create device:plant/other" + clerk)
	f.pipe(permit+`, Action::"device.set-state"], resource);`, "policy put plant/clerk -")
	f.warder("identity enable device:plant/used" + clerk)
	f.warder("device show plant/used", "state +active")
}

func TestTheInventoryIsAFactorysQuota(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	const factory = " --context $DIR/factory/context.yaml"
	f.warder("device profile put plant/lamps --issuer devices")
	f.warder("device profile put plant/sensors --issuer devices")
	f.pipe("name,profile\nlamp,lamps\nsensor,sensors\nplain,\n", "device import - -n plant")
	f.warder("identity create operator:plant/factory --out $DIR/factory")
	f.pipe(`permit (principal is Operator, action == Action::"device.enrolment-token", resource) when { context.listed && context.profile == "lamps" };`,
		"policy put plant/factory -")
	for _, device := range []string{"unlisted", "unlisted --profile lamps", "sensor", "sensor --profile lamps", "plain", "plain --profile lamps"} {
		f.fails("device token plant/"+device+factory, "PERMISSION_DENIED")
	}
	first, second := f.warder("device token plant/lamp"+factory), f.warder("device token plant/lamp --profile lamps"+factory)
	f.pipe(first, "device enrol --enrolment-token - --out $DIR/lamp")
	f.refuses(nil, "/.well-known/est/simpleenroll", strings.TrimSpace(second), newDeviceKey(t).csr, "^409 ")
	f.fails("device token plant/lamp --re-enrol"+factory, "also needs identity.issue-certificate")
}

func TestAStationCreatesTokensUnattended(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	const station = " --context $DIR/station/context.yaml"
	f.pipe("name\na\nb\nstolen\n", "device import - -n plant --profile meters")
	f.warder("device revoke plant/stolen --yes")
	f.warder("identity create workload:plant/station --out $DIR/station")
	f.pipe(`permit (principal == Workload::"plant/station", action, resource);`, "policy put plant/station -")
	f.fails("device token plant/a"+station, "names Workload and the action")
	f.pipe(`permit (principal == Workload::"plant/station", action == Action::"device.enrolment-token", resource);`, "policy put plant/station -")
	f.pipe(f.warder("device token plant/a"+station), "device enrol --enrolment-token - --out $DIR/a")
	f.warder("identity show device:plant/a", "groups +meters")
	for device, cause := range map[string]string{
		"unlisted": "APPROVAL_REQUIRED", "unlisted --profile meters": "PERMISSION_DENIED", "b --group admins": "PERMISSION_DENIED", "stolen": "PERMISSION_DENIED",
		"a --re-enrol": "also needs identity.issue-certificate",
	} {
		f.fails("device token plant/"+device+station, cause)
	}
	token := strings.TrimSpace(f.warder("device token plant/b" + station))
	f.warder("identity revoke workload:plant/station --yes")
	f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
}

func TestNewTokensEndALostList(t *testing.T) {
	f := setUpFleet(newOperatorFixture(t), "")
	f.pipe("name,batch\na,7\nb,7\n", "device import - -n plant --profile meters")
	tokens := func(arguments string) []string {
		return regexp.MustCompile(`wet1\.\S+`).FindAllString(f.warder("device token -n plant "+arguments), -1)
	}
	lost, other := append(tokens("--label batch=7"), tokens("plain")...), f.token("other")
	fresh := append(tokens("--label batch=7 --revoke-earlier"), tokens("plain --revoke-earlier")...)
	tokens("--label batch=7") // without the flag, it ends none
	if len(lost) != 3 || len(fresh) != 3 {
		t.Fatalf("got %d and %d tokens", len(lost), len(fresh))
	}
	for i, token := range lost {
		f.writeFile("token", []byte(token))
		f.fails("device enrol --enrolment-token @$DIR/token --out $DIR/thief", "a later token has revoked it")
		f.pipe(fresh[i], "device enrol --enrolment-token - --out $DIR/"+strconv.Itoa(i))
	}
	f.obtain(nil, enrolPath, other, newDeviceKey(t))
}
