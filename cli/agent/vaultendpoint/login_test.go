package vaultendpoint_test

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	readDB     = "GET secret/data/db"
	lookUpSelf = "GET auth/token/lookup-self"
	renewSelf  = "PUT auth/token/renew-self"
	badToken   = `^403 \{"errors":\["permission denied: invalid token"\]\}`
	badLogin   = `^400 .*invalid role or secret ID`
)

// newShop has the secret at secret/db, and the AppRole web that may read it.
func (f fixture) newShop() role {
	web := f.addRole("web")
	f.permit("web", "reveal", "secret/db*")
	f.Pipe(testnode.CanarySecret, "secret put shop/db --field password=- --vault-path secret/db")
	return web
}

func TestATokenWorksAtEachReplicaUntilItEnds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		f.Warder("issuer add web --preset approle --identity workload:shop/web --ttl 2m --replace")
		one := f.start(mounts)
		token, other := one.logIn(web), one.logIn(web)
		one.expect(token, readDB, `^200 .*"password":"`+testnode.CanarySecret)
		if code := one.stop(); code != 0 {
			t.Errorf("exit code %d: %s", code, one.log)
		}
		two := f.start(mounts)
		two.expect(token, readDB, "^200")
		two.expect(token, "GET secret/data/db-missing", `^404 \{"errors":\[\]\}`)
		two.expect(token, "GET secret/data/foreign", "^403 .*permission denied", "!invalid token")
		two.expect(token, "GET sys/internal/ui/mounts/secret/db", `^200 .*"version":"2"`)
		two.expect(token, "GET sys/policies/acl/default", "^405 .*warder help from-vault")
		two.expect(token, lookUpSelf, `"expire_time":"20`, `"ttl":1[12]\d,`, `"type":"service"`, `"identity":"workload:shop/web"`)
		f.Match("own namespace", two.ask(token, readDB, "X-Vault-Namespace", "shop/"), []string{"^200"})
		f.Match("other namespace", two.ask(token, readDB, "X-Vault-Namespace", "bank"), []string{"^403 .*X-Vault-Namespace"})
		f.Match("wrapping", two.ask(token, readDB, "X-Vault-Wrap-TTL", "60"), []string{"^405"})

		short := two.tokenFrom(token, `POST auth/token/create {"ttl":"20s"}`)
		long := two.tokenFrom(other, `POST auth/token/create {"ttl":"20h"}`)
		two.expect(short, `POST auth/token/create {"ttl":"20h"}`, `"lease_duration":20,`)
		two.expect(short, `POST auth/token/create {"policies":["less"]}`, "^405")
		two.expect(short, "PUT auth/token/revoke-self", "^405")
		time.Sleep(30 * time.Second)
		two.expect(short, readDB, badToken)
		two.expect(token, `PUT auth/token/renew-self {"increment":"1h"}`, `^200 .*"lease_duration":[89]\d,`)

		two.expect(long, readDB, "^200")
		two.expect(other, "PUT auth/token/revoke-self", "^204")
		for _, line := range []string{readDB, lookUpSelf, "PUT auth/token/renew-self", "GET sys/mounts", "GET nothing/here"} {
			two.expect(other, line, badToken)
			two.expect(long, line, badToken)
		}
		two.expect(token, readDB, "^200")
		time.Sleep(91 * time.Second)
		two.expect(token, readDB, badToken)

		audit := f.Warder("audit search --action credential.reveal --format json", `"name":"web"`, "approle", "workload:edge/vault")
		for _, text := range []string{audit, one.log.String(), two.log.String(), f.Node.Output.String()} {
			testnode.NoCanary(t, "a log", []byte(text), testnode.CanarySecret, web.SecretID, token[:40])
		}
	})
}

