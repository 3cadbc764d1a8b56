package websocket

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
	"warder/daemon/exchange/wsstream"
	"warder/daemon/trading/gateway"
	"warder/internal/wsconn"
)

// ServeHTTP implements http.Handler.
func (r *Relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.Links.Serve(w, request, protocol.MaxBotMessage, func(l *gateway.Link) gateway.Opening {
		c := &connection{Relay: r, Link: l, brokerClosed: make(chan struct{}), lastPing: time.Now()}
		if request.Header.Get(protocol.GreetedHeader) == "true" {
			c.greetingsLeft = maxGreetings
		}
		return c
	})
}

// Open implements [gateway.Opening].
func (c *connection) Open(request *http.Request) (result gateway.Result, isOpen bool, body []byte) {
	if result = c.connect(request); c.broker != nil {
		return result, true, nil
	}
	return result, false, c.refusalOfOpening(request.Header, &result)
}

// Accepted implements [gateway.Opening].
func (c *connection) Accepted() gateway.Relayed {
	if toBroker, hasPings := c.broker.(*wsconn.Socket); hasPings {
		c.relayPings(toBroker)
	}
	return c
}

// Abandon implements [gateway.Opening].
func (c *connection) Abandon() {
	if c.broker != nil {
		_ = c.broker.CloseNow() // nothing was sent on it
	}
}

// connect takes the opening request along the order path. It sets c.broker if the broker has accepted the connection.
func (c *connection) connect(request *http.Request) (result gateway.Result) {
	ctx := request.Context()
	var err error
	url := request.Header.Get(protocol.URLHeader)
	if c.stream, err = wsstream.New(url, c.cfg.Profiles.ForSocketHost(wsstream.HostOf(url))); err != nil {
		return c.entry.Refuse(ctx, c.NewRequest(c.ID, nil), err)
	}
	if !strings.EqualFold(request.Header.Get("Upgrade"), "websocket") {
		return c.entry.Refuse(ctx, c.NewRequest(c.ID, nil), fmt.Errorf("%w: the request does not open a WebSocket", wire.ErrMalformed))
	}
	c.SetURL("wss://host" + c.stream.Path())
	c.Session, result = c.entry.Open(ctx, c.NewRequest(c.ID, &opening{c, request.Header}))
	if c.isLoggedIn.Load() && result.Outcome == protocol.Answered {
		c.awaitLoginAnswer()
		c.noteLogin(c.stream.LoginAtOpening(c.broker != nil, result.Status))
	}
	return result
}

// refusalOfOpening returns the answer to an opening request that Warder or the broker has refused.
func (c *connection) refusalOfOpening(header http.Header, result *gateway.Result) []byte {
	if result.Outcome == protocol.Answered {
		return result.Body
	}
	if login, err := base64.StdEncoding.DecodeString(header.Get(protocol.LoginHeader)); err == nil && len(login) > 0 && c.stream != nil {
		return c.stream.Refusal(framing.Frame{Data: login}, result.Err, result.Outcome != protocol.Refused, result.Message)[0].Data
	}
	body, _ := json.Marshal(map[string]string{"error": result.Message}) // cannot fail for strings
	return body
}

// opening is the request that opens a connection. It implements [gateway.Message].
type opening struct {
	*connection
	header http.Header
}

// Parse implements [gateway.Message].
func (o *opening) Parse(p *broker.Profile) (*broker.Call, error) {
	if own := o.stream.Profile(); p != own {
		pinned, err := wsstream.New(o.header.Get(protocol.URLHeader), slices.Values([]*broker.Profile{p})) // several profiles and versions can list the URL
		if err != nil {
			return nil, fmt.Errorf("%w: the WebSocket belongs to %s, and the lease to %s (%s)", broker.ErrHost, own.Title, p.Title, p.ID())
		}
		o.stream = pinned
	}
	if o.stream.NeedsReadyFrame() {
		o.ready = make(chan struct{}, 1)
	}
	return o.stream.ParseOpening(o.header)
}

// Prepare implements [gateway.Message].
func (o *opening) Prepare(v gateway.Verified) (broker.LeasedCall, error) {
	memory, _ := o.memories.LoadOrStore(v.Credential, &broker.StreamMemory{})
	o.stream.Share(memory.(*broker.StreamMemory))
	o.isLoggedIn.Store(v.Call.LogsIn())
	o.hasOutdatedLogin.Store(v.HasOutdatedToken)
	return v.Call, o.Links.Reserve(o.Link, v.Principal)
}

// Send implements [gateway.Transport]. Opening a connection changes nothing, so another node may try after any error.
func (o *opening) Send(ctx context.Context, signed *broker.Signed, caller netip.Prefix) (response gateway.Response, err error) {
	url, header, err := o.stream.Opening(signed)
	if err == nil {
		o.network = caller
		dial := o.cfg.Brokers.DialSocket
		if o.stream.IsEventStream() {
			dial = o.cfg.Brokers.DialEvents
		}
		o.broker, response, err = dial(ctx, url, header)
	}
	if err != nil {
		return response, fmt.Errorf("%w: %w", gateway.ErrNotSent, err)
	}
	return response, nil
}
