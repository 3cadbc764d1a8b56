package session_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/authn/mtls"
	"warder/daemon/signin/session"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const (
	domain = "example.org"
	limit  = 3
)

// leaderLog keeps its entries for a follower.
type leaderLog struct {
	*keystoretest.FaultyLog
	mu      sync.Mutex
	pending [][]byte
}

func (l *leaderLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending = append(l.pending, slices.Clone(entry))
	return l.FaultyLog.Propose(ctx, entry)
}

// followerLog applies the leader's entries only at a barrier.
type followerLog struct {
	*keystoretest.FaultyLog
	leader *leaderLog
}

func (f followerLog) Barrier(ctx context.Context) error {
	err := f.FaultyLog.Barrier(ctx)
	for ; err == nil && len(f.leader.pending) > 0; f.leader.pending = f.leader.pending[1:] {
		_, err = f.Propose(ctx, f.leader.pending[0])
	}
	return err
}

// node has the parts of a node that start and authenticate sessions.
type node struct {
	*session.Store
	session.Config
	t            *testing.T
	now          time.Time
	roots        *x509.CertPool
	log          *leaderLog // nil for a follower
	certificates *mtls.Authenticator
}

func newNode(t *testing.T, db *kv.DB, roots *x509.CertPool) *node {
	n := &node{t: t, now: time.Now(), roots: roots}
	clock := func() time.Time { return n.now }
	n.Config = session.Config{DB: db, Authority: pki.NewAuthority(db, domain, clock), Registry: registry.New(db, clock, nil), Clock: clock, MaxPerIdentity: limit}
	n.Store = session.New(n.Config)
	t.Cleanup(n.Close)
	n.certificates = mtls.New(mtls.Config{TrustDomain: domain, Roots: func() *x509.CertPool { return roots }, Registry: n.Registry, Sessions: n.Store, Clock: clock})
	return n
}

func newLeader(t *testing.T) *node {
	db, faulty := keystoretest.Open(t)
	log := &leaderLog{FaultyLog: faulty}
	n := newNode(t, kv.New(db.Store(), log, log.Keys()), x509.NewCertPool())
	n.log = log
	ca, err := pki.NewCA(domain, "test", n.now)
	n.check(err)
	n.check(n.DB.Update(t.Context(), ca.Store))
	n.roots.AppendCertsFromPEM(ca.PEM())
	return n
}

func (n *node) newFollower() (*node, *keystoretest.FaultyLog) {
	db, log := keystoretest.OpenAt(n.t, keystoretest.TempDir(n.t), n.log.Keys())
	return newNode(n.t, kv.New(db.Store(), followerLog{log, n.log}, log.Keys()), n.roots), log
}

func (n *node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// request returns a sign-in with a new key. It registers the operator if necessary.
func (n *node) request(name string) session.Request {
	p := identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("default"), Name: identity.MustName(name)}
	known, err := n.Registry.Get(p)
	if err != nil {
		known, err = n.Registry.Create(n.t.Context(), p, nil)
	}
	n.check(err)
	_, key, err := ed25519.GenerateKey(nil)
	n.check(err)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	n.check(err)
	signIn := identity.SignIn{Method: identity.MethodOIDC, Issuer: "issuer-of-" + name, Subject: name, Factors: []string{"pwd", "x age=0", "pwd"}}
	return session.Request{Principal: p, Epoch: known.Epoch, CSR: csr, TTL: time.Hour, SignIn: signIn}
}

func (n *node) start(r session.Request) pki.Certificate {
	n.t.Helper()
	certificate, err := n.Start(n.t.Context(), r)
	n.check(err)
	return certificate
}

// register returns an ordinary certificate for the request's key.
func (n *node) register(r session.Request) pki.Certificate {
	certificate, err := n.Authority.Issue(n.t.Context(), r.CSR, r.Principal, pki.DefaultTTL)
	n.check(err)
	_, err = n.Registry.BindKey(n.t.Context(), r.Principal, r.Epoch, registry.Key{Hash: certificate.Key, Ends: certificate.NotAfter})
	n.check(err)
	return certificate
}

func (n *node) parse(certificate pki.Certificate) *x509.Certificate {
	leaf, err := x509.ParseCertificate(certificate.DER)
	n.check(err)
	return leaf
}

func (n *node) connect(certificate pki.Certificate) *mtls.Connection {
	return mtls.NewConnection(func() tls.ConnectionState {
		return tls.ConnectionState{PeerCertificates: []*x509.Certificate{n.parse(certificate)}}
	})
}

// expect authenticates a request and checks the error.
func (n *node) expect(connection *mtls.Connection, want error) identity.SignIn {
	n.t.Helper()
	caller, err := n.certificates.Authenticate(n.t.Context(), connection)
	if !errors.Is(err, want) {
		n.t.Errorf("authenticate: got %v, want %v", err, want)
	}
	return caller.SignIn
}

