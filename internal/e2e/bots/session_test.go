package bots_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// budget is that of "warder bot add --budget".
const budget = 1000

// exampleLimit returns the example of docs/guides/limits.md.
func (e *exchange) exampleLimit() *warderv1.TradingLimit {
	return &warderv1.TradingLimit{Symbols: e.Symbols, MaxOrderValue: "1000", Rates: valuePerDay(50000)}
}

// defaultLimit returns the limit that "warder bot add" sets.
func (e *exchange) defaultLimit() *warderv1.TradingLimit {
	wanted := bot.Request{Symbols: e.Symbols, Budget: money.Int(budget)}
	for _, kind := range risk.PositionMarkets(e.profile) {
		if kind == trade.Spot || kind == trade.Futures {
			wanted.Markets = append(wanted.Markets, kind)
		}
	}
	l, _, err := bot.DefaultLimit(e.profile, wanted)
	if err != nil {
		panic(err)
	}
	message := &warderv1.TradingLimit{
		Symbols: l.Symbols, MaxPosition: l.MaxPosition.String(), MaxOrderValue: l.MaxValue.String(), Rates: valuePerDay(amount(l.Rates[risk.ValuePerDay].String())),
		MaxDailyLoss: l.MaxDailyLoss.String(), MaxPriceDeviation: l.MaxPriceDeviation.String(), NoBorrowing: l.NoBorrowing,
	}
	if !l.MaxLeverage.IsZero() {
		message.MaxLeverage = l.MaxLeverage.String()
	}
	for _, kind := range l.Markets {
		message.Markets = append(message.Markets, string(kind))
	}
	return message
}

// socketLimit returns the default limit, or the example if Warder cannot read the exchange's positions.
func (e *exchange) socketLimit() *warderv1.TradingLimit {
	if len(risk.PositionMarkets(e.profile)) == 0 {
		return e.exampleLimit()
	}
	return e.defaultLimit()
}

func valuePerDay(limit float64) []*warderv1.TradingRate {
	return []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY, Limit: engine.Format(limit)}}
}

// amount parses one of Warder's decimal numbers. An empty one is 0.
func amount(text string) float64 {
	x, _ := strconv.ParseFloat(text, 64)
	return x
}

// session is a new account at an exchange, with its credential and a lease of the bot.
type session struct {
	*fixture
	*exchange
	t            *testing.T
	random       *rand.Rand
	stub         *stubexchange.Server
	account      *engine.Account
	credential   string
	key          stubexchange.Key
	environment  environment
	leaseID      string
	leaseFields  map[string][]byte
	lease        *secretfield.Fields
	socket       *botSocket           // for requests with the method WS
	sendFIX      func(request) answer // for requests with the method FIX
	firstRequest int                  // of the stub's, that belongs to the session
}

// newSession ends the exchange's earlier session. The zero environment is the profile's default.
func (f *fixture) newSession(t *testing.T, e *exchange, random *rand.Rand, env environment) *session {
	t.Helper()
	s := &session{fixture: f, exchange: e, t: t, random: random, stub: f.stubs[e.name], environment: env, credential: fmt.Sprintf("%s-%d", e.name, sequence.Add(1))}
	key, err := stubexchange.NewKey()
	must(t, err)
	s.key, s.firstRequest = key, len(s.stub.Requests())
	s.stub.ReplaceKey(key)
	s.stub.SetEnvironment(e.name, env.Name)
	if s.account = s.stub.Account(e.name); s.account == nil {
		t.Fatalf("the stub lists no instruments for %s", e.name)
	}
	s.account.SetStrict()
	s.connect()
	return s
}

// owner returns a session for the same account that has no limit, and whose coins are not the bot's.
func (s *session) owner() *session {
	owner := *s
	owner.credential += "-owner"
	owner.connect()
	return &owner
}

// connect stores the account's key, and creates a lease for it.
func (s *session) connect() {
	f, e, t, key, env := s.fixture, s.exchange, s.t, s.key, s.environment
	fields := []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: e.secretField(), Value: []byte(key.Secret)}}
	if e.spec.SecretFields["passphrase"] != "" {
		fields = append(fields, &warderv1.SecretField{Name: "passphrase", Value: []byte(key.Passphrase)})
	}
	if address, privateKey := key.Wallet(); e.profile.UsesWallet() {
		fields = []*warderv1.SecretField{{Name: "api_key", Value: []byte(address)}, {Name: "private_key", Value: []byte(privateKey)}}
	}
	if e.sockets.Fields != nil {
		fields = nil
		for name, part := range e.sockets.Fields {
			fields = append(fields, &warderv1.SecretField{Name: name, Value: []byte(map[string]string{"id": key.ID, "secret": key.Secret, "passphrase": key.Passphrase}[part])})
		}
	}
	f.operate(t, "store the credential", func(ctx context.Context) error {
		_, err := f.operator.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{Namespace: namespace, Name: s.credential, Profile: e.name, Fields: fields, Environment: env.Name})
		if s.hasFaults && errors.Is(err, client.ErrAlreadyExists) {
			return nil // an earlier attempt has stored it
		}
		return err
	})
	s.createLease()
}

