package plugin

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	protocol "warder/api/gateway"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk/ledger"
)

// outcomeOfRefusal counts only refusals that the sender has caused.
func outcomeOfRefusal(refusal error) detect.Outcome {
	if refusal == nil {
		return detect.Accepted
	}
	switch kind, _ := problem.KindOf(refusal); kind.Reason {
	case problem.PermissionDenied, problem.NamespaceForeign, problem.TokenScope, problem.LimitExceeded, problem.EndpointUnknown, problem.InvalidArgument, problem.NotFound:
		return detect.Refused
	default:
		return detect.Other
	}
}

// SawCredentialRequest implements [access.Watcher].
func (w *Watching) SawCredentialRequest(r access.CredentialRequest) {
	// The caller sends a signed request by itself, and may do so later.
	canMoveMoney := r.Action == policy.CredentialSign || r.Class == string(broker.ClassTransfer) || r.Class == string(broker.ClassWithdraw)
	if canMoveMoney && r.Refusal == nil && w.reviewer.NoteTransfer(r.Resource.Namespace) {
		signal(w.wake)
	}
	isOwnKind := r.Action == policy.CredentialReveal || r.Action == policy.CredentialSign // SawRequest gets those that use a lease
	// A request for a lease has no action.
	isDecoy := (isOwnKind || r.Action == policy.CredentialUse || r.Action == "") && w.Alerts.IsDecoy(r.Resource.Namespace, r.Resource.Name)
	if !isOwnKind && !isDecoy {
		return
	}
	request := detect.Request{
		ID: r.ID, Time: w.node.Clock(), Identity: r.Principal.String(), Credential: credential.Handle{Namespace: r.Resource.Namespace, Name: r.Resource.Name}.String(),
		Certificate: binary.BigEndian.Uint64(r.Certificate[:]), Address: r.Remote.Addr(), Outcome: outcomeOfRefusal(r.Refusal),
		// The caller sends a signed request by itself, so Warder never learns the IDs of its orders.
		ReadsSecret: r.Action == policy.CredentialReveal || r.Refusal != nil, SpawnsOrders: r.Action == policy.CredentialSign && r.Refusal == nil,
	}
	if isDecoy {
		w.queue(detect.Finding{
			Kind: detect.Decoy, Identity: request.Identity, Credential: request.Credential, Time: request.Time,
			Summary:  fmt.Sprintf("%s asked for %s on the decoy %s from %s; nobody has a reason to use it.", request.Identity, cmp.Or(r.Action, "a lease"), request.Credential, request.Address),
			Evidence: []detect.Evidence{{Node: w.node.Self.Node, Request: r.ID, Time: request.Time}},
		})
	}
	if isOwnKind {
		w.collector.Add(&request)
	}
}

// SawRequest implements [builtin.TradingWatcher].
func (w *Watching) SawRequest(o gateway.Observed) {
	var room [2]detect.Order
	r := detect.Request{
		ID: o.ID, Time: w.node.Clock(), Identity: o.Sender.String(), Credential: o.Credential.String(),
		Certificate: binary.BigEndian.Uint64(o.Certificate[:]), Address: o.Remote.Addr(), Orders: room[:0],
	}
	switch {
	case o.Refusal != nil:
		r.Outcome = outcomeOfRefusal(o.Refusal)
	case o.Call == nil || o.Outcome == protocol.Unsent:
		r.Outcome = detect.Other
	default:
		if o.Settlement.Rejected || o.Status >= http.StatusBadRequest {
			r.Outcome = detect.Rejected
		}
		addOrders(&r, &o)
	}
	w.collector.Add(&r)
}

