// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
	"warder/internal/vaultorigin"
)

//suite:slow
func TestTeamsShareANamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		f.Warder(add + " --people-namespace people --map-group shop=teams/shop --map-group bank=teams/bank --map-group ops=ops/all")
		signIn := func(name, group string) string { return f.MustSignIn(stub, testnode.PersonClaims(name, group)).Flags }
		fay, gus, olaf := signIn("fay", "shop"), signIn("gus", "bank"), signIn("olaf", "ops")
		const shop = " --namespace teams --path secret/shop/*"
		f.Warder("secret put teams/bank-db --generate key --vault-path secret/bank/db")

		const asInVault = "policy grant group:teams/shop editor --namespace teams --path secret/data/shop/*"
		f.Fails(asInVault, "leave out data/")
		f.Fails("policy revoke group:teams/shop editor --path secret/bank/*"+shop, "only one --path")
		f.Fails("policy grant group:teams/shop editor --path secret/shop/../bank/*", "the folder . or ..")
		f.Warder(asInVault + " --no-check --dry-run")
		f.Warder("policy grant group:teams/shop editor"+shop, `editor of secret/shop/\* in the namespace teams`)
		f.Warder("secret put teams/shop-db --generate key --vault-path secret/shop/db" + fay)
		f.Warder("secret update teams/shop-db --generate key" + fay)
		f.Warder("secret delete teams/shop-db --yes" + fay)
		f.Fails("secret put teams/shop-db --generate key"+fay, "PERMISSION_DENIED") // it would have no path
		f.Warder("secret restore teams/shop-db" + fay)
		f.Warder("secret list --namespace teams"+fay, "shop-db", "!bank-db")
		f.Fails("secret get teams/bank-db"+fay, "PERMISSION_DENIED")

		f.Fails("policy grant operator:people/gus reader"+shop+fay, "PERMISSION_DENIED")
		f.Warder("policy grant operator:people/fay owner --dry-run"+shop, `when \{ principal in Group::"teams/shop" \}`)
		f.Fails("policy grant operator:people/olaf owner --dry-run"+shop, "with a group of teams")
		f.Warder("policy grant operator:people/fay owner" + shop)
		f.Fails("policy grant operator:people/gus reader --path secret/shop/*"+fay, "add --namespace")
		f.Warder("policy grant operator:people/gus reader" + shop + fay)
		f.Fails("policy revoke operator:people/gus reader --namespace teams", "needs its --path")
		f.Warder("secret get teams/shop-db" + gus)
		f.Warder("policy grant group:teams/bank editor --prefix bank-")
		f.Warder("policy grants --namespace teams"+fay, `people/gus +reader .* secret/shop/\*`, "!bank")
		f.Warder("secret readers teams/shop-db"+fay, "operator:people/gus")
		f.Fails("secret readers teams/bank-db"+fay, "outside your part")
		f.Fails("policy grant group:teams/shop reader"+shop+fay, "you are in group:teams/shop")
		f.Fails("policy grant group:ops/all reader"+shop+fay, "isolated")
		f.Fails("secret allow teams/shop-db group:ops/all"+fay, "nor from single sign-on")
		f.Fails("secret allow teams/shop-db operator:people/olaf"+fay, "add --for")
		f.Warder("secret allow teams/shop-db operator:people/olaf --for 1h" + fay)
		f.Warder("secret disallow teams/shop-db operator:people/olaf" + fay)
		f.Warder("secret put teams/bank-new --generate key" + gus)
		f.Fails("secret update teams/bank-new --vault-path other/bank/new"+gus, "PERMISSION_DENIED")

		f.Pipe(`forbid (principal == Operator::"people/fay", action, resource == Credential::"teams/bank-db");`, "policy put system/no -")
		f.Warder("policy grant operator:people/gus viewer" + shop + fay)
		f.Pipe(`forbid (principal == Operator::"people/fay", action, resource == Credential::"teams/shop-db");`, "policy put system/no -")
		f.Fails("policy grant operator:people/gus editor"+shop+fay, "a forbid limits your")
		f.Warder("policy revoke operator:people/gus reader" + shop + fay)
		f.Fails("secret get teams/shop-db"+gus, "PERMISSION_DENIED")
		f.Warder("policy delete system/no --yes")

		f.Says("export $DIR/files teams system", "grant-owner-fay.* is left out", "created .*grant-editor-shop")
		f.Warder("apply $DIR/files --check", "no changes")
		fay = signIn("fay", "bank")
		f.Fails("secret get teams/shop-db"+fay, "PERMISSION_DENIED")
		f.Fails("policy grant operator:people/gus reader"+shop+fay, "PERMISSION_DENIED")
		f.Warder("policy grant operator:people/fay reader" + shop)
		f.Warder("secret get teams/shop-db" + fay)
		f.Warder("policy grants --namespace teams", `people/fay +reader`)
		f.Fails("policy grants --namespace teams"+signIn("fay", "ops"), "NAMESPACE_FOREIGN")

		f.Fails("policy grant operator:people/olaf reader --namespace teams", "had no group of teams", "--for")
		f.Warder("policy grant operator:people/olaf reader --namespace teams --for 10s")
		f.Warder("secret get teams/bank-db" + olaf)
		f.Fails("secret update teams/bank-db --generate key" + olaf)
		time.Sleep(10 * time.Second)
		f.Fails("secret get teams/bank-db"+olaf, "NAMESPACE_FOREIGN")
	})
}