func TestEachRevocationEndsTheSessionsOfItsSecretIDs(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		first := f.newShop()
		r, bystander := f.start(mounts), f.addRole("web-1")
		untouched := r.logIn(bystander)
		for _, c := range []struct {
			command     string
			endsSibling bool
		}{
			{"issuer secret-id revoke shop/web ACCESSOR --yes", false},
			{"identity revoke workload:shop/web --yes", true},
			{"issuer add web --preset approle --identity workload:shop/web --role-id other --replace --stop-programs", true},
			{"issuer remove shop/web --yes --stop-programs", true},
		} {
			sibling := f.addSecretID("web", "")
			token, siblings := r.logIn(first), r.logIn(sibling)
			f.Warder(strings.Replace(c.command, "ACCESSOR", first.accessor, 1))
			r.expect(token, renewSelf, badToken)
			r.expect(token, readDB, badToken)
			r.expect("", "POST auth/approle/login "+first.body(), badLogin)
			if got := r.ask(siblings, readDB); strings.HasPrefix(got, "403") != c.endsSibling {
				t.Errorf("%s: the session of another secret ID gets %s", c.command, got)
			}
			if !strings.Contains(c.command, "remove") {
				first = f.addSecretID("web", "")
			}
		}
		f.Warder("issuer add web --preset approle --identity workload:shop/web --role-id other")
		r.expect("", "POST auth/approle/login "+first.body(), badLogin)
		f.Warder("issuer secret-id list shop/web", "!"+first.accessor)

		// A disabled workload keeps its secret IDs, as it keeps its keys.
		r.expect(untouched, lookUpSelf, "^200")
		f.Warder("identity disable workload:shop/web-1 --yes")
		r.expect(untouched, lookUpSelf, badToken)
		r.expect("", "POST auth/approle/login "+bystander.body(), badLogin)
		f.Warder("identity enable workload:shop/web-1")
		r.expect(untouched, renewSelf, badToken)
		token := r.logIn(bystander)

		// A refused endpoint is an outage to its clients, and its tokens stay ended.
		f.Warder("identity disable workload:edge/vault --yes")
		r.expect(token, lookUpSelf, "^503")
		r.expect("", "POST auth/approle/login "+bystander.body(), "^503")
		time.Sleep(3 * time.Second)
		r.expect("", "GET sys/health", "^503")
		f.Warder("identity enable workload:edge/vault")
		r.expect(token, lookUpSelf, badToken)
		time.Sleep(3 * time.Second)
		r.expect("", "GET sys/health", "^200")
		r.expect(r.logIn(bystander), lookUpSelf, "^200")
	})
}

func TestASessionWorksOnlyThroughItsEndpoint(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web, n := f.newShop(), f.Node
		own, other := n.Workload(t, "edge", "own"), n.Workload(t, "edge", "other")
		service := func(who testnode.Caller) warderv1connect.EndpointServiceClient {
			return client.Service(n.Dial(t, who), warderv1connect.NewEndpointServiceClient)
		}
		key, csr := testnode.NewCSR(t)
		login := &warderv1.SignInThroughEndpointRequest{Namespace: "shop", RoleId: web.RoleID, Proof: web.SecretID, Csr: csr}
		body, err := protojson.Marshal(login)
		f.Check(err)
		n.CheckReason(t, "a stranger", n.Caller(t, nil), "/warder.v1.EndpointService/SignInThroughEndpoint", string(body), "UNAUTHENTICATED")
		n.CheckReason(t, "an operator", n.Operator, "/warder.v1.EndpointService/SignInThroughEndpoint", string(body), "PERMISSION_DENIED")
		session, err := service(own).SignInThroughEndpoint(t.Context(), login)
		f.Check(err)
		if _, err := service(other).SignInThroughEndpoint(t.Context(), login); err == nil {
			t.Error("another endpoint can take the session over")
		}
		check := func(who testnode.Caller, certificate []byte) error {
			_, err := service(who).CheckSession(client.InSession(t.Context(), certificate), &warderv1.CheckSessionRequest{})
			return err
		}
		f.Check(check(own, session.GetCertificate()))
		for name, err := range map[string]error{
			"another endpoint":          check(other, session.GetCertificate()),
			"an operator's certificate": check(own, n.Operator.Certificate.Certificate[0]),
			"no certificate":            check(own, []byte("nonsense")),
		} {
			if client.Reason(err) != warderv1.Reason_REASON_TOKEN_REVOKED {
				t.Errorf("%s: %v", name, err)
			}
		}
		inSession := client.InSession(t.Context(), session.GetCertificate())
		if _, err := service(own).GetEndpointKey(inSession, &warderv1.GetEndpointKeyRequest{}); err == nil {
			t.Error("a session of an endpoint can be an endpoint")
		}
		_, err = service(own).RenewSession(t.Context(), &warderv1.RenewSessionRequest{})
		if client.Reason(err) != warderv1.Reason_REASON_PERMISSION_DENIED {
			t.Errorf("a renewal without a session: %v", err)
		}
		chain := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: session.GetCertificate()}))
		direct := n.Caller(t, testnode.CertificateOf(t, chain, key))
		n.CheckReason(t, "the session's own key", direct, "/warder.v1.EndpointService/CheckSession", "{}", "SESSION_ENDED")
		n.CheckReason(t, "a secret ID at a node", n.Caller(t, nil), "/warder.v1.IssuerService/ExchangeProof",
			fmt.Sprintf(`{"namespace":"shop","name":"web","proof":%q,"csr":%q}`, web.SecretID, base64.StdEncoding.EncodeToString(csr)),
			"UNAUTHENTICATED")
	})
}

