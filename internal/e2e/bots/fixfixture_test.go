//go:build e2e

package bots_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/botproxy"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubexchange/fixexchange"
)

// fixExchange is a venue with its simulator.
type fixExchange struct {
	*fixVenue
	rest    *exchange
	books   *stubexchange.Server
	gateway *fixexchange.Server
}

// addFIX starts the venues' gateways. Call it before the nodes start.
func (f *fixture) addFIX(t *testing.T, venues ...*fixVenue) (exchanges []*fixExchange) {
	authorities, err := os.OpenFile(f.caFile, os.O_APPEND|os.O_WRONLY, 0)
	must(t, err)
	defer authorities.Close()
	f.gateways = map[string]http.Handler{}
	for _, v := range venues {
		e := &fixExchange{fixVenue: v, rest: &exchange{name: v.profileName, Symbols: v.symbols, IDFormat: "%d"}, books: f.stubs[v.profileName]}
		if e.rest.loadProfile(t); e.books == nil {
			e.books, err = stubexchange.New(stubexchange.Key{})
			must(t, err)
			_, err = authorities.Write(e.books.CA())
			must(t, err)
		}
		e.gateway = fixexchange.New(e.books)
		f.gateways[v.address], exchanges = e.gateway, append(exchanges, e)
	}
	t.Cleanup(func() {
		var closing sync.WaitGroup
		for _, e := range exchanges {
			closing.Go(e.gateway.Close)
		}
		closing.Wait()
	})
	return exchanges
}

// forEachVenue runs a subtest for each exchange with a new account, all at the same time, because they mostly wait.
func (f *fixture) forEachVenue(t *testing.T, exchanges []*fixExchange, test func(*fixSession)) {
	var running sync.WaitGroup
	for _, e := range exchanges {
		running.Go(func() { t.Run(e.title, func(t *testing.T) { test(f.newFIXSession(t, e)) }) })
	}
	running.Wait()
}

// fixSession is a new account at an exchange with a FIX gateway, with its credential and a lease of the bot.
type fixSession struct {
	*session
	*fixExchange
}

func (f *fixture) newFIXSession(t *testing.T, e *fixExchange) *fixSession {
	t.Helper()
	key, err := stubexchange.NewKey()
	must(t, err)
	e.books.ReplaceKey(key)
	s := &fixSession{fixExchange: e, session: &session{
		fixture: f, exchange: e.rest, t: t, random: rand.New(rand.NewPCG(seedtest.Seed(t), 1)), stub: e.books, account: e.books.Account(e.profileName),
		key: key, credential: fmt.Sprintf("%s-%d", e.profileName, sequence.Add(1)),
	}}
	s.account.SetStrict()
	s.store(e.fields(key))
	return s
}

// store stores the credential, and creates a lease for it.
func (s *fixSession) store(values map[string]string) {
	f, t := s.fixture, s.t
	var fields []*warderv1.SecretField
	for name, value := range values {
		fields = append(fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
	}
	f.operate(t, "store the credential", func(ctx context.Context) error {
		_, err := f.operator.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{Namespace: namespace, Name: s.credential, Profile: s.profileName, Fields: fields})
		if f.hasFaults && errors.Is(err, client.ErrAlreadyExists) {
			return nil // an earlier attempt has stored it
		}
		return err
	})
	keyType := ""
	if values["ed25519_key"] != "" {
		keyType = "ed25519"
	}
	s.createLease(keyType)
}

func (s *fixSession) createLease(keyType string) {
	s.operate(s.t, "create a lease", func(ctx context.Context) error {
		created, err := s.fixture.bot.Leases.CreateLease(ctx, &warderv1.CreateLeaseRequest{Namespace: namespace, Name: s.credential, Ttl: durationpb.New(time.Hour), KeyType: keyType})
		s.leaseFields = map[string][]byte{}
		for _, field := range created.GetFields() {
			s.leaseFields[field.GetName()] = field.GetValue()
		}
		return err
	})
}

// maxQuantity is the quantity of BTC that is worth the budget.
const maxQuantity = 0.02

// limitOrders sets a limit that refuses each order which is worth more than the budget.
func (s *fixSession) limitOrders() {
	limit := &warderv1.TradingLimit{Symbols: s.symbols, MaxOrderValue: fmt.Sprint(budget), Rates: valuePerDay(1e9)}
	if s.limitsQuantity {
		limit = &warderv1.TradingLimit{Symbols: s.symbols, SymbolLimits: []*warderv1.SymbolLimit{{Symbol: s.symbols[0], MaxQuantity: fmt.Sprint(maxQuantity)}}}
	}
	s.setLimit(limit)
}

