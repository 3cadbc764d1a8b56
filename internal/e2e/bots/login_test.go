package bots_test

import (
	"bytes"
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
	"time"

	"golang.org/x/oauth2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// loginFixture is a cluster that reaches one simulator, with all brokers that want a login.
type loginFixture struct {
	*fixture
	t    *testing.T
	stub *stubexchange.Server
	key  stubexchange.Key

	mu     sync.Mutex
	toBots bytes.Buffer // guarded by mu
}

func newLoginFixture(t *testing.T) *loginFixture {
	key, err := stubexchange.NewKey()
	must(t, err)
	f := &loginFixture{fixture: &fixture{caFile: filepath.Join(t.TempDir(), "exchanges.pem")}, t: t, key: key}
	f.stub, err = stubexchange.New(key)
	must(t, err)
	must(t, os.WriteFile(f.caFile, f.stub.CA(), 0o600))
	proxy := memnet.NewServer(t, f.stub)
	f.proxy = strings.TrimPrefix(proxy.URL, "http://")
	return f
}

// userAt returns an operator with a key for a broker, and the flags that name its fields.
func (f *loginFixture) userAt(exchange string) (u *user, fields string) {
	u = f.newUser(f.t, f.key)
	u.env["account"] = stubexchange.AccountID(exchange)
	if exchange == "ig" {
		return u, " --field api_key=env:api_key --field username=env:passphrase --field password=env:secret --field account_id=env:account"
	}
	return u, " --field api_key=env:api_key --field secret=env:secret --field account_id=env:account"
}

// browser is a command's stderr. It opens the address that the command prints.
type browser struct {
	bytes.Buffer
	open func(address string)
}

var printedAddress = regexp.MustCompile(`browser: (https://\S+)`)

func (b *browser) Write(text []byte) (int, error) {
	if found := printedAddress.FindSubmatch(text); found != nil {
		b.open(string(found[1]))
	}
	return b.Buffer.Write(text)
}

// logIn runs "warder credential login" for the credential that has the broker's name. The person pastes the result of paste. If paste is nil,
// the browser goes to the command's own port.
func (f *loginFixture) logIn(exchange string, paste func(address string) string, flags ...string) (output string, code int) {
	stdin, keyboard := io.Pipe()
	defer stdin.Close()
	var person sync.WaitGroup
	defer person.Wait()
	stderr := &browser{open: func(address string) {
		person.Go(func() {
			defer keyboard.Close()
			back, err := f.stub.Logins(exchange).Authorize(address)
			if err != nil {
				f.t.Error(err)
			} else if paste != nil {
				_, _ = fmt.Fprintln(keyboard, paste(back))
			} else if page, err := memnet.Client(f.t).Get(back); err != nil {
				f.t.Error(err)
			} else {
				page.Body.Close()
			}
		})
	}}
	var stdout bytes.Buffer
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	code = cli.Run(ctx, cli.Env{
		Args: append([]string{"credential", "login", namespace + "/" + exchange, "--no-browser", "--timeout=2m"}, flags...), Stdin: stdin, Stdout: &stdout, Stderr: stderr,
		Getenv: func(name string) string { return map[string]string{"WARDER_CONTEXT": f.contextFile}[name] }, Network: memnet.Of(f.t),
	})
	return stdout.String() + stderr.String(), code
}

func (f *loginFixture) mustLogIn(exchange string, paste func(string) string, flags ...string) {
	f.t.Helper()
	if output, code := f.logIn(exchange, paste, flags...); code != 0 || !strings.Contains(output, "working") {
		f.t.Fatalf("exit code %d\n%s", code, output)
	}
}

func unchanged(address string) string { return address }

// loginBot sends a bot's requests to a node, as its agent would.
type loginBot struct {
	*loginFixture
	node  *client.Client
	lease map[string]string
}

func (f *loginFixture) newBot(node *client.Client, exchange string) *loginBot {
	b := &loginBot{f, node, map[string]string{}}
	retry(f.t, "the bot gets a lease", func() error {
		lease, err := node.Leases.CreateLease(f.t.Context(), leaseFor(exchange))
		for _, field := range lease.GetFields() {
			b.lease[field.GetName()] = string(field.GetValue())
		}
		return err
	})
	return b
}

func (b *loginBot) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body) // it is in memory
	}
	response, err := b.node.SendToBroker(r.Context(), client.BrokerRequest{Method: r.Method, URL: r.URL.String(), Header: r.Header, Body: body, Lease: b.lease["api_key"]})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	response.Body = io.NopCloser(bytes.NewReader(body))
	b.mu.Lock()
	defer b.mu.Unlock()
	fmt.Fprintln(&b.toBots, b.lease, response.Header, string(body))
	return response, err
}

