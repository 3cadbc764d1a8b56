package bots_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.yaml.in/yaml/v3"

	"warder/api/gateway"
	"warder/cli"
	"warder/daemon"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/memnet"
)

// ownProfilesPage returns the blocks of code in the guide, by their first line.
func ownProfilesPage(t *testing.T, replace *strings.Replacer) (block func(prefix string) string) {
	page, err := os.ReadFile("../../../docs/guides/own-profiles.md")
	must(t, err)
	blocks := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	return func(prefix string) string {
		t.Helper()
		i := slices.IndexFunc(blocks, func(b []string) bool { return strings.HasPrefix(b[1], prefix) })
		if i < 0 {
			t.Fatalf("the page has no block that begins with %q", prefix)
		}
		return replace.Replace(blocks[i][1])
	}
}

// reader types commands as a person does who reads the page.
type reader struct {
	t      *testing.T
	env    map[string]string
	canary string
}

var shellWord = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

// try runs one line of warder or curl. It returns what the command has printed.
func (r *reader) try(ctx context.Context, line string) (printed string, ok bool) {
	var args []string
	for _, word := range shellWord.FindAllStringSubmatch(line, -1) {
		args = append(args, word[1]+strings.ReplaceAll(word[2], "$LEASE", r.env["LEASE"])+word[3])
	}
	var out, problems bytes.Buffer
	if args[0] == "curl" {
		r.curl(args[1:], &out)
		ok = true
	} else {
		ok = cli.Run(ctx, cli.Env{
			Args: args[1:], Stdin: strings.NewReader(""), Stdout: &out, Stderr: &problems, Getenv: func(name string) string { return r.env[name] },
			CheckBrokers: daemon.CheckBrokerProfiles, CheckProfile: daemon.CheckProfile, Network: memnet.Of(r.t),
		}) == 0
	}
	if printed = out.String() + problems.String(); strings.Contains(printed, r.canary) {
		r.t.Errorf("%s has shown the token: %s", line, printed)
	}
	return printed, ok
}

// curl lets the real program compose a request, which the test then sends in virtual time.
func (r *reader) curl(args []string, out io.Writer) {
	requests := make(chan *http.Request, 1)
	recorder := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, got *http.Request) {
		body, _ := io.ReadAll(got.Body) // curl reports a broken connection
		request := httptest.NewRequest(got.Method, "http://"+got.Host+got.RequestURI, bytes.NewReader(body))
		request.Header, request.RequestURI = got.Header, ""
		requests <- request
	}))
	args = append([]string{"-q", "-sS", "--noproxy", "*", "--connect-to", "::" + recorder.Listener.Addr().String()}, args...)
	problems, err := exec.CommandContext(r.t.Context(), "curl", args...).CombinedOutput()
	recorder.Close()
	if err != nil {
		r.t.Fatalf("curl: %v\n%s", err, problems)
	}
	response, err := memnet.Client(r.t).Do(<-requests)
	must(r.t, err)
	defer response.Body.Close()
	_, err = io.Copy(out, response.Body)
	must(r.t, err)
}

func (r *reader) expect(succeeds bool, line string, texts ...string) string {
	r.t.Helper()
	printed, ok := r.try(r.t.Context(), line)
	if ok != succeeds || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(printed, text) }) {
		r.t.Fatalf("%s: want success %v and %q, got:\n%s", line, succeeds, texts, printed)
	}
	return printed
}

// follow runs each line of a block, and returns the last one. The output must contain the texts.
func (r *reader) follow(block string, texts ...string) (last string) {
	r.t.Helper()
	printed := ""
	for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", "")) {
		last = strings.TrimSpace(line)
		if agent, isBackground := strings.CutSuffix(last, " &"); isBackground {
			r.startAgent(agent)
			continue
		}
		printed += r.expect(true, last)
		if key := regexp.MustCompile(`api_key +(\S+)`).FindStringSubmatch(printed); key != nil && strings.Contains(last, "lease create") {
			r.env["LEASE"] = key[1]
		}
	}
	if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(printed, text) }) {
		r.t.Fatalf("%s: want %q, got:\n%s", block, texts, printed)
	}
	return last
}

func (r *reader) startAgent(line string) {
	ended := make(chan struct{})
	go func() { defer close(ended); r.try(r.t.Context(), line) }()
	r.t.Cleanup(func() { <-ended })
	retry(r.t, "the agent listens", func() error {
		conn, err := memnet.Of(r.t).Dial(r.t.Context(), "tcp", line[strings.LastIndex(line, " ")+1:])
		if err == nil {
			err = conn.Close()
		}
		return err
	})
}

