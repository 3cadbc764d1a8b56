package bots_test

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestTwin runs one honest bot twice, with the same prices, events and faults: directly at an exchange, and through Warder with the
// defaults of "warder bot add". Whenever both hold a position and the direct bot's stop or exit is accepted, the other's must be accepted
// within two seconds. Entries may be refused only because of an event.
//
// It runs one session at each exchange, with other events in each trade. TestTwinEvents, TestTwinBots and TestTwinDays are its long forms.
func TestTwin(t *testing.T) {
	longFormOf(t, TestTwinAtBinance)
	t.Parallel()
	byExchange, deck := map[string][]*twinMarket{}, &eventDeck{random: seedtest.Rand(t)}
	for _, m := range loadTwinMarkets(t) {
		byExchange[m.exchange.name] = append(byExchange[m.exchange.name], m)
	}
	for _, name := range slices.Sorted(maps.Keys(byExchange)) {
		m := pick(deck.random, byExchange[name]...)
		m = m.as(pick(deck.random, m.styles()...))
		events := deck.deal(m, true)
		t.Run(m.title+"-"+string(m.style), func(t *testing.T) { runTwins(t, m, events) })
	}
}

// TestTwinAtBinance is TestTwin with one session on spot and one in futures. They have faults of the exchange, the account and the node.
func TestTwinAtBinance(t *testing.T) {
	t.Parallel()
	all := twinEvents()
	for title, names := range map[string][]string{
		"binance-spot":    {"owner-has-coins", "reads-down", "order-answer-lost", "disk-full"},
		"binance-futures": {"late-positions", "prices-down", "clock-behind", "owner-sells-half"},
	} {
		var events []twinEvent
		for _, name := range names {
			events = append(events, all[slices.IndexFunc(all, func(e twinEvent) bool { return e.name == name })])
		}
		t.Run(title, func(t *testing.T) { runTwins(t, twinMarketNamed(t, title), events) })
	}
}

// eventDeck deals each event once before it repeats one, as far as the markets allow.
type eventDeck struct {
	random *rand.Rand
	left   []twinEvent
}

// deal returns the events of a session. Only the last trade of an account's last session has an event after which entries may end.
func (d *eventDeck) deal(m *twinMarket, isLastSession bool) (events []twinEvent) {
	for len(events) < len(endings) {
		isLast := isLastSession && len(events) == len(endings)-1
		if i := slices.IndexFunc(d.left, func(e twinEvent) bool { return e.happensIn(m) && (isLast || !e.endsEntries) }); i >= 0 {
			events, d.left = append(events, d.left[i]), slices.Delete(d.left, i, i+1)
			continue
		}
		more := twinEvents()
		d.random.Shuffle(len(more), func(i, j int) { more[i], more[j] = more[j], more[i] })
		d.left = append(d.left, more...)
	}
	return events
}

// runTwins runs sessions in virtual time, each on a later day. A session has one trade for each ending, in a random order. Each trade has
// one of the events.
func runTwins(t *testing.T, m *twinMarket, events []twinEvent) {
	memnet.Test(t, func(t *testing.T) {
		p := newTwins(t, m, events)
		for session := range slices.Chunk(events, len(endings)) {
			if p.compared > 0 {
				p.startNextDay()
			}
			p.runSession(session)
		}
		if unknown := slices.Concat(p.direct.stub.UnknownRequests(), p.guarded.stub.UnknownRequests()); len(unknown) > 0 {
			p.fatalf("the simulator does not know %s %s", unknown[0].Method, unknown[0].RequestURI())
		}
	})
}

// twinMarket is a market in testdata/twin/markets.yaml. testdata/README.md describes the fields.
type twinMarket struct {
	Market   string            `yaml:"market"`
	Symbols  []string          `yaml:"symbols"`
	Settings map[string]string `yaml:"settings"`
	FeeCoin  string            `yaml:"fee_coin"`

	Entry      *call `yaml:"entry"`
	Exit       *call `yaml:"exit"`
	MarketExit *call `yaml:"market_exit"`
	MoneyExit  *call `yaml:"money_exit"`
	Batch      *call `yaml:"batch"`
	Stop       *call `yaml:"stop"`
	MarketStop *call `yaml:"market_stop"`
	Find       *call `yaml:"find"`
	Cancel     *call `yaml:"cancel"`
	FindStop   *call `yaml:"find_stop"`
	CancelStop *call `yaml:"cancel_stop"`
	Balance    *call `yaml:"balance"`
	Leverage   *call `yaml:"leverage"`
	Amend      *call `yaml:"amend"`
	AmendStop  *call `yaml:"amend_stop"`

	Styles map[botStyle]styleCalls `yaml:"styles"`

	style    botStyle
	isHedged bool
	title    string // such as binance-spot
	exchange *exchange
}