// library returns the client of golang.org/x/oauth2. It believes that its token has expired, so it refreshes first.
func (b *loginBot) library(tokenURL string) *http.Client {
	config := oauth2.Config{ClientID: b.lease["api_key"], ClientSecret: b.lease["secret"], Endpoint: oauth2.Endpoint{TokenURL: tokenURL}}
	ctx := context.WithValue(b.t.Context(), oauth2.HTTPClient, &http.Client{Transport: b})
	return config.Client(ctx, &oauth2.Token{AccessToken: b.lease["access_token"], RefreshToken: b.lease["refresh_token"], Expiry: time.Unix(1, 0)})
}

// callBroker sends a request, and returns an error unless the response has a status.
func callBroker(library *http.Client, method, address string, header http.Header, body string, status int) (http.Header, string, error) {
	request, err := http.NewRequest(method, address, strings.NewReader(body))
	if err != nil {
		return nil, "", err
	}
	if header != nil {
		request.Header = header.Clone()
	}
	response, err := library.Do(request)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != status {
		err = fmt.Errorf("%s %s: %d %s", method, address, response.StatusCode, text)
	}
	return response.Header, string(text), err
}

func (f *loginFixture) checkNoSecretReachedBots(exchange string) {
	for _, secret := range append(f.stub.Logins(exchange).Tokens(), f.key.ID, f.key.Secret, f.key.Passphrase) {
		if strings.Contains(f.toBots.String(), secret) {
			f.t.Errorf("a bot has got %s", secret)
		}
	}
}

const (
	tradeStationToken    = "https://signin.tradestation.com/oauth/token"
	tradeStationAccounts = "https://api.tradestation.com/v3/brokerage/accounts"
)

