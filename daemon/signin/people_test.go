package signin_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const twoTeams = " --people-namespace people --map-group shop-devs=shop/developers --map-group bank-devs=bank/developers --ttl 1h"

var claimsOf = testnode.PersonClaims

// newTeams returns a cluster in which each of two teams may do everything in its own namespace.
func newTeams(t *testing.T) (f *testnode.Fixture, stub *stubissuer.Issuer, add string) {
	f, stub, add = testnode.NewProviderFixture(t)
	f.Warder(add+twoTeams, "group +shop-devs is shop/developers", "creates people in +people")
	for _, team := range []string{"shop", "bank"} {
		f.Warder("secret put " + team + "/db --generate password")
		f.Pipe(`permit (principal in Group::"`+team+`/developers", action, resource);`, "policy put "+team+"/developers -")
	}
	return f, stub, add
}

func wantRefusal(t *testing.T, got testnode.Person, cause string) {
	t.Helper()
	if !strings.Contains(got.Refusal, cause) {
		t.Errorf("signed in as %q with the refusal %q; want %q", got.Name, got.Refusal, cause)
	}
}

func TestMappedGroupsBelongToTheSession(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		ann := f.MustSignIn(stub, claimsOf("ann", "shop-devs", "unmapped"))
		if ann.Name != "people/ann" || !slices.Equal(ann.Groups, []string{"shop/developers"}) {
			t.Fatalf("got %s in %v", ann.Name, ann.Groups)
		}
		f.Warder("secret get shop/db" + ann.Flags)
		f.Warder("secret list -n shop"+ann.Flags, "db")
		f.Warder("secret put shop/new --generate password" + ann.Flags)
		f.Fails("secret get bank/db"+ann.Flags, "NAMESPACE_FOREIGN", "your session has no group of bank")
		f.Fails("policy delete shop/developers --yes"+ann.Flags, "PERMISSION_DENIED", "never get policy.write")
		f.Warder("audit search --action credential.reveal --format json", `note_mapped_groups[^}]*shop/developers`)

		moved := f.MustSignIn(stub, claimsOf("ann", "bank-devs"))
		f.Warder("secret get bank/db" + moved.Flags)
		f.Fails("secret get shop/db"+moved.Flags, "NAMESPACE_FOREIGN")
		f.Fails("secret get bank/db"+ann.Flags, "NAMESPACE_FOREIGN")
		f.Warder("identity show operator:people/ann", "bank/developers, as last seen", "created by +issuer system/sso", "!shop")

		f.Pipe(`forbid (principal in Namespace::"bank", action == Action::"credential.reveal", resource);`, "policy put bank/frozen -")
		f.Fails("secret get bank/db"+moved.Flags, "bank/frozen")

		f.Warder(add + twoTeams + " --map-group ops=shop/operations --replace")
		f.Warder("secret get shop/db" + ann.Flags)
		f.Warder(add + " --people-namespace people --map-group bank-devs=bank/developers --replace")
		f.Fails("secret get shop/db"+ann.Flags, "SESSION_ENDED")
	})
}

func TestLinkedOperatorHasMappedGroupsOnlyFromTheProvider(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		f.Warder(add + twoTeams + " --replace --provider-only=false")
		f.Warder("identity create operator:staff/bob --out $DIR/bob")
		f.Warder("issuer link sso operator:staff/bob bob@example.com")
		bob := f.MustSignIn(stub, claimsOf("bob", "shop-devs"))
		f.Warder("secret get shop/db" + bob.Flags)
		f.Fails("secret get shop/db --context $DIR/bob/context.yaml", "NAMESPACE_FOREIGN")
		f.Warder("identity list -n people", "!bob")
	})
}