func addOrders(r *detect.Request, o *gateway.Observed) {
	call, settled := o.Call, &o.Settlement
	orders, cancels := call.Orders(), call.Class() == broker.ClassCancel || call.Effect() == broker.Stops
	if !cancels && (call.Class() != broker.ClassTrade || call.Effect() == broker.Setting) {
		return
	}
	r.SpawnsOrders = !cancels && len(orders) == 0
	for i := range orders {
		facts := &orders[i]
		order := detect.Order{Market: call.Host(), Symbol: detect.Shorten(facts.Symbol), Cancels: cancels}
		if !cancels {
			const one = 1e8
			order.Side, order.Qty, order.Money, order.Price = facts.Side, float64(facts.Qty)/one, float64(facts.QuoteQty)/one, float64(facts.Price)/one
			order.Filled = facts.AtMarket && facts.Trigger == "" || settled.Order != nil && settled.Order.Filled > 0
			if order.ID = detect.Shorten(settled.OrderID); len(orders) > 1 {
				order.ID = ""
			}
			if i < len(settled.BatchIDs) {
				order.ID = detect.Shorten(settled.BatchIDs[i])
			}
			r.LacksIDs = r.LacksIDs || !settled.Rejected && (order.ID == "" || facts.Amends)
			r.SpawnsOrders = r.SpawnsOrders || facts.Trigger != "" || facts.NoValue || len(facts.Attached)+len(facts.Alternatives) > 0
		}
		r.Orders = append(r.Orders, order)
	}
}

// SawOpenOrders implements [risk.Watcher].
func (w *Watching) SawOpenOrders(of credential.Handle, orders []broker.ListedOrder) {
	name, now := of.String(), w.node.Clock()
	for i := range orders {
		if o := &orders[i]; o.ID != "" && !o.Derived {
			w.collector.AddListed(name, detect.ListedOrder{ID: detect.Shorten(o.ID), Symbol: detect.Shorten(o.Symbol), Side: o.Side, Created: o.Created}, now)
		}
	}
}

// CheckPrice implements [risk.Watcher].
func (w *Watching) CheckPrice(of credential.Handle, profile *broker.Profile, market *broker.Market, name string) error {
	source := detect.Source{Credential: of.String(), Exchange: profile.Name, Market: market.Ticker.URL, Symbol: name}
	suspicion := w.feeds.Check(source, w.node.Clock(), func() (string, detect.Peek) {
		return string(market.Kind) + " " + symbol.Key(name), func() (float64, bool) { return w.trading.Prices.Peek(of, market, name) }
	})
	if suspicion != "" {
		return errors.New("it " + suspicion)
	}
	return nil
}

// IsThrottled implements [risk.Watcher].
func (w *Watching) IsThrottled(p identity.Principal) bool { return w.Alerts.IsThrottled(p) }

// AdmitEntry implements [risk.Watcher].
func (w *Watching) AdmitEntry(p identity.Principal) error { return w.Alerts.Admit(p) }

// AdmitReveal implements [access.Watcher].
func (w *Watching) AdmitReveal(p identity.Principal) error { return w.Alerts.Admit(p) }

func (w *Watching) newLeaseMisuses() (findings []detect.Finding) {
	known := w.misused
	w.misused = map[string]bool{}
	for _, m := range w.trading.LeaseMisuses() {
		key := m.Lease.String() + m.By.String()
		if w.misused[key] = true; !known[key] {
			findings = append(findings, detect.Finding{
				Kind: detect.TwoPlaces, Identity: m.Owner.String(), Time: m.Time,
				Summary:  fmt.Sprintf("The lease %s of %s was presented by %s and refused; usually only its owner has it.", m.Lease, m.Owner, m.By),
				Evidence: []detect.Evidence{{Node: w.node.Self.Node, Request: m.Request, Time: m.Time}},
			})
		}
	}
	return findings
}

func parseHandle(text string) (h credential.Handle, err error) {
	namespace, name, _ := strings.Cut(text, "/")
	if h.Namespace, err = identity.ParseName(namespace); err == nil {
		h.Name, err = identity.ParseName(name)
	}
	return h, err
}

// holdsPosition answers from the last reading of the account. An exchange does not say whose a position in futures is.
func (w *Watching) holdsPosition(ctx context.Context, bot, name string) bool {
	of, err := parseHandle(name)
	if err != nil {
		return false
	}
	status, err := w.trading.Risk.Ledger().Status(ctx, of, false)
	return err == nil && (slices.ContainsFunc(status.Positions, func(p ledger.Position) bool { return p.Kind != broker.Spot }) ||
		slices.ContainsFunc(status.Coins, func(c ledger.Coins) bool { return c.Qty > 0 && c.Owner.String() == bot }))
}
