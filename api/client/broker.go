package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"warder/api/gateway"
	"warder/internal/http1"
)

// BrokerRequest is a bot's request to a broker. The bot has signed it with a lease.
type BrokerRequest struct {
	Method string
	// URL has the broker's real host, and the path and query in exactly the bytes that the bot signed.
	URL string
	// Base is the agent's URL prefix, such as http://127.0.0.1:8450/x/, if the bot put one before the broker's host. Some bots sign this prefix.
	Base string
	// Header contains the bot's headers. [Client.SendToBroker] leaves out those that concern only the connection, such as Host.
	Header http.Header
	Body   []byte
	// Lease is the bot's stand-in API key, from the prefix WARDERLEASE on. Renewal is the latest token that extends the lease's lifetime, if any.
	Lease, Renewal string
}

// SendToBroker sends a request to a broker through a node, and returns the response of the broker or of the node. The caller must close
// its body. The request ends when ctx ends.
//
// An order must not be placed twice. So another node gets the request only if the first one has sent nothing to the broker, or cannot
// have received the whole request. If the outcome is unknown, the error is [ErrOutcomeUnknown]. If the request reached no node, it is
// [ErrUnreachable]. After the status 429 no other node gets the request, because the credential's rate limit applies to all nodes.
// If only the leader can send the request, the client goes there, even if its endpoints do not list the leader.
// If no node takes the request and a rate limit has held it back at one, the response is the broker's for too many requests.
func (c *Client) SendToBroker(ctx context.Context, r BrokerRequest) (*http.Response, error) {
	var unsent *http.Response // says that nothing was sent to the broker
	var failed failures
	route := brokerRoute{client: c}
	for e := range route.endpoints() {
		response, err := c.sendToNode(ctx, e, r)
		if err == nil && mayHaveUsedOldCertificate(response) {
			closeBody(response)
			c.transport.closeBrokers()
			response, err = c.sendToNode(ctx, e, r) //nolint:bodyclose // the switch closes it, or returns it
		}
		switch {
		case err == nil && gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)) == gateway.Unsent && response.StatusCode != http.StatusTooManyRequests:
			route.noteUnsent(e, response.Header)
			if isHeldBack(unsent) {
				closeBody(response)
				continue
			}
			closeBody(unsent)
			unsent = response
		case err == nil:
			closeBody(unsent)
			c.keep(e)
			return response, nil
		case err.sent:
			closeBody(unsent)
			c.leave(e) // the next request must not fail for the same reason
			return nil, err
		default:
			failed.add(err)
			c.leave(e) // this node may have used up the request's time
		}
		if ctx.Err() != nil {
			break
		}
	}
	if unsent == nil {
		return nil, failed.summary()
	}
	if status, isSet := statusForBot(unsent.Header); isSet {
		unsent.StatusCode, unsent.Status = status, fmt.Sprintf("%d %s", status, http.StatusText(status))
		unsent.Header.Del(gateway.StatusHeader)
	}
	return unsent, nil
}

// isHeldBack reports whether a response names a rate limit of its node. That shows that there is no outage, whatever other nodes say.
func isHeldBack(response *http.Response) bool {
	return response != nil && response.Header.Get(gateway.StatusHeader) != ""
}

// statusForBot returns the status in [gateway.StatusHeader].
func statusForBot(header http.Header) (status int, isSet bool) {
	status, _ = strconv.Atoi(header.Get(gateway.StatusHeader)) // 0 after an error
	return status, http.StatusText(status) != ""
}

// mayHaveUsedOldCertificate reports whether a node has refused a request and closed the connection. It does so if the connection's certificate has
// expired or is from a dropped authority. The broker got nothing, and a new connection presents the renewed certificate.
func mayHaveUsedOldCertificate(response *http.Response) bool {
	return response.Close && gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)) == gateway.Refused
}

func closeBody(response *http.Response) {
	if response != nil {
		_ = response.Body.Close() // nobody needs the rest
	}
}

// sendToNode makes one attempt. After a failure, Error.sent is true if the node may have received the whole request.
func (c *Client) sendToNode(ctx context.Context, e *endpoint, r BrokerRequest) (*http.Response, *Error) {
	a := &attempt{endpoint: e}
	if e.socket != "" {
		return nil, newError(errors.New("cannot reach an exchange through a node's Unix socket; use an https endpoint of the node"), gateway.Path, a)
	}
	// The client adds no token: the gateway identifies the caller by certificate and lease. The header Authorization belongs to the bot.
	request := (&http.Request{
		Method: http.MethodPost, URL: &url.URL{Scheme: e.base.Scheme, Host: e.base.Host, Path: gateway.Path},
		Header: endToEndHeaders(r.Header), ContentLength: int64(len(r.Body)),
	}).WithContext(ctx)
	if len(r.Body) > 0 {
		request.Body = io.NopCloser(bytes.NewReader(r.Body))
	}
	request.Header[gateway.MethodHeader] = []string{r.Method}
	request.Header[gateway.URLHeader] = []string{r.URL}
	request.Header[gateway.LeaseHeader] = []string{r.Lease}
	if r.Base != "" {
		request.Header[gateway.BaseHeader] = []string{r.Base}
	}
	if r.Renewal != "" {
		request.Header[gateway.RenewalHeader] = []string{r.Renewal}
	}
	response, err := c.transport.brokersAt(e).RoundTrip(request)
	if err == nil && response.Header.Get(gateway.OutcomeHeader) == "" {
		closeBody(response)
		err = fmt.Errorf("status %d without the header %s; the answer does not come from a node's gateway", response.StatusCode, gateway.OutcomeHeader)
	}
	if err == nil {
		return response, nil
	}
	a.recordFailure(err)
	failure := newError(err, gateway.Path, a)
	if failure.sent {
		failure = failure.markOutcomeUnknown()
	}
	return nil, failure
}

// endToEndHeaders copies a bot's headers. It omits hop-by-hop headers (RFC 9110, section 7.6.1) and the gateway's own headers.
func endToEndHeaders(header http.Header) http.Header {
	dropped := []string{"Host", "Content-Length", "Expect"}
	for _, value := range header["Connection"] {
		for name := range strings.SplitSeq(value, ",") {
			dropped = append(dropped, http.CanonicalHeaderKey(strings.TrimSpace(name)))
		}
	}
	kept := make(http.Header, len(header)+4) // with room for the gateway's headers
	for name, values := range header {
		canonical := http.CanonicalHeaderKey(name)
		if !http1.IsHopByHop(canonical) && !slices.Contains(dropped, canonical) && !strings.HasPrefix(canonical, "Warder-") {
			kept[name] = values
		}
	}
	if agents := kept["User-Agent"]; len(agents) > 1 { // a bot and its HTTP library may each add one, but nodes refuse repeated headers
		kept["User-Agent"] = agents[:1]
	}
	return kept
}