func (r *reader) write(name, text string) { must(r.t, os.WriteFile(name, []byte(text), 0o600)) }

// The service is on 127.0.0.1, and the node may reach only that address. It repeats the token that it gets.
func TestPageOfOwnProfiles(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		canary, served := "token-"+rand.Text(), atomic.Int64{}
		service := memnet.NewTLSServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if served.Add(1); r.Header.Get("Authorization") != "Bearer "+canary {
				http.Error(w, "wrong token", http.StatusUnauthorized)
				return
			}
			body, _ := io.ReadAll(r.Body)
			_, _ = fmt.Fprintf(w, "done: %s %s %s with %s\n", r.Method, r.URL.Path, body, canary)
		}))
		_, port, _ := net.SplitHostPort(service.Listener.Addr().String())
		dir := t.TempDir()
		block := ownProfilesPage(t, strings.NewReplacer("inventory.example.com", "127.0.0.1", "8443", port,
			"10.20.0.0/16", "127.0.0.1/32", "/etc/warder", dir))
		t.Chdir(dir)
		r := &reader{t: t, canary: canary, env: map[string]string{"STATE_DIRECTORY": filepath.Join(dir, "agent"), "HOME": dir, "WARDER_TIMEOUT": "2m"}}
		r.write("api-cas.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw})))
		r.write("token.txt", canary+"\n")
		r.write("inventory.yaml", block("# inventory.yaml"))
		r.write("shop.cedar", block("// shop.cedar"))
		var cfg config.Config
		must(t, yaml.Unmarshal([]byte(block("# warder.yaml")), &cfg))
		f := &fixture{caFile: cfg.Brokers.CAFile, private: cfg.Brokers.PrivateNetworks}
		f.startNode(t)
		r.env["WARDER_CONTEXT"] = f.contextFile

		r.follow(block("warder exchange check"), "class read", "class trade", "inventory@1")
		r.follow(block("warder credential put"), "inventory@1")
		reserve := r.follow(block("warder lease create"), "done: GET /v1/items/7", `done: POST /v1/reservations {"item":7,"count":2}`)

		withNote := strings.Replace(reserve, `"count"`, `"note":"x","count"`, 1)
		var refusal struct{ Error string }
		must(t, json.Unmarshal([]byte(r.expect(true, withNote)), &refusal))
		if !strings.Contains(refusal.Error, block("---")) {
			t.Fatalf("the refusal lacks the page's lines: %s", refusal.Error)
		}
		r.expect(true, strings.Replace(reserve, "/v1/reservations", "/v1/items/7 -X DELETE", 1), "does not list this endpoint")
		r.write("inventory.yaml", block("# inventory.yaml")+block("---"))
		r.expect(true, "warder exchange put inventory.yaml", "inventory@2")
		r.expect(true, "warder credential rotate shop/inventory --field api_key=@token.txt", "inventory@1")
		r.expect(true, withNote, "note is not allowed")
		r.expect(false, "warder exchange delete inventory@1 --yes", "pinned to inventory@1")
		r.follow(block("warder exchange put"), "unchanged", "shop/inventory", "deleted")
		r.expect(true, withNote, `done: POST /v1/reservations {"item":7,"note":"x"`)
		if served.Load() != 3 {
			t.Errorf("the service has got %d requests", served.Load())
		}

		r.expect(true, "warder exchange list", "inventory@2")
		r.expect(true, "warder exchange show inventory --file", block("# inventory.yaml")+block("---"))
		r.expect(false, "warder credential put shop/other --profile inventory@1 --field api_key=@token.txt", "its stored versions are 2")
		r.expect(false, "warder credential set-profile shop/inventory openai@builtin", "only to other versions")
		r.expect(true, "warder audit search --action exchange.configure", "profile inventory sha256", "profile inventory@1")
		r.expect(true, "warder audit search --action credential.reveal", "profile inventory@2")
		r.expect(true, "warder halt --exchange inventory --reason test --cancel-open", "shop/inventory")
		r.expect(true, reserve, "halted")
		r.expect(true, "warder resume --exchange inventory")
		r.checkRights()

		r.write("far.yaml", strings.ReplaceAll(block("# inventory.yaml"), "127.0.0.1", "127.0.0.2"))
		r.expect(true, "warder exchange put far.yaml", "inventory@3")
		r.expect(true, "warder credential set-profile shop/inventory inventory@latest", "127.0.0.2", "restart")
		r.expect(true, reserve, "is not a host of inventory")
		far := strings.NewReplacer("127.0.0.1:"+port, "127.0.0.2:"+port).Replace(reserve)
		r.expect(true, far, "restart the agent")
		oldAgent, newAgent := regexp.MustCompile(`http://([^/]+)`).FindStringSubmatch(far)[1], "127.0.0.1:8100"
		r.startAgent("warder agent --context checkout/context.yaml --dir second --listen " + newAgent)
		r.expect(true, strings.Replace(far, oldAgent, newAgent, 1), "brokers.private_networks")
	})
}

