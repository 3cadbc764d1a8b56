package policy_test

import (
	"errors"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

const (
	// devicesRenewThemselves is part of the first policy of every cluster from before release 0.1.0.
	devicesRenewThemselves = `permit (principal is Device, action == Action::"device.renew", resource is Device) when { principal == resource };`
	provisionerIssues      = `permit (principal == Workload::"plant/provisioner", action == Action::"identity.issue-certificate", resource);`
)

func TestPoliciesThatNameDeviceRenewDecideRenewals(t *testing.T) {
	const forbidAll = `forbid (principal, action, resource);`
	for _, c := range []struct {
		name, path, text string
		want             bool
	}{
		{"no policy names the action", "system/rule", forbidAll, true},
		{"the old first policy", "system/rule", devicesRenewThemselves, true},
		{"a forbid of every action", "system/rule", devicesRenewThemselves + forbidAll, false},
		{"a permit for other devices", "plant/rule", `permit (principal in Group::"plant/new", action in [Action::"device.renew"], resource);`, false},
		{"a forbid in a condition", "plant/rule", `permit (principal, action, resource) unless { action == Action::"device.renew" };`, false},
		{"a forbid in another namespace", "shop/rule", `forbid (principal, action == Action::"device.renew", resource);`, true},
	} {
		set := compile(t, doc(t, c.path, c.text))
		if got := set.AllowsRenewal(policy.Request{Principal: principal(t, identity.Device, "plant/pump")}); got != c.want {
			t.Errorf("%s: the device may renew: %t, want %t", c.name, got, c.want)
		}
		if !set.AllowsRenewal(policy.Request{Principal: principal(t, identity.Workload, "plant/pump")}) {
			t.Errorf("%s: a workload may not renew", c.name)
		}
	}
	if policy.DenyAll(errors.New("not loaded")).AllowsRenewal(policy.Request{Principal: principal(t, identity.Device, "plant/pump")}) {
		t.Error("a device may renew while the policies are unknown")
	}
}

func TestOnlyAnExplicitPermitLetsAWorkloadIssueCertificates(t *testing.T) {
	const issue = `action == Action::"identity.issue-certificate"`
	request := policy.Request{
		Principal: principal(t, identity.Workload, "plant/provisioner"), Groups: []identity.Name{name(t, "staff")},
		Action: policy.IdentityIssueCertificate, Resource: resource(t, policy.Identity, "plant/pump"), Context: map[string]any{"kind": "device"},
	}
	for text, want := range map[string]bool{
		provisionerIssues: true,
		`permit (principal is Workload, ` + issue + `, resource);`:                         true,
		`permit (principal is Workload in Group::"plant/staff", ` + issue + `, resource);`: true,
		`permit (principal in Group::"plant/staff", ` + issue + `, resource);`:             false,
		`permit (principal is Workload, action, resource);`:                                false,
		provisionerIssues + `forbid (principal, action, resource);`:                        false,
	} {
		if got := compile(t, doc(t, "plant/rule", text)).Decide(request); got.Allow != want {
			t.Errorf("%s: got %+v, want allow = %t", text, got, want)
		}
	}
}