// checkCounted checks that the limit of limitOrders has counted the value of all fills.
func (s *fixSession) checkCounted() {
	s.t.Helper()
	used, executed := s.used(), 0.0
	for _, f := range s.account.Fills(engine.Filter{}) {
		if f.Order.Created.After(time.Now().UTC().Truncate(24 * time.Hour).Add(time.Minute)) { // the count begins again each day
			executed += f.Value
		}
	}
	if used < executed-cent && !s.limitsQuantity {
		s.t.Errorf("the limit has counted %v, but the exchange has executed %v", used, executed)
	}
}

// startFIXAgent starts an agent with a listener for the exchange. The agent passes the node's messages on as they are, so that its
// recording shows all that has reached it.
func (s *fixSession) startFIXAgent() *recordingAgent {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(s.t, err)
	a, ended := &recordingAgent{Listener: listener, served: s.startAgent().served}, make(chan error, 1)
	go func() { ended <- a.served.ServeFIX(s.t.Context(), a, botproxy.FIXRoute{Address: s.address}) }()
	s.t.Cleanup(func() { must(s.t, <-ended) })
	return a
}

// senderCompID returns the name for a new FIX session.
func (s *fixSession) senderCompID() string {
	if s.isKeySender {
		return string(s.leaseFields["api_key"])
	}
	return fmt.Sprint("B", sequence.Add(1))
}

func (s *fixSession) instrument() engine.Instrument {
	i, err := s.account.Instrument(s.market, s.symbols[0])
	must(s.t, err)
	return i
}

// purchase returns an order whose price is a share below the market.
func (s *fixSession) purchase(value, below float64) order {
	return newOrder(s.instrument(), engine.Buy, value, s.account.Price(s.instrument()), below)
}

// message makes the choices in a template, and fills in an order.
func (s *fixSession) message(template string, o order) fixMessage {
	const contractSize = 10 // dollars
	m := parseFIX(template)
	for i, f := range m {
		value := pick(s.random, strings.Split(f.Value, "~")...)
		switch value {
		case "$uuid":
			value = newUUID()
		case "$pair":
			value = o.Base + "/" + o.Quote
		case "$contracts":
			value = engine.Format(max(1, math.Round(o.value/contractSize)))
		}
		m[i].Value = o.fill(value, "%d")
	}
	return m
}

// expectConnections waits until the exchange has this number of connections.
func (s *fixSession) expectConnections(want int) {
	s.t.Helper()
	retry(s.t, "the exchange's connections", func() error {
		if got := s.gateway.Connections(); got != want {
			return fmt.Errorf("%d are open, want %d", got, want)
		}
		return nil
	})
}

// arrivals returns the messages at the exchange that contain a text.
func (s *fixSession) arrivals(text string) []fixMessage {
	return slices.DeleteFunc(s.gateway.Received(), func(m fixMessage) bool { return !strings.Contains(m.String(), text) })
}

// repeatLogon makes the exchange repeat the node's Logon in a report, and waits until the bot has that report.
func (b *fixBot) repeatLogon() {
	b.t.Helper()
	for _, logon := range b.arrivals("|35=A|") {
		b.gateway.Broadcast(fixexchange.Messagef("35=8|37=0|39=8|150=I|58=%s", strings.ReplaceAll(logon.String(), "|", " ")))
	}
	b.gateway.Broadcast(fixexchange.Messagef("35=8|37=0|39=8|150=I|58=all was repeated"))
	b.expect("all was repeated")
}

// checkFIXCanaries checks that the agent has got no part of the key, and no signature of the node.
func (s *fixSession) checkFIXCanaries(a *recordingAgent) {
	s.t.Helper()
	_, got := a.recorded()
	canaries := []string{s.key.ID, s.key.Secret, s.key.Passphrase}
	for _, logon := range s.arrivals("|35=A|") {
		canaries = append(canaries, logon.Get(96), logon.Get(554))
	}
	for _, canary := range canaries {
		if at := strings.Index(got, canary); at >= 0 && canary != "" {
			s.t.Errorf("the agent has got the secret %s, in %q", canary, got[max(0, at-150):min(len(got), at+150)])
		}
	}
	if !strings.Contains(got, "\x0135=8\x01") {
		s.t.Errorf("the recording has no execution report, so the check proves little: %.500q", got)
	}
}
