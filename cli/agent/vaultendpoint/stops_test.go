package vaultendpoint_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
	"warder/internal/vaultorigin"
)

// stopsWorld has four users, each with its own workload in the namespace shop:
//
//	one    a program that uses the field a of the secret web-db
//	all    a program that uses all fields of the secret plain
//	vault  a client of an endpoint that reads secret/web/db, in a new session and in an old one
//	sql    a program with a database user; not with -short, because the server takes seconds to start
type stopsWorld struct {
	fixture
	random   *rand.Rand
	endpoint *replica
	role     role
	sessions map[string]string
	clients  map[string]*client.Client
}

// answers has the fields that each user needs and gets. A user whose request is denied has none.
type answers map[string][]string

// lostBy returns the users that lack something in later answers.
func (a answers) lostBy(later answers) (users []string) {
	for user, fields := range a {
		if slices.ContainsFunc(fields, func(field string) bool { return !slices.Contains(later[user], field) }) {
			users = append(users, user)
		}
	}
	return users
}

func newStopsWorld(t *testing.T) *stopsWorld {
	base := testnode.NewOperatorFixture(t)
	if !testing.Short() {
		base.Node.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
		testnode.NotifiedFixture{Fixture: base}.Restart(0)
	}
	w := &stopsWorld{fixture: withEndpointIdentity(base), sessions: map[string]string{}, clients: map[string]*client.Client{}}
	w.random = seedtest.Rand(t)
	w.role = w.addRole("vault")
	w.addProgram("one")
	w.addProgram("all")
	if !testing.Short() {
		server := testnode.StartDatabase(t)
		w.Pipe(testnode.CanarySecret, "database put shop/main --dbname postgres --admin warder --password - --address "+
			server.Address+" --database-ca "+server.CAFile)
		w.Warder("database role put shop/app --database main --rights-of app")
		w.addProgram("sql")
	}
	w.endpoint = w.start(mounts)
	w.reset()
	w.sessions["new session"] = w.endpoint.logIn(w.role)
	return w
}

func (w *stopsWorld) addProgram(name string) {
	w.Warder("identity create workload:shop/" + name + " --out $DIR/" + name)
	file := func(base string) string { return filepath.Join(w.Dir, name, base) }
	c, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + w.Node.Config.API.Advertise}, Dial: memnet.Of(w.T).DialFunc, Timeout: testnode.Timeout,
		CAFile: file("ca.pem"), TrustDomain: testnode.TrustDomain, Certificate: client.CertificateFiles(file("certificate.pem"), file("key.pem")),
	})
	w.Check(err)
	w.T.Cleanup(func() { c.Close() })
	w.clients[name] = c
}

func (w *stopsWorld) workloads() []string {
	return append(slices.Sorted(maps.Keys(w.clients)), "vault")
}

// reset gives each user all that it needs.
func (w *stopsWorld) reset() {
	for _, name := range w.workloads() {
		w.Warder("identity groups workload:shop/" + name + " apps " + name + " --stop-programs")
	}
	w.Try("policy delete shop/forbid --yes", "")                   // it may be missing, like the secrets
	for _, name := range []string{"tokens", "reads", "connects"} { // a permit without a token is refused
		const permit = `permit (principal in Group::"shop/apps", action == Action::%q, resource);`
		w.Pipe(fmt.Sprintf(permit, permitSlots[name]), "policy put shop/"+name+" -")
	}
	w.Try("secret delete shop/web-db --yes --destroy --stop-programs", "")
	w.Try("secret delete shop/plain --yes --destroy --stop-programs", "")
	w.Warder("secret put shop/web-db --generate a --generate b --vault-path secret/web/db")
	w.Warder("secret put shop/plain --generate a --generate b")
}

var permitSlots = map[string]string{"tokens": "token.issue", "reads": "credential.reveal", "connects": "database.connect"}

// startAll lets each user send its real requests. Those that get what they need keep running until stop is called.
func (w *stopsWorld) startAll() (got answers, stop func()) {
	got = answers{}
	ctx, cancel := context.WithCancel(w.T.Context())
	var running sync.WaitGroup
	for name, uses := range map[string]map[string][]string{"one": {"shop/web-db": {"a"}}, "all": {"shop/plain": nil}} {
		secret := slices.Collect(maps.Keys(uses))[0]
		store, err := client.NewSecretStore(ctx, w.clients[name], client.SecretStoreConfig{Names: []string{secret}})
		if err != nil {
			continue
		}
		value, err := store.Get(secret)
		w.Check(err)
		for field := range value.Fields {
			if field != vaultorigin.Field && (uses[secret] == nil || slices.Contains(uses[secret], field)) {
				got[name] = append(got[name], field)
			}
		}
		if got[name] == nil { // it lacks its field, and ends
			store.Close()
			continue
		}
		store.DeclareFields(uses)
		running.Go(func() { store.Run(ctx, nil); store.Close() })
	}
	for name, token := range w.sessions {
		if body, isRead := strings.CutPrefix(w.endpoint.ask(token, "GET secret/data/web/db"), "200 "); isRead {
			var answer struct{ Data struct{ Data map[string]any } }
			w.Check(json.Unmarshal([]byte(body), &answer))
			got[name] = slices.Collect(maps.Keys(answer.Data.Data))
		}
	}
	release := func() {}
	if sql := w.clients["sql"]; sql != nil {
		if user, err := sql.CreateDatabaseUser(ctx, "shop/app"); err == nil {
			got["sql"] = []string{"user"}
			release = func() { w.Warder("database revoke shop/app --yes --user " + user.GetUser()) }
		}
	}
	time.Sleep(time.Second) // for the reports
	return got, func() {
		cancel()
		running.Wait()
		release()
	}
}