func TestLoginsWithAJWT(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub := newFixture(t), stubissuer.New(t)
		f.newShop()
		f.WriteFile("keys", []byte(stub.JWKS()))
		common := " --url https://issuer.example --keys-file $DIR/keys --audience warder"
		f.Warder("issuer add shop/k8s --preset kubernetes" + common)
		f.Warder("issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web")
		f.Warder("issuer add ci --preset jwt --identity workload:shop/web --require sub=job" + common)
		r := f.start(mounts + " --vault-auth jwt=shop --vault-auth teams/k8s=bank/k8s --vault-auth teams/k8s=shop/k8s" +
			" --vault-auth-any-role flux=shop/k8s --vault-auth default=shop --vault-default-role default=ci")
		login := func(mount, role, audience, subject string) string {
			token := stub.Token(audience, stubissuer.Claims{"iss": "https://issuer.example", "sub": subject})
			return fmt.Sprintf(`POST auth/%s/login {"role":%q,"jwt":%q}`, mount, role, token)
		}
		const pod, apiServer = "system:serviceaccount:shop:web", "https://kubernetes.default.svc"
		once := login("jwt", "ci", "warder", "job")
		for _, line := range []string{
			once, login("teams/k8s", "web", "warder", pod), login("teams/k8s", "k8s", "warder", pod), login("flux", "any", "warder", pod),
			login("teams/k8s", "", "warder", pod), login("default", "", "warder", "job"),
		} {
			r.expect(r.tokenFrom("", line), readDB, "^200")
		}
		for _, line := range []string{
			once, login("jwt", "k8s", "warder", "job"), login("jwt", "No Name", "warder", "job"), login("jwt", "web", "warder", "job"),
			login("jwt", "ci", "warder", "other"), login("default", "", "warder", pod),
		} {
			r.expect("", line, "^400 .*audience.*--single-use=false")
		}
		r.expect("", login("teams/k8s", "admin", "warder", pod), "^403 .*permission denied")
		r.expect("", login("teams/k8s", "web", apiServer, pod), "^403 .*permission denied")
		f.Warder("issuer show shop/k8s", `the login has the role "admin"`)
		r.expect("", login("jwt", "", "warder", pod), "^400 .*missing role")
		r.expect("", login("other", "web", "warder", pod), "^403 .*--vault-auth")
		r.expect("", `POST auth/teams/k8s/login `+f.addSecretID("web", "").body(), "^400 .*missing jwt")

		// A link can accept a pod's default token. Unlinking ends its sessions with their renewals.
		f.Warder("identity create workload:shop/jobs")
		f.Warder("issuer link shop/k8s workload:shop/jobs system:serviceaccount:shop:jobs --audience " + apiServer)
		f.Warder("issuer show shop/k8s", "workload:shop/jobs; at an endpoint, with the audience "+apiServer)
		token := r.tokenFrom("", login("teams/k8s", "jobs", apiServer, "system:serviceaccount:shop:jobs"))
		r.expect(token, renewSelf, "^200")
		f.Warder("issuer unlink shop/k8s workload:shop/jobs --yes")
		r.expect(token, renewSelf, badToken)

		// In Kubernetes, the replicas sign in too, each with a session of its own.
		f.Warder("identity create workload:shop/endpoint")
		f.Warder("issuer link shop/k8s workload:shop/endpoint system:serviceaccount:warder:vault")
		f.WriteFile("proof", []byte(stub.Token("warder", stubissuer.Claims{
			"iss": "https://issuer.example", "sub": "system:serviceaccount:warder:vault",
		})))
		const asPod = " --sign-in shop/k8s --proof @$DIR/proof"
		f.start(mounts+asPod).expect(f.start(mounts+asPod).logIn(f.addSecretID("web", "")), readDB, "^200")
		r.expect(f.start(mounts+asPod).logIn(f.addSecretID("web", "")), readDB, badToken)

		f.Pipe(`forbid (principal, action, resource) when { principal.sign_in.method == "approle" };`, "policy put shop/no-approle -")
		r.expect(r.tokenFrom("", login("flux", "", "warder", pod)), readDB, "^200")
		r.expect(r.logIn(f.addSecretID("web", "")), readDB, "^403")
	})
}