// call is a request with placeholders.
type call struct {
	At     string `yaml:"at"`
	Params any    `yaml:"params"`
}

func (m *twinMarket) isFutures() bool { return strings.HasSuffix(m.title, "-futures") }

func hasStops(m *twinMarket) bool { return m.Stop != nil }

func loadTwinMarkets(t *testing.T) []*twinMarket {
	return copies(loadOnce("markets", func() []*twinMarket { return readTwinMarkets(t) }))
}

func readTwinMarkets(t *testing.T) (markets []*twinMarket) {
	text, err := os.ReadFile("testdata/twin/markets.yaml")
	must(t, err)
	var file map[string]map[string]*twinMarket
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	must(t, decoder.Decode(&file))
	profiles, err := catalog.Builtin()
	must(t, err)
	for _, name := range slices.Sorted(maps.Keys(file)) {
		e := &exchange{name: name, IDFormat: "%d"}
		if text, err := os.ReadFile("testdata/" + name + ".yaml"); os.IsNotExist(err) {
			e.Encoding = map[string]string{"POST /": "json"}
		} else {
			must(t, err)
			must(t, yaml.Unmarshal(text, e))
		}
		e.profile, err = profiles.Get(name)
		must(t, err)
		for _, kind := range slices.Sorted(maps.Keys(file[name])) {
			m := file[name][kind]
			m.title, m.exchange, m.style = name+"-"+kind, e, freqtrade
			markets = append(markets, m)
		}
	}
	return markets
}

// twin is a bot with an exchange of its own.
type twin struct {
	*twinBot
	stub *stubexchange.Server
	key  stubexchange.Key
	node *virtualNode // nil for the direct bot

	credential string // its name, if the node has several
}

// newTwin opens an account that has only dollars.
func newTwin(t *testing.T, m *twinMarket) *twin {
	key, err := stubexchange.NewKey()
	must(t, err)
	stub, err := stubexchange.New(key)
	must(t, err)
	stub.Weights = &stubexchange.Weights{}
	account := stub.Account(m.exchange.name)
	account.SetStrict()
	for _, i := range account.Instruments() {
		account.SetBalance(i.Wallet, i.Base, 0)
	}
	for name, value := range m.Settings {
		account.Set(name, value)
	}
	if m.isHedged {
		must(t, account.SetHedge(true))
	}
	instrument, err := account.Instrument(m.Market, m.Symbols[0])
	must(t, err)
	return &twin{twinBot: &twinBot{twinMarket: m, account: account, instrument: instrument, leverage: 3, t: t, accepted: map[action]time.Time{}}, stub: stub, key: key}
}

// keyFields returns the real key as the fields of a credential.
func (w *twin) keyFields() map[string][]byte {
	fields := map[string][]byte{"api_key": []byte(w.key.ID), w.exchange.secretField(): []byte(w.key.Secret)}
	switch w.exchange.name {
	case "okx", "bitget", "kucoin":
		fields["passphrase"] = []byte(w.key.Passphrase)
	case "hyperliquid":
		address, privateKey := w.key.Wallet()
		fields = map[string][]byte{"api_key": []byte(address), "private_key": []byte(privateKey)}
	}
	return fields
}

func (w *twin) signWith(fields map[string][]byte) {
	var err error
	w.fields, err = w.exchange.profile.DecodeFields(fields)
	must(w.t, err)
}

func (w *twin) connectDirectly() {
	w.signWith(w.keyFields())
	w.user, _ = w.key.Wallet()
	w.transport = w.sendDirectly
}

