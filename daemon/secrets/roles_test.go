// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/testnode"
)

// rolesWith has the roles that get each action. A role with a kind gets it only as that kind.
var rolesWith = map[string]string{
	"viewer reader editor owner planner deployer": "credential.read",
	"reader editor owner":                         "credential.reveal",
	"editor owner deployer":                       "credential.write credential.rotate",
	"owner":                                       "grant.read grant.write",
	"editor owner":                                "credential.delete",
	"operator:editor owner":                       "credential.restore",
	"workload:viewer workload:reader workload:editor": "token.issue",
	"planner":          "plan.check",
	"planner deployer": "identity.read policy.read issuer.read limit.read device.read signer.read database-role.read",
	"deployer": `identity.create identity.update identity.set-groups policy.write issuer.add issuer.remove limit.write device.configure
		signer.write rotation.configure database-role.write`,
	"": `system.status system.debug system.seal cluster.read cluster.join-token cluster.remove cluster.upgrade cluster.step-down
		cluster.rotate-root cluster.rotate-authority cluster.rotate-data cluster.exposure cluster.rotate-tokens cluster.set-product
		cluster.recovery-window cluster.rotate-delegation recovery.challenge recovery.drill identity.revoke identity.issue-certificate
		policy.test policy.review approval.approve approval.break-glass credential.destroy credential.sign credential.use rotation.run
		key.create key.read key.rotate key.sign key.destroy key.encrypt key.decrypt key.rewrap key.certify key.reset-version
		token.inspect token.revoke token.federate token.delegate audit.read audit.acknowledge
		backup.create backup.export backup.read backup.schedule trading.halt trading.resume trading.close exchange.configure
		device.enrolment-token device.renew device.import device.set-state acme.order certificate.issue certificate.revoke
		database.write database.read database.connect database.revoke signer.revoke ssh.sign ssh.forward
		alert.read alert.acknowledge alert.configure notify.read notify.write`,
}

func rolesFor(t *testing.T, action policy.Action) []string {
	for roles, actions := range rolesWith {
		if slices.Contains(strings.Fields(actions), string(action)) {
			return strings.Fields(roles)
		}
	}
	t.Fatalf("decide which roles get the action %s, and add it to rolesWith", action)
	return nil
}

// mayEver reports whether a set can permit an action on some resource of a namespace.
func mayEver(set *policy.Set, who identity.Principal, spec policy.ActionSpec, namespace string) bool {
	return slices.ContainsFunc(spec.Resources, func(kind policy.ResourceType) bool {
		on := policy.Resource{Type: kind, Namespace: identity.MustName(namespace), Name: who.Name}
		switch kind { //nolint:exhaustive // the others have names
		case policy.Cluster, policy.Audit:
			on = policy.Resource{Type: kind, Namespace: policy.SystemNamespace()}
		case policy.Namespace:
			on.Name = identity.Name{}
		}
		groups := []identity.Name{identity.MustName("team")}
		return set.CouldPermit(policy.Request{Principal: who, Groups: groups, Action: spec.Name, Resource: on})
	})
}

func TestEachRoleAgainstEveryAction(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:shop/a")
		f.Warder("identity create workload:shop/a")
		check := func(grantee, role, storedIn, member string) {
			document := policy.Document{Namespace: identity.MustName(storedIn), ID: identity.MustName("p")}
			document.Text = f.Warder("policy grant " + grantee + " " + role + " --dry-run")
			f.Warder("policy grant "+grantee+" "+role, "policy +"+storedIn+"/grant-")
			set := new(policy.Set).After(policy.Write{Document: document})
			who, err := identity.ParsePrincipal(member)
			f.Check(err)
			for spec := range policy.Actions() {
				roles := rolesFor(t, spec.Name)
				want := slices.Contains(roles, role) || slices.Contains(roles, who.Kind.String()+":"+role)
				if got := mayEver(set, who, spec, "shop"); got != (want && slices.Contains(spec.Principals, who.Kind)) {
					t.Errorf("%s as %s of %s: %s is %t", member, role, grantee, spec.Name, got)
				}
				if spec.Name != policy.TokenIssue && (mayEver(set, who, spec, "mail") || mayEver(set, who, spec, "system")) {
					t.Errorf("%s as %s of %s gets %s in another namespace", member, role, grantee, spec.Name)
				}
			}
		}
		for _, member := range []string{"operator:shop/a", "workload:shop/a"} {
			for _, role := range []string{"viewer", "reader", "editor"} {
				check(member, role, "shop", member)
				check("group:shop/team", role, "shop", member)
			}
		}
		check("operator:shop/a", "owner", "shop", "operator:shop/a")
		check("workload:shop/a", "planner", "system", "workload:shop/a")
		check("workload:shop/a", "deployer", "system", "workload:shop/a")
	})
}

func TestATeamGetsItsNamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		ann, job := identityIn(f, "operator:shop/ann", "--group team"), identityIn(f, "workload:shop/job", "--group team")
		bob := identityIn(f, "operator:system/bob", "")
		f.PutSecret("mail/db")
		f.Warder("policy grant group:shop/team editor", "group:shop/team is editor in the namespace shop", "!warning")
		f.Warder("policy grant operator:system/bob viewer --namespace shop", "!warning")
		f.Warder("policy grants --namespace shop", "shop +group:shop/team +editor +- +shop/", "operator:system/bob +viewer +- +system/")
		f.Warder("policy grants --namespace mail --format json", `"grants": \[\]`)
		f.Says("diagnose", "!cannot use this permit")

		f.Pipe("one", "secret put shop/db --field key=-"+ann, "undo +warder secret delete shop/db")
		update := func(value string) (undo string) {
			_, undo, _ = strings.Cut(f.Pipe(value, "secret update shop/db --field key=-"+ann), "with warder ")
			return strings.TrimSpace(undo)
		}
		outdated, latest := update("two"), update("three")
		f.Fails(outdated+ann, "CONFLICT") // it would also undo the later change
		f.Warder(latest + ann)
		f.Fails("secret update shop/db --generate key --grace 0s"+ann, "cannot be undone", "destroys the value that it replaces")
		f.Warder("secret delete shop/db --yes"+ann, "with warder secret restore shop/db")
		f.Warder("secret restore shop/db" + ann)
		f.Warder("secret get shop/db key"+job, "^two$")
		for _, final := range []string{
			"destroy shop/db 1 --yes", "delete shop/db --destroy --yes", "rotate shop/db --generate key --grace 0s",
		} {
			f.Fails("secret "+final+ann, "PERMISSION_DENIED")
			f.Fails("secret "+final+job, "PERMISSION_DENIED")
		}
		f.Warder("secret put shop/token --generate key" + job)
		f.Says("secret update shop/token --generate key"+job, "active version +2", "only a person can restore")
		f.Fails("secret restore shop/token --version 1"+job, "only a person can restore")
		f.Warder("credential rollback shop/token" + job)
		f.Warder("secret list --namespace shop"+job, "shop/db", "shop/token")
		f.Warder("secret list -A"+bob, "shop/db", "!mail")
		f.Warder("secret history shop/db"+bob, "active")
		f.Fails("secret get shop/db"+bob, "PERMISSION_DENIED")

		f.Warder("policy revoke group:shop/team editor", "no longer editor")
		f.Fails("secret get shop/db"+ann, "PERMISSION_DENIED")
		f.Fails("policy revoke group:shop/team editor", "has no grant")
		f.Warder("policy grant operator:system/bob reader --namespace shop")
		f.Fails("policy revoke operator:system/bob viewer --namespace shop", "keeps credential.read by system/grant-reader-bob")
	})
}

func TestARoleForSecretsNeverCoversAKey(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const key = " --field api_key=env:KEY --field secret=env:KEY --no-check"
		f.Warder("credential put shop/main --profile binance" + key)
		f.PutSecret("shop/db")
		f.Warder("policy grant group:shop/team editor")
		for _, who := range []string{"operator:shop/ann", "workload:shop/job"} {
			as := identityIn(f, who, "--group team")
			for _, command := range []string{
				"secret get shop/main", "credential show shop/main", "credential rotate shop/main" + key,
				"credential delete shop/main --yes",
				"secret annotate shop/main --owner me", "credential put shop/other --profile binance" + key,
			} {
				f.Fails(command+as, "PERMISSION_DENIED")
			}
			f.Warder("credential list --namespace shop"+as, "shop/db", "!shop/main")
		}
		// Another permit for the key gets no token from the role.
		const namesKey = `permit (principal is Workload, action == Action::"credential.reveal", resource == Credential::"shop/main");`
		f.Pipe(namesKey+testnode.WithoutToken, "policy put shop/all -")
		f.Fails("secret get shop/main --context $DIR/workload-shop-job/context.yaml", "needs a permit for token.issue")
	})
}

func TestAGrantWithoutEffectIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, who := range []string{
			"operator:shop/ann", "workload:shop/ci", "workload:system/ci", "workload:shop/old", "workload:shop/shut",
		} {
			f.Warder("identity create " + who)
		}
		f.Warder("identity disable workload:shop/old --yes")
		f.Pipe(`forbid (principal == Workload::"shop/shut", action, resource);
			forbid (principal == Workload::"shop/ci", action, resource)
			unless { principal.sign_in.method == "jwt" };
			forbid (principal in Group::"shop/shut", action, resource in Namespace::"shop");`, "policy put shop/shut -")
		for arguments, refusal := range map[string]string{
			"operator:shop/ann deployer":                       "only for a workload",
			"group:shop/team planner":                          "only for a workload",
			"group:shop/team owner":                            "only for a person",
			"group:shop/shut editor":                           "shop/shut#2",
			"group:shop/team reader --path secret/shop":        "such as secret/shop/",
			"group:shop/team reader --prefix=":                 "empty",
			"workload:shop/ci deployer --prefix shop-":         "whole namespace",
			"group:shop/team reader --namespace mail --for 1h": "isolated",
			"operator:shop/ann boss":                           "unknown role",
			"operator:shop/anne reader":                        "does not exist",
			"workload:shop/cj deployer":                        "does not exist",
			"workload:shop/old reader":                         "is disabled",
			"workload:shop/shut reader":                        "a forbid keeps .* shop/shut#0",
			"operator:shop/ann reader --namespace mail":        "isolated",
			"workload:system/ci editor --namespace shop":       "only in its own namespace",
			"workload:system/ci reader":                        "--namespace shop",
			"device:shop/meter reader":                         "invalid identity",
			"operator:shop/ann reader --for 31d":               "30 days",
			"operator:shop/ann reader --for 0s":                "30 days",
			"operator:shop/ann reader --until 2h":              "--for 2h",
			"operator:shop/ann reader --until 1999-01-01":      "30 days",
		} {
			f.Fails("policy grant "+arguments, refusal)
		}
		f.Pipe(`forbid (principal, action == Action::"credential.reveal", resource in Namespace::"shop");`, "policy put shop/closed -")
		f.Fails("policy grant group:system/developers reader --namespace shop", "a forbid keeps .* shop/closed")
		f.Warder("policy delete shop/closed --yes")
		f.Warder("policy grants -A", "!shop")
		f.Warder("policy grant workload:shop/ci reader") // that forbid has a condition
	})
}

func TestAFolderFollowsGrants(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:shop/ann")
		f.Warder("policy grant group:shop/team viewer")
		f.Warder("policy grant operator:shop/ann reader --for 2h")
		f.Warder("secret allow shop/db operator:shop/ann --for 2h --no-check")
		f.Warder("export $DIR/config shop", "grant-viewer-team", "!timed")
		f.Warder("apply $DIR/config --check", "skip policy shop/timed-reader-ann.* ends by itself at 2", "skip policy shop/timed-db-ann")
		f.Warder("policy grant operator:shop/ann editor")
		f.Warder("apply $DIR/config --prune --yes", "use warder policy revoke", "no changes")
		f.Warder("policy revoke group:shop/team viewer")
		f.Fails("apply $DIR/config --yes", "policy revoke has ended this access")

		text := f.Warder("policy grant operator:shop/ann reader --for 2h --dry-run")
		name := regexp.MustCompile(`timed-reader-\S+`).FindString(f.Warder("policy list --namespace shop"))
		f.Pipe(regexp.MustCompile(`\d{4}(-\d\d-\d\dT)`).ReplaceAllString(text, "2099$1"), "policy put shop/"+name+" -")
		f.Warder("export $DIR/later shop", name) // only an end within 30 days hides a grant
	})
}