func (w *stopsWorld) pick(among ...string) string { return among[w.random.IntN(len(among))] }

func (w *stopsWorld) condition(action string) string {
	all := []string{
		`principal.sign_in.method == "certificate"`, `principal.sign_in.method == "approle"`, `principal.sign_in.method != "jwt"`,
		`principal.sign_in.age < 30`, `principal.sign_in.age > 30`, `principal.sign_in.age >= 0`,
		`principal in Group::"shop/apps"`, `principal.name != "` + w.pick(w.workloads()...) + `"`,
	}
	switch action {
	case "credential.reveal":
		all = append(all, `context.vault_path like "secret/web/*"`, `!(context.vault_path like "secret/web/*")`,
			`!(context.vault_path like "secret/wbe/*")`, `context.vault_path like "secret/web/*" || context.vault_path == ""`,
			`context.vault_path like "secret/wbe/*" || context.vault_path == ""`, `resource.name like "*l*"`)
	case "token.issue":
		all = append(all, `context.ttl <= 60`, `context.ttl < 60`, `context.bound`)
	}
	return w.pick(all...)
}

func (w *stopsWorld) permit(action string) string {
	var until string
	if w.random.IntN(4) == 0 { // it ends between two changes
		until = fmt.Sprintf("@until(%q)\n", time.Now().Add(20*time.Second).UTC().Format(time.RFC3339))
	}
	who := w.pick("principal is Workload", `principal in Group::"shop/apps"`, `principal in Group::"shop/apps"`,
		`principal in Group::"shop/`+w.pick(w.workloads()...)+`"`)
	return fmt.Sprintf("%spermit (%s, action == Action::%q, resource) when { %s };\n", until, who, action, w.condition(action))
}

// change returns a random command with its input. isEnding means that its purpose is to end access.
func (w *stopsWorld) change() (command, stdin string, isEnding bool) {
	slot := w.pick("tokens", "reads", "reads", "connects")
	action, secret := permitSlots[slot], w.pick("shop/web-db", "shop/plain")
	switch w.random.IntN(10) {
	case 0, 1, 2:
		return "policy put shop/" + slot + " -", w.permit(action) + w.pick("", w.permit(action)), false
	case 3:
		word := w.pick("when", "unless", "unless")
		text := fmt.Sprintf("forbid (principal is Workload, action == Action::%q, resource) %s { %s };", action, word, w.condition(action))
		return "policy put shop/forbid -", text, word == "when" && !strings.Contains(text, "!")
	case 4: // a group that it has never had makes this more than a removal
		name := w.pick(w.workloads()...)
		return fmt.Sprintf("identity groups workload:shop/%s %s new-%d", name, w.pick("apps", "aps", name), w.random.Uint32()), "", false
	case 5:
		return "secret update " + secret + " " + w.pick("--remove a", "--remove b", "--generate c"), "", false
	case 6:
		flags, ending := w.pick("--generate a", "--generate b", "--generate a --generate b"), w.pick("", "", " --grace 0s")
		return "secret rotate --replace " + secret + " " + flags + ending, "", ending != ""
	case 7:
		moves := "secret update " + secret + " --generate a --generate b "
		origin := `{"mount":"secret","path":"` + w.pick("web/db", "web-db") + `","stored_as":1}`
		return moves + w.pick("--remove "+vaultorigin.Field, "--field "+vaultorigin.Field+"=-"), origin, false
	case 8:
		return w.pick("secret delete --yes ", "credential rollback ", "secret restore ") + secret, "", false
	}
	return "identity groups --yes workload:shop/" + w.pick(w.workloads()...), "", true
}

