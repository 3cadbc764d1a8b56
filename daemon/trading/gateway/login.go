package gateway

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/brokerlogin"
)

// hasLogin reports whether the broker wants the tokens of a login.
func (o *order) hasLogin() bool { return len(o.profile.Logins) > 0 }

// findSession sets o.session. It can wait some seconds for a renewal.
func (o *order) findSession(ctx context.Context) (err error) {
	switch {
	case !o.hasLogin() || o.call.IsLogout():
		o.session = nil
	case o.unstoredKey != nil:
		o.session, err = o.cfg.Logins.Try(ctx, o.credential, o.profile, o.unstoredKey, o.call.Call)
	case o.entry == o.own && o.charge.priority == readingPriority: // the node reads for ever, and wrong passwords lock an account
		o.session, err = o.cfg.Logins.SessionUnlessRefused(ctx, o.credential, o.call.Call)
	default:
		o.session, err = o.cfg.Logins.Session(ctx, o.credential, o.call.Call)
	}
	return err
}

// signWithLogin is [order.sign] for a broker with a login. It reads the tokens again, because the request may have waited.
func (o *order) signWithLogin(ctx context.Context, call broker.LeasedCall, now time.Time) (broker.Signed, error) {
	if err := o.findSession(ctx); err != nil {
		return broker.Signed{}, err
	}
	return call.Resign(o.session.Fields, now)
}

// answerTokenRequest answers a bot's login or refresh with the stand-ins of its lease. The broker learns nothing of it.
func (o *order) answerTokenRequest(ctx context.Context, decision access.Decision) Result {
	if _, err := decision.Grant(ctx, ""); err != nil {
		return o.refused(err)
	}
	result := Result{Outcome: protocol.Answered, Reason: "unspecified"}
	if o.session == nil {
		result.Status, result.Header, result.Body = o.call.TokenCall().Response(nil)
	} else {
		result.Status, result.Header, result.Body = o.call.TokenCall().Response(o.session.Public)
	}
	return result
}

// noteRejectedToken makes the cluster renew a token that the broker has rejected. The bot gets the response: the node repeats no request.
func (o *order) noteRejectedToken(ctx context.Context, response *Response) {
	if o.session != nil && response.Status == http.StatusUnauthorized {
		o.cfg.Logins.NoteRejection(ctx, o.session)
	}
}

// SendForTokens implements [brokerlogin.Config.Send]. The node's own rate limits do not hold the request back, because exits need its tokens.
func (c *Connections) SendForTokens(ctx context.Context, r wire.Request) (_ brokerlogin.Response, isSent bool, err error) {
	response, err := c.Send(ctx, &broker.Signed{Request: r, Class: broker.ClassToken}, netip.Prefix{})
	defer response.Release()
	return brokerlogin.Response{Status: response.Status, Header: response.Header, Body: response.Body}, !errors.Is(err, ErrNotSent), err
}
