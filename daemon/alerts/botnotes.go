package alerts

import (
	"errors"
	"fmt"
	"net/http"

	protocol "warder/api/gateway"
	"warder/cluster"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/botstate"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

// noteForState returns what a request says about the state of its sender.
func noteForState(o *gateway.Observed) (r botstate.Request) {
	if o.Sender.Kind != identity.Workload || o.IsOwn || o.IsCanceled || o.IsCorrectable || errors.Is(o.Refusal, cluster.ErrNoLeader) { // the agent goes on to the leader
		return r
	}
	switch r.Kind = botstate.Other; {
	case o.Purpose == gateway.ToEnter:
		r.Kind = botstate.Entry
	case o.Purpose == gateway.ToPrepare:
		r.Kind = botstate.Setting
	case o.Purpose == gateway.ToExit && !o.IsCancellation:
		r.Kind = botstate.Exit
	}
	switch {
	case o.Refusal != nil:
		advice := remedyOf(o, nil)
		r.Refused = &botstate.Failure{Text: watch.OneLine(problemOf(o, advice)), Cause: causeOf(o.Refusal), Remedy: attention.Sentence(advice), LimitRevision: o.LimitRevision}
	case o.Outcome == protocol.Unsent:
		r.Failed = &botstate.Failure{Text: "the node cannot connect to the exchange"}
	case o.Outcome == protocol.Unknown:
		r.Failed = &botstate.Failure{Text: "no answer has arrived, so the outcome is unknown"}
	case o.Verdict == gateway.Unknown:
		r.Failed = &botstate.Failure{Text: fmt.Sprintf("the outcome is unknown after the status %d", o.Status), Status: o.Status}
	case o.Verdict == gateway.Rejected:
		r.Failed = &botstate.Failure{Text: fmt.Sprintf("rejected with the status %d", o.Status), Status: o.Status}
		switch o.Status {
		case http.StatusUnauthorized, http.StatusForbidden, http.StatusTeapot, http.StatusTooManyRequests, http.StatusUnavailableForLegalReasons:
		default: // such as the cancellation of an order that was filled
			r.IsOrdinary = o.Status < http.StatusInternalServerError
		}
	case o.Call != nil:
		r.GetsToken, r.IsOnSocket = o.Call.GetsSocketToken(), o.Call.Method() == "WS"
	}
	return r
}

func causeOf(refusal error) botstate.Cause {
	_, isUsedUp := errors.AsType[risk.UsedUpError](refusal)
	switch {
	case errors.Is(refusal, risk.ErrHalted):
		return botstate.ByHalt
	case errors.Is(refusal, book.ErrUnread):
		return botstate.ByReading
	case isUsedUp:
		return botstate.ByUsedUp
	case errors.Is(refusal, risk.ErrLimit):
		return botstate.ByLimit
	case errors.Is(refusal, access.ErrDenied):
		return botstate.ByPolicy
	}
	return ""
}