//suite:slow
func TestChangeIsRefusedIfAndOnlyIfARealRequestWouldFail(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		w := newStopsWorld(t)
		outcomes := map[string]int{}
		for step := range seedtest.Size(16, 400) {
			time.Sleep(40 * time.Second)
			w.sessions["old session"], w.sessions["new session"] = w.sessions["new session"], w.endpoint.logIn(w.role)
			before, stop := w.startAll()
			command, stdin, isEnding := w.change()
			_, refusal, code := w.Try(command, stdin)
			isRefused := code == 2 && strings.Contains(refusal, "--stop-programs")
			if isRefused {
				_, refusal, code = w.Try(command+" --stop-programs", stdin)
				isRefused = !strings.Contains(refusal, "can get no token") // no flag stores such a policy, so nothing can be compared
			}
			stop()
			after, stop := w.startAll()
			stop()
			stopped := before.lostBy(after)
			if isRefused != (len(stopped) > 0 && !isEnding) {
				t.Fatalf("step %d: %s\n%s\nrefused: %t; exit code %d; stopped: %v\n%s", step, command, stdin, isRefused, code, stopped, refusal)
			}
			switch {
			case code != 0:
				outcomes["invalid"]++
			case isRefused:
				outcomes["refused"]++
			case len(stopped) > 0:
				outcomes["ended"]++
			default:
				outcomes["harmless"]++
			}
			if len(after) < len(w.workloads())-1 || w.random.IntN(6) == 0 {
				w.reset()
			}
		}
		t.Log(outcomes)
		if outcomes["refused"] == 0 || outcomes["harmless"] == 0 {
			t.Errorf("the changes were one-sided: %v", outcomes)
		}
	})
}

//suite:slow
func TestClientCountsAsRunningForADayAfterItsRead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "reveal write rotate", "secret/web/*")
		f.Warder("secret put shop/web-db --generate a --generate b --vault-path secret/web/db")
		r := f.start(mounts)
		token := r.logIn(web)
		r.expect(token, "GET secret/data/web/db", "^200")
		f.WriteFile("slip", []byte(permitText("web", "reveal", "secret/wbe/*")))
		const slip, names = "policy put shop/web $DIR/slip", `takes shop/web-db from shop/web \(at an endpoint\)`
		f.WantExit(2, slip, names)
		f.Warder("identity create operator:shop/lea --out $DIR/lea")
		f.Warder("policy grant operator:shop/lea editor --path secret/web/*")
		f.WantExit(2, "secret delete shop/web-db --yes --context $DIR/lea/context.yaml", names)
		const replace = "issuer add shop/web --preset approle --replace --identity "
		f.WantExit(2, replace+"workload:shop/web --role-id other", names, "deletes the secret IDs")
		f.addRole("idle")
		f.WantExit(2, replace+"workload:shop/idle", names)
		f.WantExit(2, "issuer add shop/idle --preset approle --replace --identity workload:shop/web", "deletes the secret IDs", "!takes")
		f.WantExit(2, "issuer remove shop/web --yes", names)
		f.Warder(replace + "workload:shop/web --ttl 30m")
		f.Warder("issuer add shop/spare --preset approle --identity workload:shop/web")
		f.Warder("issuer add shop/spare --preset approle --identity workload:shop/web --role-id other --replace")
		f.Warder("issuer remove shop/spare --yes")
		f.Warder("identity create workload:edge/other")
		f.Warder("export $DIR/files edge")
		f.Check(os.Remove(filepath.Join(f.Dir, "files/edge/workloads/vault.yaml")))
		const prune = "apply $DIR/files --prune --yes"
		f.WantExit(2, prune, names)
		f.Warder("identity groups workload:edge/vault any") // an endpoint needs no permit
		f.Pipe(`forbid (principal == Workload::"edge/vault", action, resource);`, "policy put system/edge -")
		r.expect(r.logIn(web), "GET secret/data/web/db", "^200")
		r.expect(token, `POST secret/data/web/db {"data":{"a":"1"}}`, "^200") // Vault's API cannot confirm the loss of b
		r.stop()
		wantLinkOfEndpointKept(f, web, names)

		time.Sleep(10 * time.Second)
		testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(23 * time.Hour)
		f.WantExit(2, "secret delete shop/web-db --yes", names)
		f.WantExit(2, prune, names)
		testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(80 * time.Minute)
		f.Warder(slip)
	})
}

// wantLinkOfEndpointKept lets a client read at an endpoint that signs in by a link, and tries to end that sign-in.
func wantLinkOfEndpointKept(f fixture, reader role, names string) {
	stub := stubissuer.New(f.T)
	f.WriteFile("keys", []byte(stub.JWKS()))
	add := "issuer add pods/k8s --preset kubernetes --keys-file $DIR/keys --url " + stub.URL
	f.Warder(add)
	f.Warder("identity create workload:pods/vault")
	f.Warder("issuer link k8s workload:pods/vault system:serviceaccount:pods:vault")
	f.WriteFile("token", []byte(stub.Token("https://"+testnode.TrustDomain, stubissuer.Kubernetes("pods", "vault"))))
	f.Warder("agent --once --out $DIR/pod --sign-in pods/k8s --proof @$DIR/token")
	r := f.launch("pod", mounts)
	defer r.stop()
	r.url = "http://" + r.awaitLog(`listens on ([^;]+);`)
	r.expect(r.logIn(reader), "GET secret/data/web/db", "^200")
	f.WantExit(2, add+" --replace --require /kubernetes.io/namespace=pdos", names)
	f.Warder(add + " --replace --require /kubernetes.io/namespace=pods")
	f.WantExit(2, "issuer unlink k8s workload:pods/vault --yes", names)
	f.Warder("issuer unlink k8s workload:pods/vault --yes --stop-programs")
}