func TestRoleEndsWithTheTeamInThePersonsOwnNamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		f.Warder(add + " --people-namespace teams --map-group shop=teams/shop --map-group bank=teams/bank")
		signIn := func(name, group string) string { return f.MustSignIn(stub, testnode.PersonClaims(name, group)).Flags }
		lou, vic := signIn("lou", "shop"), signIn("vic", "shop")
		f.PutSecret("teams/shop-db")
		f.Warder("policy grant operator:teams/lou owner --prefix shop-")
		f.Fails("secret allow teams/shop-db operator:teams/vic"+lou, "add --for")
		f.Warder("policy grant operator:teams/vic reader")
		f.Warder("policy grant operator:teams/vic editor --prefix shop-")
		f.Warder("policy revoke operator:teams/vic editor --prefix shop-", "but is still reader in the namespace teams")
		f.Warder("secret get teams/shop-db" + vic)
		for _, name := range []string{"lou", "vic"} {
			f.Fails("secret get teams/shop-db"+signIn(name, "bank"), "PERMISSION_DENIED")
		}
	})
}

//suite:slow
func TestAnOwnerGivesNoMoreThanSheHas(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		lea, pia, web := identityIn(f, "operator:t/lea", ""), identityIn(f, "operator:t/pia", ""), identityIn(f, "workload:t/web", "")
		f.Warder("identity create operator:system/bob --group admins")
		f.Warder("policy grant operator:t/lea owner --path secret/shop/*")
		f.Warder("policy grant operator:t/pia owner --prefix tax- --for 2h")
		f.Warder("secret put t/shop-db --generate key --vault-path secret/shop/db" + lea)
		f.Warder("secret put t/tax-db --generate key --vault-path secret/tax/db" + pia)
		const allow, rule = "secret allow t/shop-db workload:t/web", "policy put system/rule -"
		step := func(name string, run func()) {
			t.Log(name)
			time.Sleep(time.Second) // the node limits the rate of changes
			run()
		}

		step("forbids of policy.write", func() {
			const forbid = `forbid (principal == Operator::"t/lea", action == Action::"policy.write", resource);`
			f.Pipe(forbid, rule)
			f.Fails(allow+lea, "a forbid of policy.write")
			f.Pipe(`@approvals("1") `+forbid, rule)
			f.Fails(allow+lea, "APPROVAL_REQUIRED")
		})
		step("requirements that the grantee avoids", func() {
			f.Pipe(`@second_factor("5m") forbid (principal is Operator, action == Action::"credential.reveal", resource);`, rule)
			f.Fails(allow+lea, "second factor")
			f.Warder("secret allow t/shop-db operator:t/pia" + lea)
			f.Pipe(`@second_factor("5m") forbid (principal == Operator::"t/lea", action == Action::"credential.delete", resource)
				when { context.destroys };`, rule)
			f.Warder("policy grant workload:t/web editor --path secret/shop/a/*" + lea)
		})
		step("parts of others", func() {
			f.Fails("secret put t/tax-pay --generate key --vault-path secret/shop/tax-pay --vault-mount secret/shop"+lea, "not yours")
			f.Fails("secret put t/tax-z --generate key --vault-path secret/shop/tax/z --vault-mount secret/shop"+pia, "not yours")
			f.Warder("credential put t/tax-key" + keyOfAnExchange)
			f.Fails("secret allow t/tax-key workload:t/web --for 1h"+pia, "is an exchange's key")
			f.Warder("policy grant workload:t/web viewer --prefix shop- --for 2h")
			f.Warder("secret put t/shop-new --generate key --vault-path secret/shop/new" + lea)
			f.Warder("secret put t/pay --generate key --vault-path secret/shop/pay --vault-mount secret/shop" + lea)
			f.Warder("secret put t/tax-both --generate key --vault-path secret/shop/tax-both --vault-mount secret/shop")
		})
		step("earlier versions", func() {
			f.Warder("secret put t/shop-moved --generate key")
			f.Warder("secret update t/shop-moved --generate key --vault-path secret/shop/moved --grace 5s")
			f.Fails("secret allow t/shop-moved workload:t/web"+lea, "an earlier version")
			time.Sleep(5 * time.Second)
			f.Warder("secret allow t/shop-moved workload:t/web" + lea)
		})
		step("tokens", func() {
			f.Pipe(`// may be missing: Action::"token.issue"
				permit (principal is Workload, action == Action::"credential.reveal", resource in Namespace::"t");`, "policy put t/own -")
			f.Warder("policy grant workload:t/web reader --path secret/shop/*" + lea)
			f.Fails("secret get t/tax-db"+web, "needs a permit for token.issue")
			f.Warder("secret readers t/tax-db", `workload:t/web +no, lacks token.issue`)
			f.Warder("secret get t/shop-db" + web)
			f.Warder("secret readers t/shop-db", `workload:t/web +yes`)
			f.Warder("policy delete t/own --yes")
		})
		step("grants that she could not have given", func() {
			f.Warder("secret allow t/tax-db workload:t/web --for 9h")
			f.Fails("secret allow t/tax-db workload:t/web --for 1m"+pia, "the stored grant stays")
			f.Fails("secret disallow t/tax-db workload:t/web"+pia, "the stored grant stays")
			f.Warder("identity create workload:mail/job")
			f.Warder("secret allow t/shop-db workload:mail/job")
			f.Fails("secret disallow t/shop-db workload:mail/job"+lea, "the stored grant stays")
		})
		step("the file of a revoked grant with an end", func() {
			name := regexp.MustCompile(`timed-tax-db-web-\w+`).FindString(f.Warder("policy list --namespace t"))
			f.Warder("export $DIR/files t")
			f.WriteFile("files/t/policies/"+name+".cedar", []byte(f.Warder("policy show t/"+name)))
			f.Warder("secret disallow t/tax-db workload:t/web")
			f.Fails("apply $DIR/files --yes", "has ended this access")
		})
	})
}

func TestAGrantBelongsToItsSecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.ConnectAsOperator()
		web := identityIn(f, "workload:mail/web", "")
		const put, allow, get = "secret put shop/db --generate key", "secret allow shop/db workload:mail/web", "secret get shop/db"
		const remove = "secret delete shop/db --yes"
		f.Fails(allow, "secret not found: shop/db")
		f.Warder(put)
		f.Warder(allow)
		f.Warder("export $DIR/files system")
		f.Warder(remove)
		f.Warder("secret restore shop/db")
		f.Warder(get + web)

		f.Warder(remove)
		f.Says(put, "grants .1. have ended")
		f.Fails(get+web, "PERMISSION_DENIED")
		f.Fails("apply $DIR/files --yes", "ended with its secret")
		f.Fails("secret restore shop/db", "a new secret has the name")

		f.Warder(allow)
		f.Warder(remove + " --destroy")
		f.Warder("policy list --namespace system", "!allow-db")
		time.Sleep(time.Second)
		f.Warder(allow + " --no-check")
		f.Warder(put + " --vault-path secret/db")
		f.Warder(get + web)

		f.Warder(remove)
		writeAsVaultClient(f, "secret")
		f.Warder(get + web)
		f.Warder(remove)
		f.Says(put+" --vault-path secret/db", "grants .1. have ended")
		f.Fails(get+web, "PERMISSION_DENIED")

		f.Warder(allow)
		f.Warder(remove)
		writeAsVaultClient(f, "other")
		f.Fails(get+web, "PERMISSION_DENIED")
	})
}

