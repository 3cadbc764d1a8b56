package gateway

import (
	"context"
	"net/http"
	"slices"
	"time"

	protocol "warder/api/gateway"
	"warder/cluster"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
)

// Message is a request on a connection that stays open, or the request that opens it. It is its own [Transport].
type Message interface {
	Transport
	// Parse parses the message for a credential of this broker.
	Parse(*broker.Profile) (*broker.Call, error)
	// Prepare can refuse or change the verified message, before the policies decide.
	Prepare(Verified) (broker.LeasedCall, error)
}

// EntryChecker is a [Message] that can refuse an entry at the last moment. Exits and cancellations are sent however long they have waited.
type EntryChecker interface{ CheckEntry() error }

// PartsNoter is a [Message] that learns before it is sent which parts of its batch are refused.
type PartsNoter interface{ NoteRefusedParts(*RefusedParts) }

// Verified is a message whose lease is valid.
type Verified struct {
	Call       broker.LeasedCall
	Principal  identity.Principal
	Credential credential.Handle
	// HasOutdatedToken means that the message has a token from before a change of the credential, and from before its connection.
	// It can belong to another account.
	HasOutdatedToken bool
	// Clock is the broker's clock.
	Clock func() time.Time
}

// MayBeExit reports whether the message is an order that can close a position. Only a spot purchase is known not to: in other
// markets, and in those that the profile does not name, an order on either side can close one without saying so.
func (v Verified) MayBeExit() bool {
	orders := v.Call.Orders()
	return len(orders) == 0 || priorityOf(v.Call.Call) == exitPriority ||
		slices.ContainsFunc(orders, func(o trade.OrderFacts) bool { return o.Kind != trade.Spot || o.Side != "buy" })
}

// ErrCutShort means that a transport got no answer, and that the bot may have caused that.
var ErrCutShort = problem.Internal("the connection ended or stalled before the answer")

// RefusalError is the error of a transport that refuses a signed request, and has not sent it. The bot learns the cause.
type RefusalError struct{ Cause error }

func (e *RefusalError) Error() string { return e.Cause.Error() }

// Unwrap returns [ErrNotSent].
func (e *RefusalError) Unwrap() error { return ErrNotSent }

// Session is the permission to keep a connection open. Only one goroutine may check it.
type Session struct {
	Principal  identity.Principal
	Credential credential.Handle

	key     sessionKey
	path    *Path
	grant   *access.Grant
	renewal *string // in the grant's evidence
	// needsLeader means that only the leader can send the connection's orders.
	needsLeader bool
}

// checkAccess returns where the credential's requests go, or an error if the request that has opened the connection would be refused now.
// renewal is the lease's latest renewal. checkAccess writes no audit record.
func (s *Session) checkAccess(ctx context.Context, renewal string) (d exchangekey.Destination, err error) {
	*s.renewal = renewal
	if err := s.path.checkServes(ctx, s.Credential, s.Principal); err != nil {
		return d, err
	}
	if s.needsLeader && !s.path.maySendNonces(ctx, s.Credential, s.Principal) {
		return d, cluster.ErrNoLeader
	}
	if err := s.grant.Reauthorize(ctx); err != nil {
		return d, s.explain(err)
	}
	return s.path.cfg.Credentials.Destination(ctx, s.Credential)
}

// NoteFill notes that the broker has reported a fill on the connection, so that the account is read soon. It is safe for concurrent use.
func (s *Session) NoteFill() { s.path.cfg.Risk.Accounts.Ledger().NoteFill(s.Credential) }

// NoteCancelled notes that the broker has reported the cancellation of an order on the connection. It is safe for concurrent use.
func (s *Session) NoteCancelled(symbol, id string) {
	s.path.cfg.Risk.Accounts.Ledger().NoteGone(s.Credential, trade.Cancellation{Symbol: symbol, ID: id})
}

// NoteLogin notes the broker's answer to the connection's login. It is safe for concurrent use.
func (s *Session) NoteLogin(ctx context.Context, isRefused bool) error {
	s.key.isRejected.Store(isRefused)
	return s.path.cfg.Credentials.NoteLogin(ctx, s.Credential, s.key.opened.Revision, isRefused, s.path.cfg.Clock())
}

// Open is [Entry.Send] for the request that opens a connection. The session is nil if the request was not allowed.
func (e *Entry) Open(ctx context.Context, request Request) (*Session, Result) {
	o, evidence := e.newOrder(request), request.evidence()
	result := o.run(ctx, evidence)
	if o.grant == nil {
		return nil, result
	}
	if result.Outcome == protocol.Answered && result.Status >= http.StatusBadRequest { // the next FIX Logon must not fail for the node's clock
		o.cfg.Brokers.askForTime(ctx, o.hosts())
	}
	session := &Session{
		Principal: o.grant.Caller().Principal, Credential: o.credential, path: e.path, grant: o.grant, renewal: &evidence.Renewal,
		needsLeader: o.call.OpensSocketWithNonces(), key: sessionKey{opened: o.destination},
	}
	session.noteAccount(o.destination)
	*o = order{} // the grant refers to it for as long as the connection is open
	return session, result
}
