package gateway

import (
	"errors"
	"sync/atomic"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/trading/exchangekey"
)

// This file says when a bot must replace its connection, because that has an earlier key or certificate.

var (
	// ErrCredentialChanged means that a connection has logged in with a key that it may no longer use.
	ErrCredentialChanged = problem.Public(problem.Stale, "the credential has changed since the login; connect and log in again")

	errCertificateExpired = problem.Public(problem.Stale, "the connection's certificate has expired; connect and log in again")
	errCertificateRefused = problem.Public(problem.Stale, "the connection's certificate is no longer valid; connect and log in again")
)

// IsRoutineEnd reports whether a connection ends although its bot has lost no right. The bot then still gets the answers to its messages.
func IsRoutineEnd(cause error) bool {
	return errors.Is(cause, ErrCredentialChanged) || errors.Is(cause, errCertificateExpired)
}

// explain replaces a refusal of the connection's certificate by the advice to connect again. The agent may have a renewed one, which
// only a new connection can present. If it has none, that connection is refused for good.
func (s *Session) explain(err error) error {
	switch why, _ := s.path.cfg.Explain(err); why {
	case warderv1.Reason_REASON_CERTIFICATE_EXPIRED:
		return errCertificateExpired
	case warderv1.Reason_REASON_CERTIFICATE_UNKNOWN, warderv1.Reason_REASON_SESSION_ENDED:
		return errCertificateRefused
	default:
		return err
	}
}

// sessionKey is what a session knows about the key that was active at its opening.
type sessionKey struct {
	opened     exchangekey.Destination
	account    atomic.Value // a string: the ledger's name for the key's account, or ""
	isRejected atomic.Bool  // by the broker
}

// checkKey returns [ErrCredentialChanged] if the connection must log in again. current is the credential's destination.
// It is safe for concurrent use.
//
// No connection can be closed without the risk of losing an order that is on its way. So a connection keeps a replaced key for its grace
// period, unless the broker rejects that key, or the limits now follow another account.
func (s *Session) checkKey(current exchangekey.Destination) error {
	switch current.StateOf(s.key.opened, s.path.cfg.Clock()) {
	case exchangekey.KeyActive:
		s.noteAccount(current)
		return nil
	case exchangekey.KeyInGrace:
		isSameAccount := s.path.cfg.Risk.Accounts.Ledger().KeyOf(s.Credential).Account == s.key.account.Load()
		if isSameAccount && !s.key.isRejected.Load() {
			return nil
		}
	case exchangekey.KeyEnded:
	}
	return ErrCredentialChanged
}

// noteAccount remembers the account of the session's key, which is the active one at this destination.
func (s *Session) noteAccount(current exchangekey.Destination) {
	if known := s.path.cfg.Risk.Accounts.Ledger().KeyOf(s.Credential); known.Revision <= current.Revision { // else it is about a later key
		s.key.account.Store(known.Account)
	}
}

// checkSessionKey is [Session.checkKey] for a request that may be a message on a connection.
func (o *order) checkSessionKey() error {
	if o.request.session == nil {
		return nil
	}
	return o.request.session.checkKey(o.destination)
}

// noteRejectedKey notes if the broker has answered a message with an error about the key. It needs the settlement.
func (o *order) noteRejectedKey(response *Response) {
	isPlaced := o.settlement.OrderID != "" // saves reading the answer again
	if o.request.session != nil && !isPlaced && o.call.RejectsKey(response.Status, response.Body) {
		o.request.session.key.isRejected.Store(true)
	}
}
