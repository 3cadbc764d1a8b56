package secrets_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestAllowAndDisallow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		web, api := identityIn(f, "workload:shop/web", "--group apps"), identityIn(f, "workload:shop/api", "")
		for _, name := range []string{"shop/db", "vendor/db", "system/db"} {
			f.PutSecret(name)
			f.PutSecret(name + "-2")
			for _, reader := range []string{"workload:shop/web", "workload:shop/web", "workload:shop/api", "group:shop/apps"} {
				f.Warder("secret allow "+name+" "+reader, "!warning")
			}
			f.Warder("secret get "+name+web, testnode.CanarySecret)
			f.Warder("secret history "+name+web, "active")
			f.Fails("secret get " + name + "-2" + web)
			f.Warder("secret readers "+name, `workload:shop/api +yes +\w+/allow-db-api-`)
			f.Fails("secret disallow "+name+" workload:shop/web", `is deleted, but access remains for workload:shop/web by \w+/allow-db-apps-`)
			f.Warder("secret get " + name + web)
			f.Warder("secret disallow " + name + " group:shop/apps")
			f.Fails("secret disallow "+name+" group:shop/apps", "has stored no policy")
			f.Fails("secret get " + name + web)
			f.Warder("secret get " + name + api)
		}
		f.Warder("policy review credential:vendor/db", "workload:shop/api +credential.reveal +yes +1", "workload:shop/web +credential.reveal +no")
		f.Fails("secret get vendor/missing"+api, "NAMESPACE_FOREIGN")
		f.Fails("secret get vendor/db-2"+api, "NAMESPACE_FOREIGN")
		const permit = `permit (principal == Workload::"shop/api", action == Action::"credential.reveal", resource == Credential::"vendor/db-2");`
		f.WriteFile("plain.cedar", []byte(permit))
		f.Fails("policy put system/plain $DIR/plain.cedar", "has no effect")
		f.WriteFile("share.cedar", []byte(`@share("read") `+permit))
		f.Says("policy replay system/plain $DIR/share.cedar", "no difference") // it would still lack a token
		const tokens = `permit (principal == Workload::"shop/api", action == Action::"token.issue", resource);`
		f.WriteFile("share.cedar", []byte(`@share("read") `+permit+tokens))
		f.Says("policy replay system/plain $DIR/share.cedar", "would have permitted 1 request .*vendor/db-2")

		f.Warder("export $DIR/files --namespace shop")
		f.Warder("secret allow shop/db-2 workload:shop/web")
		f.Says("apply $DIR/files --prune --yes", "use warder secret disallow")
		f.Warder("secret get shop/db-2" + web)

		f.Pipe(`forbid (principal is Workload, action, resource);`, "policy put vendor/closed -")
		f.Fails("secret allow vendor/db workload:shop/web", "a forbid keeps workload:shop/web from using it: vendor/closed")
		f.Warder("policy list --namespace vendor", "!allow-db-web-")
		f.Fails("secret allow shop/db workload:shop/wbe", "does not exist", "!exist.*exist")
		f.Fails("secret allow shop/bd workload:shop/web", "not found: shop/bd")
		f.Says("secret allow shop/db group:shop/none", "no identity is in") // a permit may precede the first member
		f.Says("policy grant group:shop/aps reader", "did you mean shop/apps")
		f.Fails("secret allow shop/db device:shop/web", "invalid identity or group")
	})
}

//suite:slow
func TestAProgramFollowsASharedSecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Pipe("one", "secret put vendor/api --field key=-")
		f.Warder("secret allow vendor/api workload:shop/web")
		p := f.start("exec --env KEY=vendor/api:key --restart --stop-timeout 100ms -- sh -c", `echo "$KEY"; exec sleep 120`)
		p.await(&p.stdout, "one\n")
		f.Pipe("two", "secret rotate vendor/api --field key=-")
		p.await(&p.stdout, "two\n")
		f.Await("secret history vendor/api", "consumer of version 2: sh on .*workload:shop/web")
		f.Warder("secret history vendor/api --format json", `"program": +"sh"`, `"stored_?[bB]y"`)
		f.Warder("secret disallow vendor/api workload:shop/web")
		p.expectEnd(2, "NAMESPACE_FOREIGN")
	})
}