// checkRights checks that permits for every action are not enough to send a secret elsewhere.
func (r *reader) checkRights() {
	r.write("all.cedar", `permit (principal == Operator::"shop/owner", action, resource);
		forbid (principal == Operator::"shop/owner", action == Action::"credential.reveal", resource);`)
	r.write("system.cedar", `permit (principal == Operator::"system/helper", action, resource);`)
	r.write("named.cedar", `permit (principal == Operator::"system/helper", action == Action::"exchange.configure", resource);`)
	r.write("reveal.cedar", `permit (principal == Workload::"shop/checkout", action == Action::"credential.reveal", resource);`)
	r.follow(`warder identity create operator:shop/owner --out owner
		warder identity create operator:system/helper --out helper
		warder policy put shop/owner all.cedar
		warder policy put system/helper system.cedar`)
	for _, who := range []string{"owner", "helper", "checkout"} {
		r.expect(false, "warder exchange put inventory.yaml --context "+who+"/context.yaml", "no policy permits")
		r.expect(false, "warder exchange delete inventory@9 --yes --context "+who+"/context.yaml", "no policy permits")
	}
	r.expect(true, "warder exchange versions --context owner/context.yaml", "shop/inventory")
	r.expect(false, "warder exchange versions --context checkout/context.yaml")
	r.expect(false, "warder credential set-profile shop/inventory inventory@2 --context owner/context.yaml", "no policy permits")
	r.expect(true, "warder policy put system/named named.cedar")
	r.expect(true, "warder exchange put inventory.yaml --context helper/context.yaml")
}

func TestPageOfAdditions(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s := f.newBybitSession(t)
		defer s.close()
		u := f.newUser(t, s.key)
		servesNewHost := func() bool {
			text, err := os.ReadFile(s.startAgent().caFile)
			must(t, err)
			block, _ := pem.Decode(text)
			ca, err := x509.ParseCertificate(block.Bytes)
			must(t, err)
			return slices.Contains(ca.PermittedDNSDomains, "api.bybit.example")
		}
		tagged := func() request {
			message := s.buyMessage(100, 0.01)
			text, err := json.Marshal(message.params)
			must(t, err)
			message.params = nil
			must(t, json.Unmarshal(bytes.Replace(text, []byte(`"symbol"`), []byte(`"strategyTag":"a","symbol"`), 1), &message.params))
			return message
		}
		u.write("bybit.yaml", ownProfilesPage(t, strings.NewReplacer())("# bybit.yaml"))
		u.run("exchange put DIR/bybit.yaml", "bybit@1")
		b := s.logIn(s.tradeSocket())
		expectAnswer(t, b.send(tagged()), gateway.Refused, `{socket: 'trade', rpc_method: 'order.create', allow: ['args/strategyTag']}`)
		if servesNewHost() {
			t.Error("a version that no credential uses has changed the agent's CA")
		}

		u.run("credential set-profile "+s.credential+" bybit@1", "api.bybit.example")
		b.expectEnd(1012, "the credential has changed")
		b = s.logIn(s.tradeSocket())
		expectAnswer(t, b.send(tagged()), gateway.Answered, `"retCode":0`)
		if !servesNewHost() {
			t.Error("the agent's CA lacks the added host")
		}
		u.run("limit set " + s.credential + " --max-order-value 50 --symbols BTCUSDT")
		expectAnswer(t, b.send(tagged()), gateway.Refused, "limit")
		u.run("halt --exchange bybit --reason test")
		expectAnswer(t, b.send(tagged()), gateway.Refused, "halted")

		u = f.newUserAt(t, "bybit")
		u.run("bot add grid --exchange bybit@1 --symbols BTC/USDT --budget 1000 --out DIR/grid" + keyFlags)
		u.run("credential show grid", "bybit@1")
	})
}
