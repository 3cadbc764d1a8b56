package rest

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"warder/api/gateway"
	"warder/daemon/broker"
	"warder/daemon/ratelimit"
)

// answer is the response to a bot's request.
type answer struct {
	outcome gateway.Outcome
	reason  string // why the request failed, for metrics; "unspecified" if the broker answered
	status  int
	header  http.Header
	body    []byte
	release func() // called after the response was written; can be nil
}

func (a *answer) write(w http.ResponseWriter) {
	header := w.Header()
	for name, values := range a.header {
		header[name] = values
	}
	header["Content-Length"] = []string{strconv.Itoa(len(a.body))}
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // an error means that the agent has disconnected
}

// refusedAnswer returns the answer to a permanently refused request. It uses the broker's error format, because bots retry after unknown errors.
func refusedAnswer(reason string, profile *broker.Profile, r broker.Request, message string) answer {
	if profile == nil {
		return warderErrorAnswer(gateway.Refused, reason, http.StatusForbidden, message)
	}
	status, body := profile.RefusalResponse(r, message)
	return answer{outcome: gateway.Refused, reason: reason, status: status, header: jsonHeader(), body: body}
}

// unsentAnswer returns the answer to a request that this node could not send. The bot may retry; a positive wait becomes Retry-After.
func unsentAnswer(reason, message string, wait time.Duration) answer {
	a := warderErrorAnswer(gateway.Unsent, reason, http.StatusServiceUnavailable, message)
	if wait > 0 {
		a.header.Set("Retry-After", ratelimit.FormatRetryAfter(wait))
	}
	return a
}

// retryLaterAnswer returns the answer to a request that failed with a temporary error before the node sent it.
func retryLaterAnswer(reason, message string, err error) answer {
	wait, _ := ratelimit.RetryAfter(err)
	a := unsentAnswer(reason, message, wait)
	if errors.Is(err, errCredentialLimit) {
		a.status = http.StatusTooManyRequests // the agent then tries no other node
	}
	return a
}

// unknownOutcomeAnswer returns the answer to a request that the broker may have executed.
func unknownOutcomeAnswer(profile *broker.Profile, host, message string) answer {
	var form gateway.UnknownForm
	if u := profile.UnknownOutcome; u != nil && slices.Contains(u.Hosts, host) {
		form = gateway.UnknownForm{Status: int(u.Status), Body: u.Body}
	}
	status, contentType, body := form.Response(message)
	return answer{outcome: gateway.Unknown, reason: "outcome_unknown", status: status, header: http.Header{"Content-Type": {contentType}}, body: body}
}

// warderErrorAnswer returns an error response in Warder's JSON format instead of the broker's.
func warderErrorAnswer(outcome gateway.Outcome, reason string, status int, message string) answer {
	body, _ := json.Marshal(map[string]string{"error": message}) // cannot fail for strings
	return answer{outcome: outcome, reason: reason, status: status, header: jsonHeader(), body: body}
}

func jsonHeader() http.Header { return http.Header{"Content-Type": {"application/json"}} }