func TestTheOwnersOfASharedSecretApproveItsReads(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		ann, owner := identityIn(f, "operator:shop/ann", ""), identityIn(f, "operator:vendor/bob", "")
		f.PutSecret("vendor/db")
		f.Pipe(`permit (principal, action == Action::"approval.approve", resource);
			@approvals("1") forbid (principal, action == Action::"credential.reveal", resource);`, "policy put vendor/careful -")
		f.Warder("secret allow vendor/db operator:shop/ann", "may read vendor/db, with the second factor or the approvals")
		_, refusal, _ := f.Try("secret get vendor/db"+ann, "")
		f.Warder("approval approve --yes " + testnode.PendingHash(t, refusal) + owner)
		f.Warder("secret get vendor/db"+ann, testnode.CanarySecret)
	})
}

func TestOnlyANarrowPermitOfSystemCanShare(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		admin := testnode.Start(t).Admin()
		const who, what, which = `principal in Group::"shop/a"`, `action in [Action::"credential.reveal"]`, `resource == Credential::"shop/db"`
		const valid = `@share("read") permit (` + who + ", " + what + ", " + which + ");"
		testnode.FailOn(t, admin.Put(t.Context(), "system", "p", valid))
		for _, c := range []struct{ namespace, old, changed string }{
			{"shop", "", ""}, {"system", `"read"`, `"write"`}, {"system", "permit", "forbid"},
			{"system", who, "principal"}, {"system", who, "principal is Workload"}, {"system", who, `principal in Namespace::"shop"`},
			{"system", what, "action"}, {"system", "]", `, Action::"credential.sign"]`}, {"system", "[", `[Action::"credential.rotate", `},
			{"system", which, "resource is Credential"}, {"system", which, `resource in Namespace::"shop"`},
		} {
			text := strings.Replace(valid, c.old, c.changed, 1)
			if err := admin.Put(t.Context(), c.namespace, "p", text); !strings.Contains(fmt.Sprint(err), "@share") {
				t.Errorf("%s in %s: %v", text, c.namespace, err)
			}
		}
	})
}

