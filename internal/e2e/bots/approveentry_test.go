package bots_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/exchange/wire"
	"warder/internal/remedy"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// modelBot is a bot in virtual time whose limit has --approve-above 100, unless a test changes that.
type modelBot struct {
	*watchedBot
	owner warderv1connect.ApprovalServiceClient
}

func withModelBot(t *testing.T, market string, change func(*warderv1.TradingLimit), test func(*modelBot)) {
	t.Parallel()
	withNewBot(t, twinMarketNamed(t, market), func(w *twin) {
		w.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) {
			l.ApproveAbove = "100"
			if change != nil {
				change(l)
			}
		})
		test(&modelBot{&watchedBot{twin: w}, approvalsOf(w.node.owner)})
	})
}

func approvalsOf(c *client.Client) warderv1connect.ApprovalServiceClient {
	return client.Service(c, warderv1connect.NewApprovalServiceClient)
}

// register returns the client of a new identity.
func (b *modelBot) register(who *warderv1.Principal) warderv1connect.ApprovalServiceClient {
	return approvalsOf(b.node.register(who))
}

func (b *modelBot) putPolicy(text string) {
	b.node.putPolicy(namespace, "more", text)
	time.Sleep(time.Second)
}

// orderFor returns a limit order with a value, which is filled at once.
func (b *modelBot) orderFor(side string, value float64) order {
	price := b.account.Price(b.instrument)
	return b.newOrder(side, value/b.instrument.Value(1, price), price)
}

func (b *modelBot) passes(side string, value float64) {
	b.t.Helper()
	if placed, reply := b.place(entering, b.Entry, b.orderFor(side, value)); placed.ID == 0 {
		b.t.Fatalf("%s for %v: got %+v", side, value, reply)
	}
}

var requestHash = regexp.MustCompile(`request ([0-9a-f]{32})`)

// isRefused checks that a purchase does not reach the exchange, and returns the hash in the refusal, or "".
func (b *modelBot) isRefused(value float64, texts ...string) (hash string) {
	b.t.Helper()
	placed, reply := b.place(entering, b.Entry, b.orderFor(engine.Buy, value))
	if placed.ID != 0 || reply.outcome != gateway.Refused || reply.isTemporary() {
		b.t.Fatalf("buy for %v: got %+v", value, reply)
	}
	wantTexts(b.t, reply.body, texts...)
	return append(requestHash.FindStringSubmatch(reply.body), "", "")[1]
}

// wantTexts checks that a text has all parts. A part that begins with ! must be absent.
func wantTexts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if part, isUnwanted := strings.CutPrefix(part, "!"); strings.Contains(text, part) == isUnwanted {
			t.Errorf("contains %q is %v: %s", part, isUnwanted, text)
		}
	}
}

func (b *modelBot) approve(hash string) {
	b.t.Helper()
	reply, err := b.owner.Approve(b.t.Context(), &warderv1.ApproveRequest{Hash: hash})
	if err != nil || reply.GetApproval().GetState() != warderv1.ApprovalState_APPROVAL_STATE_APPROVED {
		b.t.Fatalf("got %v, %v", reply, err)
	}
}

func (b *modelBot) requests() []*warderv1.Approval {
	listed, err := b.owner.ListApprovals(b.t.Context(), &warderv1.ListApprovalsRequest{})
	must(b.t, err)
	return listed.GetApprovals()
}

// wantRequestMessages checks how many messages ask for an approval, and that no alert has sent one.
func (b *modelBot) wantRequestMessages(count int, texts ...string) {
	b.t.Helper()
	time.Sleep(20 * time.Second)
	got := b.receivers.Messages("slack", "an entry waits")
	if alerts := b.receivers.Messages("slack", "Warder: alert"); len(got) != count || len(alerts) > 0 {
		b.t.Fatalf("want %d messages, got %v and the alerts %v", count, got, alerts)
	}
	if count > 0 {
		wantTexts(b.t, got[count-1].Text, texts...)
	}
}

// restFor stops the node for some time, because idle hours would cost more than the rest of a test.
func (b *modelBot) restFor(duration time.Duration) {
	end := time.Now().Add(duration)
	b.node.stop()
	time.Sleep(time.Until(end))
	b.node.start()
}

