package vaultendpoint_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// fixture is a cluster with the workload edge/vault for its endpoints.
type fixture struct{ *testnode.Fixture }

const mounts = " --vault-auth approle=shop --vault-path secret/=shop"

func newFixture(t *testing.T) fixture { return withEndpointIdentity(testnode.NewOperatorFixture(t)) }

func withEndpointIdentity(f *testnode.Fixture) fixture {
	f.Warder("identity create workload:edge/vault --out $DIR/edge")
	f.ConnectAsOperator()
	return fixture{f}
}

// role is what a program needs for an AppRole's login.
type role struct {
	RoleID   string `json:"role_id"`
	SecretID string `json:"secret_id"`
	accessor string
}

func (r role) body() string {
	text, _ := json.Marshal(r)
	return string(text)
}

// addRole creates the workload shop/NAME with an AppRole of that name.
func (f fixture) addRole(name string) role {
	f.Warder("identity create workload:shop/" + name + " --out $DIR/" + name)
	f.Warder("issuer add " + name + " --preset approle --identity workload:shop/" + name)
	return f.addSecretID(name, "")
}

func (f fixture) addSecretID(name, flags string) role {
	var added struct {
		RoleID, Secret string
		SecretID       struct{ Accessor string }
	}
	f.Check(json.Unmarshal([]byte(f.Warder("issuer secret-id add shop/"+name+" --format json"+flags)), &added))
	return role{added.RoleID, added.Secret, added.SecretID.Accessor}
}

// permit gives a workload actions such as "reveal write" on the paths that match a pattern.
func (f fixture) permit(name, actions, pattern string) {
	f.Pipe(permitText(name, actions, pattern), "policy put shop/"+name+" -")
}

func permitText(name, actions, pattern string) string {
	list := `Action::"credential.` + strings.Join(strings.Fields(actions), `", Action::"credential.`) + `"`
	return fmt.Sprintf(`permit (principal == Workload::"shop/%s", action == Action::"token.issue", resource);
		permit (principal == Workload::"shop/%[1]s", action in [%s], resource) when { context.vault_path like %q };`, name, list, pattern)
}

// replica is a running endpoint.
type replica struct {
	fixture
	url    string
	client *http.Client
	log    *testnode.LockedBuffer
	stop   func() (exitCode int)
}

// launch runs "warder agent vault" in the background.
func (f fixture) launch(contextDir, flags string) *replica {
	ctx, cancel := context.WithCancel(f.T.Context())
	r := &replica{fixture: f, client: memnet.Client(f.T), log: &testnode.LockedBuffer{}}
	variables := map[string]string{"DIR": f.Dir, "WARDER_CONTEXT": filepath.Join(f.Dir, contextDir, "context.yaml")}
	getenv := func(name string) string { return variables[name] }
	args := strings.Fields(os.Expand("agent vault --listen 127.0.0.1:0 --drain 0s"+flags, getenv))
	var code int
	var running sync.WaitGroup
	running.Go(func() {
		code = cli.Run(ctx, cli.Env{Network: memnet.Of(f.T), Args: args, Stdout: r.log, Stderr: r.log, Getenv: getenv})
	})
	r.stop = func() int { cancel(); running.Wait(); return code }
	f.T.Cleanup(func() { r.stop() })
	return r
}

// start returns a replica that listens.
func (f fixture) start(flags string) *replica {
	r := f.launch("edge", flags)
	r.url = "http://" + r.awaitLog(`listens on ([^;]+);`)
	return r
}

// awaitLog returns the pattern's last group.
func (r *replica) awaitLog(pattern string) string {
	r.T.Helper()
	var found []string
	testnode.Eventually(r.T, "the log matches "+pattern, func() error {
		if found = regexp.MustCompile(pattern).FindStringSubmatch(r.log.String()); found == nil {
			return fmt.Errorf("the log is %q", r.log)
		}
		return nil
	})
	return found[len(found)-1]
}

// ask sends "METHOD PATH BODY", and returns "STATUS BODY". header has further names and values.
func (r *replica) ask(token, line string, header ...string) string {
	r.T.Helper()
	parts := append(strings.SplitN(line, " ", 3), "")
	request, err := http.NewRequestWithContext(r.T.Context(), parts[0], r.url+"/v1/"+parts[1], strings.NewReader(parts[2]))
	r.Check(err)
	request.Header.Set("X-Vault-Token", token)
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	return r.send(request)
}

func (r *replica) send(request *http.Request) string {
	response, err := r.client.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", string(body))
}

// expect is ask for an answer that must match all patterns.
func (r *replica) expect(token, line string, patterns ...string) string {
	r.T.Helper()
	answer := r.ask(token, line)
	r.Match(line[:min(len(line), 100)], answer, patterns)
	return answer
}

// tokenFrom returns the token in the answer to a request.
func (r *replica) tokenFrom(token, line string) string {
	r.T.Helper()
	answer := r.ask(token, line)
	found := regexp.MustCompile(`^200 .*"client_token":"([^"]+)"`).FindStringSubmatch(answer)
	if found == nil {
		r.T.Fatalf("no token in %s", answer)
	}
	return found[1]
}

func (r *replica) logIn(as role) string {
	r.T.Helper()
	return r.tokenFrom("", "POST auth/approle/login "+as.body())
}