func (s *session) createLease() {
	f, e, t := s.fixture, s.exchange, s.t
	f.operate(t, "create a lease", func(ctx context.Context) error {
		created, err := f.bot.Leases.CreateLease(ctx, &warderv1.CreateLeaseRequest{Namespace: namespace, Name: s.credential, Ttl: durationpb.New(time.Hour)})
		s.leaseID, s.leaseFields = created.GetId(), map[string][]byte{}
		for _, field := range created.GetFields() {
			s.leaseFields[field.GetName()] = field.GetValue()
		}
		return err
	})
	secrets := maps.Clone(s.leaseFields)
	delete(secrets, broker.WalletAddressField)
	var err error
	s.lease, err = e.profile.DecodeFields(secrets)
	must(t, err)
}

// chooseSettings gives the account one of the choices for each of the exchange's settings.
func (s *session) chooseSettings() {
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		s.account.Set(name, pick(s.random, strings.Split(s.Settings[name], "|")...))
	}
}

// close deletes the credential, so that the nodes stop reading its account.
func (s *session) close() {
	s.operate(s.t, "delete the credential", func(ctx context.Context) error {
		_, err := s.operator.Credentials.DeleteCredential(ctx, &warderv1.DeleteCredentialRequest{Namespace: namespace, Name: s.credential})
		if s.hasFaults && err != nil && strings.Contains(err.Error(), "not found") {
			return nil // an earlier attempt has deleted it
		}
		return err
	})
	if s.hasFaults { // such a test runs for long, and a namespace has at most 200 limits
		s.operate(s.t, "delete the limit", func(ctx context.Context) error {
			_, err := s.operator.Risk.DeleteLimit(ctx, &warderv1.DeleteLimitRequest{Namespace: namespace, Name: s.credential})
			if errors.Is(err, client.ErrNotFound) {
				return nil
			}
			return err
		})
	}
}

func (s *session) setLimit(l *warderv1.TradingLimit) {
	l.Namespace, l.Name = namespace, s.credential
	s.operate(s.t, "set the limit", func(ctx context.Context) error {
		_, err := s.operator.Risk.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: l})
		return err
	})
	for _, node := range s.nodes { // a follower learns of a change a moment later
		s.operate(s.t, "each node has the limit", func(ctx context.Context) error {
			_, err := node.operator.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: namespace, Name: s.credential})
			return err
		})
	}
}

// used returns what the limit's only rate has counted.
func (s *session) used() (used float64) {
	s.operate(s.t, "show the limit", func(ctx context.Context) error {
		shown, err := s.operator.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: namespace, Name: s.credential})
		for _, rate := range shown.GetLimit().GetRates() {
			used = amount(rate.GetUsed())
		}
		return err
	})
	return used
}

// allowedInstruments returns the instruments of the limits' symbols for which the exchange's file has a plain order.
func (s *session) allowedInstruments() []engine.Instrument {
	return slices.DeleteFunc(s.account.Instruments(), func(i engine.Instrument) bool {
		return !slices.Contains(s.Symbols, i.Symbol) || s.plainOrder(i.Market) == nil
	})
}

// malformed is the outcome of a request that the profile does not parse. Nodes parse with the same code, so it is not sent.
const malformed gateway.Outcome = "malformed"

// answer is what the bot gets for a request.
type answer struct {
	outcome gateway.Outcome
	body    string
}

// isAdmitted reports whether Warder has let the request pass.
func (a answer) isAdmitted() bool {
	return a.outcome == gateway.Answered || a.outcome == gateway.Unknown
}

var leaseText = regexp.MustCompile(`WARDERLEASE[A-Z2-7]+`)

// send signs a request with the lease, and sends it through a node.
func (s *session) send(r request) answer {
	time.Sleep(s.latency)
	if r.method == "WS" {
		return s.socket.send(r)
	}
	if r.method == "FIX" {
		return s.sendFIX(r)
	}
	if host := s.environment.Replace[r.host]; host != "" {
		r.host = host
	}
	encoded := s.encode(r)
	for name, value := range s.environment.Headers {
		encoded.Header.Set(name, value)
	}
	call, err := s.profile.Parse(encoded)
	if err == nil {
		encoded, err = call.Sign(s.lease, time.Now())
	}
	if err != nil {
		return answer{malformed, err.Error()}
	}
	response, err := s.nextClient().SendToBroker(s.t.Context(), client.BrokerRequest{
		Method: encoded.Method, URL: encoded.URL, Header: encoded.Header, Body: encoded.Body, Lease: s.leaseText(),
	})
	var body []byte
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
	}
	if err != nil {
		if !s.hasFaults {
			s.t.Errorf("%s: %v", r, err)
		}
		return answer{gateway.Unknown, err.Error()}
	}
	return answer{gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)), string(body)}
}

// buy sends a plain limit order whose price is a share below the market.
func (s *session) buy(i engine.Instrument, value, below float64) answer {
	return s.send(s.plainRequest(i, engine.Buy, value, below))
}

// plainRequest returns a plain limit order whose price is a share better than the market's.
func (s *session) plainRequest(i engine.Instrument, side string, value, better float64) request {
	plain := s.plainOrder(i.Market)
	return s.newRequest(s.random, plain.At[0], plain.Params, newOrder(i, side, value, s.account.Price(i), better))
}
