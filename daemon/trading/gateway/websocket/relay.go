package websocket

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/coder/websocket"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/catalog"
	"warder/daemon/trading/gateway"
	"warder/internal/wsconn"
)

// Name names WebSocket messages in the audit log and in metrics.
const Name = "gateway/websocket"

// maxPerIdentity is how many connections one identity may have on a node.
const maxPerIdentity = 128

// Dialer connects to exchanges, and reads their frames. [gateway.Connections] implements it.
type Dialer interface {
	DialSocket(ctx context.Context, url string, header http.Header) (wsconn.Conn, gateway.Response, error)
	DialEvents(ctx context.Context, url string, header http.Header) (wsconn.Conn, gateway.Response, error)
	ReadFrame(r io.Reader, caller netip.Prefix) (gateway.Response, error)
}

// Config configures a Relay. Every field is required.
type Config struct {
	Path     *gateway.Path
	Brokers  Dialer
	Profiles *catalog.Registry
	// Connection returns the client certificate that a request came with.
	Connection func(*http.Request) access.Evidence
	// Explain returns the reason for an error, and what the caller may know about it.
	Explain func(error) (why warderv1.Reason, message string)
	// Observe is called once for every message, with its duration and, if it was refused, the reason.
	Observe func(operation, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Relay serves the WebSockets that agents pass on. It is safe for concurrent use.
type Relay struct {
	cfg   Config
	entry *gateway.Entry
	*gateway.Links
	// memories has a *broker.StreamMemory, whose size is bounded, for each credential that has had a connection.
	memories sync.Map
}

// New returns a relay. Call [Relay.Run].
func New(cfg Config) *Relay {
	return &Relay{cfg: cfg, entry: cfg.Path.Entry(gateway.EntryConfig{Name: Name}), Links: gateway.NewLinks(gateway.LinksConfig{
		Name: Name, Method: "WS", Plural: "WebSockets", MaxPerIdentity: maxPerIdentity, Connection: cfg.Connection, Observe: cfg.Observe, Logger: cfg.Logger,
	})}
}

// Checked implements [gateway.Relayed].
func (c *connection) Checked(now time.Time, err error) {
	if err == nil && c.mustReconnect.Load() {
		err = gateway.ErrCredentialChanged
	}
	switch {
	case err == nil:
		c.pingIfDue(now)
	case !gateway.IsRoutineEnd(err) || c.answers.isIdle():
		c.end(err)
	}
}

// end closes a connection that may not stay open.
func (c *connection) end(cause error) {
	why, message := c.cfg.Explain(cause)
	status := websocket.StatusServiceRestart
	if reason.Lookup(why).Retry == reason.Never {
		status = websocket.StatusPolicyViolation
	}
	c.cfg.Logger.Info("a bot's WebSocket is closed", "request", c.ID, "identity", c.Session.Principal, "cause", cause)
	c.cutOff(status, "Warder: "+message)
}
