package rest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/gateway"
)

func writeResponse(w http.ResponseWriter, response gateway.Response) {
	header := w.Header()
	header["Content-Type"] = nil // if the broker has sent none, net/http must not guess one
	for name, values := range response.Header {
		if isPassedOn(name) {
			header[name] = values
		}
	}
	header["Content-Length"] = []string{strconv.Itoa(len(response.Body))}
	w.WriteHeader(response.Status)
	_, _ = w.Write(response.Body) // an error means that the agent has disconnected
}

// failureResponse returns the response to a request that the broker has not answered.
func failureResponse(request wire.Request, result *gateway.Result) gateway.Response {
	switch {
	case result.Outcome == protocol.Unknown:
		return unknownOutcomeResponse(result)
	case result.Outcome == protocol.Unsent:
		return retryLaterResponse(result)
	case result.Profile == nil:
		return warderErrorResponse(http.StatusForbidden, result.Message)
	}
	if body := result.RefusedParts.AnswerForAll(); body != nil {
		return gateway.Response{Status: http.StatusOK, Header: jsonHeader(), Body: body}
	}
	// A permanent refusal has the broker's error format, because bots retry after unknown errors.
	status, body := result.Profile.RefusalResponse(request, result.Err, result.Message)
	return gateway.Response{Status: status, Header: jsonHeader(), Body: body}
}

// retryLaterResponse returns the response to a request that this node could not send.
func retryLaterResponse(result *gateway.Result) gateway.Response {
	response := warderErrorResponse(http.StatusServiceUnavailable, result.Message)
	switch {
	case result.IsHeldBack:
		status, contentType, body := result.Profile.RateLimitResponse(result.Message)
		response = gateway.Response{Status: status, Header: http.Header{"Content-Type": {contentType}}, Body: body}
	case result.LacksQuorum:
		if _, contentType, body := result.Profile.RateLimitResponse(result.Message); contentType == "application/json" {
			response.Body = body
		}
	}
	if result.RetryAfter > 0 {
		response.Header.Set("Retry-After", ratelimit.FormatRetryAfter(result.RetryAfter))
	}
	return response
}

// unknownOutcomeResponse returns the response to a request that the broker may have executed.
func unknownOutcomeResponse(result *gateway.Result) gateway.Response {
	var form protocol.UnknownForm
	if u := result.Profile.UnknownOutcome; u != nil && slices.Contains(u.Hosts, result.Host) {
		form = protocol.UnknownForm{Status: int(u.Status), Body: u.Body}
	}
	status, contentType, body := form.Response(result.Message)
	// The SDKs of language models repeat a request after a status of 500 or more, unless this header forbids that. Each attempt costs money.
	return gateway.Response{Status: status, Header: http.Header{"Content-Type": {contentType}, "X-Should-Retry": {"false"}}, Body: body}
}

// warderErrorResponse returns an error in Warder's JSON format instead of the broker's.
func warderErrorResponse(status int, message string) gateway.Response {
	body, _ := json.Marshal(map[string]string{"error": message}) // cannot fail for strings
	return gateway.Response{Status: status, Header: jsonHeader(), Body: body}
}

func jsonHeader() http.Header { return http.Header{"Content-Type": {"application/json"}} }
