package fix

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/trading/gateway"
)

// Name names FIX messages in the audit log and in metrics.
const Name = "gateway/fix"

// maxPerIdentity is how many sessions one identity may have on a node.
const maxPerIdentity = 32

// Dialer connects to exchanges. [gateway.Connections] implements it.
type Dialer interface {
	DialStream(ctx context.Context, address string) (net.Conn, error)
}

// Config configures a Relay. Every field is required.
type Config struct {
	Path    *gateway.Path
	Brokers Dialer
	// Connection returns the client certificate that a request came with.
	Connection func(*http.Request) access.Evidence
	// Explain returns the reason for an error, and what the caller may know about it.
	Explain func(error) (why warderv1.Reason, message string)
	// Observe is called once for every Logon and application message, with its duration and, if it was refused, the reason.
	Observe func(operation, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Relay serves the FIX sessions that agents pass on. It is safe for concurrent use.
type Relay struct {
	cfg   Config
	entry *gateway.Entry
	*gateway.Links
	ended endedSessions
}

// New returns a relay. Call [Relay.Run].
func New(cfg Config) *Relay {
	return &Relay{cfg: cfg, entry: cfg.Path.Entry(gateway.EntryConfig{Name: Name}), Links: gateway.NewLinks(gateway.LinksConfig{
		Name: Name, Method: "FIX", Plural: "FIX sessions", MaxPerIdentity: maxPerIdentity, Connection: cfg.Connection, Observe: cfg.Observe, Logger: cfg.Logger,
	})}
}
