package signin_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	workloadAudience = "https://" + testnode.TrustDomain
	revealPassword   = "credential show db --reveal --field password"
)

// workloadFixture is a cluster in which the workload trading/bot may read a password, but only after a sign-in.
type workloadFixture struct {
	t      *testing.T
	node   *testnode.Node
	issuer *stubissuer.Issuer
	env    map[string]string // of the commands
}

func newWorkloadFixture(t *testing.T, n *testnode.Node) *workloadFixture {
	dir := t.TempDir()
	f := &workloadFixture{t: t, node: n, issuer: stubissuer.New(t), env: map[string]string{
		"DIR": dir, "HOME": t.TempDir(), "WARDER_ENDPOINT": "https://" + n.Config.API.Advertise, "PASSWORD": testnode.CanarySecret, "CA": "--ca " + dir + "/ca.pem",
		"ADMIN": fmt.Sprintf("--ca %s/ca.pem --certificate %[1]s/admin.pem --key-file %[1]s/admin.pem", dir),
	}}
	f.write("ca.pem", n.Authority)
	admin := n.Operator.Certificate
	f.write("admin.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: admin.Certificate[0]}))+f.encodeKey(admin.PrivateKey))
	f.warder(0, "identity create workload:trading/bot $ADMIN")
	f.warder(0, "credential put trading/db --profile static --field password=env:PASSWORD $ADMIN")
	_, err := n.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "trading", Name: "bot", Text: `
		permit (principal == Workload::"trading/bot", action in [Action::"token.issue", Action::"credential.reveal"], resource)
		when { principal.sign_in.issuer like "trading/*" && principal.sign_in.age < 600 };`})
	testnode.FailOn(t, err)
	return f
}

func (f *workloadFixture) encodeKey(key any) string {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	testnode.FailOn(f.t, err)
	return string(testnode.PEMKey(der))
}

func (f *workloadFixture) write(name, content string) {
	testnode.FailOn(f.t, os.WriteFile(filepath.Join(f.env["DIR"], name), []byte(content), 0o600))
}

// addIssuer registers the issuer trading/PRESET with one condition.
func (f *workloadFixture) addIssuer(preset, claim, value string, changes ...func(*warderv1.IssuerSettings)) {
	settings := &warderv1.IssuerSettings{
		Preset: preset, Url: f.issuer.URL, Keys: f.issuer.JWKS(), Conditions: []*warderv1.ClaimCondition{{Claim: claim, Values: []string{value}}},
		Identity: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "bot"},
	}
	switch preset {
	case "github-actions":
		settings.Conditions = append(settings.Conditions, &warderv1.ClaimCondition{Claim: "ref", Values: []string{"refs/*"}})
	case "gitlab":
		settings.Conditions = append(settings.Conditions, &warderv1.ClaimCondition{Claim: "ref", Values: []string{"main"}})
	}
	for _, change := range changes {
		change(settings)
	}
	_, err := f.node.Client.Issuers.AddIssuer(f.t.Context(), &warderv1.AddIssuerRequest{Namespace: "trading", Name: preset, Settings: settings})
	testnode.FailOn(f.t, err)
}

func (f *workloadFixture) run(ctx context.Context, command string, output *testnode.LockedBuffer) int {
	getenv := func(name string) string { return f.env[name] }
	return cli.Run(ctx, cli.Env{Network: memnet.Of(f.t), Args: strings.Fields(os.Expand(command+" --timeout 1m", getenv)), Stdout: output, Stderr: output, Getenv: getenv})
}

// warder runs a command, and checks its exit code and that its output matches all patterns.
func (f *workloadFixture) warder(wantCode int, command string, patterns ...string) string {
	f.t.Helper()
	var output testnode.LockedBuffer
	if code := f.run(f.t.Context(), command, &output); code != wantCode {
		f.t.Fatalf("warder %s: exit code %d, want %d\n%s", command, code, wantCode, &output)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(output.String()) {
			f.t.Errorf("warder %s: want %q, got:\n%s", command, pattern, &output)
		}
	}
	return output.String()
}

// agentCommand returns the agent's arguments in a manifest of deploy/kubernetes, with the test's directories instead of the volumes.
func (f *workloadFixture) agentCommand(manifest string) string {
	text, err := os.ReadFile(filepath.Join("..", "..", "deploy", "kubernetes", manifest))
	testnode.FailOn(f.t, err)
	type pod struct {
		InitContainers []struct{ Args []string } `yaml:"initContainers"`
	}
	var object struct {
		Spec struct{ Template struct{ Spec pod } }
	}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); len(object.Spec.Template.Spec.InitContainers) == 0; {
		testnode.FailOn(f.t, decoder.Decode(&object))
	}
	volumes := strings.NewReplacer("/run/token", "$DIR", "/etc/warder-ca", "$DIR", "/run/warder", "$DIR/pod")
	return volumes.Replace(strings.Join(object.Spec.Template.Spec.InitContainers[0].Args, " "))
}

