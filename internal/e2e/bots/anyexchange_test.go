package bots_test

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha512"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// At the exchanges without a simulated account, a coin costs 100. So six coins use more than half of the budget.
const coinPrice, purchasedCoins = 100, 6

// roundTrip is an entry of testdata/twin/roundtrips.yaml. testdata/README.md describes the fields.
type roundTrip struct {
	Symbol      string            `yaml:"symbol"`
	Ticker      string            `yaml:"ticker"`
	IsSimulated bool              `yaml:"simulated"`
	Fields      map[string]string `yaml:"fields"`
	Flags       string            `yaml:"flags"`
	Pause       time.Duration     `yaml:"pause"`
	Login       *wireForm         `yaml:"login"`
	Order       *wireForm         `yaml:"order"`
	Market      *wireForm         `yaml:"market"`
	Exit        *wireForm         `yaml:"exit"`
	Stop        *wireForm         `yaml:"stop"`
	Amend       *wireForm         `yaml:"amend"`
	Bid         *wireForm         `yaml:"bid"`
	Cancel      *wireForm         `yaml:"cancel"`
}

func (r *roundTrip) exit() *wireForm { return cmp.Or(r.Exit, r.Order) }

// wireForm is an unsigned request with placeholders.
type wireForm struct {
	At      string            `yaml:"at"`
	Headers map[string]string `yaml:"headers"`
	Body    string            `yaml:"body"`
}

var sideChoice = regexp.MustCompile(`\$side\(([^,]*),([^)]*)\)`)

// request makes the choices for a side, and replaces the other placeholders. values has the text for each $NAME.
func (f *wireForm) request(side string, values map[string]string) wire.Request {
	choice := map[string]string{engine.Buy: "${1}", engine.Sell: "${2}"}[side]
	fill := func(text string) string {
		for name, value := range values {
			text = strings.ReplaceAll(text, "$"+name, value)
		}
		return sideChoice.ReplaceAllString(text, choice)
	}
	r := wire.Request{Header: http.Header{"User-Agent": {botUserAgent}}, Body: []byte(fill(f.Body))}
	for name, value := range f.Headers {
		r.Header.Set(name, fill(value))
	}
	r.Method, r.URL, _ = strings.Cut(fill(f.At), " ")
	if json.Valid(r.Body) {
		r.Header.Set("Content-Type", "application/json")
	} else if f.Body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

// anyExchanges is a node that reaches every exchange. Unless a simulator keeps the account, the exchange accepts each request of a bot.
type anyExchanges struct {
	*fixture
	t          *testing.T
	stub       *stubexchange.Server
	key        stubexchange.Key
	roundTrips map[string]*roundTrip

	accepting atomic.Pointer[broker.Profile] // nil while the simulator answers the bot
	rejects   atomic.Bool
	lastID    atomic.Int64
	received  atomic.Int64 // requests of bots
	core      atomic.Pointer[feature.Node]
}

func loadRoundTrips(t *testing.T) map[string]*roundTrip {
	return loadOnce("round trips", func() map[string]*roundTrip { return readRoundTrips(t) })
}

func readRoundTrips(t *testing.T) (roundTrips map[string]*roundTrip) {
	text, err := os.ReadFile("testdata/twin/roundtrips.yaml")
	must(t, err)
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	must(t, decoder.Decode(&roundTrips))
	return roundTrips
}

func startAnyExchanges(t *testing.T) *anyExchanges {
	f := &anyExchanges{fixture: &fixture{caFile: filepath.Join(t.TempDir(), "exchanges.pem")}, t: t, roundTrips: loadRoundTrips(t)}
	var err error
	f.key, err = stubexchange.NewKey()
	must(t, err)
	f.stub, err = stubexchange.New(f.key)
	must(t, err)
	f.stub.Market().SetAssetPrice("EUR", 1.1)
	f.lastID.Store(7_000_000)
	must(t, os.WriteFile(f.caFile, f.stub.CA(), 0o600))
	f.proxy = memnet.NewServer(t, f).Listener.Addr().String()
	f.prepare = func(n *testnode.Node) {
		n.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
		n.Features = []daemon.Feature{{
			Name: "test", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(core *feature.Node) feature.Parts { f.core.Store(core); return feature.Parts{} },
		}}
	}
	f.startNode(t)
	f.newUser(t, f.key).run("policy delete bots --yes") // it permits every workload to use every credential
	return f
}

// ServeHTTP is the node's proxy.
func (f *anyExchanges) ServeHTTP(w http.ResponseWriter, connect *http.Request) {
	plain, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		f.t.Error(err)
		return
	}
	defer plain.Close()
	_, _ = io.WriteString(plain, "HTTP/1.1 200 Connection established\r\n\r\n") // after an error, the first read fails too
	host, _, _ := strings.Cut(connect.Host, ":")
	conn := tls.Server(plain, f.stub.TLSConfig(host))
	for reader := bufio.NewReader(conn); ; {
		r, err := http.ReadRequest(reader)
		if err != nil {
			return
		}
		r.URL.Host = host
		response := f.answer(r)
		_, _ = io.Copy(io.Discard, r.Body)
		if response.Write(conn) != nil {
			return
		}
	}
}