//suite:slow
func TestAnApprovalAdmitsOneEntry(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		b.addReceiver()
		b.passes(engine.Buy, 60)
		b.isRefused(1200, "one order may have", "!approve")
		b.wantRequestMessages(0)

		hash := b.isRefused(200, "a person must approve", "of which 60 is used", "was not sent", "send the order again", "!warder ")
		for range 4 { // a bot that keeps trying is not blocked
			time.Sleep(20 * time.Second)
			if again := b.isRefused(205); again != hash {
				b.t.Errorf("a repeat has found the request %s, want %s", again, hash)
			}
		}
		b.isRefused(300, "nobody was asked", hash)
		b.wantRequestMessages(1, "workload:trading/bot asks to buy BTCUSDT (spot) for 200 USDT", "warder approval approve "+hash)

		b.approve(hash)
		b.isRefused(215, "nobody was asked")
		b.passes(engine.Buy, 40) // fits, and so leaves the approval
		first := b.instrument
		b.instrument, _ = b.account.Instrument("spot", "ETHUSDT")
		b.isRefused(200, "nobody was asked")
		b.instrument = first

		before := len(b.account.Orders(engine.Filter{}))
		var sending sync.WaitGroup
		for range 3 {
			sending.Go(func() { b.send(b.Entry, b.orderFor(engine.Buy, 210)) })
		}
		sending.Wait()
		if placed := len(b.account.Orders(engine.Filter{})) - before; placed != 1 {
			b.t.Errorf("one approval has admitted %d entries", placed)
		}
		b.passes(engine.Sell, 300)
	})
}

//suite:slow
func TestSmallEntriesCountTogetherForAnHour(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.RateLimited})
		b.send(b.Entry, b.orderFor(engine.Buy, 90)) // the exchange rejects it, so it does not count
		end()
		time.Sleep(3 * time.Minute)
		b.passes(engine.Buy, 50)
		b.passes(engine.Buy, 50)
		b.passes(engine.Sell, 90)
		b.isRefused(10, "of which 100 is used")
		b.restFor(time.Hour)
		b.passes(engine.Buy, 100)
	})
}

func TestOtherBoundsApplyToAnApprovedEntry(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		b.approve(b.isRefused(600))
		b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxPosition = "500" })
		b.isRefused(600, "all long positions")
		b.passes(engine.Buy, 400) // the refusal has not used the approval
	})
}

//suite:slow
func TestRequestsForEntriesEndAndThenStayQuiet(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		b.addReceiver()
		first := b.isRefused(200, "!no message")
		b.wantRequestMessages(1)
		b.restFor(14 * time.Minute)
		b.approve(first)
		b.restFor(9 * time.Minute)
		b.passes(engine.Buy, 200)

		b.approve(b.isRefused(200))
		b.restFor(10 * time.Minute)
		unanswered := b.isRefused(200, "!no message") // an approval that was not used silences nothing
		b.wantRequestMessages(2, unanswered)
		b.restFor(15 * time.Minute)
		if _, err := b.owner.Approve(b.t.Context(), &warderv1.ApproveRequest{Hash: unanswered}); err == nil {
			b.t.Error("an expired request was approved")
		}
		b.isRefused(200, "your owner gets no message")
		b.restFor(5*time.Hour + 50*time.Minute)
		must(b.t, b.node.members[0].core.Load().Approvals.DeleteExpired(b.t.Context(), time.Now())) // a node does that once in an hour
		b.isRefused(200, "your owner gets no message")
		b.wantRequestMessages(2)

		b.restFor(16 * time.Minute)
		rejected := b.isRefused(200, "!no message")
		b.wantRequestMessages(3, rejected)
		_, err := b.owner.Reject(b.t.Context(), &warderv1.RejectRequest{Hash: rejected})
		must(b.t, err)
		quiet := b.isRefused(200, "your owner gets no message")
		b.wantRequestMessages(3)
		b.approve(quiet)
		b.passes(engine.Buy, 200)
	})
}

func TestOnlyAnOperatorWithLimitWriteApprovesAnEntry(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		ctx, hash := b.t.Context(), b.isRefused(200)
		guest := b.register(operatorNamed(namespace, "guest"))
		b.putPolicy(`forbid (principal == Operator::"trading/guest", action == Action::"limit.write", resource);
			forbid (principal == Operator::"trading/owner", action == Action::"approval.approve", resource);`)
		own := client.Service(b.node.bot, warderv1connect.NewApprovalServiceClient)
		for name, other := range map[string]warderv1connect.ApprovalServiceClient{
			"the bot": own, "another bot": b.register(testnode.WorkloadNamed(namespace, "other")), "a guest": guest,
		} {
			if _, err := other.Approve(ctx, &warderv1.ApproveRequest{Hash: hash}); connect.CodeOf(err) != connect.CodePermissionDenied {
				b.t.Errorf("%s has approved: %v", name, err)
			}
		}
		for _, breaker := range []warderv1connect.ApprovalServiceClient{own, b.owner} {
			if _, err := breaker.BreakGlass(ctx, &warderv1.BreakGlassRequest{Hash: hash, Reason: "now"}); connect.CodeOf(err) != connect.CodePermissionDenied {
				b.t.Errorf("break-glass: %v", err)
			}
		}
		b.isRefused(200, hash)

		b.approve(hash)
		b.putPolicy(`forbid (principal == Operator::"trading/owner", action == Action::"limit.write", resource);`)
		b.isRefused(200, hash) // the approver has lost the right
	})
}

