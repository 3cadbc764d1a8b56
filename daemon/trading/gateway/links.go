package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/lease"
	"warder/internal/wsconn"
)

// CheckInterval is how often the node checks that its links may stay open.
const CheckInterval = 400 * time.Millisecond

// The node pings the agent, because a bot's messages can be rare, and an open link holds back a dead-man switch.
const (
	PingInterval = 20 * time.Second
	// PingTimeout is longer than a message can keep a link from reading.
	PingTimeout = 45 * time.Second
)

// maxRenewal is the size in bytes above which a text cannot be a renewal.
const maxRenewal = 255

var errStopping = problem.Public(problem.ShuttingDown, "the node is stopping")

// Link is what the connections that agents keep open have in common, whatever their protocol.
type Link struct {
	ID string // of the opening request
	// Session is set by the protocol, in [Opening.Open].
	Session *Session
	// Agent is the connection to the bot's agent. It is set before [Opening.Accepted].
	Agent *wsconn.Socket
	// IsCutOff is set by the protocol when the bot has left or may send nothing more. The link is then no longer checked.
	IsCutOff atomic.Bool

	links     *Links
	relayed   Relayed
	lastPing  time.Time // only for Links.Run
	request   Request   // what all messages have in common
	origin    [32]byte  // a digest of who has opened the link, and to where
	renewal   atomic.Pointer[string]
	owner     identity.Principal
	isCounted bool
}

// newLink returns the link that an agent's request opens.
func (s *Links) newLink(opening *http.Request) *Link {
	remote, _ := netip.ParseAddrPort(opening.RemoteAddr) // net/http always sets a valid one for TCP
	header := opening.Header
	l := &Link{ID: cmp.Or(listener.RequestID(opening.Context()), rand.Text()), links: s, lastPing: time.Now(), request: Request{
		Remote: remote, Connection: s.cfg.Connection(opening), Request: wire.Request{Method: s.cfg.Method}, Lease: lease.Presented{Text: header.Get(protocol.LeaseHeader)},
	}}
	l.renewal.Store(new(header.Get(protocol.RenewalHeader)))
	var certificate []byte
	if opening.TLS != nil && len(opening.TLS.PeerCertificates) > 0 {
		certificate = opening.TLS.PeerCertificates[0].Raw
	}
	l.origin = sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", certificate, remote.Addr(), l.request.Lease.Text, header.Get(protocol.URLHeader)))
	return l
}

// SetURL sets the URL that the audit log shows for the link's messages. Call it before the first message.
func (l *Link) SetURL(url string) { l.request.URL = url }

// NewRequest returns the request for a message on the link.
func (l *Link) NewRequest(id string, m Message) Request {
	request := l.request
	request.ID, request.Message, request.Lease.Renewal = id, m, *l.renewal.Load()
	request.session = l.Session
	return request
}

// Renew notes a later renewal of the lease. It reports false for a text that is too long for one.
func (l *Link) Renew(renewal []byte) bool {
	if len(renewal) > maxRenewal {
		return false
	}
	l.renewal.Store(new(string(renewal)))
	return true
}

// AbortAfterPanic keeps a panic from ending the node. Defer it in the link's goroutines. The panic's value may contain a secret, so the log
// gets only its type.
func (l *Link) AbortAfterPanic() {
	if cause := recover(); cause != nil {
		l.links.cfg.Logger.Error("the relay of a bot's connection panicked", "protocol", l.links.cfg.Method, "incident", l.ID, "cause", fmt.Sprintf("%T", cause))
		l.relayed.Abort("Warder: internal error, incident " + l.ID)
	}
}

func (l *Link) pingAgent() {
	ctx, cancel := context.WithTimeout(context.Background(), PingTimeout)
	defer cancel()
	if l.Agent.Ping(ctx) != nil {
		_ = l.Agent.CloseNow() // the protocol's reader then ends the link
	}
}

// Relayed is a protocol's side of a link.
type Relayed interface {
	// Run relays the messages until the link has ended.
	Run()
	// Checked gets the result of each check whether the link may stay open. It must not wait.
	Checked(now time.Time, err error)
	// Stop ends the link, because the node stops. It must not wait.
	Stop()
	// Abort ends the link at once after an internal error. text is for the bot. It must not wait.
	Abort(text string)
}