// serveTokens imitates the token services of GitHub Actions, Google Cloud and Azure.
func (f *workloadFixture) serveTokens() {
	server := memnet.NewServer(f.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path, query := r.URL.Path, r.URL.Query(); {
		case path == "/github" && r.Header.Get("Authorization") == "Bearer runner" && query.Has("api-version"):
			fmt.Fprintf(w, `{"value":%q}`, f.issuer.Token(query.Get("audience"), stubissuer.GitHubActions("74")))
		case path == "/computeMetadata/v1/instance/service-accounts/default/identity" && r.Header.Get("Metadata-Flavor") == "Google":
			fmt.Fprint(w, f.issuer.Token(query.Get("audience"), stubissuer.Google("74")))
		case path == "/metadata/identity/oauth2/token" && r.Header.Get("Metadata") == "true" && query.Has("api-version"):
			fmt.Fprintf(w, `{"access_token":%q}`, f.issuer.Token(query.Get("resource"), stubissuer.Azure("74")))
		default:
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	f.env["ACTIONS_ID_TOKEN_REQUEST_URL"], f.env["ACTIONS_ID_TOKEN_REQUEST_TOKEN"] = server.URL+"/github?api-version=2.0", "runner"
	f.env["GCE_METADATA_HOST"], f.env["AZURE_POD_IDENTITY_AUTHORITY_HOST"] = server.Listener.Addr().String(), server.URL
}

func TestJobGetsAPasswordWithOneCommand(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.serveTokens()
		f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.GitLab("74"))
		authority := stubissuer.NewAuthority(t)
		key, _ := testnode.NewCSR(t)
		f.write("svid.pem", authority.SVID("spiffe://mesh.example/bot", key.Public()))
		f.write("svid.key", f.encodeKey(key))

		f.addIssuer("github-actions", "repository_id", "74")
		f.addIssuer("gitlab", "project_id", "74")
		f.addIssuer("google", "sub", "74")
		f.addIssuer("azure", "oid", "74", func(s *warderv1.IssuerSettings) { s.Audience = "api://warder" })
		f.addIssuer("spiffe-x509", "sub", "spiffe://mesh.example/bot", func(s *warderv1.IssuerSettings) { s.Url, s.Keys = "spiffe://mesh.example", authority.PEM() })
		for _, issuer := range []string{
			"github-actions", "gitlab --proof env:ID_TOKEN", "google --proof google", "azure --proof azure:api://warder",
			"spiffe-x509 --proof svid:$DIR/svid.pem,$DIR/svid.key",
		} {
			for range 2 { // a job has several commands
				f.warder(0, revealPassword+" $CA --sign-in trading/"+issuer, "^"+testnode.CanarySecret+"$")
			}
		}
		if files, _ := os.ReadDir(f.env["HOME"]); len(files) > 0 {
			t.Errorf("the jobs have left files: %v", files)
		}
		f.warder(2, revealPassword+" $CA --sign-in trading/google --proof env:ID_TOKEN", "warder issuer show trading/google")
		if output := f.warder(1, revealPassword+" $CA --sign-in trading/gitlab --proof $ID_TOKEN"); strings.Contains(output, f.env["ID_TOKEN"]) {
			t.Error("the error contains the token")
		}

		const byJob = `.* by workload:trading/bot +issuer=trading/github-actions +subject=repo:acme/shop:ref:refs/heads/main .*request (\w+)`
		log := f.warder(0, "audit search $ADMIN", "ExchangeProof"+byJob, "credential.reveal"+byJob, "EndSession")
		if request := regexp.MustCompile("credential.reveal" + byJob).FindStringSubmatch(log); request != nil {
			f.warder(0, "policy explain $ADMIN --incident "+request[1], "method=jwt", `(?i)now +allow`)
		}
		const test = "policy test workload:trading/bot credential.reveal credential:trading/db $ADMIN --signed-in issuer=trading/gitlab"
		f.warder(0, test+" --signed-in age=599")
		f.warder(2, test+" --signed-in age=600", "principal.sign_in.age < 600")
	})
}

