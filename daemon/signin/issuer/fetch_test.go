package issuer_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/base/identity"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
)

// serve returns the address of an HTTPS server with the same certificate as the stub issuer's.
func serve(t *testing.T, handler http.HandlerFunc) string {
	return memnet.NewTLSServer(t, handler).URL
}

func (f *fixture) withKeysAt(url string) issuer.Issuer {
	i := f.settings(issuer.JWT, "sub=job")
	i.KeysURL = url
	return i
}

func TestKeysComeOnlyFromPermittedAddresses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.invalid(f.withKeysAt(serve(t, http.RedirectHandler(f.stub.KeysURL, http.StatusFound).ServeHTTP)), "status 302")
		f.invalid(f.withKeysAt(serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, f.stub.JWKS(), strings.Repeat(" ", 256<<10))
		})), "longer")
		hostile := f.settings(issuer.JWT, "sub=job")
		hostile.URL = serve(t, func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer":"https://%s","jwks_uri":"https://[::1]:1/"}`, r.Host)
		})
		f.invalid(hostile, "not a public address")

		id := f.add(f.settings(issuer.JWT, "sub=job"))
		f.restart("10.0.0.0/8")
		f.refuses(id, f.token(), "not a public address")
		for _, host := range []string{"localhost", "[::ffff:127.0.0.1]"} {
			f.invalid(f.withKeysAt(strings.Replace(f.stub.KeysURL, "127.0.0.1", host, 1)), "not a public address")
		}
	})
}

func TestKeysAreCachedAndFollowRotations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id := f.add(f.settings(issuer.JWT, "sub=job"))
		f.accepts(id, f.token())
		f.stub.RotateKey(jose.ES256)
		withdrawn := f.token()
		f.accepts(id, withdrawn)
		f.stub.RotateKey(jose.ES256)
		f.advance(4 * time.Minute)
		f.accepts(id, withdrawn)
		f.advance(time.Minute)
		f.refuses(id, withdrawn, "no key")
		if got := f.stub.Fetches(); got != 4 {
			t.Errorf("%d fetches; want 4: registration, first use, new key, old age", got)
		}
	})
}

func TestForgedTokensCauseOneFetchASecond(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id, forged := f.add(f.settings(issuer.JWT, "sub=job")), f.token()+"AAAA"
		f.accepts(id, f.token())
		began, before := time.Now(), f.stub.Fetches()
		var strangers sync.WaitGroup
		for range 10 {
			strangers.Go(func() {
				for range 3 {
					f.refuses(id, forged, "no key")
				}
			})
		}
		strangers.Wait()
		if fetches, took := f.stub.Fetches()-before, time.Since(began).Round(time.Second); fetches != 3 || took != 3*time.Second {
			t.Errorf("%d fetches in %s of virtual time; want 3 in 3s", fetches, took)
		}
		if f.CountUnknownKeys() != 30 || len(f.WithUnknownKeys(t.Context())) != 1 {
			t.Errorf("%d refusals at %v; want 30 at one issuer", f.CountUnknownKeys(), f.WithUnknownKeys(t.Context()))
		}
		f.advance(15 * time.Minute)
		if got := f.WithUnknownKeys(t.Context()); got != nil {
			t.Errorf("the warning outlasts its cause: %v", got)
		}
	})
}

func TestSlowIssuerBlocksNobodyElse(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var down atomic.Bool
		arrived, release := make(chan struct{}, 2), make(chan struct{})
		slow := f.add(f.withKeysAt(serve(t, func(w http.ResponseWriter, _ *http.Request) {
			if down.Load() {
				arrived <- struct{}{}
				<-release
				return
			}
			fmt.Fprint(w, f.stub.JWKS())
		})))
		other, token := f.add(f.settings(issuer.JWT, "sub=job")), f.token()
		f.accepts(slow, token)
		down.Store(true)
		f.advance(10 * time.Minute)

		const fetching, waiting = 1, 32
		results := make(chan error, fetching+waiting+1)
		var strangers sync.WaitGroup
		finish := sync.OnceFunc(func() { close(release); strangers.Wait() })
		defer finish()
		for range cap(results) {
			strangers.Go(func() {
				_, err := f.Verify(t.Context(), slow, token+"AAAA", f.csr)
				results <- err
			})
		}
		<-arrived
		wantError(t, <-results, issuer.ErrBusy)
		f.accepts(other, token)
		f.accepts(slow, token)
		finish()

		f.accepts(slow, token)
		f.advance(50 * time.Minute)
		f.refuses(slow, f.token(), "cannot fetch")
	})
}

// TestSlowIssuersOfOneNamespaceCannotOccupyTheNode imitates an operator who adds many issuers at a server that never answers.
func TestSlowIssuersOfOneNamespaceCannotOccupyTheNode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const limit = 16
		f := newFixture(t)
		own, foreign := f.add(f.settings(issuer.JWT, "sub=job")), f.settings(issuer.JWT, "sub=job")
		foreign.ID.Namespace, foreign.Identity.Namespace = identity.MustName("other"), identity.MustName("other")
		_, err := f.registry.Create(t.Context(), foreign.Identity, nil)
		wantError(t, err, nil)

		arrived, release := make(chan struct{}, limit), make(chan struct{})
		slow := f.withKeysAt(serve(t, func(http.ResponseWriter, *http.Request) { arrived <- struct{}{}; <-release }))
		var adding sync.WaitGroup
		finish := sync.OnceFunc(func() { close(release); adding.Wait() })
		defer finish()
		for range limit {
			adding.Go(func() { f.invalid(slow, "") })
			<-arrived
		}
		_, err = f.Add(t.Context(), f.settings(issuer.JWT, "sub=job"))
		wantError(t, err, issuer.ErrBusy)
		_, err = f.Verify(t.Context(), own, f.token(), f.csr)
		wantError(t, err, issuer.ErrBusy)
		f.accepts(f.add(foreign), f.token())

		finish()
		f.add(f.settings(issuer.JWT, "sub=job"))
	})
}