// LinksConfig configures Links. Every field is required.
type LinksConfig struct {
	Name           string // of the protocol's messages in metrics
	Method         string // names the protocol in the audit log
	Plural         string // names the links in errors
	MaxPerIdentity int
	// Connection returns the client certificate that a request came with.
	Connection func(*http.Request) access.Evidence
	// Observe is called once for every opening request, with its duration and, if it was refused, the reason.
	Observe func(operation, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Links are the links of one protocol, and their life cycle: admission, the checks of the lease and the agent, and the node's end.
// They are safe for concurrent use.
type Links struct {
	cfg        LinksConfig
	errTooMany error
	running    sync.WaitGroup
	spare      chan func() // to a goroutine that waits for a message, if there is one
	spareCount atomic.Int32

	mu         sync.Mutex // guards the fields below
	open       map[*Link]Relayed
	byIdentity map[identity.Principal]int // including the links that are being opened
	isStopped  bool
}

// NewLinks returns an empty set. Call [Links.Run].
func NewLinks(cfg LinksConfig) *Links {
	return &Links{
		cfg: cfg, spare: make(chan func()), open: map[*Link]Relayed{}, byIdentity: map[identity.Principal]int{},
		errTooMany: problem.Public(problem.LimitReached,
			fmt.Sprintf("the identity has %d open %s on this node; close those that the bot does not need", cfg.MaxPerIdentity, cfg.Plural)),
	}
}

// User is an identity with an open link, and the credential that it uses there.
type User struct {
	Principal  identity.Principal
	Credential credential.Handle
}

// Users returns the user of each open link.
func (s *Links) Users() (users []User) {
	for l := range s.snapshot() {
		if !l.IsCutOff.Load() {
			users = append(users, User{l.Session.Principal, l.Session.Credential})
		}
	}
	return users
}

func (s *Links) snapshot() map[*Link]Relayed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.open)
}

// Reserve counts a link that is being opened, once.
func (s *Links) Reserve(l *Link, by identity.Principal) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.isStopped:
		return errStopping
	case l.isCounted:
		return nil
	case s.byIdentity[by] >= s.cfg.MaxPerIdentity:
		return s.errTooMany
	}
	l.owner, l.isCounted = by, true
	s.byIdentity[by]++
	s.running.Add(1)
	return nil
}

// release stops counting a link, if it is counted.
func (s *Links) release(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !l.isCounted {
		return
	}
	l.isCounted = false
	delete(s.open, l)
	if s.byIdentity[l.owner]--; s.byIdentity[l.owner] == 0 {
		delete(s.byIdentity, l.owner)
	}
	s.running.Done()
}

// start relays a reserved link in the background, so that the memory of its HTTP request is freed.
func (s *Links) start(l *Link, relayed Relayed) {
	l.relayed = relayed
	s.mu.Lock()
	s.open[l] = relayed
	isStopped := s.isStopped
	s.mu.Unlock()
	if isStopped { // before the release, after which nothing may be added to s.running
		relayed.Stop()
	}
	go func() {
		defer s.release(l)
		relayed.Run()
	}()
}

// Go runs a short task of a link in the background. [Links.Run] waits for it.
func (s *Links) Go(task func()) { s.running.Go(task) }

// Run checks the links until ctx ends. Then it ends them all, and returns ctx's error.
func (s *Links) Run(ctx context.Context) error {
	for checks := time.Tick(CheckInterval); ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case now := <-checks:
			s.checkAll(ctx, now)
		}
	}
	s.mu.Lock()
	s.isStopped = true
	open := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	for _, relayed := range open {
		relayed.Stop()
	}
	s.running.Wait()
	return ctx.Err()
}

// accessKey has all that [Session.checkAccess] depends on. Links with the same key share one check.
type accessKey struct {
	origin  [32]byte
	renewal string
}

// accessResult is the result of [Session.checkAccess].
type accessResult struct {
	destination exchangekey.Destination
	err         error
}

func (s *Links) checkAll(ctx context.Context, now time.Time) {
	results := map[accessKey]accessResult{}
	for l, relayed := range s.snapshot() {
		if l.IsCutOff.Load() {
			continue
		}
		key := accessKey{l.origin, *l.renewal.Load()}
		shared, isKnown := results[key]
		if !isKnown {
			shared.destination, shared.err = l.Session.checkAccess(ctx, key.renewal)
			results[key] = shared
		}
		err := shared.err
		if err == nil {
			err = l.Session.checkKey(shared.destination)
		}
		if ctx.Err() != nil {
			return
		}
		relayed.Checked(now, err)
		if now.Sub(l.lastPing) >= PingInterval {
			l.lastPing = now
			s.Go(l.pingAgent)
		}
	}
}