func TestLoginsAtBrokers(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newLoginFixture(t)
		f.startNode(t)
		step(t, "a browser and rotating tokens", func() {
			u, fields := f.userAt("tradestation")
			logins, redirect := f.stub.Logins("tradestation"), "http://127.0.0.1:8181"
			logins.ChangeRules(func(r *stubexchange.LoginRules) { r.RedirectURL = redirect })
			const command = "warder credential login trading/tradestation"
			u.expect(true, "credential put tradestation --profile tradestation --environment live"+fields, command)
			u.expect(true, "status", command)
			bot := f.newBot(f.bot, "tradestation")
			if _, _, err := callBroker(bot.library(tradeStationToken), "GET", tradeStationAccounts, nil, "", 200); err == nil || !strings.Contains(err.Error(), command) {
				t.Errorf("before the login: %v", err)
			}
			f.mustLogIn("tradestation", nil, "--redirect-url", redirect)
			u.expect(true, "status", "!"+command)
			library := bot.library(tradeStationToken)
			for _, status := range []int{200, 401, 200} {
				if status == 401 {
					logins.EndAccessTokens()
				}
				before := len(f.stub.Requests())
				_, _, err := callBroker(library, "GET", tradeStationAccounts, nil, "", status)
				must(t, err)
				if sent := fmt.Sprint(f.stub.Requests()[before:]); strings.Count(sent, "/v3/brokerage/accounts") != 1 {
					t.Errorf("the broker has got %s", sent)
				}
			}
			if got := logins.Counts(); got != (stubexchange.LoginCounts{Logins: 1, Refreshes: 1}) {
				t.Errorf("%+v", got)
			}
			other := f.newBot(f.bot, "tradestation")
			if _, _, err := callBroker(&http.Client{Transport: other}, "GET", tradeStationAccounts, http.Header{"Authorization": {"Bearer " + bot.lease["access_token"]}}, "", 403); err != nil {
				t.Errorf("with the stand-in of another lease: %v", err)
			}
			u.expect(true, "credential logins tradestation", "working")
			u.expect(true, "audit search --action credential.rotate --format json", "automatic/RefreshLogin", "BeginBrokerLogin")
			u.expect(true, "credential logout tradestation --yes", command)
			_, _, err := callBroker(library, "GET", tradeStationAccounts, nil, "", 403)
			must(t, err)
			f.checkNoSecretReachedBots("tradestation")
		})
		step(t, "a pasted address and bot add", func() {
			u, fields := f.userAt("schwab")
			u.expect(true, "bot add schwab --exchange schwab --symbols AAPL --budget 1000 --out DIR/bot"+fields, "warder credential login trading/schwab", "creation_timestamp", "!ccxt")
			for typed, says := range map[string]string{"": "no address", "https://127.0.0.1:8182/?code=1&state=other": "does not belong"} {
				if output, code := f.logIn("schwab", func(string) string { return typed }); code == 0 || !strings.Contains(output, says) {
					t.Errorf("%q: exit code %d\n%s", typed, code, output)
				}
			}
			u.expect(false, "credential login schwab --redirect-url http://example.com", "http://127.0.0.1")
			u.expect(false, "credential logins schwob", "no credential")
			f.mustLogIn("schwab", unchanged)
			bot := f.newBot(f.bot, "schwab")
			if !json.Valid([]byte(bot.lease["token_file"])) {
				t.Errorf("the token file is %q", bot.lease["token_file"])
			}
			_, _, err := callBroker(bot.library("https://api.schwabapi.com/v1/oauth/token"), "GET", "https://api.schwabapi.com/marketdata/v1/quotes?symbols=AAPL", nil, "", 200)
			must(t, err)
			other := f.newBot(f.bot, "schwab")
			expectStandIns := func(of *loginBot, work bool) {
				t.Helper()
				const quotes = "https://api.schwabapi.com/marketdata/v1/quotes?symbols=AAPL"
				_, _, ofToken := callBroker(&http.Client{Transport: of}, "GET", quotes, http.Header{"Authorization": {"Bearer " + of.lease["access_token"]}}, "", 200)
				_, ofRefresh := of.library("https://api.schwabapi.com/v1/oauth/token").Transport.(*oauth2.Transport).Source.Token()
				if (ofToken == nil) != work || (ofRefresh == nil) != work {
					t.Errorf("want the stand-ins to work: %t; the access token: %v; the refresh token: %v", work, ofToken, ofRefresh)
				}
			}
			revoked, err := f.bot.Leases.RenewLease(t.Context(), &warderv1.RenewLeaseRequest{Lease: bot.lease["api_key"], Ttl: durationpb.New(time.Hour)})
			must(t, err)
			u.expect(true, "lease revoke "+revoked.GetId())
			expectStandIns(bot, false)
			expectStandIns(other, true)
			u.expect(true, "credential delete schwab --yes --stop-programs")
			expectStandIns(other, false)
			f.checkNoSecretReachedBots("schwab")
		})
		step(t, "a password", func() {
			const base = "https://api.ig.com/gateway/deal"
			u, fields := f.userAt("ig")
			u.expect(true, "credential put ig --profile ig"+fields)
			u.expect(true, "credential login ig", "working")
			bot, before := f.newBot(f.bot, "ig"), f.stub.Logins("ig").Counts().Logins
			library, password := &http.Client{Transport: bot}, fmt.Sprintf(`{"identifier":%q,"password":%q}`, bot.lease["username"], bot.lease["password"])
			header := func(version string) http.Header {
				return http.Header{"X-Ig-Api-Key": {bot.lease["api_key"]}, "Version": {version}, "Content-Type": {"application/json; charset=UTF-8"}}
			}
			tokens, _, err := callBroker(library, "POST", base+"/session", header("2"), password, 200)
			must(t, err)
			v2, v3 := header("2"), header("2")
			v2["Cst"], v2["X-Security-Token"] = tokens["Cst"], tokens["X-Security-Token"]
			_, _, err = callBroker(library, "DELETE", base+"/session", v2, "", 204)
			must(t, err)
			_, body, err := callBroker(library, "POST", base+"/session", header("3"), password, 200)
			must(t, err)
			var session struct{ OauthToken map[string]string }
			must(t, json.Unmarshal([]byte(body), &session))
			_, body, err = callBroker(library, "POST", base+"/session/refresh-token", header("1"), fmt.Sprintf(`{"refresh_token":%q}`, session.OauthToken["refresh_token"]), 200)
			must(t, err)
			var refreshed map[string]string
			must(t, json.Unmarshal([]byte(body), &refreshed))
			v3.Set("Authorization", refreshed["token_type"]+" "+refreshed["access_token"])
			v3.Set("IG-ACCOUNT-ID", stubexchange.AccountID("ig"))
			for _, header := range []http.Header{v2, v3} {
				_, _, err = callBroker(library, "GET", base+"/positions", header, "", 200)
				must(t, err)
			}
			if got := f.stub.Logins("ig").Counts(); got.Logins != before+1 || got.Refusals != 0 { // for version 3
				t.Errorf("%+v", got)
			}
			f.checkNoSecretReachedBots("ig")
		})
	})
}

func leaseFor(name string) *warderv1.CreateLeaseRequest {
	return &warderv1.CreateLeaseRequest{Namespace: namespace, Name: name, Ttl: durationpb.New(time.Hour)}
}
