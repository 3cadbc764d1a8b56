package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/listener"
	"warder/daemon/core/problem"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/lease"
)

// CheckInterval is how often the node checks that its links may stay open.
const CheckInterval = 400 * time.Millisecond

// maxRenewal is the size in bytes above which a text cannot be a renewal.
const maxRenewal = 255

var errStopping = problem.Public(problem.ShuttingDown, "the node is stopping")

// Link is what the connections that agents keep open have in common, whatever their protocol.
type Link struct {
	ID string // of the opening request
	// Session is set by the protocol, before [Links.Start].
	Session *Session
	// IsCutOff is set by the protocol when the bot has left or may send nothing more. The link is then no longer checked.
	IsCutOff atomic.Bool

	request   Request  // what all messages have in common
	origin    [32]byte // a digest of who has opened the link, and to where
	renewal   atomic.Pointer[string]
	owner     identity.Principal
	isCounted bool
}

// NewLink returns the link that an agent's request opens. method names the protocol in the audit log.
func NewLink(opening *http.Request, method string, connection access.Evidence) *Link {
	remote, _ := netip.ParseAddrPort(opening.RemoteAddr) // net/http always sets a valid one for TCP
	header := opening.Header
	l := &Link{ID: cmp.Or(listener.RequestID(opening.Context()), rand.Text()), request: Request{
		Remote: remote, Connection: connection, Request: wire.Request{Method: method}, Lease: lease.Presented{Text: header.Get(protocol.LeaseHeader)},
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

// Relayed is a protocol's side of a link.
type Relayed interface {
	// Run relays the messages until the link has ended.
	Run()
	// Checked gets the result of each [Session.Check]. It must not wait.
	Checked(now time.Time, err error)
	// Stop ends the link, because the node stops. It must not wait.
	Stop()
}

// Links are the open links of one protocol. They are safe for concurrent use.
type Links struct {
	maxPerIdentity int
	errTooMany     error
	running        sync.WaitGroup

	mu         sync.Mutex // guards the fields below
	open       map[*Link]Relayed
	byIdentity map[identity.Principal]int // including the links that are being opened
	isStopped  bool
}

// NewLinks returns an empty set. what is the plural for its links in errors. Call [Links.Run].
func NewLinks(what string, maxPerIdentity int) *Links {
	return &Links{
		maxPerIdentity: maxPerIdentity, open: map[*Link]Relayed{}, byIdentity: map[identity.Principal]int{},
		errTooMany: problem.Public(problem.LimitReached,
			fmt.Sprintf("the identity has %d open %s on this node; close those that the bot does not need", maxPerIdentity, what)),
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

// Reserve counts a link that is being opened, once. The caller must then call Start or Release.
func (s *Links) Reserve(l *Link, by identity.Principal) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.isStopped:
		return errStopping
	case l.isCounted:
		return nil
	case s.byIdentity[by] >= s.maxPerIdentity:
		return s.errTooMany
	}
	l.owner, l.isCounted = by, true
	s.byIdentity[by]++
	s.running.Add(1)
	return nil
}

// Release stops counting a link, if it is counted.
func (s *Links) Release(l *Link) {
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

// Start relays a reserved link in the background, so that the memory of its HTTP request is freed.
func (s *Links) Start(l *Link, relayed Relayed) {
	s.mu.Lock()
	s.open[l] = relayed
	isStopped := s.isStopped
	s.mu.Unlock()
	if isStopped { // before the release, after which nothing may be added to s.running
		relayed.Stop()
	}
	go func() {
		defer s.Release(l)
		relayed.Run()
	}()
}

// Go runs a short task of a link in the background. [Links.Run] waits for it.
func (s *Links) Go(task func()) { s.running.Go(task) }

// Run checks the links until ctx ends. Then it ends them all, and returns ctx's error.
func (s *Links) Run(ctx context.Context) error {
	checks := time.NewTicker(CheckInterval)
	defer checks.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case now := <-checks.C:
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

// checkKey has all that a link's check depends on. Links with the same key share one check.
type checkKey struct {
	origin   [32]byte
	renewal  string
	revision uint64
}

func (s *Links) checkAll(ctx context.Context, now time.Time) {
	results := map[checkKey]error{}
	for l, relayed := range s.snapshot() {
		if l.IsCutOff.Load() {
			continue
		}
		key := checkKey{l.origin, *l.renewal.Load(), l.Session.Revision}
		err, isKnown := results[key]
		if !isKnown {
			err = l.Session.Check(ctx, key.renewal)
			results[key] = err
		}
		if ctx.Err() == nil {
			relayed.Checked(now, err)
		}
	}
}