// writeAsVaultClient creates shop/db at the path db of a mount, with the request that an endpoint sends.
func writeAsVaultClient(f *testnode.Fixture, mount string) {
	texts, err := vaultorigin.Origin{Mount: mount, Path: "db", StoredAs: 1}.Fields(map[string]json.RawMessage{"key": []byte(`"a"`)})
	f.Check(err)
	request := &warderv1.PutCredentialRequest{
		Namespace: "shop", Name: "db", Profile: "static", IfVault: &warderv1.VaultCondition{Path: mount + "/db"},
	}
	for name, text := range texts {
		request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(text)})
	}
	_, err = f.Node.Admin().Credentials.PutCredential(f.T.Context(), request)
	f.Check(err)
}

func TestRevokingAPartNamesAccessInAnotherForm(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put teams/pay-db --generate key --vault-path secret/pay/db")
		f.Warder("identity create operator:teams/ann --group pay")
		f.Warder("policy grant group:teams/pay reader --path secret/pay/*")
		const role = " operator:teams/ann reader --prefix pay-"
		f.Warder("policy grant" + role)
		f.Fails("policy revoke"+role, "grant-reader-pay")

		f.Warder("secret put teams/pay-cards --generate key")
		f.Warder("policy grant" + role)
		f.Warder("policy revoke" + role) // she has lost a secret
	})
}

func TestOnlyAnApplyThatKnowsARoleForAPartDeletesIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.ConnectAsOperator()
		f.Warder("identity create operator:teams/ann")
		f.Warder("policy grant operator:teams/ann reader --prefix pay-")
		policies := f.Node.Admin().Policies
		list, err := policies.ListPolicies(t.Context(), &warderv1.ListPoliciesRequest{Namespace: "teams"})
		f.Check(err)
		stored := list.GetPolicies()[0]
		asLastRelease := &warderv1.DeletePolicyRequest{Namespace: "teams", Name: stored.GetName(), ExpectedRevision: new(stored.GetRevision())}
		_, err = policies.DeletePolicy(t.Context(), asLastRelease)
		f.Match("the refusal", fmt.Sprint(err), []string{"does not know as one"})

		f.Warder("export $DIR/files teams")
		f.Check(os.Remove(filepath.Join(f.Dir, "files/teams/policies", stored.GetName()+".cedar")))
		f.Warder("apply $DIR/files --prune --yes --accept-risks", "done: delete policy teams/"+stored.GetName())
	})
}

// partFixture has an owner and an editor of secret/shop/*, a colleague without rights, and secrets inside and outside of that path.
type partFixture struct {
	*testnode.Fixture
	callers map[string]testnode.Caller
}

const ownPath = "secret/shop/*"

func newPartFixture(t *testing.T) partFixture {
	f := partFixture{testnode.NewOperatorFixture(t), map[string]testnode.Caller{}}
	f.ConnectAsOperator()
	for _, name := range []string{"owner", "editor", "colleague", "nobody"} {
		key, csr := testnode.NewCSR(t)
		made := f.Node.CallJSON(t, "IdentityService/CreateIdentity", fmt.Sprintf(
			`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"teams","name":%q},"groups":[%[1]q],"csr":%q}`,
			name, base64.StdEncoding.EncodeToString(csr)))
		f.callers[name] = f.Node.Caller(t, testnode.CertificateOf(t, made["certificate"].(map[string]any)["chainPem"].(string), key))
	}
	f.Warder("policy grant operator:teams/owner owner --for 2h --path " + ownPath)
	f.Warder("policy grant operator:teams/editor editor --path " + ownPath)
	f.Warder("policy grant group:teams/bank editor --path secret/bank/*")
	for name, path := range map[string]string{
		testnode.CanaryName: "secret/" + testnode.CanaryName, "bank-db": "secret/bank/db", "plain": "", "shop-gone": "kv/shop/gone",
	} {
		f.Node.CallJSON(t, "CredentialService/PutCredential", `{"profile":"static",`+secretAt(name, path, testnode.CanarySecret)+"}")
	}
	f.Warder("secret delete teams/shop-gone --yes")
	f.Node.CallJSON(t, "CredentialService/PutCredential", `{"profile":"static",`+secretAt("shop-db", "secret/shop/db", "own")+"}")
	return f
}