// answer leaves Warder's own requests to the simulator, which has the prices.
func (f *anyExchanges) answer(r *http.Request) *http.Response {
	p, isBots := f.accepting.Load(), r.UserAgent() == botUserAgent
	if isBots {
		f.received.Add(1)
	}
	switch {
	case isBots && f.rejects.Load():
		return jsonResponse(http.StatusBadRequest, "{}")
	case p == nil || !isBots:
		if response, err := f.stub.RoundTrip(r); err == nil {
			return response
		}
		return jsonResponse(http.StatusNotFound, "{}")
	}
	body := fmt.Sprint(f.lastID.Add(1))
	for _, name := range slices.Backward(strings.Split(p.OrderID[0], "/")[1:]) {
		body = fmt.Sprintf("{%q:%s}", name, body)
	}
	return jsonResponse(http.StatusOK, body)
}

func jsonResponse(status int, body string) *http.Response {
	return &http.Response{
		StatusCode: status, ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{"Content-Type": {"application/json"}},
		ContentLength: int64(len(body)), Body: io.NopCloser(strings.NewReader(body)),
	}
}

// keyFor returns the fields of a key: the simulator's as far as they fit, and otherwise made-up ones.
func (f *anyExchanges) keyFor(p *broker.Profile) map[string]string {
	madeUp, err := p.LeaseFields("key-of-"+p.Name, func(field string) [64]byte { return sha512.Sum512([]byte(p.Name + field)) })
	must(f.t, err)
	simulated := map[string]string{
		"api_key": f.key.ID, "secret": f.key.Secret, "passphrase": f.key.Passphrase, "username": f.key.Passphrase, "password": f.key.Secret,
		"account_id": stubexchange.AccountID(p.Name),
	}
	fields := map[string]string{}
	for name := range p.SecretFields {
		value := string(madeUp[name])
		if r := f.roundTrips[p.Name]; r.IsSimulated || r.Ticker != "" {
			value = simulated[name]
		}
		if value != "" {
			fields[name] = value
		}
	}
	maps.Copy(fields, f.roundTrips[p.Name].Fields)
	return fields
}

// runBotAdd runs "warder bot add", and repeats it with --dedicated-account if it demands that.
func (f *anyExchanges) runBotAdd(p *broker.Profile) (u *user, added addedBot, err error) {
	u, r := f.newUser(f.t, f.key), f.roundTrips[p.Name]
	command := fmt.Sprintf("bot add %s --out DIR --format json --exchange %[1]s --symbols %s --budget %v %s",
		p.Name, r.Symbol, budget, r.Flags)
	for name, value := range f.keyFor(p) {
		u.env["field_"+name] = value
		command += fmt.Sprintf(" --field %s=env:field_%[1]s", name)
	}
	stdout, stderr, _ := u.try(command)
	if strings.Contains(stderr, "add --dedicated-account") {
		stdout, stderr, _ = u.try(command + " --dedicated-account")
	}
	if json.Unmarshal([]byte(stdout), &added) != nil || added.Context == "" {
		return nil, added, fmt.Errorf("bot add has failed: %s", stderr)
	}
	return u, added, nil
}

// anyBot is a bot from "warder bot add", which has the name of its exchange.
type anyBot struct {
	*roundTrip
	t         *testing.T
	exchanges *anyExchanges
	profile   *broker.Profile
	user      *user
	added     addedBot
	client    *client.Client
	// values are for the placeholders: the fields of the lease, the headers of the login's answer, and the ID of the last order.
	values map[string]string
}