func (w *twin) sendDirectly(r wire.Request) (*http.Response, error) {
	request, err := http.NewRequest(r.Method, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	request.Header = r.Header
	return w.stub.RoundTrip(request)
}

func (w *twin) connectThrough(node *virtualNode, isDedicated bool) {
	request := &warderv1.PlanBotRequest{
		Namespace: namespace, Name: cmp.Or(w.credential, "bot"), Profile: w.exchange.name, Symbols: w.Symbols, Markets: []string{"spot"}, Budget: fmt.Sprint(budget), DedicatedAccount: isDedicated,
	}
	if w.isFutures() {
		request.Markets = []string{"futures"}
	}
	for name, value := range w.keyFields() {
		request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: value})
	}
	fields := node.addBot(request)
	if w.bidID != 0 {
		_, err := node.owner.Risk.AssignOrders(w.t.Context(), &warderv1.AssignOrdersRequest{
			Namespace: namespace, Name: request.GetName(), Identity: botIdentity(), Select: []string{"all"},
		})
		must(w.t, err)
	}
	lease := string(leaseText.Find(fields["api_key"]))
	w.node, w.user = node, string(fields[broker.WalletAddressField])
	delete(fields, broker.WalletAddressField)
	w.signWith(fields)
	w.transport = func(r wire.Request) (*http.Response, error) {
		if r.URL == "https://api.hyperliquid.xyz/info" { // an agent sends these public reads past the nodes
			return w.sendDirectly(r)
		}
		return node.forward(r, lease)
	}
}

// twins are the two runs of a bot.
type twins struct {
	t               *testing.T
	random          *rand.Rand
	direct, guarded *twin
	accountKind     string // shared or dedicated
	began           time.Time
	events          []string // of the trades
	situation       string   // for failures
	compared        int      // stops and exits in this session
	hadFailingReads bool     // in this session
}

// newTwins prepares the accounts for the events, and adds one of the bots to Warder. The seed chooses the kind of account.
func newTwins(t *testing.T, m *twinMarket, events []twinEvent) *twins {
	random := seedtest.Rand(t)
	time.Sleep(time.Until(time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)) - timeUntilMidnight(random))
	p := &twins{t: t, random: random, direct: newTwin(t, m), guarded: newTwin(t, m), began: time.Now()}
	members := 1
	for _, event := range events {
		isNew := !slices.Contains(p.events, event.name)
		if p.events = append(p.events, event.name); isNew && event.prepare != nil {
			p.both(event.prepare)
		}
		if event.needsPeers {
			members = 3
		}
	}
	p.direct.connectDirectly()
	if p.accountKind = "shared"; m.exchange.profile.SpotNeedsCoins || len(m.exchange.profile.Account.Balances) > 0 { // elsewhere, no account can be dedicated
		p.accountKind = pick(random, "shared", "dedicated")
	}
	p.guarded.connectThrough(startVirtualNode(t, members, p.guarded.stub), p.accountKind == "dedicated")
	time.Sleep(roundTime) // the user starts the bot
	return p
}

func (p *twins) runSession(events []twinEvent) {
	p.compared, p.hadFailingReads = 0, false
	for n, i := range p.random.Perm(len(endings)) {
		if n > 0 {
			time.Sleep(events[n-1].recovery)
		}
		p.trade(endings[i], events[n])
		p.hadFailingReads = p.hadFailingReads || strings.HasPrefix(events[n].name, "reads-")
	}
	// An outage can take two exits of each trade from both bots.
	if last := events[len(endings)-1]; p.compared < p.minCompared() && !last.endsEntries {
		time.Sleep(last.recovery)
		p.trade(exitAtMarket, last)
	}
	if p.compared < p.minCompared() {
		p.fatalf("only %d stops and exits were compared, want at least %d", p.compared, p.minCompared())
	}
}

// startNextDay stops the node until a random time of the next day, because an idle day would cost more than a hundred sessions. The accounts,
// the lease and all that the node has stored remain.
func (p *twins) startNextDay() {
	const day = 24 * time.Hour
	if !p.guarded.exchange.profile.Account.FollowsSpot() { // the search for a lost sale begins after two minutes, and ends after a day
		time.Sleep(4 * time.Minute)
	}
	p.guarded.node.stop()
	time.Sleep(time.Until(time.Now().Truncate(day).Add(2*day)) - timeUntilMidnight(p.random))
	p.guarded.node.start()
	time.Sleep(roundTime)
}

// timeUntilMidnight returns when a session begins. About every fourth one runs across midnight.
func timeUntilMidnight(random *rand.Rand) time.Duration {
	return time.Duration(random.Int64N(int64(pick(random, 2*time.Minute, time.Hour, 12*time.Hour, 24*time.Hour))))
}

// both runs a step for both bots at the same time.
func (p *twins) both(step func(*twin)) {
	var running sync.WaitGroup
	running.Go(func() { step(p.direct) })
	running.Go(func() { step(p.guarded) })
	running.Wait()
}

const (
	roundTime  = 5 * time.Second // freqtrade's process_throttle_secs
	maxExitLag = 2 * time.Second
)

