package alerts

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// maxUnraised is how many findings wait on a node while it cannot store them.
const maxUnraised = 1024

// Observer sees requests while they run, and refuses those that an alert throttles. It needs no other product, so that the access pipeline
// and trading can use it before [New] uses them.
type Observer struct {
	db        *kv.DB
	alerts    *watch.Store
	collector *detect.Collector
	feeds     detect.Feeds
	blockades blockades
	keys      suspectKeys
	transfers *review.Transfers
	nodeName  string
	isDev     bool // the node is for development
	clock     func() time.Time
	wake      chan struct{} // a finding or a transfer waits to be stored
	hasNews   chan struct{} // the collector has something that should not wait for the next step

	mu       sync.Mutex
	unraised map[string]detect.Finding // by subject; guarded by mu
}

// NewObserver returns the observer of the node with the given name.
func NewObserver(db *kv.DB, node string, isDev bool, clock func() time.Time) *Observer {
	return &Observer{
		alerts: watch.New(db, clock), collector: detect.NewCollector(node), transfers: review.NewTransfers(db, clock), nodeName: node, clock: clock,
		db: db, isDev: isDev, wake: make(chan struct{}, 1), hasNews: make(chan struct{}, 1), unraised: map[string]detect.Finding{},
	}
}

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

// Saw implements [access.Watcher].
func (w *Observer) Saw(r access.DecidedRequest) {
	if r.Resource.Type != policy.Credential {
		return
	}
	class, _ := r.Context["class"].(string)
	// The caller sends a signed request by itself, and may do so later.
	canMoveMoney := r.Action == policy.CredentialSign || class == string(broker.ClassTransfer) || class == string(broker.ClassWithdraw)
	if canMoveMoney && r.Refusal == nil && w.transfers.NoteTransfer(r.Resource.Namespace) {
		wait.Wake(w.wake)
	}
	isOwnKind := r.Action == policy.CredentialReveal || r.Action == policy.CredentialSign // SawRequest gets those that use a lease
	// A request for a lease has no action.
	isDecoy := (isOwnKind || r.Action == policy.CredentialUse || r.Action == "") && w.alerts.IsDecoy(r.Resource.Namespace, r.Resource.Name)
	if !isOwnKind && !isDecoy {
		return
	}
	request := detect.Request{
		ID: r.ID, Time: w.clock(), Identity: r.Principal.String(), Credential: credential.Handle{Namespace: r.Resource.Namespace, Name: r.Resource.Name}.String(),
		Certificate: binary.BigEndian.Uint64(r.Certificate[:]), Address: r.Remote.Addr(), Outcome: outcomeOfRefusal(r.Refusal),
		// The caller sends a signed request by itself, so Warder never learns the IDs of its orders.
		ReadsSecret: r.Action == policy.CredentialReveal || r.Refusal != nil, SpawnsOrders: r.Action == policy.CredentialSign && r.Refusal == nil,
	}
	if isDecoy {
		w.queue(detect.Finding{
			Kind: detect.Decoy, Identity: request.Identity, Credential: request.Credential, Time: request.Time,
			Summary:  fmt.Sprintf("%s asked for %s on the decoy %s from %s; nobody has a reason to use it.", request.Identity, cmp.Or(r.Action, "a lease"), request.Credential, request.Address),
			Evidence: []detect.Evidence{{Node: w.nodeName, Request: r.ID, Time: request.Time}},
		})
	}
	if r.Refusal == nil && w.readsBackOwnSecret(r) {
		request.Outcome = detect.Other
	}
	if isOwnKind {
		w.collector.Add(&request)
	}
}

// readsBackOwnSecret reports whether an operator reads a secret that holds only what they have just stored, as an import does to compare.
func (w *Observer) readsBackOwnSecret(r access.DecidedRequest) bool {
	if r.Action != policy.CredentialReveal || r.Principal.Kind != identity.Operator {
		return false
	}
	stored, err := kvread.View(context.Background(), w.db, func(tx *kv.Tx) (credential.Credential, error) {
		return credential.Read(tx, credential.Handle{Namespace: r.Resource.Namespace, Name: r.Resource.Name})
	})
	if err != nil || len(stored.Versions) != 1 {
		return false
	}
	only := stored.Versions[0]
	isNew := only.IsFirst && only.RestoredFrom == ""
	return isNew && only.By == r.Principal.String() && w.clock().Sub(only.Created) < time.Hour
}