// TestSessionCannotBeProlonged signs in like an init container, and uses the context on another node.
func TestSessionCannotBeProlonged(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, _ := testnode.StartTwo(t)
		f := newWorkloadFixture(t, one)
		f.addIssuer("kubernetes", "sub", "system:serviceaccount:trading:bot", func(s *warderv1.IssuerSettings) { s.Ttl = durationpb.New(10 * time.Minute) })
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.warder(0, f.agentCommand("agent-init.yaml"))
		f.write("context.yaml", "somebody's context")
		f.warder(1, f.agentCommand("agent-init.yaml")+" --out $DIR", "context.yaml exists")

		f.env["WARDER_CONTEXT"], f.env["WARDER_ENDPOINT"] = f.env["DIR"]+"/pod/context.yaml", "https://"+two.Config.API.Advertise
		f.warder(0, revealPassword+" --linearizable", testnode.CanarySecret)
		f.warder(0, "whoami", "signed in with +jwt", "issuer +trading/kubernetes", "subject +system:serviceaccount:trading:bot")
		f.warder(2, "identity renew --out $DIR/renewed", "cannot be renewed")
		f.warder(2, "identity issue workload:trading/bot --out $DIR/issued", "PERMISSION_DENIED")

		pair, err := tls.LoadX509KeyPair(f.env["DIR"]+"/pod/session.pem", f.env["DIR"]+"/pod/session.pem")
		testnode.FailOn(t, err)
		pod := two.Caller(t, &pair)
		var issued struct {
			Token     string
			ExpiresAt time.Time
		}
		got := two.Post(t, pod, "/warder.v1.TokenService/IssueToken",
			`{"ttl":"3600s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"trading","name":"db"}}]}`)
		if err := json.Unmarshal(got.Body, &issued); err != nil || issued.Token == "" || issued.ExpiresAt.After(pair.Leaf.NotAfter) {
			t.Errorf("got %s; want a token that expires by %s", got.Body, pair.Leaf.NotAfter)
		}
		two.Post(t, pod, "/warder.v1.IdentityService/EndSession", `{}`)
		f.env["WARDER_TOKEN"] = issued.Token
		f.warder(2, revealPassword, "SESSION_ENDED")
	})
}

//suite:slow
func TestSidecarSignsInAgainWithTheCurrentToken(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Clock = func() time.Time { return time.Now().Add(-4 * time.Minute) } // for the agent, each new certificate is due at once
		n.Launch(t)
		n.InitCluster(t)
		f := newWorkloadFixture(t, n)
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading", func(s *warderv1.IssuerSettings) { s.Ttl = durationpb.New(6 * time.Minute) })
		writeToken := func(namespace string) {
			f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes(namespace, "bot"), stubissuer.Claims{"iat": n.Clock().Unix(), "nbf": nil}))
		}
		var log testnode.LockedBuffer
		awaitLog := func(pattern string) {
			testnode.Eventually(t, pattern, func() error {
				if !regexp.MustCompile(pattern).MatchString(log.String()) {
					return fmt.Errorf("the agent has logged:\n%s", &log)
				}
				return nil
			})
		}
		writeToken("trading")
		ctx, stop := context.WithCancel(t.Context())
		command, ended := f.agentCommand("agent-sidecar.yaml")+" --listen 127.0.0.1:0", make(chan int)
		go func() { ended <- f.run(ctx, command, &log) }()
		defer func() {
			stop()
			if code := <-ended; code != 0 {
				t.Errorf("the agent has ended with exit code %d:\n%s", code, &log)
			}
		}()
		awaitLog("the agent listens")

		const reveal = revealPassword + " --context $DIR/pod/context.yaml"
		writeToken("foreign")
		time.Sleep(105 * time.Second) // the agent pauses that long if a new certificate is due already
		awaitLog("could not be renewed")
		f.warder(0, reveal, "^"+testnode.CanarySecret+"$") // the command does not try to renew the certificate
		f.warder(0, "identity revoke workload:trading/bot --yes $ADMIN", "can sign in again.*warder identity disable workload:trading/bot",
			"pods stay out until they have a new token")
		f.warder(2, reveal, "SESSION_ENDED")
		f.warder(0, "identity disable workload:trading/bot --yes $ADMIN")
		f.warder(2, reveal, "IDENTITY_DISABLED")
		f.warder(0, "identity enable workload:trading/bot $ADMIN")

		time.Sleep(31 * time.Second) // the issuer's clock may be ahead
		writeToken("trading")
		awaitLog("(?s)could not be renewed.*renewed the certificate")
		f.warder(0, reveal, testnode.CanarySecret)
	})
}