// minCompared returns how many stops and exits a session must compare. A calm one has 15, or 4 exits if the bot places nothing else.
func (p *twins) minCompared() int {
	if p.direct.style == freqtrade && p.direct.Stop == nil {
		return 2
	}
	return 8
}

// endings are the last instructions of trades. With hold, the market falls by 16 %, and the stop fires.
var endings = []instruction{exitWithLimit, exitAtMarket, moveStopTooFar, hold}

// trade enters, places a stop, moves it twice and ends the trade. Further rounds let the bots repeat what has failed.
func (p *twins) trade(ending instruction, event twinEvent) {
	const endingRound = 4
	rounds := []instruction{enter, hold, moveStop, moveStop, ending, hold, hold, hold}
	eventRound, happened := 1+p.random.IntN(endingRound), ""
	if ending == hold {
		eventRound = min(eventRound, endingRound-1) // some order must follow the event
	}
	if event.endsEntries {
		eventRound = min(eventRound, 2) // it happens only once, and a node needs some seconds to notice a fault
	}
	if ending == moveStopTooFar {
		rounds[endingRound+2] = exitAtMarket // after a fault, the market may have risen above the stop
	}
	if event.atEntry {
		eventRound = 0
	}
	for round, do := range rounds {
		if round == eventRound && event.happen != nil {
			happened = fmt.Sprintf(", which came in round %d", round)
			p.both(event.happen)
		}
		factor := 1 + 0.01*(p.random.Float64()-0.3)
		if ending == hold && round >= endingRound {
			factor = 0.957
		}
		if p.direct.bidID != 0 { // it fills
			factor = 0.985
		}
		p.situation = fmt.Sprintf("round %d of a trade, event %s%s", round, event.name, happened)
		p.round(do, factor, event)
	}
	if p.direct.amount > 0 {
		p.fatalf("the direct bot has not got out: %q", p.direct.failures)
	}
	if event.end != nil {
		p.both(event.end)
	}
}

// round moves the price, lets both bots follow an instruction, and compares them.
func (p *twins) round(do instruction, priceFactor float64, event twinEvent) {
	next, bothHeld := time.Now().Add(roundTime), p.direct.amount > 0 && p.guarded.amount > 0
	p.both(func(w *twin) {
		market, coin := w.stub.Market(), w.instrument.Base
		market.SetAssetPrice(coin, market.AssetPrice(coin)*priceFactor)
		if event.eachRound != nil {
			event.eachRound(w)
		}
		w.trade(do)
	})
	for _, what := range []action{entering, bidding, stopping, takingProfit, takingMoreProfit, exiting} {
		directAt, directPassed := p.direct.accepted[what]
		at, passed := p.guarded.accepted[what]
		switch {
		case !directPassed || !what.isEntry() && !bothHeld:
		case !passed && what.isEntry() && p.hasReachedTurnover():
		case !passed && len(p.guarded.failures) > 0:
			p.fatalf("the direct bot's %s was accepted, but through Warder %s", what, strings.Join(p.guarded.failures, "; then "))
		case !passed || what.isEntry(): // without a failure, the other bot had done it in an earlier round
		case at.Sub(directAt) > maxExitLag:
			p.fatalf("through Warder, the %s was accepted %s after the direct bot's", what, at.Sub(directAt))
		default:
			p.compared++
		}
	}
	time.Sleep(time.Until(next))
}

// hasReachedTurnover reports whether an exit has used the turnover that an entry needed. Without a position limit, an exit counts as an
// entry if reads fail and the allowance is used up.
func (p *twins) hasReachedTurnover() bool {
	return p.hadFailingReads && !p.guarded.exchange.profile.Account.FollowsSpot() && strings.Contains(strings.Join(p.guarded.failures, ""), "value per day")
}

func (p *twins) fatalf(format string, args ...any) {
	p.t.Helper()
	p.t.Fatalf("WARDER_SEED=%d, %s at %s (%s) with the events %s, after %s, %s:\n%s",
		seedtest.Seed(p.t), p.direct.style, p.direct.title, p.accountKind, slices.Compact(p.events), time.Since(p.began).Round(time.Second), p.situation, fmt.Sprintf(format, args...))
}

// secondInstrument returns the limit's other symbol, or the zero value after its delisting.
func (w *twin) secondInstrument() engine.Instrument {
	i, _ := w.account.Instrument(w.Market, w.Symbols[1])
	return i
}