func TestClaimsGiveNoStaleGroup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		for name, groups := range map[string]any{"missing": nil, "empty": []string{}, "in capitals": []string{"SHOP-DEVS"}, "empty text": ""} {
			f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
			ann := f.MustSignIn(stub, claimsOf("ann"), stubissuer.Claims{"groups": groups})
			if len(ann.Groups) > 0 {
				t.Errorf("a claim that is %s gives %v", name, ann.Groups)
			}
			f.Fails("secret get shop/db"+ann.Flags, "NAMESPACE_FOREIGN")
			f.Warder("identity show operator:people/ann", "!shop")
		}
		f.Warder("secret get shop/db" + f.MustSignIn(stub, claimsOf("ann"), stubissuer.Claims{"groups": "shop-devs"}).Flags)

		for _, c := range []struct {
			claims stubissuer.Claims
			cause  string
		}{
			{stubissuer.Claims{"groups": 7}, "neither a text nor a list of texts"},
			{stubissuer.Claims{"groups": []any{"shop-devs", true}}, "neither a text nor a list of texts"},
			{stubissuer.Claims{"groups": map[string]any{"shop-devs": 1}}, "neither a text nor a list of texts"},
			{stubissuer.Claims{"_claim_names": map[string]any{"groups": "src1"}}, "only the groups that are assigned"},
			{stubissuer.Claims{"hasgroups": true}, "only the groups that are assigned"},
			{claimsOf("stranger", "unmapped"), "has no mapped group"},
		} {
			wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("ann"), c.claims)), c.cause)
			f.Warder("issuer show sso", c.cause)
		}
		huge := claimsOf("ann", slices.Repeat([]string{"shop-devs"}, 1200)...)
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", huge)), "UNAUTHENTICATED")
		f.Warder("issuer show sso", "longer than 16384 bytes")
		f.Warder("identity list -n people", "ann", "!stranger")

		var many []string
		add += " --people-namespace people --groups-claim /realm/roles --replace"
		for i := range 65 {
			many, add = append(many, fmt.Sprint("g", i)), add+fmt.Sprintf(" --map-group g%d=team-%[1]d/developers", i)
		}
		f.Warder(add)
		roles := func(groups []string) stubissuer.Claims {
			return stubissuer.Claims{"realm": map[string]any{"roles": groups}}
		}
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("ann"), roles(many))), "is in 65 mapped groups, and a session can have 64")
		f.Fails("secret get team-9/db"+f.MustSignIn(stub, claimsOf("ann"), roles(many[:64])).Flags, "PERMISSION_DENIED")
		f.Warder("audit search --action credential.reveal --format json", `"team-9/developers team-0/developers`, `-more`)
	})
}

func TestCreatedPersonIsTiedToTheSubject(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		f.Warder("identity create operator:people/boss")
		f.Warder("identity create operator:staff/bob")
		f.Warder("issuer link sso operator:staff/bob bob@example.com")
		f.MustSignIn(stub, claimsOf("bob"))
		for _, c := range []struct{ subject, address, want string }{
			{"1", "Ann.O'Neil@example.com", `^people/ann-o-neil$`},
			{"1", "married@example.com", `^people/ann-o-neil$`},
			{"2", "Ann.O'Neil@example.com", `^people/ann-o-neil-[0-9a-f]{6}$`},
			{"3", "boss@example.com", `^people/boss-[0-9a-f]{6}$`},
			{"4", "李@example.com", `^people/person$`},
		} {
			got := f.MustSignIn(stub, claimsOf("", "shop-devs"), stubissuer.Claims{"sub": c.subject, "email": c.address})
			f.Match(c.address, got.Name, []string{c.want})
		}
		unverified := stubissuer.Claims{"email_verified": false}
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("eve", "shop-devs"), unverified)), "UNAUTHENTICATED")

		f.MustSignIn(stub, claimsOf("carl", "shop-devs"))
		f.Fails("issuer link sso operator:people/carl other@example.com", "has created")
		f.Warder("identity disable operator:people/carl --yes")
		f.Warder("identity disable operator:staff/bob --yes")
		staysOut := func(name string) {
			renamed := stubissuer.Claims{"email": "new-" + name + "@example.com"}
			wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf(name, "shop-devs"), renamed)), "UNAUTHENTICATED")
		}
		staysOut("carl")
		staysOut("bob")
		f.Warder("issuer remove system/sso --yes")
		f.Warder(add + " --people-namespace others --map-group shop-devs=shop/developers --account-claim sub")
		staysOut("carl")
		chosen := f.MustSignIn(stub, claimsOf("dan", "shop-devs"), stubissuer.Claims{"preferred_username": "root"})
		f.Match("a name that the person can choose", chosen.Name, []string{`^others/root-[0-9a-f]{6}$`})
	})
}