// TestOnlySharingJoinsNamespaces draws policies that release 0.5.0 can store, and adds a share to half of the sets.
//
//suite:slow
func TestOnlySharingJoinsNamespaces(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, random := testnode.Start(t), seedtest.Rand(t)
		pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
		statement := func(effect, namespace string) string {
			who, which := pick("", "is Workload"), pick("", "is Credential")
			if namespace != "vendor" {
				who = pick(who, `== Workload::"shop/web"`, `in Namespace::"shop"`)
			}
			if namespace != "shop" {
				which = pick(which, `== Credential::"vendor/db"`, `in Namespace::"vendor"`)
			}
			what := pick(`== Action::"credential.reveal"`,
				`in [Action::"credential.reveal", Action::"credential.read", Action::"credential.rotate"]`)
			if effect == "permit" {
				what = pick(what, "")
			}
			condition := pick("", `when { principal.namespace != resource.namespace }`, `unless { resource.namespace == "system" }`)
			if effect == "permit" && strings.Contains(who, "shop") && strings.Contains(which, "vendor") { // a node refuses that scope
				which, condition = "", condition+" when { resource "+which+" }"
			}
			return fmt.Sprintf("%s (principal %s, action %s, resource %s) %s;", effect, who, what, which, condition) // it covers the shared read
		}
		web, names := n.Workload(t, "shop", "web"), []string{"vendor/db", "vendor/missing", "shop/db", "system/db"}
		object := func(name string) string { return `"namespace":"` + strings.Replace(name, "/", `","name":"`, 1) + `"` }
		var grants []string
		for _, name := range names {
			if namespace, exists := strings.CutSuffix(name, "/db"); exists {
				n.PutSecret(t, namespace, "db")
			}
			const actions = `["credential.reveal","credential.read","credential.rotate"]`
			grants = append(grants, `{"actions":`+actions+`,"resource":{"type":"credential",`+object(name)+"}}")
		}
		n.Permit(t, "shop", "tokens", `permit (principal, action == Action::"token.issue", resource);`)
		web = n.WithToken(t, web, `{"ttl":"600s","grants":[`+strings.Join(grants, ",")+"]}")
		for round := range seedtest.Size(16, 400) {
			texts, isShared, forbidding := map[string]string{}, round%2 == 1, []string{"", "shop", "vendor", "system"}[round/2%4]
			if isShared {
				texts["system"] = `@share("read")
					permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource == Credential::"vendor/db");`
			}
			for _, namespace := range []string{"shop", "vendor", "system"} {
				texts[namespace] += statement("permit", namespace) + statement("permit", namespace)
				if namespace == forbidding {
					texts[namespace] += statement("forbid", namespace)
				}
				n.Permit(t, namespace, "drawn", texts[namespace])
			}
			for _, name := range names {
				for action, method := range map[string]string{"reveal": "Reveal", "read": "Get", "rotate": "Rotate"} {
					reason := n.Post(t, web, "/warder.v1.CredentialService/"+method+"Credential", "{"+object(name)+"}").Reason
					tested := n.CallJSON(t, "PolicyService/TestPolicy", `{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD",`+object("shop/web")+
						`},"context":[{"name":"loosens","boolValue":false}],"action":"credential.`+action+
						`","resource":{"type":"credential",`+object(name)+"}}")
					want := "NAMESPACE_FOREIGN"
					if isShared && name == "vendor/db" && action == "reveal" {
						want = map[bool]string{true: "PERMISSION_DENIED"}[forbidding != ""]
					}
					passes := reason == "" || reason == "INVALID_ARGUMENT" // the handler refuses a rotation without fields
					if passes != (tested["decision"] == "DECISION_ALLOW") || strings.HasPrefix(name, "vendor") && reason != want {
						t.Fatalf("%s %s gives %q, and the test says %v, with %v", action, name, reason, tested, texts)
					}
				}
			}
		}
	})
}

//suite:slow
func TestListsShowWhatAPersonMayUse(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, name := range []string{"shop/db", "shop/hidden", "vendor/db", "vendor/hidden", "mail/db", "mail/gone", "shop/hidden-gone"} {
			f.Warder("secret put " + name + " --generate a --owner " + strings.ReplaceAll(name, "/", "-"))
		}
		f.Warder("secret delete mail/gone --yes")
		f.Warder("secret delete shop/hidden-gone --yes")
		ann, dev := identityIn(f, "operator:shop/ann", ""), identityIn(f, "operator:system/dev", "")
		f.Fails("secret list -A"+ann, "PERMISSION_DENIED")
		f.Warder("secret allow vendor/db operator:shop/ann")
		f.Pipe(`permit (principal, action == Action::"credential.reveal", resource == Credential::"shop/db");
			permit (principal, action == Action::"credential.read", resource in Namespace::"mail");`, "policy put system/developers -")
		for _, list := range []string{"secret list -A", "credential list -A"} {
			f.Warder(list+ann, "shop/db", "vendor/db", "!hidden", "!mail", "!shop-db")
			f.Warder(list+dev, "shop/db", "mail/db", "!hidden", "!vendor", "!gone")
		}
		f.Warder("secret list"+ann, "shop/db", "!vendor")
		f.Warder("secret list -A --search shop-db"+ann, "!shop/db")
		f.Warder("secret list -A --deleted"+dev, "mail/gone", "!hidden", "!/db")
		f.Warder("secret history vendor/db"+ann, "!operator:")
		f.Pipe(`forbid (principal, action == Action::"credential.read", resource is Namespace);`, "policy put shop/no-lists -")
		f.Warder("secret list -A"+ann, "!shop/db", "vendor/db")

		job := identityIn(f, "workload:mail/job", "")
		f.Warder("secret allow mail/db workload:mail/job")
		f.Fails("secret list -A"+job, "needs a permit for token.issue")
		f.Pipe(`permit (principal, action == Action::"token.issue", resource);`, "policy put mail/tokens -")
		f.Warder("secret list -A"+job, "mail/db", "!shop")
		f.Fails("secret list -A --deleted"+job, "PERMISSION_DENIED")
	})
}