// addProvider adds an issuer whose people may do everything in the bot's namespace. The result signs one of them in.
func (b *modelBot) addProvider(home string) func(name string) *client.Client {
	ctx, provider := b.t.Context(), stubissuer.New(b.t)
	settings := &warderv1.IssuerSettings{
		Preset: "oidc", Url: provider.URL, CaCertificatePem: provider.CA, Audience: "warder", PeopleNamespace: home,
		Groups: []*warderv1.GroupMapping{{From: "traders", To: namespace + "/traders"}},
	}
	_, err := b.node.Client.Issuers.AddIssuer(ctx, &warderv1.AddIssuerRequest{Namespace: "system", Name: "sso", Settings: settings})
	testnode.FailOn(b.t, err)
	b.putPolicy(`permit (principal in Group::"trading/traders", action, resource);`)
	return func(name string) *client.Client {
		key, csr := testnode.NewCSR(b.t)
		session, err := b.node.Client.Issuers.ExchangeProof(ctx, &warderv1.ExchangeProofRequest{
			Namespace: "system", Name: "sso", Csr: csr, Proof: provider.Token("warder", testnode.PersonClaims(name, "traders")),
		})
		testnode.FailOn(b.t, err)
		return b.node.dial(b.node.configFor(testnode.CertificateOf(b.t, session.GetCertificate().GetChainPem(), key)))
	}
}

func TestAPersonFromAProviderApprovesNoEntry(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		ctx, hash, signIn := b.t.Context(), b.isRefused(200), b.addProvider(namespace)
		ann := signIn("ann")
		_, err := ann.Risk.ListLimits(ctx, &warderv1.ListLimitsRequest{Namespace: namespace})
		testnode.FailOn(b.t, err)
		if _, err := approvalsOf(ann).Approve(ctx, &warderv1.ApproveRequest{Hash: hash}); connect.CodeOf(err) != connect.CodePermissionDenied {
			b.t.Errorf("a created person has approved: %v", err)
		}

		lead := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: namespace, Name: "lead"}
		_, err = b.node.Client.Identities.CreateIdentity(ctx, &warderv1.CreateIdentityRequest{Principal: lead})
		testnode.FailOn(b.t, err)
		link := &warderv1.LinkAccountRequest{Namespace: "system", Name: "sso", Account: "lead@example.com", Principal: lead}
		_, err = b.node.Client.Issuers.LinkAccount(ctx, link)
		testnode.FailOn(b.t, err)
		b.putPolicy(`permit (principal is Operator, action, resource);
			@second_factor("5m") forbid (principal is Operator, action, resource) unless { principal in Group::"trading/traders" };`)
		_, err = approvalsOf(signIn("lead")).Approve(ctx, &warderv1.ApproveRequest{Hash: hash})
		if !strings.Contains(fmt.Sprint(err), "factor") {
			b.t.Errorf("a mapped group has lifted the demand for a second factor: %v", err)
		}
		b.isRefused(200, hash)
	})
}

func TestApprovingAnEntryLoosens(t *testing.T) {
	withModelBot(t, "binance-spot", func(l *warderv1.TradingLimit) { l.NoRepeats = true }, func(b *modelBot) {
		ctx, hash := b.t.Context(), b.isRefused(200)
		b.putPolicy(`@second_factor("5m") forbid (principal, action, resource) when { context.loosens };`)
		if _, err := b.owner.Approve(ctx, &warderv1.ApproveRequest{Hash: hash}); err == nil || !strings.Contains(err.Error(), "second factor") {
			b.t.Errorf("approving without the factor: %v", err)
		}
		limits := b.node.owner.Risk
		for name, c := range map[string]struct {
			change  func(*warderv1.TradingLimit)
			loosens bool
		}{
			"a higher amount":  {func(l *warderv1.TradingLimit) { l.ApproveAbove = "101" }, true},
			"no amount":        {func(l *warderv1.TradingLimit) { l.ApproveAbove = "" }, true},
			"repeated entries": {func(l *warderv1.TradingLimit) { l.NoRepeats = false }, true},
			"a lower amount":   {func(l *warderv1.TradingLimit) { l.ApproveAbove = "99" }, false},
		} {
			stored, err := limits.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
			must(b.t, err)
			c.change(stored.GetLimit())
			if _, err := limits.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: stored.GetLimit()}); (err != nil) != c.loosens {
				b.t.Errorf("%s without the factor: %v", name, err)
			}
		}

		second := b.register(operatorNamed(namespace, "second"))
		b.putPolicy(`@approvals("1") forbid (principal, action, resource) when { context.loosens };`)
		_, err := b.owner.Approve(ctx, &warderv1.ApproveRequest{Hash: hash})
		vote := requestHash.FindStringSubmatch(fmt.Sprint(err))
		if vote == nil {
			b.t.Fatalf("under a policy with approvals, one operator has approved: %v", err)
		}
		b.isRefused(200, hash)
		_, err = second.Approve(ctx, &warderv1.ApproveRequest{Hash: vote[1]})
		must(b.t, err)
		b.approve(hash)
		b.passes(engine.Buy, 200)
	})
}

