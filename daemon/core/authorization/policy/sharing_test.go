package policy_test

import (
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// A member of a group must not escape the forbids of a shared secret's namespace by creating another member.
func TestManagingAnIdentityRespectsTheForbidsOfSharedSecrets(t *testing.T) {
	set := compile(t,
		doc(t, "system/share", `@share("read")
			permit (principal in Group::"shop/a", action == Action::"credential.reveal", resource == Credential::"vendor/db");`),
		doc(t, "vendor/careful", `@approvals("1") forbid (principal is Operator, action == Action::"credential.reveal", resource);`),
		doc(t, "vendor/not-ann", `forbid (principal, action, resource) when { principal.name == "ann" };`),
		doc(t, "bystander/not-ann", `@approvals("2") forbid (principal, action, resource) when { principal.name == "ann" };`))
	groups := []identity.Name{identity.MustName("a")}
	ann := policy.Subject{Principal: principal(t, identity.Operator, "shop/ann"), Groups: groups}
	job := policy.Subject{Principal: principal(t, identity.Workload, "shop/job"), Groups: groups}
	if avoided := set.RequirementsAvoidedAs(ann, job); len(avoided.Approvals) != 1 {
		t.Errorf("as the workload, the operator avoids %+v", avoided)
	}
	if missing, _ := set.RightsBeyondCaller(ann, job); len(missing) != 1 {
		t.Errorf("the workload has more rights by %v", missing)
	}
	job.Groups = nil
	if missing, _ := set.RightsBeyondCaller(ann, job); len(missing) > 0 || !set.RequirementsAvoidedAs(ann, job).IsZero() {
		t.Errorf("nothing is shared with the workload, but it has more rights by %v", missing)
	}
}