func TestPolicyIsCheckedAgainstTheSignInOfARunningProgram(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading")
		f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot"))
		const agent = "agent secrets --file $DIR/password=trading/db:password $CA --sign-in trading/kubernetes --proof env:ID_TOKEN"
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int)
		go func() { ended <- f.run(ctx, agent, new(testnode.LockedBuffer)) }()
		defer func() {
			stop()
			<-ended
		}()
		time.Sleep(5 * time.Second)

		put := func(condition string, wantCode int, patterns ...string) {
			f.write("bot.cedar", `permit (principal, action in [Action::"token.issue", Action::"credential.reveal"], resource)
				when { principal.sign_in.`+condition+` };`)
			f.warder(wantCode, "policy put trading/bot $DIR/bot.cedar $ADMIN", patterns...)
		}
		const stops = "takes trading/db from trading/bot"
		put(`subject == "system:serviceaccount:trading:bto"`, 2, stops, "--stop-programs")
		put(`method == "certificate"`, 2, stops)
		put(`subject == "system:serviceaccount:trading:bot"`, 0)
		put(`factors.contains("totp")`, 2, stops)
		put(`second_factor_age < 300`, 2, stops)
		put(`age > 60`, 2, stops)
		put(`age < 60`, 2, stops)
		put(`issuer == "trading/kubernetes" && principal.sign_in.age < 3600`, 0)
	})
}

// TestPolicyOfTheGuideForBranches signs in with both forms of GitHub's subjects, and from a branch whose name is not ASCII.
func TestPolicyOfTheGuideForBranches(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.addIssuer("github-actions", "repository_id", "456")
		page, err := os.ReadFile("../../docs/guides/sign-in.md")
		testnode.FailOn(t, err)
		policy := regexp.MustCompile("(?s)only jobs on the main branch.*?```cedar(.*?)```").FindSubmatch(page)[1]
		f.write("main.cedar", strings.NewReplacer("shop/db", "trading/db", "shop/github", "trading/github-actions").Replace(string(policy)))
		f.warder(0, "policy put trading/main $DIR/main.cedar $ADMIN")
		for subject, code := range map[string]int{
			"repo:acme/shop:ref:refs/heads/main": 0, "repo:acme@123/shop@456:ref:refs/heads/main": 0, "repo:acme@123/shop@456:ref:refs/heads/größe": 2,
		} {
			f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.GitHubActions("456"), stubissuer.Claims{"sub": subject})
			f.warder(code, revealPassword+" $CA --sign-in trading/github-actions --proof env:ID_TOKEN", map[int]string{0: testnode.CanarySecret, 2: "PERMISSION_DENIED"}[code])
		}
		f.warder(0, "policy delete trading/main --yes $ADMIN")
		f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.GitHubActions("456"), stubissuer.Claims{"sub": "repo:acme/shop:ref:refs/heads/修正"})
		f.warder(0, revealPassword+" $CA --sign-in trading/github-actions --proof env:ID_TOKEN", testnode.CanarySecret)
		f.warder(0, "audit search $ADMIN", "heads/gr%C3%B6%C3%9Fe")
		f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.GitHubActions("456"), stubissuer.Claims{"sub": "repo:acme/shop:ref:\u009b2J"})
		f.warder(2, revealPassword+" $CA --sign-in trading/github-actions --proof env:ID_TOKEN")
	})
}

func TestImportKeepsWhatAnEmptyValueWouldErase(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		const export = "credential export trading/db --type env $ADMIN"
		for _, step := range []struct{ file, flags, want string }{
			{"password=\nuser=ann\nnote=\n", "update", "note=\npassword=" + testnode.CanarySecret + "\nuser=ann\n"},
			{"password=\n", "update", "note=\npassword=" + testnode.CanarySecret + "\nuser=ann\n"},
			{"password=\nhost=db\n", "replace", "host=db\npassword=" + testnode.CanarySecret + "\n"},
			{"password=\n", "update --allow-empty", "host=db\npassword=\n"},
		} {
			f.write("new.env", step.file)
			output := f.warder(0, "credential import $DIR/new.env trading/db $ADMIN --format json --existing "+step.flags)
			isKept := strings.Contains(output, `"kept": true`)
			if got := f.warder(0, export); got != step.want || isKept == strings.Contains(step.flags, "--allow-empty") {
				t.Errorf("%+v: the credential has %q after:\n%s", step, got, output)
			}
		}
		f.write("secret.yaml", "apiVersion: v1\nkind: Secret\nmetadata:\n  name: shop.db\ndata:\n  password: aXQncyAkNQ==\n")
		f.warder(0, "credential import $DIR/secret.yaml -n trading $ADMIN", "is a Kubernetes Secret")
		f.warder(2, "credential export trading/shop-db --type env $ADMIN", "dotenv .* another value for password", "--type shell")
		f.warder(0, "credential export trading/shop-db --type shell $ADMIN", `password="it's \\\$5"`)
	})
}
