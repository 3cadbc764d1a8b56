package daemon_test

import "testing"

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