func TestSimultaneousFirstSignInsShareNoName(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		names := make([]string, 8)
		var all sync.WaitGroup
		for i := range names {
			all.Go(func() {
				for attempt := 0; names[i] == "" && attempt < 20; attempt++ {
					names[i] = f.SignIn("sso", stub.Token("warder", claimsOf("ann", "shop-devs"), stubissuer.Claims{"sub": fmt.Sprint(i / 2)})).Name
				}
			})
		}
		all.Wait()
		if distinct := slices.Compact(slices.Clone(names)); len(distinct) != 4 || len(slices.Compact(slices.Sorted(slices.Values(names)))) != 4 {
			t.Errorf("four subjects, each twice, have signed in as %q", names)
		}
	})
}

func TestMappingNeedsTheRightsToAddAMember(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, add := newTeams(t)
		add += " --replace"
		f.Fails(add+" --map-group x=system/admins", "never chooses the members of system/admins")
		f.Fails(add+" --map-group x=shop/a --people-namespace system", "never creates people in the namespace system")
		f.Fails(add+" --map-group x*=shop/a", "is a pattern")
		f.Fails(add+" --map-group x=developers", "NAMESPACE/NAME")
		f.Fails(add+" --people-namespace people", "at least one mapped group")
		f.Fails("issuer add ci --preset jwt --url https://ci.example.com --map-group x=shop/a", "only the preset oidc")

		f.Warder("identity create operator:system/clerk --group admins --out $DIR/clerk")
		f.Pipe(`forbid (principal == Operator::"system/clerk", action == Action::"policy.write", resource in Namespace::"bank");
			forbid (principal == Operator::"system/clerk", action == Action::"identity.set-groups", resource in Namespace::"vault");
			// may be missing: Namespace::"bank"
			// may be missing: Namespace::"vault"`,
			"policy put system/clerk -")
		add += " --context $DIR/clerk/context.yaml --map-group cn=devs,dc=example=shop/developers"
		f.Fails(add+" --map-group x=bank/developers", "RIGHTS_NOT_HELD")
		f.Fails(add+" --map-group x=vault/readers", "PERMISSION_DENIED")
		f.Warder(add, "cn=devs,dc=example is shop/developers")
	})
}

func TestReviewsUseTheGroupsThatWereLastSeen(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		f.Warder("secret get shop/db" + f.MustSignIn(stub, claimsOf("ann", "shop-devs")).Flags)
		f.MustSignIn(stub, claimsOf("bob", "bank-devs"))
		f.Says("secret readers shop/db", `operator:people/ann +yes +shop/developers`, "last seen", "!bob")
		f.Says("policy review credential:shop/db", "operator:people/ann", "last seen", "!bob")
		f.Says("policy test operator:people/ann credential.reveal credential:shop/db", "allow", "shop/developers, as last seen")
		f.Says("policy test operator:people/ann policy.write policy:shop/developers", "deny")
		bob := f.MustSignIn(stub, claimsOf("bob", "bank-devs"))
		refusal := f.Node.Post(t, bob.Caller, testnode.RevealRPC, `{"namespace":"people","name":"db"}`)
		records := f.Warder("audit search --format json --decision deny --identity operator:people/bob")
		incident := regexp.MustCompile(`"requestId": ?"(\w+)"`).FindStringSubmatch(records)
		if incident == nil {
			t.Fatalf("no record of %s in %s", refusal.Body, records)
		}
		f.Says("policy explain --incident "+incident[1], "bank/developers, as last seen")
		f.Says("identity exposure operator:people/ann", "exposed +secret +shop/db", "last seen")
		f.Warder("identity create operator:shop/lead --group developers --out $DIR/lead")
		f.Says("secret readers shop/db --context $DIR/lead/context.yaml", "operator:people/ann")

		f.MustSignIn(stub, claimsOf("ann", "bank-devs"))
		f.Says("secret readers shop/db", "!people/ann")

		store := func(text string, patterns ...string) {
			stdout, stderr, _ := f.Try("policy put bank/rule -", text)
			f.Match(text, stdout+stderr, append(patterns, "!no identity is in"))
		}
		store(`forbid (principal in Group::"bank/developers", action, resource);`, "no protection")
		store(`forbid (principal, action, resource) when { principal in Group::"bank/developers" };`, "no protection")
		store(`forbid (principal, action, resource) unless { (principal in Group::"bank/developers") == false };`, "no protection")
		store(`forbid (principal, action, resource) unless { principal in Group::"bank/developers" };`, "!no protection", "bank/rule")
	})
}