// secretAt returns the fields of a request that stores a value with a path, which can be empty.
func secretAt(name, path, value string) string {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	fields := fmt.Sprintf(`{"name":"secret","value":%q}`, encode(value))
	if mount, below, hasPath := strings.Cut(path, "/"); hasPath {
		fields += fmt.Sprintf(`,{"name":"warder.vault","value":%q}`, encode(fmt.Sprintf(`{"mount":%q,"path":%q,"stored_as":1}`, mount, below)))
	}
	return fmt.Sprintf(`"namespace":"teams","name":%q,"fields":[%s]`, name, fields)
}

// post makes a request, and fails the test if its response has a value from outside the path.
func (f partFixture) post(who, procedure, body string) testnode.Answer {
	got := f.Node.Post(f.T, f.callers[who], "/warder.v1."+procedure, body)
	testnode.NoCanary(f.T, who+" at "+procedure+" with "+body, got.Body, base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret)))
	return got
}

// outside returns what an administrator sees of the names outside the path.
func (f partFixture) outside() string {
	var all []any
	for _, name := range []string{testnode.CanaryName, "bank-db", "bank-new", "plain", "shop-gone"} {
		request := `{"namespace":"teams","name":"` + name + `"}`
		var history map[string]any
		f.Check(json.Unmarshal(f.Node.Post(f.T, f.Node.Operator, "/warder.v1.SecretService/GetSecretHistory", request).Body, &history))
		delete(history, "details") // an error has the request's ID
		all = append(all, name, history, f.Node.CallJSON(f.T, "SecretService/ListSecretReaders", request))
	}
	return fmt.Sprint(all)
}

// checkGrants fails the test unless the fixture's grants are there, and all others are within the owner's rights.
func (f partFixture) checkGrants(ownersEnd time.Time) (given int) {
	var list struct {
		Policies []struct {
			Grant struct {
				Who, Role, Secret, Path string
				EndsAt                  time.Time
			}
		}
	}
	f.Check(json.Unmarshal(f.Node.Post(f.T, f.Node.Operator, "/warder.v1.GrantService/ListGrants", `{"namespace":"teams"}`).Body, &list))
	fixed := []string{
		"operator:teams/owner owner " + ownPath, "operator:teams/editor editor " + ownPath, "group:teams/bank editor secret/bank/*",
	}
	for _, p := range list.Policies {
		g := p.Grant
		if at := slices.Index(fixed, g.Who+" "+g.Role+" "+g.Path); at >= 0 {
			fixed = slices.Delete(fixed, at, at+1)
			continue
		}
		given++
		isInPart := strings.HasPrefix(g.Path, "secret/shop/") || g.Secret == "shop-db" || g.Secret == "shop-new"
		isInTime := !g.EndsAt.IsZero() && !g.EndsAt.After(ownersEnd)
		isForOther := !strings.HasSuffix(g.Who, "/owner") && g.Role != "owner"
		if !isInPart || !isInTime || !isForOther {
			f.T.Errorf("a grant goes beyond the owner's rights: %+v", g)
		}
	}
	if len(fixed) > 0 {
		f.T.Errorf("these grants have ended: %v", fixed)
	}
	return given
}