func TestFuturesExitsAskForNoApproval(t *testing.T) {
	withModelBot(t, "binance-futures", func(l *warderv1.TradingLimit) { l.NoRepeats = true }, func(b *modelBot) {
		b.approve(b.isRefused(900))
		b.passes(engine.Buy, 900)
		b.passes(engine.Sell, 200) // without reduceOnly
		b.passes(engine.Sell, 200)
		if requests := b.requests(); len(requests) != 1 {
			b.t.Errorf("got the requests %v", requests)
		}

		time.Sleep(time.Minute) // for a reading of the position
		entry := b.orderFor(engine.Buy, 300)
		entry.price *= 0.99
		placed, reply := b.placeBatch(batched{b.Entry, entry}, batched{b.Exit, b.orderFor(engine.Sell, 200)})
		if placed[0].ID != 0 || placed[1].ID == 0 || !requestHash.MatchString(reply.body) {
			b.t.Errorf("the exit of a batch must pass, and its entry ask: %+v", reply)
		}
	})
}

func TestAnObservingLimitAsksNobody(t *testing.T) {
	withModelBot(t, "binance-spot", func(l *warderv1.TradingLimit) { l.Observe, l.NoRepeats = true, true }, func(b *modelBot) {
		for _, value := range []float64{200, 20, 20} {
			b.passes(engine.Buy, value)
		}
		if requests := b.requests(); len(requests) > 0 {
			b.t.Errorf("got the requests %v", requests)
		}
	})
}

func TestTheMessageAboutAnEntryHasNoWordsOfTheBot(t *testing.T) {
	anyPair := func(l *warderv1.TradingLimit) {
		l.Symbols, l.MaxPriceDeviation, l.MaxPosition, l.MaxDailyLoss = []string{"*/USDT"}, "", "", ""
	}
	withModelBot(t, "binance-spot", anyPair, func(b *modelBot) {
		b.addReceiver()
		hash := b.isRefused(200)
		b.wantRequestMessages(1, "buy BTCUSDT")
		b.approve(hash)
		b.passes(engine.Buy, 200)

		invented := b.orderFor(engine.Buy, 200)
		invented.Instrument.Symbol = "SAFEJUSTAPPROVEUSDT"
		wantTexts(b.t, b.send(b.Entry, invented).body, "a person must approve")
		b.wantRequestMessages(2, "a symbol without a known price", "!SAFE")
	})
}

func TestAnEntryCannotBeRepeatedWithinAMinute(t *testing.T) {
	withModelBot(t, "binance-spot", func(l *warderv1.TradingLimit) { l.ApproveAbove, l.NoRepeats = "", true }, func(b *modelBot) {
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute + 58*time.Second)))
		b.passes(engine.Buy, 100)
		time.Sleep(5 * time.Second) // into the next minute
		b.isRefused(100, "the same entry", "again in 55 s")
		b.passes(engine.Buy, 110)
		b.passes(engine.Sell, 50)
		b.passes(engine.Sell, 50)
		time.Sleep(55 * time.Second)
		b.passes(engine.Buy, 100)

		b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, 0)
		if placed, reply := b.place(entering, b.Entry, b.orderFor(engine.Buy, 120)); placed.ID != 0 || reply.outcome != gateway.Answered {
			b.t.Fatalf("the exchange has not rejected the entry: %+v", reply)
		}
		b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, budget)
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		b.passes(engine.Buy, 120)
		b.isRefused(120, "may have been filled")
	})
}