func TestUnknownTimeOfASignInStaysUnknown(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		if got := n.expect(n.connect(n.start(n.request("alice"))), nil).Time; !got.IsZero() {
			t.Errorf("the sign-in has the time %v; want none", got)
		}
	})
}

func TestEndedSessionStaysEnded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, ctx := newLeader(t), t.Context()
		other := n.connect(n.start(n.request("other")))
		for name, end := range map[string]func(identity.Principal, registry.KeyHash) error{
			"signed-out": func(p identity.Principal, key registry.KeyHash) error { return n.End(ctx, p, key) },
			"removed":    func(identity.Principal, registry.KeyHash) error { return n.EndUnless(ctx, "issuer-of-removed", nil) },
			"revoked": func(p identity.Principal, _ registry.KeyHash) error {
				_, err := n.Registry.Revoke(ctx, p)
				return err
			},
			"disabled": func(p identity.Principal, _ registry.KeyHash) error {
				_, err1 := n.Registry.SetState(ctx, p, registry.Disabled)
				_, err2 := n.Registry.SetState(ctx, p, registry.Enabled)
				return errors.Join(err1, err2)
			},
		} {
			t.Log(name)
			r := n.request(name)
			certificate := n.start(r)
			open := n.connect(certificate)
			n.expect(open, nil)
			n.check(end(r.Principal, certificate.Key))
			n.expect(open, session.ErrEnded)
			n.expect(other, nil)

			// Neither a new session nor a registration of the same key makes the old certificate valid.
			r.Epoch = n.request(name).Epoch
			n.expect(n.connect(n.start(r)), nil)
			n.register(r)
			n.expect(n.connect(certificate), session.ErrEnded)
		}
	})
}

func TestEndByIssuerSparesOtherSessions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		ending, byOtherIssuer, ofOtherPerson := n.request("alice"), n.request("alice"), n.request("bob")
		byOtherIssuer.SignIn.Issuer, ofOtherPerson.SignIn.Issuer = "second", ending.SignIn.Issuer
		wanted := map[*mtls.Connection]error{
			n.connect(n.start(ending)):        session.ErrEnded,
			n.connect(n.start(byOtherIssuer)): nil,
			n.connect(n.start(ofOtherPerson)): nil,
		}
		n.check(n.EndByIssuer(t.Context(), ending.Principal, ending.SignIn.Issuer))
		for connection, want := range wanted {
			n.expect(connection, want)
		}
	})
}

func TestSessionDoesNotRestoreRevokedCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		r := n.request("alice")
		ordinary := n.register(r)
		_, err := n.Registry.Revoke(t.Context(), r.Principal)
		n.check(err)
		r.Epoch++
		n.start(r)
		n.expect(n.connect(ordinary), mtls.ErrWrongKey)
	})
}

func TestLaggingNodeAcceptsNewSession(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		leader := newLeader(t)
		follower, log := leader.newFollower()
		r := leader.request("alice")
		certificate := leader.start(r)
		open := follower.connect(certificate)
		log.FailBarriers(1)
		follower.expect(open, access.ErrStale)
		follower.expect(open, nil)

		leader.check(leader.End(t.Context(), r.Principal, certificate.Key))
		var reported []string
		leader.check(follower.DB.View(t.Context(), func(earlier *kv.Tx) error {
			return leader.DB.View(t.Context(), func(later *kv.Tx) error {
				return session.FindRevocations(earlier, later, func(object, _ string) { reported = append(reported, object) })
			})
		}))
		if !slices.Equal(reported, []string{"session of operator:default/alice"}) {
			t.Errorf("a restore of the follower's state would report %q", reported)
		}

		follower.check(follower.DB.Barrier(t.Context()))
		log.FailBarriers(1) // a connection must cause only one barrier
		follower.expect(open, session.ErrEnded)
	})
}

func TestInvalidSignInGetsNoCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		owner := n.request("alice")
		n.start(owner)
		used := errors.New("the code was used before")
		for want, change := range map[error]func(*session.Request){
			registry.ErrEpoch:   func(r *session.Request) { r.Epoch++ },
			pki.ErrRequest:      func(r *session.Request) { r.TTL = session.MaxTTL + time.Second },
			session.ErrInvalid:  func(r *session.Request) { r.SignIn.Method = identity.MethodCertificate },
			session.ErrKeyInUse: func(r *session.Request) { r.CSR, r.SignIn.Subject = owner.CSR, "mallory" },
			used:                func(r *session.Request) { r.InTransaction = func(*kv.Tx) error { return used } },
		} {
			r := n.request("alice")
			change(&r)
			if certificate, err := n.Start(t.Context(), r); !errors.Is(err, want) || certificate.DER != nil {
				t.Errorf("got %v, want %v and no certificate", err, want)
			}
		}
	})
}