// TestRolesForAPathStayWithinIt lets an owner and an editor try each RPC on a secret outside their path, and then random changes of
// secrets and grants.
//
//suite:slow
func TestRolesForAPathStayWithinIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, random := newPartFixture(t), seedtest.Rand(t)
		before, ownersEnd := f.outside(), time.Now().Add(2*time.Hour)
		bodies := testnode.SampleRequests(t, "teams")
		otherTeam := regexp.MustCompile(`bank-db|/bank`)
		for _, procedure := range testnode.Procedures(t, bodies) {
			if procedure == "IdentityService/RenewCertificate" { // it needs no right, and replaces the callers' keys
				continue
			}
			needsRights := f.post("nobody", procedure, bodies[procedure]).Reason != ""
			for _, who := range []string{"owner", "editor"} {
				got := f.post(who, procedure, bodies[procedure])
				if isOwnList := who+procedure == "ownerGrantService/ListGrants"; needsRights && got.Reason == "" && !isOwnList {
					t.Errorf("the %s may call %s: %s", who, procedure, got.Body)
				}
				if otherTeam.Match(got.Body) {
					t.Errorf("the %s sees the other team at %s: %s", who, procedure, got.Body)
				}
			}
		}

		pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
		for range seedtest.Size(250, 5000) {
			name := pick("shop-db", "shop-new", "shop-gone", "bank-db", "bank-new", "plain")
			object := `"namespace":"teams","name":"` + name + `"`
			path := pick("secret/"+strings.Replace(name, "-", "/", 1), "secret/shop/db", "secret/bank/db", "kv/shop/gone", "")
			part := pick(`"path":"secret/shop/*"`, `"path":"secret/shop/a/*"`, `"path":"secret/*"`, `"path":"secret/bank/*"`, `"prefix":"shop-"`,
				`"path":""`, `"secret":"`+name+`"`)
			end := time.Now().Add(time.Duration(1+2*random.IntN(2)) * time.Hour).Format(time.RFC3339)
			grant := fmt.Sprintf(`"grant":{"namespace":"teams","who":%q,"role":%q,%s%s}`,
				pick("operator:teams/colleague", "group:teams/colleague", "operator:teams/owner", "group:teams/owner", "group:teams/bank"),
				pick("reader", "reader", "editor", "owner"), part, pick("", `,"endsAt":"`+end+`"`, `,"endsAt":"`+end+`"`))
			calls := [][2]string{
				{"CredentialService/PutCredential", `"profile":"static",` + secretAt(name, path, "new")},
				{"CredentialService/RotateCredential", secretAt(name, path, "next") + pick("", `,"keepOtherFields":true`, `,"grace":"0s"`)},
				{"CredentialService/DeleteCredential", object},
				{"CredentialService/RevealCredential", object + pick("", `,"version":1`, `,"vaultPath":"secret/shop/db"`)},
				{"CredentialService/RevealCredentials", `"namespace":"teams","names":["shop-db","` + name + `"]`},
				{"SecretService/RestoreSecret", object + pick("", `,"version":1`)},
				{"GrantService/PutGrant", grant + `,"secretMayBeMissing":true`}, {"GrantService/PutGrant", grant}, {"GrantService/EndGrant", grant},
			}
			call := calls[random.IntN(len(calls))]
			time.Sleep(time.Second / 10) // the node limits the rate of changes
			if got := f.post(pick("owner", "owner", "editor", "colleague"), call[0], "{"+call[1]+"}"); got.Reason == "INTERNAL" {
				t.Errorf("%v: %s", call, got.Body)
			}
		}
		end := time.Now().Add(time.Hour).Format(time.RFC3339)
		f.post("owner", "GrantService/PutGrant",
			`{"grant":{"namespace":"teams","who":"operator:teams/colleague","role":"editor","path":"secret/shop/*","endsAt":"`+end+`"}}`)
		if f.checkGrants(ownersEnd) == 0 {
			t.Error("the owner has given nothing")
		}
		if after := f.outside(); after != before {
			t.Errorf("the secrets outside the path have changed from\n%s\nto\n%s", before, after)
		}
		for _, name := range []string{"shop-db", "shop-new"} {
			request := `{"namespace":"teams","name":"` + name + `"}`
			exists := f.Node.Post(t, f.Node.Operator, "/warder.v1.CredentialService/GetCredential", request).Reason == ""
			if exists && f.post("editor", "CredentialService/RevealCredential", request).Reason != "" {
				t.Errorf("%s has left %s", name, ownPath)
			}
		}
	})
}

func TestANewPartTakesNoSecretOfAnotherUnseen(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("policy grant group:teams/hr editor --path hr/*")
		f.Fails("policy grant group:teams/ops editor --prefix ops-", "overlaps", "group:teams/hr")
		f.Warder("policy grant group:teams/ops editor --prefix ops- --no-check")
		f.Warder("policy grant group:teams/on-call reader --prefix ops-")

		f.Warder("policy grant group:third/tax editor --prefix tax-")
		f.Fails("policy grant group:third/returns editor --path secret/tax_returns/*", "overlaps", "group:third/tax")
		f.Warder("policy grant group:third/audit viewer --path secret/tax/*")

		f.Warder("secret put --namespace other --vault-mount kv/eu --vault-path kv/eu/hr/pay --generate key", "other/hr-pay")
		f.Warder("policy grant group:other/people editor --path kv/eu/hr/*")
		f.Fails("policy grant group:other/ops editor --prefix hr-", "hr-pay at kv/eu/hr/pay is in both")
		f.Warder("policy grant group:other/ops editor --prefix ops-")
		f.Fails("secret put --namespace other --vault-path secret/ops/../hr/pay --generate key", "invalid --vault-path")
	})
}