func TestARefusalSaysWhatTheBotMayDo(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		b.putPolicy(`forbid (principal is Workload, action == Action::"credential.use", resource)
			when { !["read", "trade", "cancel"].contains(context.class) || context has symbol && context.symbol == "ETHUSDT" };`)
		transfer := &call{At: "POST /sapi/v1/asset/transfer", Params: map[string]any{"type": "MAIN_UMFUTURE", "asset": "USDT", "amount": "5"}}
		wantTexts(b.t, b.send(transfer, b.orderFor(engine.Buy, 5)).body, "this bot may read, trade and cancel, but not transfer", "!warder ")
		other := b.orderFor(engine.Buy, 50)
		other.Instrument, _ = b.account.Instrument("spot", "ETHUSDT")
		wantTexts(b.t, b.send(b.Entry, other).body, "this bot may read, trade and cancel, but a policy excludes this request", "!warder ")
	})
}

func TestAModelIsToldNoCommand(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		forward := b.transport
		refusals := func() []string {
			b.transport = func(r wire.Request) (*http.Response, error) {
				r.URL = strings.Replace(r.URL, "?", "?novel=1&", 1)
				return forward(r)
			}
			unlisted := b.send(b.Entry, b.orderFor(engine.Buy, 50))
			b.transport = forward
			exit := &call{At: "POST /fapi/v1/order", Params: map[string]any{"symbol": "BTCUSDT", "side": "SELL", "type": "MARKET", "quantity": "1", "reduceOnly": "true"}}
			return []string{unlisted.body, b.send(exit, b.orderFor(engine.Buy, 50)).body}
		}
		for i, body := range refusals() {
			wantTexts(b.t, body, []string{"warder ", "--markets"}[i])
		}
		_, err := b.node.Client.Identities.SetIdentityGroups(b.t.Context(), &warderv1.SetIdentityGroupsRequest{
			Principal: botIdentity(), Groups: []string{remedy.ModelGroup},
		})
		must(b.t, err)
		for i, body := range refusals() {
			wantTexts(b.t, body, []string{"novel", "the market futures is not allowed"}[i], "only your owner can change that", "!warder ", "!--", "!To allow")
		}
	})
}

func TestABotAsksWhatIsLeft(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		b.passes(engine.Buy, 60)
		hash := b.isRefused(200)
		time.Sleep(time.Minute)
		got, err := client.Service(b.node.bot, warderv1connect.NewAllowanceServiceClient).
			GetAllowance(b.t.Context(), &warderv1.GetAllowanceRequest{Namespace: namespace, Name: "bot"})
		must(b.t, err)
		var settings []string
		for _, s := range got.GetLimits()[0].GetSettings() {
			whole, _, _ := strings.Cut(s.GetLeft(), ".")
			settings = append(settings, strings.Join(strings.Fields(strings.Join([]string{s.GetName(), s.GetOf(), s.GetValue(), whole}, " ")), " "))
		}
		for _, want := range []string{
			"symbols BTCUSDT,ETHUSDT", "max-position long 1000 940", "max-order-value 1100", "approve-above 100 40", "value-per-day 20000 19940", "no-borrowing yes",
		} {
			if !slices.Contains(settings, want) {
				b.t.Errorf("%q is not among %q", want, settings)
			}
		}
		if got.GetApproval().GetHash() != hash || len(got.GetCoins()) != 1 || !slices.Contains(got.GetMay(), "trade") {
			b.t.Errorf("got %v", got)
		}
	})
}

func TestASlowAnswerTellsAnSDKNotToRepeatTheRequest(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		var header http.Header
		forward := b.transport
		b.transport = func(r wire.Request) (*http.Response, error) {
			response, err := forward(r)
			header = response.Header
			return response, err
		}
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Delay: 45 * time.Second})
		if reply := b.send(b.Entry, b.orderFor(engine.Buy, 50)); reply.outcome != gateway.Unknown || header.Get("X-Should-Retry") != "false" {
			b.t.Errorf("got %+v with the headers %v", reply, header)
		}
	})
}

func TestAPersonFromAProviderIsHaltedInTheTeam(t *testing.T) {
	withModelBot(t, "binance-spot", nil, func(b *modelBot) {
		ctx := b.t.Context()
		ann := b.addProvider("people")("ann")
		who := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "people", Name: "ann"}
		scope := &warderv1.HaltScope{Namespace: namespace, Identity: who}
		_, err := b.node.Client.Risk.HaltTrading(ctx, &warderv1.HaltTradingRequest{Scope: scope})
		testnode.FailOn(b.t, err)
		listed, err := ann.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
		if len(listed.GetHalts()) != 1 {
			b.t.Errorf("a member sees the halts %v, %v", listed, err)
		}
	})
}