func TestSessionsAreBoundedForEachIdentity(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		fill := func(when string, want int32) {
			t.Helper()
			var started atomic.Int32
			var group sync.WaitGroup
			for range 2 * limit {
				r := n.request("alice")
				group.Go(func() {
					if _, err := n.Start(t.Context(), r); err == nil {
						started.Add(1)
					} else if !errors.Is(err, session.ErrTooMany) {
						t.Error(err)
					}
				})
			}
			if group.Wait(); started.Load() != want {
				t.Errorf("%s: %d sessions started, want %d", when, started.Load(), want)
			}
		}
		r := n.request("alice")
		first := n.connect(n.start(r))
		fill("at first", limit-1)
		n.start(n.request("bob"))

		n.now = n.now.Add(40 * time.Minute)
		second := n.connect(n.start(r)) // a session can continue at the limit
		n.expect(first, nil)

		n.now = n.now.Add(40 * time.Minute)
		n.check(n.Sweep(t.Context(), n.now))
		n.expect(first, mtls.ErrExpired)
		n.expect(second, nil)
		fill("after the others have expired", limit-1)

		_, err := n.Registry.Revoke(t.Context(), r.Principal)
		n.check(errors.Join(err, n.Sweep(t.Context(), n.now)))
		fill("after a revocation", limit)

		n.now = n.now.Add(2 * time.Hour)
		n.start(n.request("alice"))
		fill("after all have expired, without a sweep", limit-1)
	})
}

func TestSecondFactorCountsForOneKey(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		for _, c := range []struct {
			issue func(session.Request) pki.Certificate
			want  []string
		}{{n.start, []string{"pwd", "totp"}}, {n.register, []string{"totp"}}} {
			r := n.request("alice")
			certificate := c.issue(r)
			own, other := n.connect(certificate), n.connect(c.issue(n.request("alice")))
			n.expect(own, nil)
			n.check(n.AddFactor(t.Context(), r.Principal, certificate.Key, "totp", nil))
			if got := n.expect(own, nil); !got.SecondFactorTime.Equal(n.now) || !slices.Equal(got.Factors, c.want) {
				t.Errorf("got %+v, want the factors %v", got, c.want)
			}
			if got := n.expect(other, nil); !got.SecondFactorTime.IsZero() {
				t.Errorf("another key of the identity has a second factor: %+v", got)
			}
			if err := n.AddFactor(t.Context(), r.Principal, registry.KeyHash{}, "totp", nil); !errors.Is(err, session.ErrEnded) {
				t.Errorf("a factor for an unknown key: %v", err)
			}
			if allocations := testing.AllocsPerRun(100, func() { n.certificates.Authenticate(t.Context(), own) }); allocations != 0 {
				t.Errorf("a request on an open connection allocates %v times", allocations)
			}
		}
	})
}

func TestRotationOfTheAuthorityOutlastsSessions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		r := n.request("alice")
		r.TTL = session.MaxTTL
		old := n.start(r)
		n.check(n.Authority.StartRotation(t.Context(), n.Registry))
		status, err := n.Authority.RotationStatus(t.Context(), n.Registry)
		n.check(err)
		if status.DropAfter.Before(old.NotAfter) {
			t.Errorf("the old authority is dropped at %s, but a session lasts until %s", status.DropAfter, old.NotAfter)
		}
		if err := n.Authority.DropOld(t.Context(), n.parse(n.start(r))); !errors.Is(err, pki.ErrSessionDrop) {
			t.Errorf("dropping the old authority from a session: %v", err)
		}
	})
}

// A policy may test only sign_in.factors, so the removal of a factor must change that list too.
func TestRemovedFactorNoLongerCounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLeader(t)
		withKey := n.request("alice")
		withKey.SignIn = identity.SignIn{Method: identity.MethodSecurityKey, Subject: "spare", Factors: []string{"security-key"}}
		for _, c := range []struct {
			certificate pki.Certificate
			want        []string
		}{
			{n.start(n.request("alice")), []string{"pwd"}},
			{n.start(withKey), []string{"security-key"}},
			{n.register(n.request("alice")), nil},
		} {
			n.check(n.AddFactor(t.Context(), withKey.Principal, c.certificate.Key, "totp", nil))
			n.check(n.EndByFactor(t.Context(), withKey.Principal, identity.MustName("phone")))
			if got := n.expect(n.connect(c.certificate), nil); !got.SecondFactorTime.IsZero() || !slices.Equal(got.Factors, c.want) {
				t.Errorf("got %+v, want the factors %v and no recent second factor", got, c.want)
			}
		}
	})
}