func TestApplyLeavesCreatedPeopleAlone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		ann := f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
		f.Warder("identity create operator:people/registered")
		f.Warder("policy grant operator:people/ann viewer --namespace shop")
		f.Says("export $DIR/grants system", "grant-viewer-ann.* is left out.*after that person's first sign-in", "!created .*grant-viewer")
		f.Warder("apply $DIR/grants --check", "no changes")
		const forBob = `permit (principal == Operator::"people/bob", action == Action::"credential.read", resource);`
		f.Warder("export $DIR/shop shop") // without the issuer
		f.WriteFile("shop/shop/policies/grant-viewer-bob-0123456789abcdef.cedar", []byte(forBob))
		f.WantExit(2, "apply $DIR/shop --yes", "people/bob does not exist.*after the first sign-in")
		f.Warder("export $DIR/files system people", "registered", "!people/operators/ann")
		f.WriteFile("files/system/policies/bob.cedar", []byte(forBob))
		f.WantExit(2, "apply $DIR/files --yes", "people/bob does not exist")
		f.MustSignIn(stub, claimsOf("bob", "shop-devs"))
		f.Warder("apply $DIR/files --yes", "done: create policy system/bob")
		f.Warder("secret put vault/db --generate password")
		f.Says("export $DIR/shop vault", "vault has nothing to export")
		f.Match("the issuer's file", f.ReadFile("files/system/issuers/sso.yaml"), []string{"from: shop-devs\n +to: shop/developers"})
		f.Warder("apply $DIR/files --prune --yes", "no changes")
		f.WriteFile("files/system/issuers/sso.yaml", []byte(f.ReadFile("files/system/issuers/sso.yaml")+"scopes: [groups]\n"))
		f.Warder("apply $DIR/files --prune --yes", "done: replace issuer system/sso")
		f.Warder("secret get shop/db" + ann.Flags)
		f.Warder("identity list -n people --kind operator", "people/ann")
		f.Pipe(`permit (principal, action == Action::"identity.read", resource);`, "policy put people/read -")
		listed := f.Node.Post(t, ann.Caller, "/warder.v1.IdentityService/ListIdentities",
			`{"namespace":"people","kind":"PRINCIPAL_KIND_OPERATOR"}`)
		f.Match("the default list", string(listed.Body), []string{"registered", "!people/operator/ann"})
	})
}

func TestThousandsOfPeopleSignIn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		count := seedtest.Size(30, 5000)
		var last testnode.Person
		for i := range count {
			time.Sleep(10 * time.Millisecond) // one address may sign in 100 times a second
			last = f.MustSignIn(stub, claimsOf(fmt.Sprint("p", i), []string{"bank-devs", "shop-devs"}[i%2]))
		}
		f.Warder("secret get shop/db" + last.Flags)
		for command, want := range map[string]int{"identity list -n people": count, "secret readers shop/db": count / 2} {
			if got := strings.Count(f.Warder(command), "operator:people/"); got != want {
				t.Errorf("%s shows %d people; want %d", command, got, want)
			}
		}
		f.Warder("issuer show sso")
		f.Warder("issuer remove system/sso --yes")
		f.Fails("secret get shop/db"+last.Flags, "SESSION_ENDED")
	})
}