func TestAStoredSecretIDNeedsAnEndAndIsNamedBeforeIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := withEndpointIdentity(testnode.NewBackupFixture(t))
		generated := f.newShop()
		const uuid = "2b1f0f0e-6a52-4c0f-9a3d-7a1f4c6f2e11"
		f.WriteFile("uuid", []byte(uuid+"\r\n"))
		f.WriteFile("short", []byte(uuid[1:]))
		f.WriteFile("empty", []byte(" \n"))
		f.Fails("issuer secret-id add shop/web --secret @$DIR/uuid", "--ttl")
		f.Fails("issuer secret-id add shop/web --secret @$DIR/short --ttl never", "36 characters")
		f.Fails("issuer secret-id add shop/web --secret @$DIR/empty --ttl never", "empty")
		f.Fails("issuer secret-id add shop/missing", "--preset approle")
		f.Fails("issuer secret-id add shop/web --context $DIR/web/context.yaml", "no policy permits")
		stored := f.addSecretID("web", " --secret @$DIR/uuid --ttl 1m")
		f.Fails("issuer secret-id add shop/web --secret @$DIR/uuid --ttl never", "already stored")
		f.Warder("issuer secret-id list shop/web", stored.accessor+` .* never +20`, "!"+uuid)
		f.Warder("status", "!secret ID")

		stored.SecretID = uuid
		r := f.start(mounts)
		token := r.logIn(stored)
		r.expect(token, renewSelf, `"lease_duration":(5\d|60),`)
		r.logIn(generated)
		f.Says("status", "the secret ID "+stored.accessor+" of workload:shop/web is in use, and expires", "!"+generated.accessor)
		f.Says("identity exposure workload:shop/web", "secret ID.*"+stored.accessor, "secret-id revoke shop/web "+generated.accessor)
		time.Sleep(61 * time.Second)
		r.expect("", "POST auth/approle/login "+stored.body(), badLogin)
		r.expect(token, readDB, badToken)
		f.Warder("issuer show shop/web", stored.accessor+" has expired")
		r.stop()

		// A restore keeps a revocation that a later backup knows.
		kept := f.addSecretID("web", "")
		before := f.BackUp("", "")
		f.Warder("issuer secret-id revoke shop/web " + generated.accessor + " --yes")
		f.BackUp("", "")
		f.LoseDisk()
		f.Says("backup restore --original-is-gone "+before+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations",
			"secret ID "+generated.accessor+".*was revoked")
		f.Await("issuer secret-id list shop/web", kept.accessor)
		f.Warder("issuer secret-id list shop/web", "!"+generated.accessor)
	})
}