func (f *anyExchanges) addBot(p *broker.Profile) (*anyBot, error) {
	r := f.roundTrips[p.Name]
	if f.accepting.Store(p); r.IsSimulated {
		f.accepting.Store(nil)
	}
	if r.Ticker != "" {
		f.stub.SetPrice(r.Ticker, strconv.Itoa(coinPrice))
	}
	u, added, err := f.runBotAdd(p)
	if err != nil {
		return nil, err
	}
	b := &anyBot{roundTrip: r, t: f.t, exchanges: f, profile: p, user: u, added: added, values: maps.Clone(added.Lease.Fields)}
	b.client = f.dialBotIn(f.t, u.dir)
	if p.NeedsPerson() {
		b.logIn()
	}
	if r.Login != nil {
		err = b.expect(gateway.Answered, r.Login, engine.Buy, 0)
	}
	return b, err
}

// logIn plays the person who consents in the browser.
func (b *anyBot) logIn() {
	t, name := b.t, b.profile.Name
	logins := client.Service(b.exchanges.operator, warderv1connect.NewBrokerLoginServiceClient)
	begun, err := logins.BeginBrokerLogin(t.Context(), &warderv1.BeginBrokerLoginRequest{Namespace: namespace, Name: name})
	must(t, err)
	redirect, err := b.exchanges.stub.Logins(name).Authorize(begun.GetAuthorizationUrl())
	must(t, err)
	address, err := url.Parse(redirect)
	must(t, err)
	_, err = logins.FinishBrokerLogin(t.Context(), &warderv1.FinishBrokerLoginRequest{
		Namespace: namespace, Name: name, RedirectUrl: begun.GetRedirectUrl(), State: begun.GetState(), Code: address.Query().Get("code"),
	})
	must(t, err)
	time.Sleep(roundTime)
}

// sign signs a request with the lease. At a broker with a login, the request has its tokens already.
func (b *anyBot) sign(r wire.Request) (wire.Request, error) {
	if len(b.profile.Logins) > 0 {
		return r, nil
	}
	lease := map[string][]byte{}
	for name, value := range b.added.Lease.Fields {
		lease[name] = []byte(value)
	}
	fields, err := b.profile.DecodeFields(lease)
	must(b.t, err)
	call, err := b.profile.Parse(r)
	if err != nil {
		return r, err
	}
	return call.Sign(fields, time.Now())
}

// expect sends a request. It returns an error for another outcome, and for an error of the exchange that the test has not asked for.
func (b *anyBot) expect(want gateway.Outcome, form *wireForm, side string, qty int) error {
	time.Sleep(max(time.Second, b.Pause)) // a second gives a new nonce
	b.values["qty"], b.values["price"], b.values["stop"] = strconv.Itoa(qty), strconv.Itoa(coinPrice), strconv.Itoa(coinPrice)
	b.values["ms"], b.values["seconds"] = fmt.Sprint(time.Now().UnixMilli()), fmt.Sprintf("%.3f", float64(time.Now().UnixMilli())/1000)
	response, body, err := b.send(form.request(side, b.values))
	if err != nil {
		return err
	}
	got := gateway.Outcome(response.Header.Get(gateway.OutcomeHeader))
	isRejected := response.StatusCode >= http.StatusBadRequest
	if got != want || (got == gateway.Answered && isRejected != b.exchanges.rejects.Load()) {
		return fmt.Errorf("got %s (%s): %s", response.Status, got, body)
	}
	if form == b.Login {
		for name := range response.Header {
			b.values[name] = response.Header.Get(name)
		}
	}
	b.values["id"] = fmt.Sprint(b.exchanges.lastID.Load())
	if b.IsSimulated {
		b.values["id"] = fmt.Sprint(len(b.exchanges.stub.Account(b.profile.Name).Orders(engine.Filter{})))
	}
	return nil
}

// send signs a request with the lease, and returns the response with its body.
func (b *anyBot) send(r wire.Request) (*http.Response, string, error) {
	r, err := b.sign(r)
	if err != nil {
		return nil, "", err
	}
	lease := leaseText.FindString(b.values["api_key"])
	request := client.BrokerRequest{Method: r.Method, URL: r.URL, Header: r.Header, Body: r.Body, Lease: lease}
	response, err := b.client.SendToBroker(b.t.Context(), request)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, string(body), err
}