//suite:slow
func TestDisabledOperatorReturnsAsNoCreatedPerson(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		staysOut := func(at, name string) {
			t.Helper()
			wantRefusal(t, f.SignIn(at, stub.Token("warder", claimsOf(name, "shop-devs"))), "UNAUTHENTICATED")
			f.Warder("issuer show "+at, "linked to operator:staff/"+name)
		}
		for _, name := range []string{"bob", "carl", "dan", "never"} {
			f.Warder("identity create operator:staff/" + name)
			f.Warder("issuer link sso operator:staff/" + name + " " + name + "@example.com")
			if name != "never" {
				f.MustSignIn(stub, claimsOf(name))
			}
		}
		f.Says("issuer unlink sso operator:staff/dan --yes", "sign in as a created person")
		f.MustSignIn(stub, claimsOf("dan", "shop-devs"))
		for _, name := range []string{"bob", "carl", "dan", "never"} {
			f.Warder("identity disable operator:staff/" + name + " --yes")
		}
		staysOut("sso", "dan")
		f.Says("issuer unlink sso operator:staff/bob --yes", "!created person")
		staysOut("sso", "bob")
		f.Warder(strings.Replace(add, " sso ", " second ", 1) + twoTeams)
		staysOut("second", "bob")
		staysOut("second", "carl")
		f.Warder("issuer remove system/sso --yes")
		f.Warder(add + twoTeams)
		staysOut("sso", "carl")
		staysOut("sso", "never")
		f.MustSignIn(stub, claimsOf("bob", "shop-devs"), stubissuer.Claims{"sub": "somebody who has got the address"})
	})
}

func TestForbidsOfTheOwnNamespaceFollowAPersonIntoTeams(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		f.Warder("identity create operator:people/bob")
		f.Warder("issuer link sso operator:people/bob bob@example.com")
		for _, name := range []string{"ann", "bob"} {
			person := f.MustSignIn(stub, claimsOf(name, "shop-devs"))
			f.Pipe(`forbid (principal == Operator::"people/`+name+`", action, resource);`, "policy put people/home -")
			f.Fails("secret get shop/db"+person.Flags, "people/home")
			f.Pipe(`@second_factor("5m") forbid (principal, action, resource);`, "policy put people/home -")
			f.Fails("secret get shop/db"+person.Flags, "SECOND_FACTOR")
		}
		f.Pipe(`permit (principal, action, resource);`, "policy put people/home -")
		ann := f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
		f.Warder("secret get shop/db" + ann.Flags)
		f.Warder("policy delete shop/developers --yes")
		f.Fails("secret get shop/db"+ann.Flags, "PERMISSION_DENIED")
	})
}

func TestNameFromAProviderEqualsNoOtherName(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		const byName = `permit (principal is Operator, action, resource is Credential) when { resource.name == principal.name };`
		stdout, stderr, _ := f.Try("policy put shop/developers -", byName)
		f.Match("what the permit covers", stdout+stderr, []string{"the provider's members of shop/developers", "!bank"})
		f.Warder("identity create operator:shop/db --out $DIR/db")
		f.Warder("secret get shop/db --context $DIR/db/context.yaml")
		f.Fails("secret get shop/db"+f.MustSignIn(stub, claimsOf("db", "shop-devs")).Flags, "PERMISSION_DENIED")
	})
}

func TestMappedMembersBelongToTheirTeam(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		ann, bob := f.MustSignIn(stub, claimsOf("ann", "shop-devs")), f.MustSignIn(stub, claimsOf("bob", "bank-devs"))
		f.Warder("identity create operator:shop/lead --out $DIR/lead")
		f.Pipe(`@approvals("1") forbid (principal == Operator::"people/ann", action == Action::"credential.reveal", resource);
			permit (principal == Operator::"shop/lead", action == Action::"approval.approve", resource);`, "policy put system/four-eyes -")
		_, stderr, _ := f.Try("secret get shop/db"+ann.Flags, "")
		f.Warder("approval approve " + testnode.PendingHash(t, stderr) + " --yes --context $DIR/lead/context.yaml")
		f.Warder("secret get shop/db" + ann.Flags)

		f.Warder("secret put bank/bait --generate password")
		f.Warder("alert decoy bank/bait")
		f.Warder("alert respond decoy suspend -n bank")
		f.Try("secret get bank/bait"+bob.Flags, "")
		time.Sleep(time.Minute)
		f.Warder("identity show operator:people/bob", "disabled")
	})
}
