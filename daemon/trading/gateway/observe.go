package gateway

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"net/netip"
	"slices"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/risk"
)

// Observed is a bot's request that has ended. If its lease was not valid, it has only Sender, Refusal and Explanation. Of a batch that is sent
// in part, the exits and the entries are observed apart: first those that were sent, and then those that were refused.
type Observed struct {
	ID          string
	Remote      netip.AddrPort
	Sender      identity.Principal
	Certificate [sha256.Size]byte // its hash
	Credential  credential.Handle
	Exchange    string // the name of the credential's profile; empty without a Purpose
	Purpose     Purpose
	Call        *broker.Call // nil if the request could not be parsed or verified
	Outcome     protocol.Outcome
	Status      int    // of the broker's response
	Refusal     error  // why Warder has refused the request, or nil
	Cut         error  // see [risk.Reservation.Cut]
	Explanation string // of Refusal as the bot gets it, or of Cut
	Settlement  risk.Settlement
	IsInDoubt   bool               // see [risk.Reservation.IsInDoubt]
	LimitOwner  identity.Principal // after a refusal or a sale in doubt; see [risk.Rulebook.LimitOwner]

	Verdict        Verdict
	LimitRevision  uint64 // after a refusal; see [risk.Rulebook.LimitRevision]
	IsCancellation bool
	IsOwn          bool // the node has made the request for Sender, to close a position
	IsCanceled     bool // the bot has given it up before it was sent
	// IsCorrectable means that a model has offered too many coins. It reads the refusal and can sell fewer, which a program does not.
	IsCorrectable bool
	CannotClose   bool // see [broker.Profile.CanClose]; false without a Purpose
}

// Purpose says what a bot seems to want with a request. A limit may not be able to prove it. It is 0 for reads and transfers, and for requests
// that cannot be parsed.
type Purpose uint8

// The purposes.
const (
	ToEnter   Purpose = iota + 1
	ToExit            // also to cancel, and any refused step without which a position has no stop
	ToPrepare         // by a setting, such as the leverage
)

func cancels(call *broker.Call) bool {
	return call.Class() == broker.ClassCancel || call.Effect() == trade.Stops
}

func seemsExit(o trade.OrderFacts) bool {
	return o.Effect == trade.Reduces || o.ReducesInMode != "" || o.Kind == trade.Spot && o.Side == "sell"
}

func purposeOf(call *broker.Call) Purpose {
	switch {
	case call == nil || call.SetsTimer() || call.Scope() != "" && call.Class() == broker.ClassTrade:
		return 0
	case cancels(call):
		return ToExit
	case call.Class() != broker.ClassTrade:
		return 0
	case call.Effect() == trade.Setting:
		return ToPrepare
	case call.LinksOrders() && !seemsExit(call.Orders()[0]): // an entry with its stops
		return ToEnter
	case call.Effect() == trade.Reduces || slices.ContainsFunc(call.Orders(), seemsExit):
		return ToExit
	}
	return ToEnter
}

func (o *order) observe(result *Result) {
	if o.cfg.Observe == nil {
		return
	}
	if o.sender == (identity.Principal{}) {
		o.observeRefusedLease(result.Err)
		return
	}
	if o.batch != nil && len(o.batch.refused) > 0 {
		o.observeParts(result)
		return
	}
	call := cmp.Or(o.call.Call, o.unverified)
	observed := Observed{
		ID: o.request.ID, Remote: o.request.Remote, Sender: o.sender, Certificate: o.certificate, Credential: o.credential, Call: o.call.Call,
		Purpose: purposeOf(call), Outcome: result.Outcome, Status: result.Status, Refusal: result.Err, Settlement: o.settlement,
		IsInDoubt: o.isInDoubt, Verdict: o.verdict, IsOwn: o.entry == o.own, IsCanceled: result.Reason == "canceled",
	}
	observed.IsCancellation = observed.Purpose != 0 && cancels(call)
	_, keepsPosition := errors.AsType[risk.KeptPositionError](result.Err)
	if o.followSequence(&observed, call) || keepsPosition {
		observed.Purpose = ToExit
	}
	if observed.Purpose != 0 {
		observed.Exchange, observed.CannotClose = o.profile.Name, !o.profile.CanClose()
	}
	if result.Err == nil {
		observed.Cut = o.reservation.Cut(&o.settlement)
	}
	refusal := result.Err
	if refusal == nil {
		refusal = observed.Cut
	}
	if refusal != nil {
		_, observed.Explanation = o.cfg.Explain(refusal)
		_, isExcessSale := errors.AsType[risk.ExcessSaleError](result.Err)
		observed.IsCorrectable = IsModel(o.caller.Groups) && isExcessSale
		observed.LimitRevision = o.cfg.Risk.Rules.LimitRevision(o.credential, o.sender)
	}
	if refusal != nil || o.isInDoubt {
		observed.LimitOwner = o.cfg.Risk.Rules.LimitOwner(o.credential, o.sender, refusal)
	}
	o.cfg.Observe(observed)
}

func (o *order) observeRefusedLease(err error) {
	isAboutLease := slices.ContainsFunc([]error{lease.ErrInvalid, lease.ErrExpired, lease.ErrRevoked, lease.ErrForeign}, func(known error) bool { return errors.Is(err, known) })
	if refusal, ok := errors.AsType[*access.Refusal](err); ok && isAboutLease && !refusal.UnknownCaller {
		_, explanation := o.cfg.Explain(err)
		o.cfg.Observe(Observed{Sender: refusal.Caller, Refusal: err, Explanation: explanation})
	}
}