// SawRequest implements [trading.Watcher].
func (w *Observer) SawRequest(o gateway.Observed) {
	if o.Credential == (credential.Handle{}) {
		if o.Sender.Kind == identity.Workload {
			w.collector.AddRefusedLease(o.Sender.String(), w.clock(), watch.OneLine(o.Explanation))
		}
		return
	}
	var room [2]detect.Order
	r := detect.Request{
		ID: o.ID, Time: w.clock(), Identity: o.Sender.String(), Credential: o.Credential.String(),
		Certificate: binary.BigEndian.Uint64(o.Certificate[:]), Address: o.Remote.Addr(), Orders: room[:0], ForState: noteForState(&o),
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
	w.keys.note(&o, r.Outcome == detect.Rejected)
	if w.blockades.note(&o, r.Time); o.IsInDoubt && o.Settlement.IsSent {
		w.queue(saleInDoubt(&o, w.nodeName, r.Time))
	}
	if w.collector.Add(&r) {
		wait.Wake(w.hasNews)
	}
}

func addOrders(r *detect.Request, o *gateway.Observed) {
	call, settled := o.Call, &o.Settlement
	orders, cancels := call.Orders(), call.Class() == broker.ClassCancel || call.Effect() == trade.Stops
	if !cancels && (call.Class() != broker.ClassTrade || call.Effect() == trade.Setting) {
		return
	}
	r.SpawnsOrders = !cancels && len(orders) == 0
	if gone := settled.Cancelled; gone != nil && gone.Filled.IsZero() && gone.Successor == "" {
		r.Cancelled = detect.Shorten(gone.ID)
	}
	for i := range orders {
		if cancels {
			r.Orders = append(r.Orders, detect.Order{Market: call.Host(), Symbol: detect.Shorten(orders[i].Symbol), Cancels: true})
			continue
		}
		placed := settled.Placement
		if i < len(settled.BatchIDs) {
			placed.OrderID = settled.BatchIDs[i]
		} else if len(orders) > 1 {
			placed.OrderID = ""
		}
		r.AddOrder(call.Host(), &orders[i], placed)
	}
}

// SawOpenOrders implements [risk.Watcher].
func (w *Observer) SawOpenOrders(of credential.Handle, orders []trade.ListedOrder) {
	name, now := of.String(), w.clock()
	for i := range orders {
		if o := &orders[i]; o.ID != "" && !o.Derived {
			w.collector.AddListed(name, detect.Listed(o), now)
		}
	}
}

// WithPrices implements [trading.Watcher].
func (w *Observer) WithPrices(prices *market.Prices) risk.Watcher { return priceObserver{w, prices} }

type priceObserver struct {
	*Observer
	prices *market.Prices
}

// CheckPrice implements [risk.Watcher].
func (w priceObserver) CheckPrice(of credential.Handle, profile *broker.Profile, market *trade.Market, name string) error {
	source := detect.Source{Credential: of.String(), Exchange: profile.Name, Market: market.Ticker.URL, Symbol: name}
	suspicion := w.feeds.Check(source, w.clock(), func() (string, detect.Peek) {
		return string(market.Kind) + " " + symbol.Key(name), func() (float64, bool) { return w.prices.Peek(of, market, name) }
	})
	if suspicion != "" {
		return errors.New("it " + suspicion)
	}
	return nil
}

// IsThrottled implements [risk.Watcher].
func (w *Observer) IsThrottled(p identity.Principal) bool { return w.alerts.IsThrottled(p) }

// AdmitEntry implements [risk.Watcher].
func (w *Observer) AdmitEntry(p identity.Principal) error { return w.alerts.Admit(p) }

// Admit implements [access.Watcher]. An alert holds back only the reads of values.
func (w *Observer) Admit(p identity.Principal, action policy.Action) error {
	if action != policy.CredentialReveal {
		return nil
	}
	return w.alerts.Admit(p)
}

// queue keeps findings until they are stored.
func (w *Observer) queue(findings ...detect.Finding) {
	if len(findings) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range findings {
		if w.keys.explain(&f) {
			continue
		}
		if _, isQueued := w.unraised[f.Subject()]; isQueued && f.Kind.IsRefusal() || !isQueued && len(w.unraised) < maxUnraised {
			w.unraised[f.Subject()] = f
		}
	}
	wait.Wake(w.wake)
}