func TestPagesOfSecretsAndOwnActions(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		for _, name := range []string{"a", "b", "c", "d"} {
			n.PutSecret(t, "shop", name)
		}
		ann := n.CreateOperator(t, n.Admin(), "system", "ann")
		n.Permit(t, "system", "ann", `permit (principal, action == Action::"credential.reveal", resource in Namespace::"shop")
			unless { resource.name == "b" };`)
		own, err := ann.Policies.ListOwnActions(t.Context(), &warderv1.ListOwnActionsRequest{})
		if fmt.Sprint(own.GetActions()) != "[credential.reveal]" {
			t.Errorf("own actions: %v, %v", own, err)
		}
		service, request := client.Service(ann.Client, warderv1connect.NewSecretServiceClient), &warderv1.ListSecretsRequest{PageSize: 1}
		for _, want := range []string{"a", "c", "d"} {
			page, err := service.ListSecrets(t.Context(), request)
			testnode.FailOn(t, err)
			request.PageToken = page.GetNextPageToken()
			if page.GetSecrets()[0].GetCredential().GetName() != want || page.GetTotal() != 3 || (want == "d") != (request.PageToken == "") {
				t.Errorf("want %s: %v", want, page)
			}
		}
	})
}

func TestAForbidNamesTheOtherSideOfASharedSecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		web, api := identityIn(f, "workload:shop/web", "--group apps"), identityIn(f, "workload:shop/api", "--group apps")
		for _, name := range []string{"vendor/db", "shop/db"} {
			f.PutSecret(name)
			f.Warder("secret allow " + name + " group:shop/apps")
		}
		f.Pipe(`forbid (principal == Workload::"shop/web", action, resource);`, "policy put vendor/not-web -")
		f.Fails("secret get vendor/db"+web, "PERMISSION_DENIED")
		f.Warder("secret get shop/db" + web)
		f.Warder("secret get vendor/db" + api)
		f.Pipe(`forbid (principal, action, resource == Credential::"vendor/db");`, "policy put shop/not-vendor -")
		f.Fails("secret get vendor/db"+api, "PERMISSION_DENIED")
		for _, scope := range []string{
			`principal in Group::"system/admins", action, resource`, `principal in Group::"shop/apps", action, resource in Namespace::"shop"`,
		} {
			f.WriteFile("never.cedar", []byte("forbid ("+scope+");"))
			f.Fails("policy put vendor/never $DIR/never.cedar", "never applies|protects nothing")
		}
	})
}

func TestListsHideTheMetadataOfAForbiddenSecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put shop/db --generate a --owner private --description private --expires 2090-01-01")
		f.Warder("secret put shop/other --generate a --owner public")
		ann := identityIn(f, "operator:shop/ann", "")
		f.Pipe(`permit (principal, action, resource);
			forbid (principal, action == Action::"credential.read", resource == Credential::"shop/db");`, "policy put shop/p -")
		for _, list := range []string{"secret list", "credential list", "credential list -A"} {
			f.Warder(list+" --format json"+ann, `"db"`, "public", "!private", "!2090-")
		}
		f.Warder("secret list"+ann, "shop/db +1 ", "public", "!private", "!2090-")
		f.Warder("credential list -A"+ann, "shop/db +static +1 +1")
		f.Warder("secret list --search private"+ann, "!shop/db")
		f.Warder("secret list -A", "2090-.*private")
	})
}
