package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	protocol "warder/api/gateway"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
	"warder/internal/publicip"
)

// Result says what became of a request.
type Result struct {
	Outcome protocol.Outcome
	Reason  string // why the request failed, for metrics; "unspecified" if the broker answered
	// Response is the broker's response without secrets, if the broker answered.
	Response

	// RefusedParts is set if Warder has refused parts of a batch. If the outcome is Refused, these are all parts.
	RefusedParts *RefusedParts

	// The remaining fields describe a request that the broker has not answered.
	Message string          // for the bot
	Err     error           // why Warder has refused the request, or nil; not for the bot
	Profile *broker.Profile // nil if the broker is not known
	Host    string
	node    string // this node's name
	// RetryAfter is how long the bot should wait before it repeats an unsent request, or 0.
	RetryAfter time.Duration
	// IsHeldBack means that the bot must only wait, so it gets the broker's response to too many requests.
	IsHeldBack bool
	// OnAllNodes means that the other nodes would hold the request back too, so the agent should not try them.
	OnAllNodes bool
	// LacksQuorum means that the bot gets the body of that response, with the status 503.
	LacksQuorum bool
}

// StatusForAgent returns the status of a response whose status for the bot is given. If another node may have room for a request that
// is held back, it moves the bot's status into the header: after the status 429, agents try no other node.
func (r *Result) StatusForAgent(header http.Header, forBot int) int {
	if !r.IsHeldBack || r.OnAllNodes {
		return forBot
	}
	header.Set(protocol.StatusHeader, strconv.Itoa(forBot))
	return http.StatusServiceUnavailable
}

// SetOutcomeHeaders tells the agent what became of the request. After an unsent request, they also say which node it should try next.
func (r *Result) SetOutcomeHeaders(header http.Header) {
	header.Set(protocol.OutcomeHeader, string(r.Outcome))
	if r.Outcome != protocol.Unsent {
		return
	}
	header.Set(protocol.NodeHeader, r.node)
	if refusal, ok := errors.AsType[*NotLeaderError](r.Err); ok && refusal.Leader != "" {
		header.Set(protocol.LeaderHeader, refusal.Leader)
	}
}

// failure returns the result of a request that the broker has not answered.
func (o *order) failure(outcome protocol.Outcome, why, message string) Result {
	end := len(message)
	if at := strings.Index(message, "\n---\n"); at >= 0 { // the lines of an addition come last, so that they can be pasted
		end = at
	}
	message = "Warder: " + message[:end] + " (request " + o.request.ID + ")" + message[end:]
	result := Result{Outcome: outcome, Reason: why, Message: message, Profile: o.profile, Host: o.host(), node: o.cfg.Node}
	if result.Profile == nil {
		result.Profile = o.cfg.Profiles.ForHost(result.Host)
	}
	return result
}

func (o *order) host() string {
	if o.call.Call != nil {
		return o.call.Host()
	}
	return hostOf(o.request.URL)
}

// refused returns the result of a request that the node has not passed to the transport.
func (o *order) refused(err error) Result {
	if s := o.request.session; s != nil {
		err = s.explain(err)
	}
	why, message := o.cfg.Explain(err)
	if why == warderv1.Reason_REASON_INTERNAL {
		o.cfg.Logger.Error("a request to an exchange failed with an internal error", "request", o.request.ID, "error", err)
	}
	result := o.failure(protocol.Refused, strings.ToLower(strings.TrimPrefix(why.String(), "REASON_")), o.adviseBot(err, message))
	result.Err = err
	// The last known rules of a node without quorum may be out of date, so the agent should try the other nodes.
	result.LacksQuorum = errors.Is(o.cfg.Access.CheckNodeCurrent(), access.ErrStale)
	if result.LacksQuorum || reason.Lookup(why).Retry != reason.Never {
		result.Outcome, result.OnAllNodes = protocol.Unsent, errors.Is(err, errCredentialLimit)
		result.IsHeldBack = why == warderv1.Reason_REASON_RATE_LIMITED
		result.RetryAfter, _ = ratelimit.RetryAfter(err)
	}
	if _, ok := errors.AsType[risk.PassingError](err); ok {
		result.Outcome, result.RetryAfter = protocol.Unsent, time.Second
		result.IsHeldBack, result.OnAllNodes = true, true
	}
	return result
}

// unanswered returns the result of a request for which the transport has returned an error.
func (o *order) unanswered(err error) Result {
	if refusal, ok := errors.AsType[*RefusalError](err); ok {
		return o.refused(refusal.Cause)
	}
	isSent := o.settlement.IsSent
	if !isSent && errors.Is(err, context.Canceled) {
		return o.failure(protocol.Unsent, "canceled", "the caller canceled the request before it was sent")
	}
	o.cfg.Logger.Warn("an exchange did not answer", "request", o.request.ID, "host", o.host(), "sent", isSent, "error", o.describe(err))
	if isSent {
		return o.failure(protocol.Unknown, "outcome_unknown",
			o.host()+" got the request, but its response did not arrive; check whether the request was executed before you repeat it")
	}
	message := fmt.Sprintf("cannot connect to %s, so the request was not sent", o.host())
	if errors.Is(err, publicip.ErrNotPublic) {
		message += "; its address is not public, and the node's setting brokers.private_networks does not allow it"
	}
	result := o.failure(protocol.Unsent, "broker_unreachable", message)
	result.RetryAfter = time.Second
	return result
}

// describe returns a transport's error as text for the log. A parser's error quotes parts of the response, which can repeat parts of the
// key. So after a request was sent, only errors of known kinds keep their text.
func (o *order) describe(err error) string {
	if !o.settlement.IsSent {
		return string(o.signed.RedactSecrets([]byte(err.Error())))
	}
	for _, known := range []error{
		context.DeadlineExceeded, context.Canceled, io.ErrUnexpectedEOF, io.EOF, errTooLarge, errCompressed, ErrCutShort, ratelimit.ErrOverloaded,
	} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if network, ok := errors.AsType[*net.OpError](err); ok {
		return network.Error()
	}
	return "the response is malformed"
}

// redact removes everything secret from a broker's response.
func redact(signed *broker.Signed, response *Response) {
	signed.FindTokens(response.Body)
	for name, values := range response.Header {
		if signed.IsSecretInName(name) {
			delete(response.Header, name)
		}
		for i, value := range values {
			values[i] = string(signed.RedactSecrets([]byte(value)))
		}
	}
	response.Body = signed.RedactBody(response.Body)
}
